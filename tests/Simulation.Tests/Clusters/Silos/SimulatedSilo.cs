using Coordination.Engine.Log;
using Coordination.Engine.Security;
using Coordination.Engine.Validation;
using Coordination.Server;
using Coordination.Server.Background;
using Coordination.Server.Checkpoints;
using Coordination.Server.Cluster;
using Coordination.Server.LogGrain;
using Coordination.Server.Memory;
using Coordination.Server.Sessions;
using Coordination.Server.Sweeping;
using Coordination.Server.Tests.Hosting;
using Coordination.Server.Writing;
using Coordination.Simulation.Tests.Clusters.Connecting;
using Coordination.Simulation.Tests.Clusters.Database;
using Coordination.Simulation.Tests.Clusters.Faults;
using Coordination.Simulation.Tests.Clusters.Scheduling;
using Coordination.Storage;
using Coordination.ZooKeeperFrontend;
using Coordination.ZooKeeperFrontend.Serving;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans;

namespace Coordination.Simulation.Tests.Clusters.Silos;

/// <summary>A silo from its start to its end: a simulated process with the real parts of a silo.</summary>
internal sealed class SimulatedSilo
{
    private static readonly TimeSpan _connectTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan _maxChunkTime = TimeSpan.FromMilliseconds(10);

    private readonly List<ServedConnection> _connections = [];
    private readonly DatabaseLink _link;
    private readonly SimulatedLog _log;
    private readonly SiloLease _lease;
    private readonly SimulatedSiloTable _silos;
    private IReadOnlyList<SiloRecord> _entered = [];
    private int _number;
    private long _lastSession;

    /// <summary>Creates a silo; <see cref="Start"/> starts it.</summary>
    /// <param name="world">The run.</param>
    /// <param name="index">The index of the silo, from 0.</param>
    /// <param name="name">The name in the trace.</param>
    public SimulatedSilo(World world, int index, string name)
    {
        World = world;
        Index = index;
        Process = new SimulatedProcess(
            world.Simulator, name, world.Simulator.Between(TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(2)));
        Level = world.LevelOfNext(index);
        _link = new DatabaseLink(Process, world.Network, index);
        _silos = new SimulatedSiloTable(world.Database, _link, world.Mutations);
        _lease = world.Mutations.LeaseOf(new SiloLease(world.PickLease()));
        _log = world.Mutations.MakeLog(world.Database, _link);
    }

    public World World { get; }

    /// <summary>The role in the ensemble.</summary>
    public SiloRole Role => Index < World.Shape.Silos - World.Shape.Observers ? SiloRole.Participant : SiloRole.Observer;

    public int Index { get; }

    public string Name => Process.Name;

    public SimulatedProcess Process { get; }

    public Replica Replica { get; private set; } = null!;

    public ServingPermission Permission { get; private set; } = null!;

    public SessionTracker Tracker { get; private set; } = null!;

    public WritePipeline Pipeline { get; private set; } = null!;

    public SiloWriter Writer { get; private set; } = null!;

    public LogTailReader Tail { get; private set; } = null!;

    public SessionWriter SessionWriter { get; private set; } = null!;

    public SessionCalls Sessions { get; private set; } = null!;

    /// <summary>Which clients the silo serves.</summary>
    public ServingState Serving { get; private set; } = null!;

    public ReadOnlySessions ReadOnlySessions { get; private set; } = null!;

    /// <summary>Null unless the silo supports the log grain.</summary>
    public LogGrainEndpoint? Endpoint { get; private set; }

    public SequencerEndpoint? Sequencer { get; private set; }

    /// <summary>The highest format level that it supports: that of the older version or of the current one.</summary>
    public int Level { get; }

    /// <summary>When it was registered; null before.</summary>
    public TimeSpan? EnteredAt { get; private set; }

    /// <summary>When it last read the table of silos.</summary>
    public TimeSpan LastReadAt => _silos.LastReadAt;

    /// <summary>Whether it accepts connections.</summary>
    public bool IsListening { get; private set; }

    public IReadOnlyList<ServedConnection> Connections => _connections;

    private TimeSpan SyncLimit => _lease.HeartbeatTimeout;

    /// <summary>Starts the silo.</summary>
    /// <param name="ended">Called with the exception if the silo ends by itself.</param>
    public void Start(Action<Exception> ended) => Process.ScheduleSoon(() => _ = RunAsync(ended));

    /// <summary>Accepts a connection.</summary>
    public void Accept(Connection connection)
    {
        var served = new ServedConnection(this, connection);
        _connections.Add(served);
        connection.ServerEnd = served;
    }

    public void Forget(ServedConnection connection) => _connections.Remove(connection);

    /// <summary>Returns a session id that no other silo uses.</summary>
    public long NextSessionId() => ((long)_number << 56) | World.NextId() << 16 | ++_lastSession;

