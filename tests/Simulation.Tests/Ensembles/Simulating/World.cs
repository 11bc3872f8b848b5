namespace Coordination.Simulation.Tests.Ensembles.Simulating;

/// <summary>What all parts of a run share.</summary>
internal sealed class World(int seed, Mutation mutation, List<string>? trace) : TimeProvider
{
    public VirtualClock Clock { get; init; } = new();

    public Random Random { get; } = new(seed);

    public Mutation Mutation { get; } = mutation;

    public Checker Checker { get; } = new();

    public List<SimulatedServer> Servers { get; } = [];

    /// <summary>The sessions that clients have opened.</summary>
    public List<SimulatedSession> Sessions { get; } = [];

    public bool IsTraced => trace is not null;

    /// <summary>Whether faults occur.</summary>
    public bool HasFaults { get; set; } = true;

    /// <summary>Whether silos forward writes through the real pipeline.</summary>
    public bool HasWriters { get; init; }

    /// <summary>Whether imitated silos propose rows, as they do below the format level of forwarding.</summary>
    public bool HasProposals { get; init; }

    /// <summary>Whether the silos with the real pipeline propose rows, too, until one of them has raised the level.</summary>
    public bool Upgrades { get; init; }

    /// <summary>Whether only the test causes elections, messages keep their order, and a connection closes after the last
    /// one.</summary>
    public bool IsQuiet { get; init; }

    /// <summary>The ticks of an election timeout, which lasts 400 ms.</summary>
    public int TicksPerElection { get; init; } = 8;

    /// <summary>The milliseconds after which a disk counts as stalled. Random stalls must be able to exceed it.</summary>
    public int DiskTimeout { get; init; } = 1000;

    /// <summary>The milliseconds that each message takes longer.</summary>
    public int LinkDelay { get; init; }

    /// <summary>The counter of a zxid at which a leader ends its epoch; null for random ones.</summary>
    public uint? MaxCounter { get; init; }

    public override long TimestampFrequency => 1000;

    public override long GetTimestamp() => Clock.Now;

    public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch.AddMilliseconds(Clock.Now);

    public bool Chance(double probability) => Random.NextDouble() < probability;

    public T Any<T>(IReadOnlyList<T> items) => items[Random.Next(items.Count)];

    public void Trace(string line) => trace?.Add($"{Clock.Now,6} {line}");
}

/// <summary>A promise of the store is broken.</summary>
internal sealed class SimulationFailure(string message) : Exception(message);
