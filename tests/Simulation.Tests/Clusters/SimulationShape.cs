namespace Coordination.Simulation.Tests.Clusters;

/// <summary>The size and the timing of a run, which depend on its seed.</summary>
internal sealed record SimulationShape
{
    public int Silos { get; init; } = 3;

    /// <summary>The number of observers, which are the last silos.</summary>
    public int Observers { get; init; }

    public int Clients { get; init; } = 5;

    /// <summary>The duration of the faults.</summary>
    public TimeSpan FaultTime { get; init; } = TimeSpan.FromSeconds(25);

    /// <summary>The duration of the recovery without faults.</summary>
    public TimeSpan RecoveryTime { get; init; } = TimeSpan.FromSeconds(20);

    public TimeSpan DatabaseLatency { get; init; } = TimeSpan.FromMilliseconds(2);

    public TimeSpan NetworkLatency { get; init; } = TimeSpan.FromMilliseconds(2);

    /// <summary>The maximum time until a lost call to the database is reported.</summary>
    public TimeSpan MaxFailureDelay { get; init; } = TimeSpan.FromSeconds(3);

    public TimeSpan Tick { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>The longest lease.</summary>
    public TimeSpan Lease { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The lease with which half of the silos start, chosen again at each start; null if all have the same lease.</summary>
    public TimeSpan? ShortLease { get; init; }

    public TimeSpan MinTimeout { get; init; } = TimeSpan.FromSeconds(1);

    public TimeSpan MaxTimeout { get; init; } = TimeSpan.FromSeconds(4);

    public TimeSpan CheckpointAge { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The size of the log after trimming. It is small, so that slow silos find the rows that they need trimmed.</summary>
    public long LogRetention { get; init; } = 16 * 1024;

    /// <summary>The average time between two requests of a client.</summary>
    public TimeSpan ThinkTime { get; init; } = TimeSpan.FromMilliseconds(60);

    /// <summary>The maximum number of requests in flight per client.</summary>
    public int MaxInFlight { get; init; } = 6;

    /// <summary>The proportion of writes with a number, which clients may send again.</summary>
    public double NumberedShare { get; init; } = 0.5;

    /// <summary>The proportion of multis that silos apply incrementally.</summary>
    public double LongShare { get; init; }

    /// <summary>The proportion of clients that accept read-only sessions.</summary>
    public double ReadOnlyShare { get; init; }

    /// <summary>Whether silos forward their writes to the log grain when they can.</summary>
    public bool HasLogGrain { get; init; }

    /// <summary>Whether clients only ping during the recovery, except for its start and for the write that proves it.</summary>
    public bool IsRecoveryQuiet { get; init; }

    /// <summary>Creates the shape of a seed.</summary>
    public static SimulationShape Of(Random random)
    {
        int silos = random.Next(1, 5);
        return Of(random, silos, random.Next(2) == 0 ? 0 : random.Next(silos));
    }

    private static SimulationShape Of(Random random, int silos, int observers) => new()
    {
        Silos = silos,
        Observers = observers,
        Clients = random.Next(2, 9),
        FaultTime = TimeSpan.FromSeconds(random.Next(8, 30)),
        DatabaseLatency = TimeSpan.FromMicroseconds(random.Next(200, 10_000)),
        NetworkLatency = TimeSpan.FromMicroseconds(random.Next(100, 10_000)),
        MaxFailureDelay = TimeSpan.FromMilliseconds(random.Next(50, 5_000)),
        Tick = TimeSpan.FromMilliseconds(random.Next(50, 400)),
        Lease = TimeSpan.FromMilliseconds(random.Next(500, 4_000)),
        CheckpointAge = TimeSpan.FromMilliseconds(random.Next(300, 6_000)),
        LogRetention = 1L << random.Next(11, 18),
        ThinkTime = TimeSpan.FromMilliseconds(random.Next(5, 150)),
        MaxInFlight = random.Next(1, 12),
        NumberedShare = random.Next(4) / 3.0,
        LongShare = random.Next(4) == 0 ? 0.005 : 0,
        ReadOnlyShare = random.Next(3) / 2.0,
    };
}
