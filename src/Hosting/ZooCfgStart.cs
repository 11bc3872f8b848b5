using System.Net;
using System.Net.NetworkInformation;
using System.Text;
using Coordination.Ensemble.Servers;
using Coordination.Ensemble.Switching;
using Coordination.Hosting.Modes;
using Coordination.Hosting.Options;
using Coordination.Hosting.Switching;
using Coordination.Migration;
using Coordination.Migration.Files;
using Coordination.Migration.Switching;
using Coordination.Storage;
using Coordination.Storage.Folders;

namespace Coordination.Hosting;

/// <summary>Prevents that a silo with <c>--zoo-cfg</c> replaces a ZooKeeper server without its current data.</summary>
internal sealed class ZooCfgStart(ZooCfgOptions zooCfg, SiloOptions options, ImportTarget target, Action<string> report)
{
    private static string Confirm => $"If the data is right as it is, set {KnownOptions.ZooCfgAcceptData} true";

    /// <exception cref="OptionException">ZooKeeper's client port is in use.</exception>
    public static void ExpectStopped(ZooCfgOptions zooCfg)
    {
        var listeners = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners();
        if (listeners.FirstOrDefault(listener => Uses(listener, KnownOptions.ClientPort, KnownOptions.ClientAddress)
            || Uses(listener, KnownOptions.SecureClientPort, KnownOptions.SecureClientAddress)) is { } used)
        {
            throw new OptionException(
                $"{zooCfg.File.DataDir} is not imported, because its server seems to listen on {used}. Stop it first");
        }

        // Another server of the ensemble can have the same port at another address of this machine.
        bool Uses(IPEndPoint listener, Option port, Option address) => zooCfg[port] == $"{listener.Port}"
            && !(IPAddress.TryParse(zooCfg[address], out var own) && !IsWildcard(own) && !IsWildcard(listener.Address)
                && !own.MapToIPv6().Equals(listener.Address.MapToIPv6()));

        static bool IsWildcard(IPAddress address) => address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);
    }

    public static void ReportImport(ServerImport import, string source, long lastZxid, Action<string> report)
    {
        foreach (string warning in import.FindWarnings())
            report($"warning: {warning}");
        report($"imported {source} up to zxid 0x{lastZxid:x} (znodes: {import.ZnodeCount}, sessions: {import.SessionCount})");
    }

    /// <exception cref="OptionException">The silo would write into ZooKeeper's folder.</exception>
    public static void ExpectOwnFolder(ZooCfg file, string? own)
    {
        if (own is not null && file.DataDir is { } source && (IsSame(own, source) || IsSame(own, file.DataLogDir ?? source)))
            throw new OptionException($"{own} is ZooKeeper's folder in {file.Path}. Set --data-dir to another one");
    }

    /// <summary>Imports the data of a single server, if the silo has none. Otherwise checks that its data is current.</summary>
    /// <returns>Whether the silo is a server of an ensemble that must not begin without the data of ZooKeeper.</returns>
    /// <exception cref="OptionException">The silo must not start.</exception>
    public async Task<bool> PrepareAsync(CancellationToken cancellationToken)
    {
        var file = zooCfg.File;
        if (file.DataDir is not { } source)
            return false;
        bool replaces = options[KnownOptions.ReplaceZooKeeper];
        bool hasSource = ServerFolder.HasData(source) || ServerFolder.HasData(file.DataLogDir ?? source);
        bool hasData = await target.HasDataAsync(cancellationToken);
        if (!hasSource)
        {
            // ZooKeeper itself creates a missing dataDir, so this is also the file of a new service.
            if (!hasData && !replaces)
                ReportEmpty(source);
            return false;
        }
        if (hasData && !options[KnownOptions.ZooCfgAcceptData])
            await CheckCopyAsync(source, file.DataLogDir ?? source, cancellationToken);
        if (hasData || replaces)
            return target.ReceivesDataFromPeers;
        if (target.ReceivesDataFromPeers && !options.FoundsAlone)
        {
            await ExpectNoRollingUpdateAsync(cancellationToken);
            return true;
        }
        if (file.ServerCount > 1)
            throw new OptionException($"{source} has the data of an ensemble. Run 'coordination migrate import' first");
        if (new ZooKeeperLock(source, file.DataLogDir).IsRecorded)
        {
            throw new OptionException(
                $"a switch in place has locked {source}, so it can lack later writes. Set {KnownOptions.ReplaceZooKeeper} true, "
                + "or name the data folder of that switch");
        }
        ExpectStopped(zooCfg);
        var folder = ServerFolder.Open(source, file.DataLogDir ?? source);
        await Task.Run(() => ImportAsync(folder, cancellationToken), cancellationToken);
        return false;
    }

    private static bool IsSame(string one, string other) => Path.GetRelativePath(one, other) == ".";

    private void ReportEmpty(string source) => report(
        $"the dataDir {source} {(Directory.Exists(source) ? "has no data of ZooKeeper" : "does not exist")}"
        + (target.ReceivesDataFromPeers ? "; a new ensemble begins with an empty tree" : "; starting with an empty tree"));

    // A waiting silo passes the probes, so the update would go on to the next server, and end the service.
    private async Task ExpectNoRollingUpdateAsync(CancellationToken cancellationToken)
    {
        if (options[KnownOptions.ZooCfgAcceptData])
            return;
        if (await RunningZooKeeper.FindAsync(zooCfg.File, cancellationToken) is not { } peer)
            return;
        throw new OptionException(
            $"ZooKeeper still runs at {peer}, and a silo cannot join its ensemble. To replace the servers one at a time, set "
            + $"{KnownOptions.ReplaceZooKeeper} true. Otherwise stop all of them, and import their data. {Confirm}");
    }

    private async Task CheckCopyAsync(string source, string logs, CancellationToken cancellationToken)
    {
        ImportedCopy copy;
        SwitchOrigin? origin;
        long? later;
        bool isUsed;
        try
        {
            await using var store = await target.OpenAsync(cancellationToken);
            copy = await ImportedCopy.ReadAsync(store, cancellationToken);
            origin = store is DataFolder folder && folder.SegmentLog.ReadRaft()?.Ensemble is { Length: > 0 } ensemble
                ? EnsembleJson.Decode<EnsembleState>(Encoding.UTF8.GetBytes(ensemble)).Origin
                : null;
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
            var folderLock = new ZooKeeperLock(source, logs);
            var state = folderLock.Read();
            isUsed = state is not null && new SwitchRules().IsUsed(state.Stage);
            if (state is not null && new SwitchRules().SkipsCheckForLaterWrites(state, copy.ImportedZxid)
                && folderLock.FindChange() is null)
            {
                return;
            }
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
        if (later is { } zxid && origin is not null)
        {
            CheckLateFolder(source, new SwitchState(SwitchStage.Used, Voters: "") { Zxid = zxid, Origin = origin });
        }
        else if (later is not null && isUsed)
        {
            throw Outlived(source, later.Value);
        }
        else if (later is not null)
        {
            throw new OptionException(
                $"{source} has writes up to zxid 0x{later:x} that the silo's data lacks. To serve them, stop ZooKeeper, and "
                + $"{target.Remedy}. {Confirm}");
        }
    }

    // A server can join after a switch in place without locking its folder, as when a volume of ZooKeeper was not mounted. The
    // silos have accepted writes since, so importing again would lose them.
    private static void CheckLateFolder(string source, SwitchState folder)
    {
        if (new SwitchRules().HasOutlivedSwitch(folder))
            throw Outlived(source, folder.Zxid);
    }

    private static OptionException Outlived(string source, long zxid) => new(
        $"ZooKeeper has written up to zxid 0x{zxid:x} in {source} after silos had replaced it. If you have gone back to "
        + $"ZooKeeper by an export, move the silo's data folder aside. Otherwise keep that folder. {Confirm}");

    private async Task ImportAsync(ServerFolder source, CancellationToken cancellationToken)
    {
        using var server = ServerState.Load(source, cancellationToken);
        if (server.Gaps is [var gap, ..] && !options[KnownOptions.ZooCfgAcceptData])
            throw new OptionException($"{gap}. Correct the dataLogDir of --zoo-cfg, or add the missing files. {Confirm}");
        var import = new ServerImport(new ZooKeeperFolders([source]), server, DateTimeOffset.UtcNow);
        await target.RestoreAsync(import.Content, cancellationToken);
        if (options.FoundsAlone)
            new FoundingFile(options.DataDir).Create();
        ReportImport(import, source.Path, server.LastZxid, report);
    }
}
