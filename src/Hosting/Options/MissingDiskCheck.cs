using Coordination.Migration.Files;
using Coordination.Storage.Addresses;
using Coordination.Storage.Folders;
using Coordination.Storage.Postgres;

namespace Coordination.Hosting.Options;

/// <summary>Applies <c>datadir.autocreate=false</c>, which keeps a server from beginning again on a disk that is not
/// mounted.</summary>
internal static class MissingDiskCheck
{
    private const string Setting = "datadir.autocreate";

    /// <exception cref="OptionException">The folders that ZooKeeper would need are missing, and the silo has no data.</exception>
    public static async Task RunAsync(ZooCfg file, SiloOptions options, CancellationToken cancellationToken)
    {
        if (!file.Settings.ContainsKey(Setting) || file.IsTrue(Setting))
            return;
        string? missing = ((string?[])[file.DataDir, file.DataLogDir]).OfType<string>()
            .Select(static folder => Path.Join(folder, ServerFolder.VersionFolder))
            .FirstOrDefault(static folder => !Directory.Exists(folder));
        // The operator may delete ZooKeeper's folders once the silo has its own data.
        if (missing is null || await HasDataAsync(options, cancellationToken))
            return;
        throw new OptionException(
            $"{file.Path} has {Setting}=false, but {missing} does not exist, and the silo has no data. Mount its disk. For a new "
            + "server, create that folder");
    }

    private static async Task<bool> HasDataAsync(SiloOptions options, CancellationToken cancellationToken) =>
        options[KnownOptions.Database] is { } database
            ? await PostgresDatabase.ExistsAsync(ConnectionStringCheck.ExpectValid(database), options.Cluster, cancellationToken)
            : DataFolder.HasData(options.DataDir) || File.Exists(Path.Join(options.DataDir, MemberFile.Name));
}
