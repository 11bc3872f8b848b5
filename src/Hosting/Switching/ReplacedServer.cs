using Coordination.Ensemble.Switching;
using Coordination.Hosting.Options;
using Coordination.Migration;
using Coordination.Migration.Files;
using Coordination.Migration.Switching;
using Coordination.Storage.Backups;
using Coordination.Storage.Folders;

namespace Coordination.Hosting.Switching;

/// <summary>The ZooKeeper server whose place a silo with <c>--replace-zookeeper</c> takes. It carries out the steps of the switch
/// on the folders, each so that it can be repeated after a kill.</summary>
internal sealed class ReplacedServer : IDisposable
{
    private readonly ZooCfgOptions _zooCfg;
    private readonly SiloOptions _options;
    private readonly Action<string> _report;
    private readonly ZooKeeperLock _lock;
    private readonly LockGuard _guard;
    private readonly LateJoinFile _lateJoin;
    // Keeps 'migrate unlock' away while the silo reports the folder.
    private FolderLock? _held;
    // What was loaded after the locking, for the import.
    private ServerState? _loaded;

    private ReplacedServer(ZooCfgOptions zooCfg, SiloOptions options, SwitchPlan plan, Action<string> report)
    {
        (_zooCfg, _options, _report) = (zooCfg, options, report);
        (Plan, State, DataDir) = (plan, plan.State, zooCfg.File.DataDir!);
        _lock = new ZooKeeperLock(DataDir, zooCfg.File.DataLogDir);
        _guard = new LockGuard(DataDir, _lock);
        _lateJoin = new LateJoinFile(options.DataDir);
    }

    public Action<string> Report => _report;

    public SwitchRules Rules { get; } = new();

    public string DataDir { get; }

    public SwitchPlan Plan { get; }

    public SwitchState State { get; private set; }

    /// <inheritdoc cref="SwitchRules.ExtraSessionTime"/>
    public long ExtraSessionTime => Rules.ExtraSessionTime(
        int.TryParse(_zooCfg.File["syncLimit"], out int limit) ? Math.Max(0, limit) : 0,
        int.TryParse(_zooCfg.File["tickTime"], out int tick) ? tick : (long)_options[KnownOptions.TickTime].TotalMilliseconds);

    /// <summary>Takes ZooKeeper's client ports, and then checks the folders and the settings.</summary>
    /// <exception cref="OptionException">The silo must not start.</exception>
    public static ReplacedServer Open(
        ZooCfgOptions zooCfg, SiloOptions options, HeldPorts ports, Action<string> report, CancellationToken cancellationToken)
    {
        if (new SwitchRules().HoldsPorts)
            ports.Hold(zooCfg, options);
        var plan = SwitchCheck.Run(zooCfg.File, options, LoadStopped, cancellationToken);
        if (plan.Start != SwitchStart.Join)
            LaterStages.Check(options, plan);
        var server = new ReplacedServer(zooCfg, options, plan, report);
        if (plan is { Start: not SwitchStart.Join, State.Stage: not SwitchStage.Waiting })
            server.HoldAgain();
        return server;

        ServerState LoadStopped(ServerFolder folder)
        {
            ZooCfgStart.ExpectStopped(zooCfg);
            return ServerState.Load(folder, cancellationToken);
        }
    }

    /// <summary>Takes the next step durably.</summary>
    /// <returns>The new <see cref="State"/>.</returns>
    /// <exception cref="OptionException">ZooKeeper has used the folder meanwhile.</exception>
    public SwitchState Store(SwitchState next, CancellationToken cancellationToken)
    {
        if (next.Stage == SwitchStage.Locked)
            next = Lock(next, cancellationToken);
        else
            _guard.Check(State, next);
        if (next.Lock == 0)
            _lateJoin.Store(next);
        else
            _lock.Store(next);
        if (next.Stage == SwitchStage.Locked)
            _report($"locked {DataDir} at zxid 0x{next.Zxid:x}; ZooKeeper no longer starts on it");
        if (next.Stage == SwitchStage.Used)
            ReportLaterWrites(next.Lock == 0 ? next with { Zxid = FolderTraces.ReadLastZxid(_lock) } : next);
        return State = next;
    }