    public byte[] MakeRandom(int length)
    {
        byte[] bytes = new byte[length];
        World.Simulator.Random.NextBytes(bytes);
        return bytes;
    }

    public CancellationTokenSource ConnectTimeout() => new(_connectTimeout, Process.Time);

    private async Task RunAsync(Action<Exception> ended)
    {
        try
        {
            await LoadAsync();
            await await Task.WhenAny(StartParts());
            throw new InvalidOperationException("a part of the silo has ended");
        }
        catch (Exception e)
        {
            IsListening = false;
            if (e is LogHistoryChangedException or SiloDeclaredDeadException)
            {
                Permission.Revoke();
                Tracker.DisconnectClients();
            }
            ended(e);
        }
    }

    private async Task LoadAsync()
    {
        byte[] identity = MakeRandom(16);
        var shape = World.Shape;
        Permission = new ServingPermission(shape.Tick, World.Mutations.SessionClock(Process.Time));
        Tracker = new SessionTracker(new Guid(identity), shape.Tick, Permission)
        {
            Handover = new(World.Mutations.MaxHandover(SyncLimit)),
        };
        var checkpoint = new SimulatedCheckpoint(World.Database, _link, World.Mutations, World.Checker.Advanced);
        long began = Permission.Now;
        Replica = await ReplicaLoader.LoadAsync(new Guid(identity), _log, checkpoint, Tracker, default);
        Permission.SetFreshUntil(began + (long)SyncLimit.TotalMilliseconds);
        Replica.Lock.YieldingToReaders = YieldToReaders;
        CheckLevel();
        World.Checker.Loaded(this);
        Replica.RowApplied += row =>
        {
            World.Checker.Applied(this, row);
            CheckLevel();
        };
        long requestedAt = Permission.Now;
        var entry = new SiloEntry(
            Replica.Identity, $"10.0.0.{1 + Index}:2181", Role, World.Mutations.DeclaredLevel(Level))
        {
            Times = _lease.ToTimes(SyncLimit, Permission),
            Options = SiloVersionCheck.Mark,
        };
        _number = await _silos.RegisterAsync(entry, default);
        EnteredAt = World.Simulator.Now;
        Permission.SetLeaseEnd(_lease.EndOfService(requestedAt));
        Permission.LogResponded(requestedAt);
        _entered = await _silos.ReadAsync(default);
    }

    // A silo of the older version cannot read a newer format.
    private void CheckLevel()
    {
        if (Replica.State.FormatLevel > Level)
            throw new NewerFormatException();
    }

    private Task[] StartParts()
    {
        var time = Process.Time;
        var shape = World.Shape;
        var checkpoint = new SimulatedCheckpoint(World.Database, _link, World.Mutations, World.Checker.Advanced);
        var notices = new SimulatedNotices(Process, World.Notices, World.Network);
        World.Notices.Add(notices);
        var validator = new WriteValidator(Replica.State, Replica.Identity)
        {
            BeginsEpoch = Role == SiloRole.Participant || World.Mutations.ObserversBeginEpochs,
        };
        Pipeline = Defaults.Pipeline(Replica, time, validator);
        // So that appends have several rows, although the requests are small.
        if (shape.HasLogGrain && Index % 2 == 1)
            Pipeline.Batches.FullLength = 100;
        Writer = Defaults.Writer(Pipeline, Replica, time);
        Tail = new LogTailReader(_log, Replica, Pipeline, time);
        var limits = new SessionLimits(shape.MinTimeout, shape.MaxTimeout);
        SessionWriter = new SessionWriter(Writer, Replica, limits, new TicketSigner(new byte[32]), DigestAlgorithm.Sha1, Tracker);
        Sessions = new SessionCalls(
            SessionWriter, _log, Tail, Replica, time,
            new GrainReadiness { Grains = FactoryProxy.Of<IGrainFactory>(id => new SimulatedSession(id, this)) },
            Tracker, NullLogger<SessionCalls>.Instance);
        var cluster = new ClusterView(Replica.Identity, World.Mutations.RoleInEnsemble(Role), _entered);
        Serving = new ServingState(Tracker, cluster, new FrontendOptions(), new Drain());
        ReadOnlySessions = new ReadOnlySessions(Tracker, limits, Replica) { MakeRandom = MakeRandom };
        var pace = new CheckpointOptions
        {
            MaxAge = shape.CheckpointAge,
            LogRetention = shape.LogRetention,
            MaxLagBytes = 8 * shape.LogRetention,
            // The age of the checkpoint depends only on the seed, so that restarts apply long logs and slow silos find them
            // trimmed.
            IdleDelay = null,
        };
        var (terms, polls) = Level >= LogFormat.ForwardingLevel ? StartTerms(notices, cluster) : default;
        var commits = StartCommitting(notices, terms);
        var tasks = new BackgroundTasks(time);
        IsListening = true;
        World.Simulator.Log($"{Name}: serves as {_number}, {Replica.Identity}, at row {Replica.Tail.Position}");
        return
        [
            commits,
            .. polls is null ? [] : new[] { polls },
            new SiloLiveness(
                _silos, Tail, Replica, Tracker, Permission, cluster, _lease, time, NullLogger<SiloLiveness>.Instance, tasks,
                new VanishedSilos(_lease, time), new SiloTableTimes()).RunAsync(default),
            new LeaseGuard(Tracker, Permission, _lease, time, NullLogger<LeaseGuard>.Instance, tasks).RunAsync(default),
            new LogFollower(Tail, notices, Replica, Pipeline, Permission, SyncLimit, time, NullLogger<LogFollower>.Instance, tasks)
                .RunAsync(default),
            new ServingMonitor(Serving, ReadOnlySessions, time, tasks).RunAsync(default),
            new SessionExpiry(Tracker, Sessions, time, NullLogger<SessionExpiry>.Instance, tasks).RunAsync(default),
            Defaults.Checkpointer(_log, checkpoint, Replica, cluster, pace, time, tasks: tasks).RunAsync(default),
            new ConfigPublisher(cluster, Replica, Writer, _lease, time, NullLogger<ConfigPublisher>.Instance, tasks)
                .RunAsync(default),
            new ExtensionsPublisher(cluster, Replica, Writer, _lease, time, tasks).RunAsync(default),
            new FormatLevelKeeper(
                cluster, Replica, Writer, _lease, Level, time, NullLogger<FormatLevelKeeper>.Instance, tasks)
                .RunAsync(default),
            new Sweeper(
                Replica, Writer, cluster, new SweepOptions { Interval = TimeSpan.FromSeconds(2) }, time,
                NullLogger<Sweeper>.Instance, tasks).RunAsync(default),
        ];
    }

