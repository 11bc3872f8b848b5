using Coordination.Storage.Sqlite;
using Coordination.Storage.Values;

namespace Coordination.Cluster.Tests;

/// <summary>Repeats a test with a log whose bodies are in value files.</summary>
internal static class References
{
    /// <summary>The value files, for <see cref="FaultInjection"/>.</summary>
    public const string Files = "*/log.db-values-*";

    /// <summary>Today's silo with the option. It decides by the size of each append and by the disk.</summary>
    public static SiloVersion Silo { get; } = SiloVersion.Current.With("--value-files", "true");

    /// <summary>Makes <see cref="Silo"/> write rows of any size to value files, which are short, and so soon recycled.</summary>
    public static Dictionary<string, string> ForAllRows(IReadOnlyDictionary<string, string> environment) =>
        new(environment) { ["COORDINATION_TEST_VALUE_FILES"] = $"{256 << 10}" };

    public static ClusterOptions WithReferences(this ClusterOptions options, bool hasReferences = true) =>
        hasReferences ? options with { Version = Silo, Environment = silo => ForAllRows(options.Environment(silo)) } : options;

    /// <summary>Waits until the log of each silo with the option has references.</summary>
    public static async Task ExpectAsync(params IEnumerable<SiloProcess> silos)
    {
        foreach (var silo in silos.Where(static silo => silo.Version.Arguments.Contains("--value-files")))
            await Wait.UntilAsync(() => Read(silo.DataDirectory).Count > 0, () => $"the log has no references:\n{silo.Output}");
    }

    public static List<ValueReference> Read(string folder)
    {
        using var log = SqliteDatabase.Open(Path.Combine(folder, LogFile.Name), SqliteAccess.Read, cacheKilobytes: 64);
        log.KeepWalOnClose();
        return [.. new ValueReader(log).ReadAll()];
    }
}
