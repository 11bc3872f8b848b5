using System.Net.NetworkInformation;
using Coordination.Hosting.Modes;
using Coordination.Hosting.Options;
using Coordination.Migration;
using Coordination.Migration.Files;
using Coordination.Storage;

namespace Coordination.Hosting;

/// <summary>Prevents that a silo with <c>--zoo-cfg</c> replaces a ZooKeeper server without its current data.</summary>
internal sealed class ZooCfgStart(ZooCfgOptions zooCfg, SiloOptions options, ImportTarget target, Action<string> report)
{
    private static string Confirm => $"If the data is right as it is, set {KnownOptions.ZooCfgAcceptData} true";

    /// <summary>Imports the data of a single server, if the silo has none. Otherwise checks that its data is current.</summary>
    /// <returns>Whether the silo is a server of an ensemble that must not begin without the data of ZooKeeper.</returns>
    /// <exception cref="OptionException">The silo must not start.</exception>
    public async Task<bool> PrepareAsync(CancellationToken cancellationToken)
    {
        var file = zooCfg.File;
        if (file.DataDir is not { } source)
            return false;
        if (target.Folder is { } own && (IsSame(own, source) || IsSame(own, file.DataLogDir ?? source)))
            throw new OptionException($"{own} is ZooKeeper's folder in {file.Path}. Set --data-dir to another one");
        bool hasSource = ServerFolder.HasData(source) || ServerFolder.HasData(file.DataLogDir ?? source);
        bool hasData = await target.HasDataAsync(cancellationToken);
        if (!hasSource)
        {
            // ZooKeeper itself creates a missing dataDir, so this is also the file of a new service.
            if (!hasData)
                ReportEmpty(source);
            return false;
        }
        if (hasData && !options[KnownOptions.ZooCfgAcceptData])
            await CheckCopyAsync(source, file.DataLogDir ?? source, cancellationToken);
        if (hasData || (target.ReceivesDataFromPeers && !options.FoundsAlone))
            return target.ReceivesDataFromPeers;
        if (file.ServerCount > 1)
            throw new OptionException($"{source} has the data of an ensemble. Run 'coordination migrate import' first");
        var listeners = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners();
        if (listeners.FirstOrDefault(listener => zooCfg.ClientPorts.Contains($"{listener.Port}")) is { } used)
            throw new OptionException($"{source} is not imported, because its server seems to listen on {used}. Stop it first");
        var folder = ServerFolder.Open(source, file.DataLogDir ?? source);
        await Task.Run(() => ImportAsync(folder, cancellationToken), cancellationToken);
        return false;
    }

    private static bool IsSame(string one, string other) => Path.GetRelativePath(one, other) == ".";

    private void ReportEmpty(string source) => report(
        $"the dataDir {source} {(Directory.Exists(source) ? "has no data of ZooKeeper" : "does not exist")}"
        + (target.ReceivesDataFromPeers ? "; a new ensemble begins with an empty tree" : "; starting with an empty tree"));

    private async Task CheckCopyAsync(string source, string logs, CancellationToken cancellationToken)
    {
        ImportedCopy copy;
        long? later;
        try
        {
            await using var store = await target.OpenAsync(cancellationToken);
            copy = await ImportedCopy.ReadAsync(store, cancellationToken);
        }
        catch (Exception e) when (target.ReceivesDataFromPeers
            && (e is LogCorruptException || DiskDamage.IsCauseOf(e) || DiskDamage.IsReadError(e)))
        {
            // The start repairs it, or reports it with the remedy for an ensemble.
            return;
        }
        // The server still waits for the data of another one.
        if (target.ReceivesDataFromPeers && copy.LastZxid == 0)
            return;
        try
        {
            var server = ServerFolder.Open(source, logs);
            later = copy.FindLaterWrite(server);
            if (later is null && server.MissingLog is { } missing)
                throw new IOException(missing);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // What is left of ZooKeeper's files must not stop a service that no longer needs them.
            report($"warning: cannot check whether {source} has writes that the silo lacks: {e.Message}");
            return;
        }
        if (later is not null)
        {
            throw new OptionException(
                $"{source} has writes up to zxid 0x{later:x} that the silo's data lacks. To serve them, stop ZooKeeper, and "
                + $"{target.Remedy}. {Confirm}");
        }
    }

    private async Task ImportAsync(ServerFolder source, CancellationToken cancellationToken)
    {
        using var server = ServerState.Load(source, cancellationToken);
        if (server.Gaps is [var gap, ..] && !options[KnownOptions.ZooCfgAcceptData])
            throw new OptionException($"{gap}. Correct the dataLogDir of --zoo-cfg, or add the missing files. {Confirm}");
        var import = new ServerImport(new ZooKeeperFolders([source]), server, DateTimeOffset.UtcNow);
        await target.RestoreAsync(import.Content, cancellationToken);
        if (options.FoundsAlone)
            new FoundingFile(options.DataDir).Create();
        foreach (string warning in import.FindWarnings())
            report($"warning: {warning}");
        report(
            $"imported {source.Path} up to zxid 0x{server.LastZxid:x} "
            + $"(znodes: {import.ZnodeCount}, sessions: {import.SessionCount})");
    }
}
