using Coordination.Consensus;
using Coordination.Simulation.Tests.Raft.Mutating;

namespace Coordination.Simulation.Tests.Raft.Simulating;

/// <summary>What all parts of a run share.</summary>
internal sealed class World(int seed, Mutation mutation, List<string>? trace)
{
    public VirtualClock Clock { get; } = new();

    public Random Random { get; } = new(seed);

    public Mutation Mutation { get; } = mutation;

    // The few entries of a run reach only the lower limit.
    public Checker Checker { get; } = new(new LimitChecker(maxUncommittedBytes: seed % 10 == 0 ? 80 : 400));

    public List<SimulatedServer> Servers { get; } = [];

    public bool IsTraced => trace is not null;

    /// <summary>Whether faults occur.</summary>
    public bool HasFaults { get; set; } = true;

    /// <summary>The running leader with the highest term, as an operator would find it.</summary>
    public SimulatedServer? Leader =>
        Servers.Where(server => server.Node?.Role == NodeRole.Leader).MaxBy(server => server.Node!.Term);

    public bool Chance(double probability) => Random.NextDouble() < probability;

    public T Any<T>(IReadOnlyList<T> items) => items[Random.Next(items.Count)];

    public void Trace(string line) => trace?.Add($"{Clock.Now,6} {line}");
}
