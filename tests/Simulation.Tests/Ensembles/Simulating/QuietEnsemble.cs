using Coordination.Consensus;
using Coordination.Ensemble.Servers;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Ensembles.Simulating;

/// <summary>Servers with the product's timeouts whose silos write, and which have only the faults that a test causes.</summary>
internal sealed class QuietEnsemble
{
    private readonly World _world;
    private readonly Network _network;

    public QuietEnsemble(int seed, int servers, int flushDelay = 0, int roundTrip = 0, Mutation? mutation = null)
    {
        _world = new World(seed, mutation ?? new Mutation(), trace: null)
        {
            HasWriters = true,
            HasFaults = false,
            IsQuiet = true,
            TicksPerElection = 40,
            DiskTimeout = 5000,
            LinkDelay = roundTrip / 2,
        };
        _network = new Network(_world);
        EnsembleServer[] all = [.. Enumerable.Range(1, servers).Select(
            static id => new EnsembleServer(id, $"host{id}", 2888, 3888, SiloRole.Participant, ""))];
        _world.Servers.AddRange(
            all.Select(server => new SimulatedServer(server, all, _world, _network) { FlushDelay = flushDelay }));
    }

    public IReadOnlyList<SimulatedServer> Servers => _world.Servers;

    public Network Network => _network;

    public NarrowLinks Links => _network.Narrow;

    /// <summary>The committed log.</summary>
    public IReadOnlyList<LogRow> Rows => _world.Checker.Ledger.Rows;

    /// <summary>The leader that has committed a row of its term; null during an election.</summary>
    public SimulatedServer? Leader => Running.FirstOrDefault(server =>
        server.Member!.Node is { Role: NodeRole.Leader } node && node.Committed.Term == Term);

    public long Term => Running.Max(static server => server.Member!.Node.Term);

    /// <summary>Whether a server would have disconnected its clients since the start was complete.</summary>
    public bool HasLostMajority { get; private set; }

    private IEnumerable<SimulatedServer> Running => Servers.Where(static server => server.Member is not null);

    public void Start()
    {
        _world.Servers.ForEach(static server => server.Start());
        RunUntilAllWrite();
        // A leader whose silo loads may have begun to hand over.
        Run(3_000);
        RunUntilAllWrite();
        HasLostMajority = false;
    }

    /// <summary>Closes the connections of a server, which it opens again.</summary>
    public void Disconnect(SimulatedServer server) => _network.Disconnect(server);

    public void Run(long milliseconds)
    {
        long end = _world.Clock.Now + milliseconds;
        RunUntil(() => _world.Clock.Now >= end, milliseconds + 100);
    }

    /// <returns>The milliseconds that it has taken.</returns>
    public long RunUntil(Func<bool> condition, long maxMilliseconds = 30_000)
    {
        long began = _world.Clock.Now;
        while (!condition())
        {
            if (_world.Clock.Now - began > maxMilliseconds)
                throw new SimulationFailure($"progress: no success within {maxMilliseconds} ms, in term {Term}");
            _world.Clock.RunNext();
            foreach (var server in _world.Servers)
                HasLostMajority |= server.Member is { HasLostMajority: true };
        }
        return _world.Clock.Now - began;
    }

    public void RunUntilAllWrite(long maxMilliseconds = 30_000)
    {
        long began = _world.Clock.Now;
        RunUntil(
            () => Running.All(server => server.NeverLoads || server.Writer?.LastDecided > began) && Leader is not null,
            maxMilliseconds);
    }
}
