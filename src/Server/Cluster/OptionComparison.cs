using Coordination.Storage;
using Microsoft.Extensions.Logging;

namespace Coordination.Server.Cluster;

/// <summary>Warns once about each silo whose options differ from those of this silo.</summary>
internal sealed partial class OptionComparison(Guid self, ILogger logger)
{
    private readonly HashSet<Guid> _compared = [];

    /// <summary>Returns the value for <see cref="SiloEntry.Options"/>. Names and values contain no spaces.</summary>
    public static string Encode(IEnumerable<(string Name, string Value)> options) =>
        string.Join(' ', options.Select(static option => $"{option.Name}={option.Value}"));

    /// <summary>Receives each reading of the table.</summary>
    public void Observe(IReadOnlyList<SiloRecord> silos)
    {
        _compared.IntersectWith(silos.Select(static silo => silo.Identity));
        if (silos.FirstOrDefault(silo => silo.Identity == self)?.Entry.Options is not { } own)
            return;
        foreach (var silo in silos)
        {
            if (silo.Entry.Options is not { } other || !_compared.Add(silo.Identity))
                continue;
            string differences = string.Join("; ", FindDifferences(own, other));
            if (differences.Length > 0)
                LogOptionsDiffer(silo.Number, silo.Entry.ClientAddress, differences);
        }
    }

    // Another version can publish other options, so only the names that both silos have are compared.
    private static IEnumerable<string> FindDifferences(string own, string other) =>
        from here in Decode(own)
        join there in Decode(other) on here.Name equals there.Name
        where here.Value != there.Value
        select $"--{here.Name} is {there.Value} there and {here.Value} here";

    private static IEnumerable<(string Name, string Value)> Decode(string options) =>
        from option in options.Split(' ')
        let parts = option.Split('=', 2)
        where parts.Length == 2
        select (parts[0], parts[1]);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Silo {Number} at {Address} has other options than this silo: {Differences}. That is expected during a rolling "
            + "restart. Afterwards, all silos should have the same values")]
    private partial void LogOptionsDiffer(int number, string address, string differences);
}
