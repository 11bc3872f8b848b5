using System.Collections;
using System.Net;
using System.Net.Sockets;
using Coordination.Ensemble.Servers;
using Coordination.Ensemble.Switching;
using Coordination.Hosting.Options;
using Coordination.Hosting.Options.Images;
using Coordination.Hosting.Ports;
using Coordination.Migration;
using Coordination.Migration.Checking;
using Coordination.Migration.Files;
using Coordination.Migration.Switching;
using Coordination.Storage;

namespace Coordination.Hosting.Switching;

/// <summary>Which of its ports the ZooKeeper server can have while a rehearsal runs.</summary>
internal enum ZooKeeperPorts
{
    None,

    /// <summary>Only a leader listens on its quorum port.</summary>
    AllButQuorum,
    All,
}

/// <summary>Runs the checks with which a silo with <c>--replace-zookeeper</c> starts, and collects their errors. It writes nothing,
/// and listens on no port, so ZooKeeper can serve meanwhile.</summary>
internal sealed class Rehearsal
{
    private readonly ZooCfg _file;
    private ZooCfgOptions? _zooCfg;

    private Rehearsal(ZooCfg file, IEnumerable<Finding> findings)
    {
        _file = file;
        Findings = [.. findings];
    }

    public List<Finding> Findings { get; }

    /// <summary>The options of the silo; null if it rejects them, so that nothing else can be checked.</summary>
    public SiloOptions? Options { get; private set; }

    /// <summary>The servers of the silo's ensemble; empty if it is standalone.</summary>
    public IReadOnlyList<EnsembleServer> Servers { get; private set; } = [];

    /// <summary>The silo's own item of <see cref="Servers"/>; null if there is none.</summary>
    public EnsembleServer? Self => int.TryParse(Options?[KnownOptions.ServerId], out int id)
        ? Servers.FirstOrDefault(server => server.Id == id)
        : null;

    /// <summary>A zxid that the running ZooKeeper has logged before <see cref="Finish"/> reads its folder; 0 if unknown.</summary>
    public long ServedZxid { get; set; }

    /// <summary>Whether the running ZooKeeper has answered.</summary>
    public bool IsZooKeeperServing { get; set; }

    /// <summary>Whether another program has the admin port of the running ZooKeeper.</summary>
    public bool IsAdminPortForeign { get; set; }

    /// <summary>ZooKeeper's own settings. It needs <see cref="Options"/>.</summary>
    public ZooCfgOptions ZooCfg => _zooCfg!;

    /// <summary>Checks the settings.</summary>
    /// <param name="server">ZooKeeper's settings.</param>
    /// <param name="zooCfg">The file for <c>--zoo-cfg</c>; null if the variables decide.</param>
    /// <param name="variables">The environment, which can have options of the silo.</param>
    /// <param name="cancellationToken">Cancels the check.</param>
    public static async Task<Rehearsal> BeginAsync(
        ContainerConfiguration server, string? zooCfg, IDictionary variables, CancellationToken cancellationToken)
    {
        var given = new OptionValues();
        given.Add("environment", new EnvironmentSettings(variables).Options, isOrdered: true);
        var rehearsal = new Rehearsal(server.File, ZooCfgCheck.Find(server, given.Current));
        string[] named = zooCfg is null ? [] : [$"{KnownOptions.ZooCfg}={zooCfg}"];
        try
        {
            string[] folders = [AppContext.BaseDirectory, Environment.CurrentDirectory];
            var sources = OptionSources.Read([$"{KnownOptions.ReplaceZooKeeper}=true", .. named], variables, folders);
            await rehearsal.ReadOptionsAsync(sources, cancellationToken);
        }
        catch (Exception failure) when (IsRejection(failure))
        {
            rehearsal.Reject(server.File.Path, failure.Message);
        }
        return rehearsal;
    }

    /// <summary>Checks the secret, the ports and the folders. It needs <see cref="Options"/>.</summary>
    public void Finish(ZooKeeperPorts held, CancellationToken cancellationToken)
    {
        var options = Options!;
        if (Servers.Count > 0)
            Try(_file.Path, () => EnsembleOptionsReader.Read(options));
        Try("ports", () => ListenEndpoints.ExpectFree(options, held == ZooKeeperPorts.None ? [] : ListPortsOfZooKeeper()));
        Try("ports", () => LaterStages.ExpectPorts(options, Self));
        Try(KnownOptions.AuditFile.Name, () => LaterStages.ExpectAuditFile(options));
        CheckBackupFolder(options);
        if (Self is { } self)
            Try("ports", () => QuorumPort.ExpectFree(options, self, isHeld: held == ZooKeeperPorts.All));
        if (Self is { Role: SiloRole.Observer } observer)
        {
            Findings.Add(new Finding(
                $"server.{observer.Id}",
                "unlike ZooKeeper's leader, that of the silos connects to an observer to send it the data. Let the firewall admit "
                + $"the voters to {observer.Address}"));
        }
        CheckFolders(options, cancellationToken);
    }

    /// <summary>The port that ZooKeeper has by its own settings; 0 for none. It needs <see cref="Options"/>.</summary>
    public int PortOfZooKeeper(NumberOption option) => ZooCfg[option] is not { } text
        ? option.Read(new ConfigurationBuilder().Build())
        : int.TryParse(text, out int port) ? port : 0;

    /// <summary>Returns the HTTP end point that the silo must have, if that is ZooKeeper's admin port and is in use; otherwise
    /// null. It needs <see cref="Options"/>.</summary>
    public IPEndPoint? FindBusyAdminPort()
    {
        var endPoint = new IPEndPoint(Options![KnownOptions.HttpAddress], Options.HttpPort);
        if (KnownOptions.HttpPort.Text(Options.Values) is null || endPoint.Port != PortOfZooKeeper(KnownOptions.HttpPort))
            return null;
        try
        {
            ServerSocket.BoundTo(endPoint).Dispose();
            return null;
        }
        catch (SocketException failure)
        {
            return failure.SocketErrorCode == SocketError.AddressAlreadyInUse ? endPoint : null;
        }
    }

