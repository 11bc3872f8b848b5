using Coordination.Ensemble.Switching;
using Coordination.Hosting.Options;
using Coordination.Migration;
using Coordination.Migration.Files;
using Coordination.Migration.Switching;
using Coordination.Storage;
using Coordination.Storage.Backups;
using Coordination.Storage.Disks;
using Coordination.Storage.Folders;
using Coordination.Storage.Reading;
using Coordination.Storage.Segments;

namespace Coordination.Hosting.Switching;

/// <summary>What a silo with <c>--replace-zookeeper</c> is going to do.</summary>
/// <param name="Start">Its first step.</param>
/// <param name="State">How far an earlier run has come.</param>
internal sealed record SwitchPlan(SwitchStart Start, SwitchState State)
{
    /// <summary>The last zxid that has loaded from a folder that is not locked yet; otherwise 0.</summary>
    public long Zxid { get; init; }

    /// <summary>Why the silo can only join other silos; null if its folder counts, or if it has data of its own.</summary>
    public string? Problem { get; init; }
}

/// <summary>Compares the settings of a silo with <c>--replace-zookeeper</c> with its folders. It changes nothing, and opens no
/// port, so it can also run beside ZooKeeper.</summary>
internal sealed class SwitchCheck
{
    // The import and its WAL, and the silo's margin.
    private const int CopiesOfImport = 2;
    private const long MinRoom = 64 << 20;

    private readonly SwitchRules _rules = new();
    private readonly ZooCfg _file;
    private readonly SiloOptions _options;
    private readonly Func<ServerFolder, ServerState> _load;
    private readonly string _dataDir;
    private readonly ZooKeeperLock _lock;
    private readonly string _voters;
    private ZooKeeperSurvey? _survey;

    private SwitchCheck(ZooCfg file, SiloOptions options, Func<ServerFolder, ServerState> load)
    {
        (_file, _options, _load) = (file, options, load);
        _dataDir = file.DataDir ?? throw new OptionException($"{KnownOptions.ReplaceZooKeeper} needs a dataDir in {file.Path}");
        _lock = new ZooKeeperLock(_dataDir, file.DataLogDir);
        _voters = string.Join(", ", ZooKeeperSurvey.VotersIn(file.ServerLines));
    }

    /// <param name="file">ZooKeeper's configuration.</param>
    /// <param name="options">The silo's options, after <see cref="ZooCfgEnsemble.Apply"/>.</param>
    /// <param name="load">Loads ZooKeeper's folder, if that is needed. The check disposes the result.</param>
    /// <param name="cancellationToken">Cancels the reading.</param>
    /// <exception cref="OptionException">The silo must not start.</exception>
    /// <exception cref="IOException">The silo could not lock the folder, or the record of an earlier run is damaged.</exception>
    public static SwitchPlan Run(
        ZooCfg file, SiloOptions options, Func<ServerFolder, ServerState> load, CancellationToken cancellationToken)
    {
        var check = new SwitchCheck(file, options, load);
        return options[KnownOptions.Ensemble] is null ? check.PlanSingle(cancellationToken) : check.PlanMember(cancellationToken);
    }

    /// <summary>Explains an empty data folder beside a ZooKeeper folder from which silos have taken over; otherwise null.</summary>
    public static string? FindLostData(ZooCfg file, SiloOptions options) =>
        TryRead(new ZooKeeperLock(file.DataDir!, file.DataLogDir)) is { } state && new SwitchRules().IsUsed(state.Stage)
            && ReadData(options.DataDir) == SiloData.None
                ? $"silos have taken over from {file.DataDir}, but the data folder {options.DataDir} is empty. Mount that folder, "
                    + "or start the other silos. If a majority of their folders is lost, run 'coordination ensemble recover' on a "
                    + "remaining one, or restore a backup. Do not import ZooKeeper's folders: they lack all writes since the switch"
                : null;

