using Coordination.Engine.Log;
using Coordination.Server.Cluster;
using Coordination.Server.Writing;
using Coordination.Simulation.Tests.Clusters.Checking;
using Coordination.Simulation.Tests.Clusters.Clients;
using Coordination.Simulation.Tests.Clusters.Database;
using Coordination.Simulation.Tests.Clusters.Faults;
using Coordination.Simulation.Tests.Clusters.Mutating;
using Coordination.Simulation.Tests.Clusters.Scheduling;
using Coordination.Simulation.Tests.Clusters.Silos;

namespace Coordination.Simulation.Tests.Clusters;

/// <summary>Everything in a run: the database, silos, clients, faults and checks.</summary>
internal sealed class World : IDisposable
{
    private static readonly TimeSpan _maxRaiseDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan _maxShutdownTime = TimeSpan.FromSeconds(2);

    private readonly MeterFactory _meters = new();
    private readonly SimulatedSilo?[] _silos;
    private readonly SimulatedClient[] _clients;
    private readonly int[] _starts;
    private readonly bool[] _isOlder;
    private long _lastId;
    private int _lastClient;
    private bool _areFaultsOver;

    public World(int seed, SimulationShape shape, Mutations mutations)
    {
        Shape = shape;
        SyncLimit = new SiloLease(shape.Lease).HeartbeatTimeout;
        Mutations = mutations;
        Simulator = new Simulator(seed);
        Network = new DatabaseNetwork(Simulator, shape);
        Database = new SimulatedDatabase(Simulator);
        Checker = new InvariantChecker(Simulator, SyncLimit);
        Metrics = new CommitMetrics(_meters);
        LogGrain = new SimulatedLogGrain(this);
        Database.Appended += Checker.Appended;
        Checker.Raised += CheckFormatLevel;
        _silos = new SimulatedSilo?[shape.Silos];
        _starts = new int[shape.Silos];
        _isOlder = new bool[shape.Silos];
        Array.Fill(_isOlder, true);
        _clients = new SimulatedClient[shape.Clients];
    }

    public SimulationShape Shape { get; }

    public TimeSpan SyncLimit { get; }

    public Mutations Mutations { get; }

    public Simulator Simulator { get; }

    public DatabaseNetwork Network { get; }

    public SimulatedDatabase Database { get; }

    public SimulatedLogGrain LogGrain { get; }

    public InvariantChecker Checker { get; }

    public CommitMetrics Metrics { get; }

    public List<SimulatedNotices> Notices { get; } = [];

    /// <summary>The running silos.</summary>
    public IEnumerable<SimulatedSilo> Silos => _silos.OfType<SimulatedSilo>();

    public IReadOnlyList<SimulatedClient> Clients => _clients;

    /// <summary>The sessions of the clients that have crashed.</summary>
    public List<long> AbandonedSessions { get; } = [];

    /// <summary>Whether a silo has ended because it was declared dead.</summary>
    public bool HasDeclaredRunningSiloDead { get; private set; }

    /// <summary>Starts the silos and the clients, and schedules the faults.</summary>
    public void Start(IEnumerable<Fault> faults)
    {
        for (int index = 0; index < _silos.Length; index++)
            StartSilo(index);
        for (int client = 0; client < _clients.Length; client++)
            StartClient(client);
        foreach (var fault in faults)
            Simulator.Schedule(fault.At, null, () => Inject(fault));
    }

    /// <summary>Ends all faults.</summary>
    public void EndFaults()
    {
        Simulator.Log($"all faults have ended");
        _areFaultsOver = true;
        Network.Clear();
        foreach (var silo in Silos)
            silo.Process.Wake();
        foreach (var client in _clients)
            client.Process.Wake();
    }

    /// <summary>Returns the next silo that a client tries; null if it is not running.</summary>
    public SimulatedSilo? PickSilo() => _silos[Simulator.Random.Next(_silos.Length)];

    public TimeSpan PickLease() => Shape.ShortLease is { } other && Simulator.Happens(0.5) ? other : Shape.Lease;

    public long NextId() => ++_lastId;

    /// <summary>Returns the format level that a silo supports after its next start. Some silos have the older version until they
    /// are upgraded. No older silo starts after the format level has been raised.</summary>
    public int LevelOfNext(int index)
    {
        int newest = Shape.HasLogGrain ? LogFormat.MaxLevel : LogFormat.InitialLevel;
        if (Checker.History.FormatLevel == newest || Simulator.Happens(Shape.HasLogGrain ? 0.95 : 0.5))
            _isOlder[index] = false;
        return _isOlder[index] ? LogFormat.FirstLevel : newest;
    }

    /// <summary>Ends all processes.</summary>
    public void Dispose()
    {
        foreach (var silo in Silos)
            silo.Process.Kill();
        _meters.Dispose();
    }