    // Gives readers time between the chunks of a large entry. There is no need to before the first chunk.
    private void YieldToReaders()
    {
        if (Replica.State.HasPartialEntry)
            SimulatedThread.Current!.Sleep(World.Simulator.Between(TimeSpan.Zero, _maxChunkTime));
    }

    private (TermDriver? Driver, Task? Polls) StartTerms(SimulatedNotices notices, ClusterView cluster)
    {
        var (sealer, rules) = (new MessageSealer(new byte[32], Replica.Identity), World.Mutations.TermRules);
        Sequencer = new SequencerEndpoint(sealer, rules);
        Endpoint = new LogGrainEndpoint(sealer, Sequencer, Process.Time);
        var limits = new MemoryLimits(Heap: 4L << 30);
        var caller = new GrainCaller(message => World.LogGrain.CallAsync(this, message), sealer, Process.Time);
        var sequencers = new SequencerFinder(() => World.LogGrain.LocateSequencerAsync(this), sealer, Process.Time);
        var sender = new RequestSender(caller, sequencers, Process.Time);
        var commits = new SimulatedCommitWait(Process, World.Database, World.Network, _link);
        var poller = new RowPoller(caller, commits, cluster, limits, Process.Time, NullLogger<RowPoller>.Instance);
        var driver = new TermDriver(
            Replica, Pipeline, Endpoint, Sequencer, sender, poller, commits, cluster, notices, World.Metrics, rules, limits,
            Process.Time, NullLogger<TermDriver>.Instance)
        {
            NewTerm = () => new Guid(MakeRandom(16)),
        };
        return (driver, poller.RunAsync(default));
    }

    private Task StartCommitting(SimulatedNotices notices, TermDriver? terms)
    {
        var ended = new TaskCompletionSource();
        bool isWoken = false;
        Process.StartThread(
            thread =>
            {
                var rows = new RowCommitter(
                    _log, Replica, Pipeline.Applier, World.Metrics, NullLogger.Instance, thread.Sleep, default);
                var committer = new BatchCommitter(_log, rows, notices, Replica, Pipeline, World.Metrics, NullLogger.Instance);
                while (true)
                {
                    thread.WaitUntil(() => Pipeline.Batches.HasWork);
                    while (World.Network.Has(FaultKind.StallApply, Index))
                        thread.Sleep(_maxChunkTime);
                    committer.TryProcessNext();
                    terms?.TryRun(rows, () => isWoken = true, longest =>
                    {
                        bool isOver = false;
                        Process.Schedule(longest, () => isOver = true);
                        thread.WaitUntil(() => isWoken || isOver);
                        isWoken = false;
                    });
                }
            },
            failure => ended.SetException(failure!));
        return ended.Task;
    }
}
