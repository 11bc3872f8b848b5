using Coordination.Ensemble.Switching;
using Coordination.Hosting.Options;
using Coordination.Migration;
using Coordination.Migration.Files;
using Coordination.Migration.Switching;
using Coordination.Storage;
using Coordination.Storage.Backups;

namespace Coordination.Hosting.Switching;

/// <summary>The ZooKeeper server whose place a silo with <c>--replace-zookeeper</c> takes. It carries out the steps of the switch
/// on the folders, each so that it can be repeated after a kill.</summary>
internal sealed class ReplacedServer : IDisposable
{
    // The import and its WAL, and the silo's margin.
    private const int CopiesOfImport = 2;
    private const long MinRoom = 64 << 20;

    private readonly ZooCfgOptions _zooCfg;
    private readonly SiloOptions _options;
    private readonly Action<string> _report;
    private readonly ZooKeeperLock _lock;
    private readonly long[] _voters;
    private ZooKeeperSurvey? _survey;
    // Keeps 'migrate unlock' away while the silo reports the folder.
    private FolderLock? _held;
    // What was loaded after the locking, for the import.
    private ServerState? _loaded;

    /// <exception cref="OptionException">The configuration has no dataDir.</exception>
    public ReplacedServer(ZooCfgOptions zooCfg, SiloOptions options, Action<string> report)
    {
        (_zooCfg, _options, _report) = (zooCfg, options, report);
        DataDir = zooCfg.File.DataDir
            ?? throw new OptionException($"{KnownOptions.ReplaceZooKeeper} needs a dataDir in {zooCfg.File.Path}");
        _lock = new ZooKeeperLock(DataDir, zooCfg.File.DataLogDir);
        _voters = ZooKeeperSurvey.VotersIn(zooCfg.File.ServerLines);
        State = new SwitchState(SwitchStage.Waiting, Voters);
    }

    public SwitchRules Rules { get; } = new();

    public string DataDir { get; }

    /// <inheritdoc cref="SwitchState.Voters"/>
    public string Voters => string.Join(", ", _voters);

    public SwitchState State { get; private set; }

    /// <summary>Why the folder does not count, after <see cref="Counts"/> has found that.</summary>
    public string? Problem => _survey?.Problem;

    /// <inheritdoc cref="SwitchRules.ExtraSessionTime"/>
    public long ExtraSessionTime => Rules.ExtraSessionTime(
        int.TryParse(_zooCfg.File["syncLimit"], out int limit) ? Math.Max(0, limit) : 0,
        int.TryParse(_zooCfg.File["tickTime"], out int tick) ? tick : (long)_options[KnownOptions.TickTime].TotalMilliseconds);

    /// <summary>Reads how far an earlier run has come.</summary>
    public void ReadState()
    {
        if (_lock.Read() is { Stage: not SwitchStage.Waiting } stored)
            State = stored;
    }

    /// <exception cref="IOException">The silo's user could not lock ZooKeeper's folders.</exception>
    public void ExpectWritable()
    {
        if (Path.GetDirectoryName(_options.DataDir) is { } parent && Path.GetRelativePath(parent, DataDir) == ".")
            FolderAccess.ExpectWritable(Directory.Exists(_options.DataDir) ? _options.DataDir : DataDir);
        FolderAccess.ExpectWritable(_lock.Folder);
        FolderAccess.ExpectWritable(_lock.LogFolder);
    }

    /// <summary>Loads ZooKeeper's folder, without changing it.</summary>
    public bool Counts(CancellationToken cancellationToken)
    {
        ZooCfgStart.ExpectStopped(_zooCfg);
        _survey = ZooKeeperSurvey.Read(_zooCfg.File, _options[KnownOptions.ZooCfgAcceptData], cancellationToken);
        return _survey.Problem is null;
    }

    /// <summary>Finds what would make a later step fail, while starting ZooKeeper again is still the whole rollback.</summary>
    /// <exception cref="OptionException">The switch cannot begin or continue.</exception>
    public void Prepare()
    {
        if (_zooCfg.File.Settings.Keys.FirstOrDefault(static name => name.Split('.') is ["group" or "weight", _]) is { } setting)
        {
            throw new OptionException(
                $"{_zooCfg.File.Path} has {setting}, so a majority of the servers can lack acknowledged writes. Remove the groups "
                + "and weights from ZooKeeper first");
        }
        if (State.Voters != Voters)
        {
            throw new OptionException(
                $"{DataDir} was locked with the voters {State.Voters}, but {_zooCfg.File.Path} now lists {Voters}. "
                + "Restore the list");
        }
        if (_survey is { } survey)
            ExpectRoom((CopiesOfImport * survey.Bytes) + MinRoom);
        if (State.Stage != SwitchStage.Waiting)
            _held = FolderLock.Take(_lock.Folder);
        CheckLock(State.Stage);
    }

    /// <summary>Takes the next step durably.</summary>
    /// <returns>The new <see cref="State"/>.</returns>
    /// <exception cref="OptionException">ZooKeeper has used the folder meanwhile.</exception>
    public SwitchState Store(SwitchState next, CancellationToken cancellationToken)
    {
        if (next.Stage == SwitchStage.Locked)
            next = Lock(next, cancellationToken);
        else
            CheckLock(next.Stage);
        _lock.Store(next);
        if (next.Stage == SwitchStage.Locked)
            _report($"locked {DataDir} at zxid 0x{next.Zxid:x}; ZooKeeper no longer starts on it");
        return State = next;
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

    private SwitchState Lock(SwitchState next, CancellationToken cancellationToken)
    {
        _held = FolderLock.Take(_lock.Folder);
        long id = _lock.Lock(Voters, isSingle: _voters.Length <= 1);
        _loaded = Load(_survey!.Zxid, cancellationToken);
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

    private void CheckLock(SwitchStage stage)
    {
        if (!Rules.ChecksLock(stage) || _lock.FindChange() is not { } change)
            return;
        throw new OptionException(Rules.MayUnlock(State.Stage)
            ? $"{change}. Stop ZooKeeper, run 'coordination migrate unlock {DataDir}', and start the silo again"
            : $"{change}. The switch cannot continue: see {SwitchMember.Manual}");
    }

    private void ExpectRoom(long needed)
    {
        string folder = _options.DataDir;
        while (!Directory.Exists(folder) && Path.GetDirectoryName(folder) is { } parent)
            folder = parent;
        if (DiskSpace.Measure(folder, logFile: null) is { IsKnown: true, Available: var available } && available < needed)
        {
            throw new OptionException(
                $"{folder} has {available >> 20} MB of free space, but the switch needs {needed >> 20} MB. Make room, or name "
                + "another volume with --data-dir");
        }
    }
}
