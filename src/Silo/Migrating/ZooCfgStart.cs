using System.Net.NetworkInformation;
using Coordination.Migration;
using Coordination.Migration.Files;
using Coordination.Silo.Options;
using Coordination.Storage;
using Coordination.Storage.Backups;
using Coordination.Storage.Postgres;

namespace Coordination.Silo.Migrating;

/// <summary>Prevents that a silo with <c>--zoo-cfg</c> replaces a ZooKeeper server without its data, or without its
/// ensemble.</summary>
internal static class ZooCfgStart
{
    /// <summary>Makes the <c>server.N</c> lines the ensemble, unless the silo has a database or has taken over alone.</summary>
    /// <exception cref="OptionException">The silo must not start.</exception>
    public static SiloOptions AddEnsemble(ZooCfg file, SiloOptions options)
    {
        var values = options.Values;
        if (file.ServerCount > 1 && !KnownOptions.IsCluster(values) && !new FollowerFile(options.DataDir).HasTakenOver)
            values[KnownOptions.Ensemble.Name] = string.Join(',', file.ServerLines);
        if (KnownOptions.Ensemble.Text(values) is not null && KnownOptions.ServerId.Text(values) is null)
        {
            values[KnownOptions.ServerId.Name] = file.MyId is { Length: > 0 } id
                ? id
                : throw new OptionException(
                    $"{file.Path} lists {file.ServerCount} servers, but its dataDir has no myid. Set --server-id");
        }
        options = SiloOptionsReader.Read(values) with { DataDir = options.DataDir };
        SiloOptionsReader.CheckClusterOptions(options);
        return options;
    }

    /// <summary>Imports the data of a single server, if the silo has none.</summary>
    /// <returns>Whether the silo is a server of an ensemble that must not begin without the data of ZooKeeper.</returns>
    /// <exception cref="OptionException">The silo must not start.</exception>
    public static async Task<bool> PrepareAsync(ZooCfgOptions zooCfg, SiloOptions options, CancellationToken cancellationToken)
    {
        var file = zooCfg.File;
        if (file.DataDir is not { } source)
            return false;
        if (options.Database is null && (IsSame(options.DataDir, source) || IsSame(options.DataDir, file.DataLogDir ?? source)))
            throw new OptionException($"{options.DataDir} is ZooKeeper's folder in {file.Path}. Set --data-dir to another one");
        bool hasSource = ServerFolder.HasData(source) || ServerFolder.HasData(file.DataLogDir ?? source);
        if (options.IsEnsemble)
            return hasSource;
        if (await HasDataAsync(options, cancellationToken))
            return false;
        if (!hasSource)
        {
            SiloProgram.Report($"the dataDir {source} has no data of ZooKeeper; starting with an empty tree");
            return false;
        }
        if (file.ServerCount > 1)
            throw new OptionException($"{source} has the data of an ensemble. Run 'coordination migrate import' first");
        var listeners = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners();
        if (listeners.FirstOrDefault(listener => zooCfg.ClientPorts.Contains($"{listener.Port}")) is { } used)
            throw new OptionException($"{source} is not imported, because its server seems to listen on {used}. Stop it first");
        var folder = ServerFolder.Open(source, file.DataLogDir ?? source);
        await Task.Run(() => ImportAsync(folder, options, cancellationToken), cancellationToken);
        return false;
    }

    private static bool IsSame(string one, string other) => Path.GetRelativePath(one, other) == ".";

    private static async Task<bool> HasDataAsync(SiloOptions options, CancellationToken cancellationToken) =>
        options.Database is { } database
            ? await PostgresDatabase.ExistsAsync(database, SchemaName.Of(options.Cluster), cancellationToken)
            : DataFolder.HasData(options.DataDir) && !FolderRestore.IsInterrupted(options.DataDir);

    private static async Task ImportAsync(ServerFolder source, SiloOptions options, CancellationToken cancellationToken)
    {
        using var server = ServerState.Load(source, cancellationToken);
        var import = new ServerImport(new EnsembleFolders([source]), server, DateTimeOffset.UtcNow);
        if (options.Database is { } database)
            await DatabaseRestore.RunAsync(database, options.Cluster, import.Content, cancellationToken);
        else
            await FolderRestore.RunAsync(options.DataDir, import.Content, cancellationToken);
        foreach (string warning in import.FindWarnings())
            SiloProgram.Report($"warning: {warning}");
        SiloProgram.Report(
            $"imported {source.Path} up to zxid 0x{server.LastZxid:x} (znodes: {import.ZnodeCount}, sessions: {import.SessionCount})");
    }
}