    /// <summary>Finds out what the silo's own folder contains.</summary>
    public static SiloData ReadData(string folder)
    {
        if (File.Exists(Path.Combine(folder, MemberFile.Name)))
            return SiloData.Member;
        string path = Path.Combine(folder, LogFile.Name);
        if (!File.Exists(path) || FolderRestore.IsInterrupted(folder))
            return SiloData.None;
        bool isInUse = FolderLock.IsTaken(folder);
        using var log = IStoredLog.Open(folder, isInUse);
        // A log without its segments must not look empty.
        if (!isInUse)
            log.CheckAsStart();
        return log.ReadRaft() is { HasJoined: true } ? SiloData.Member
            : log.ReadTail().Position > 0 ? SiloData.Imported
            : SiloData.None;
    }

    private static void ExpectUsable(string folder)
    {
        // The start discards what an interrupted import has left.
        if (!FolderRestore.IsInterrupted(folder))
            DataFolder.ExpectOurs(folder);
        FolderAccess.ExpectWritable(FolderAccess.FindExisting(folder));
    }

    // What is left of ZooKeeper's files must not stop a service that no longer needs them.
    private static SwitchState? TryRead(ZooKeeperLock folder)
    {
        try
        {
            return folder.Read();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    // A standalone ZooKeeper is its own majority.
    private SwitchPlan PlanSingle(CancellationToken cancellationToken)
    {
        bool hasData = DataFolder.HasData(_options.DataDir) && !FolderRestore.IsInterrupted(_options.DataDir);
        if (!hasData)
            ExpectWritable();
        var state = ReadState();
        if (hasData && state.Stage != SwitchStage.Importing)
            return Join(state);
        if (_rules.IsUsed(state.Stage))
        {
            throw new OptionException(
                $"a silo has replaced ZooKeeper in {_dataDir}, but its data folder is empty. Mount that folder, or restore a "
                + "backup. To accept the loss of all writes since the switch, run 'coordination migrate import' with "
                + "--discard-writes-since-switch");
        }
        if (state.Stage == SwitchStage.Waiting && !Counts(cancellationToken))
        {
            throw new OptionException(
                $"cannot replace ZooKeeper: {_survey!.Problem}. To begin with an empty tree, remove "
                + $"{KnownOptions.ReplaceZooKeeper}");
        }
        return Prepare(SwitchStart.TakePart, state);
    }

    private SwitchPlan PlanMember(CancellationToken cancellationToken)
    {
        var servers = EnsembleOptionsReader.ReadServers(_options);
        var data = ReadData(_options.DataDir);
        if (_rules.IgnoresOption(data))
        {
            var stored = TryRead(_lock) is { Stage: not SwitchStage.Waiting } locked
                ? locked
                : new LateJoinFile(_options.DataDir).Read(_voters);
            return Join(stored ?? new SwitchState(SwitchStage.Waiting, _voters));
        }
        ExpectWritable();
        var state = ReadState();
        var start = _rules.ChooseStart(state.Stage, data, () => Counts(cancellationToken));
        if (start == SwitchStart.Reject)
        {
            throw new OptionException(
                $"{_options.DataDir} has the data of an earlier import or restore, which can lack ZooKeeper's last writes. Move it "
                + $"aside, or see {SwitchMember.Manual}");
        }
        if (start == SwitchStart.JoinUnlocked)
            return new SwitchPlan(start, state) { Problem = _survey!.Problem };
        if (start == SwitchStart.Join)
            return Join(state) with { Problem = FindLostData(_file, _options) };
        var participants = servers.Where(static each => each.Role == SiloRole.Participant).Select(static each => each.Id);
        if (string.Join(", ", participants.Order()) is var listed && listed != _voters)
        {
            throw new OptionException(
                $"--ensemble lists the voters {listed}, but ZooKeeper has {(_voters is "" ? "none" : _voters)}. Remove "
                + "--ensemble, and change the servers after the switch");
        }
        return Prepare(start, state);
    }

    private SwitchPlan Join(SwitchState state)
    {
        new LockGuard(_dataDir, _lock).Repeat(state);
        return new SwitchPlan(SwitchStart.Join, state);
    }

    private SwitchState ReadState() =>
        _lock.Read() is { Stage: not SwitchStage.Waiting } stored ? stored : new SwitchState(SwitchStage.Waiting, _voters);

    private void ExpectWritable()
    {
        if (Path.GetDirectoryName(_options.DataDir) is { } parent && Path.GetRelativePath(parent, _dataDir) == ".")
            FolderAccess.ExpectWritable(Directory.Exists(_options.DataDir) ? _options.DataDir : _dataDir);
        FolderAccess.ExpectWritable(_lock.Folder);
        FolderAccess.ExpectWritable(_lock.LogFolder);
    }

    private bool Counts(CancellationToken cancellationToken)
    {
        var confirmed = new SurveyConfirmations(
            _options[KnownOptions.ZooCfgAcceptData], _options[KnownOptions.ReplaceWithoutLogs]);
        _survey = ZooKeeperSurvey.Read(_file, confirmed, _load, cancellationToken);
        if (_survey is { Problem: null, IsOfMember: true })
            ExpectSameServer();
        return _survey.Problem is null;
    }

    // The folder of a member belongs to one id and one ensemble.
    private void ExpectSameServer()
    {
        // The id of a container is no fact about the folder.
        long? stored = ParseId((_file with { ForcedId = null, DefaultId = null }).MyId);
        long? configured = ParseId(_options[KnownOptions.ServerId] ?? _file.MyId);
        if (!_rules.IsOwnFolder(stored, configured))
        {
            throw new OptionException(
                $"the file myid in {_dataDir} shows the folder of server {stored}, but this silo has the id {configured}. Correct "
                + "the id, or mount this server's own volume");
        }
        if (_file.ServerCount > 1)
            return;
        long? id = stored ?? configured;
        long? listed = _file.HasDefaultServers ? null : ZooKeeperSurvey.VotersIn(_file.ServerLines) is [var only] ? only : null;
        if (_rules.MayServeAlone(id, listed, _options[KnownOptions.ReplaceAlone]))
            return;
        string list = listed is null ? "no servers" : $"only server {listed}";
        throw new OptionException(
            $"{_dataDir} is the folder of {(id is null ? "a server" : $"server {id}")} of an ensemble, but {_file.Path} lists "
            + $"{list}, so this silo would serve alone beside the others. Restore the lines server.N, or the variable ZOO_SERVERS "
            + "or ZOOKEEPER_SERVERS. If this is the only server, "
            + (id is null ? "write its id into the file myid there" : $"set {KnownOptions.ReplaceAlone} {id}"));

        static long? ParseId(string? text) => long.TryParse(text, out long number) ? number : null;
    }

    // Finds what would make a later step fail, while starting ZooKeeper again is still the whole rollback.
    private SwitchPlan Prepare(SwitchStart start, SwitchState state)
    {
        if (_file.Settings.Keys.FirstOrDefault(static name => name.Split('.') is ["group" or "weight", _]) is { } setting)
        {
            throw new OptionException(
                $"{_file.Path} has {setting}, so a majority of the servers can lack acknowledged writes. Remove the groups "
                + "and weights from ZooKeeper first");
        }
        if (state.Voters != _voters)
        {
            throw new OptionException(
                $"{_dataDir} was locked with the voters {state.Voters}, but {_file.Path} now lists {_voters}. Restore the list");
        }
        if (start == SwitchStart.TakePart)
            ExpectUsable(_options.DataDir);
        if (_survey is { } survey)
            ExpectRoom((CopiesOfImport * survey.Bytes) + MinRoom);
        new LockGuard(_dataDir, _lock).Check(state, state);
        return new SwitchPlan(start, state) { Zxid = _survey?.Zxid ?? 0 };
    }

    private void ExpectRoom(long needed)
    {
        string folder = FolderAccess.FindExisting(_options.DataDir);
        if (DiskSpace.Measure(folder) is { IsKnown: true, Available: var available } && available < needed)
        {
            throw new OptionException(
                $"{folder} has {available >> 20} MB of free space, but the switch needs {needed >> 20} MB. Make room, or name "
                + "another volume with --data-dir");
        }
    }
}