    /// <inheritdoc cref="LockGuard.Repeat"/>
    public void CheckAgain() => _guard.Repeat(State);

    /// <summary>Makes the last check before the first request. <see cref="LockMonitor"/> reports any later change.</summary>
    /// <exception cref="OptionException">ZooKeeper has used the folder meanwhile.</exception>
    public void BeginService()
    {
        CheckAgain();
        if (!State.AwaitsService)
            return;
        State = State with { AwaitsService = false };
        _lateJoin.Store(State);
        if (State.Lock != 0 && _lock.IsRecorded)
            _lock.Store(State);
    }

    /// <summary>Imports into the silo's folder, which has at most an empty log.</summary>
    public async Task ImportAsync(CancellationToken cancellationToken)
    {
        _report($"importing {DataDir}; clients wait until that has ended");
        _loaded ??= Load(State.Zxid, cancellationToken);
        var import = ServerImport.OfSwitch(_loaded, State.Origin!.Epoch, DateTimeOffset.UtcNow);
        if (DataFolder.HasData(_options.DataDir))
            FolderRestore.Discard(_options.DataDir);
        await FolderRestore.RunAsync(_options.DataDir, import.Content, cancellationToken);
        ZooCfgStart.ReportImport(import, DataDir, _loaded.LastZxid, _report);
    }

    public void Dispose()
    {
        _held?.Dispose();
        _loaded?.Dispose();
        (_held, _loaded) = (null, null);
    }

    private void ReportLaterWrites(SwitchState folder)
    {
        if (Rules.HasOutlivedSwitch(folder))
        {
            _report(
                $"warning: ZooKeeper has written up to zxid 0x{folder.Zxid:x} in {DataDir} after the import, and the silos serve "
                + $"without those writes. Save what you need, and then move {string.Join(" and ", _lock.Folders)} aside");
        }
        else if (folder.Origin is { Zxid: var imported } && folder.Zxid > imported && (uint)folder.Zxid != 0)
        {
            _report(
                $"{DataDir} is ahead of the import, with zxid 0x{folder.Zxid:x} instead of 0x{imported:x}. ZooKeeper has not "
                + "acknowledged the difference, unless the last log of another server was deleted. If it is large, keep this "
                + $"folder, and see {SwitchMember.Manual}");
        }
    }

    private void HoldAgain()
    {
        _held = FolderLock.Take(_lock.Folder);
        if (_lock.Read() == State)
            return;
        Dispose();
        throw new OptionException($"{DataDir} was unlocked while this silo started. Start the silo again");
    }

    private SwitchState Lock(SwitchState next, CancellationToken cancellationToken)
    {
        _held = FolderLock.Take(_lock.Folder);
        long id = _lock.Lock(State.Voters, isSingle: !State.Voters.Contains(','));
        _loaded = Load(Plan.Zxid, cancellationToken);
        return next with { Lock = id, Zxid = _loaded.LastZxid, Epoch = OpenFolder().Epoch };
    }

    private ServerFolder OpenFolder() => ServerFolder.Open(DataDir, _zooCfg.File.DataLogDir ?? DataDir);

    private ServerState Load(long expectedZxid, CancellationToken cancellationToken)
    {
        var server = ServerState.Load(OpenFolder(), cancellationToken);
        if (server.LastZxid == expectedZxid)
            return server;
        server.Dispose();
        throw new OptionException(
            $"{DataDir} has changed from zxid 0x{expectedZxid:x} to 0x{server.LastZxid:x} since this silo has read it. Stop the "
            + "ZooKeeper server that uses it, and start the silo again");
    }
}