    // A silo raises the format level only after it has read the table of silos. So no silo may be unable to read the new level if
    // it was registered before the last read of each silo. The check allows for the time that a raise may be in flight during an
    // outage. A silo that registers later ends when it reads the new level. A silo that was declared dead is ignored, also if a
    // restore has brought its record back: it is then like one that registers later.
    private void CheckFormatLevel(int level)
    {
        var identities = Database.Silos.Select(record => record.Identity).Except(Database.DeclaredDead).ToHashSet();
        var entered = Silos.Where(silo => silo.EnteredAt is not null && identities.Contains(silo.Replica.Identity)).ToList();
        if (entered.Count == 0)
            return;
        var lastRead = entered.Min(silo => silo.LastReadAt) - _maxRaiseDelay;
        foreach (var silo in entered.Where(silo => silo.Level < level))
        {
            Simulator.Check(
                silo.EnteredAt >= lastRead, () => $"the format level {level} is in force, of which {silo.Name} cannot read");
        }
    }

    private void StartSilo(int index)
    {
        var silo = new SimulatedSilo(this, index, $"silo {index}.{++_starts[index]}");
        _silos[index] = silo;
        Simulator.Log($"{silo.Name}: starts");
        // The other parts of the silo continue until its process ends.
        silo.Start(failure => Simulator.Schedule(
            Simulator.Between(TimeSpan.Zero, _maxShutdownTime), null, () => EndSilo(silo, failure, isNotified: true)));
    }

    private void EndSilo(SimulatedSilo silo, Exception? failure, bool isNotified)
    {
        if (silo.Process.IsDead)
            return;
        Simulator.Log($"{silo.Name}: ends: {failure?.GetType().Name ?? "killed"} {failure?.Message}");
        if (failure is not null)
            Simulator.Check(SiloFailures.IsExpected(failure), () => $"{silo.Name} ends by {failure}");
        HasDeclaredRunningSiloDead |= failure is SiloDeclaredDeadException;
        silo.Process.Kill();
        Notices.RemoveAll(notices => notices.Process == silo.Process);
        foreach (var connection in silo.Connections)
            connection.Connection.SiloDied(isNotified);
        _silos[silo.Index] = null;
        var rest = Simulator.Between(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(3));
        Simulator.Schedule(rest, null, () => StartSilo(silo.Index));
    }

    private void StartClient(int client)
    {
        _clients[client] = new SimulatedClient(this, $"client {++_lastClient}");
        _clients[client].Start();
    }

    // Clients that have seen lost data cannot continue, so all clients are replaced. Silos detect the restore by themselves.
    private void Restore(DatabaseBackup backup)
    {
        if (_areFaultsOver)
            return;
        Simulator.Log($"the database is restored from row {Database.Tail.Position} to row {backup.Rows.Count}");
        if (Simulator.Happens(0.5))
            Network.TakeDown(Simulator.Between(TimeSpan.Zero, 2 * Shape.Lease));
        Database.Restore(backup);
        Checker.Restored(backup.Rows);
        for (int client = 0; client < _clients.Length; client++)
            ReplaceClient(client);
    }

    private void ReplaceClient(int client)
    {
        AbandonedSessions.Add(_clients[client].SessionId);
        _clients[client].Crash(Simulator.Happens(0.5));
        StartClient(client);
    }

    private void Inject(Fault fault)
    {
        Simulator.Log($"{fault}");
        int index = fault.Target % _silos.Length;
        int client = fault.Target % _clients.Length;
        switch (fault.Kind)
        {
            case FaultKind.CrashSilo when _silos[index] is { } silo:
                EndSilo(silo, null, Simulator.Happens(0.7));
                break;
            case FaultKind.PauseSilo:
                _silos[index]?.Process.PauseUntil(Simulator.Now + fault.Length);
                break;
            case FaultKind.CutSilo:
                Network.Cut(index, fault.Length);
                break;
            case FaultKind.DisturbSilo:
                Network.Disturb(index, fault.Length);
                break;
            case FaultKind.TakeDatabaseDown:
                Network.TakeDown(fault.Length);
                break;
            case FaultKind.SlowDatabase:
                Network.Slow(fault.Length);
                break;
            case FaultKind.RestoreDatabase:
                var backup = Database.CreateBackup();
                Simulator.Schedule(fault.Length, null, () => Restore(backup));
                break;
            case FaultKind.BreakConnection:
                _clients[client].Break();
                break;
            case FaultKind.PauseClient:
                _clients[client].Process.PauseUntil(Simulator.Now + fault.Length);
                break;
            case FaultKind.CrashClient:
                ReplaceClient(client);
                break;
            case FaultKind.StallApply or FaultKind.FailAppends or FaultKind.LoseResponses or FaultKind.DisturbGrainCalls
                or FaultKind.BlockSiloPort:
                Network.Inject(fault.Kind, index, fault.Length);
                break;
            case FaultKind.MoveGrain:
                LogGrain.Move();
                break;
            case FaultKind.DuplicateGrain:
                LogGrain.Duplicate(_silos[index], fault.Length);
                break;
            case FaultKind.ChangeLeader:
                Network.TakeDown(fault.Length);
                Database.BeginTerm(Mutations.HeartbeatsInNewTerm);
                break;
        }
    }
}