    private static bool IsRejection(Exception failure) => failure
        is OptionException or IOException or UnauthorizedAccessException or InvalidDataException or DataFolderException
        or LogCorruptException or LogUnavailableException;

    private async Task ReadOptionsAsync(OptionSources sources, CancellationToken cancellationToken)
    {
        var options = SiloOptionsReader.Read(sources.Configuration);
        options = await SiloSetup.FindDataAsync(options, sources, static _ => { }, cancellationToken);
        options = ZooCfgEnsemble.Apply(sources.ZooCfg!.File, options, static _ => { });
        Servers = options[KnownOptions.Ensemble] is null ? [] : EnsembleOptionsReader.ReadServers(options);
        _zooCfg = sources.ZooCfg;
        Options = options;
    }

    private int[] ListPortsOfZooKeeper() =>
    [
        PortOfZooKeeper(KnownOptions.ClientPort), PortOfZooKeeper(KnownOptions.SecureClientPort),
        PortOfZooKeeper(KnownOptions.MetricsPort), IsAdminPortForeign ? 0 : PortOfZooKeeper(KnownOptions.HttpPort),
    ];

    // The start does not wait for that folder, so the operator would notice only after the switch.
    private void CheckBackupFolder(SiloOptions options)
    {
        if (options[KnownOptions.BackupDir] is not { } path)
            return;
        string? error;
        try
        {
            error = FolderAccess.FindFolderError(FolderAccess.FindExisting(Path.GetFullPath(path)));
        }
        catch (IOException failure)
        {
            error = failure.Message;
        }
        if (error is not null)
            Findings.Add(new Finding(KnownOptions.BackupDir.Name, $"a silo starts, but cannot write its backups: {error}"));
    }

    private void CheckFolders(SiloOptions options, CancellationToken cancellationToken)
    {
        int count = Findings.Count;
        Try("folders", () =>
        {
            ZooCfgStart.ExpectOwnFolder(ZooCfg.File, options.DataDir);
            var plan = SwitchCheck.Run(
                ZooCfg.File, options, folder => ServerState.LoadRunning(folder, cancellationToken), cancellationToken);
            LaterStages.ExpectImport(options, plan);
            if (plan.Problem is { } problem)
                Findings.Add(new Finding("folders", $"a silo waits, and does not count for the majority: {problem}"));
            else if (plan.Start == SwitchStart.Join)
                FindEarlierCopy(options);
            else if (plan.State.Stage == SwitchStage.Waiting)
                FindDeletedLog(plan.Zxid);
        });
        // The findings about missing volumes say the same more briefly. But the start decides whether they matter.
        static bool IsVolume(Finding finding) => finding.Subject is "dataDir" or "dataLogDir";
        if (Findings.Count == count)
            Findings.RemoveAll(IsVolume);
        else if (Findings.Exists(IsVolume))
            Findings.RemoveRange(count, Findings.Count - count);
    }

    // A folder whose last log was deleted looks like that of a server that is behind, so the silo counts it. Only the running
    // server, which continues to write to the deleted file, shows the difference. The zxid that begins an epoch is in no log.
    private void FindDeletedLog(long lastZxid)
    {
        if (ServedZxid <= lastZxid || (uint)ServedZxid == 0)
            return;
        Findings.Add(new Finding(
            "folders",
            $"ZooKeeper has reached zxid 0x{ServedZxid:x}, but its folder ends at 0x{lastZxid:x}, so a switch can lose writes. "
            + "Check the dataLogDir. If the last log was deleted, restart this server of an ensemble, but copy the znodes of a "
            + "standalone one before you stop it"));
    }

    // The start compares the two exactly, but must open the silo's data for that.
    private void FindEarlierCopy(SiloOptions options)
    {
        SiloStore.ExpectNoFollower(options);
        bool isMember = SwitchCheck.ReadData(options.DataDir) == SiloData.Member;
        if (isMember && Servers.Count == 0)
        {
            throw new OptionException(
                $"{options.DataDir} is the data folder of a server of an ensemble. Move it aside, or list the servers");
        }
        // A member can have joined without locking the folder. Only a ZooKeeper that serves shows that the member is outdated.
        if (options[KnownOptions.ZooCfgAcceptData] || !ServerFolder.HasData(_file.DataDir!)
            || new ZooKeeperLock(_file.DataDir!, _file.DataLogDir).IsRecorded || (isMember && !IsZooKeeperServing))
        {
            return;
        }
        Findings.Add(new Finding(
            "folders",
            $"{options.DataDir} has the data of a silo, as after a trial or a rollback. A silo does not start if ZooKeeper has "
            + "written since. Move that folder aside, unless you need it"));
    }

    private void Try(string subject, Action check)
    {
        try
        {
            check();
        }
        catch (Exception failure) when (IsRejection(failure))
        {
            Reject(subject, failure.Message);
        }
    }

    // The check of the settings has the same errors separately, with the setting as their subject.
    private void Reject(string subject, string error)
    {
        string[] known =
        [
            .. Findings.Select(static finding => finding.Problem)
                .Where(static problem => problem.StartsWith(ZooCfgCheck.Fatal, StringComparison.Ordinal))
                .Select(static problem => problem[ZooCfgCheck.Fatal.Length..]),
        ];
        if (!known.Any(problem => error.EndsWith(problem, StringComparison.Ordinal)))
            Findings.Add(new Finding(subject, ZooCfgCheck.Fatal + error));
    }
}
