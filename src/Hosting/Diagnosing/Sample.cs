namespace Coordination.Hosting.Diagnosing;

/// <summary>The main figures of a silo in one interval. Times are in milliseconds, and NaN if nothing was measured.</summary>
internal readonly record struct Sample
{
    /// <summary>The end of the interval in Unix time. It is a multiple of the interval, so that all silos have the same.</summary>
    public long Time { get; init; }

    /// <summary>Per second.</summary>
    public float Requests { get; init; }

    /// <summary>Per second.</summary>
    public float Commits { get; init; }

    public float ReadP50 { get; init; }

    public float ReadP99 { get; init; }

    public float WriteP50 { get; init; }

    public float WriteP99 { get; init; }

    /// <summary>How long the first write of a batch waits before it is appended or sent to the leader, on average.</summary>
    public float WriteQueue { get; init; }

    /// <summary>The part of a commit that the disk or the database takes.</summary>
    public float WriteFlush { get; init; }

    /// <summary>The rest of a commit: the network, and the other servers of an ensemble.</summary>
    public float WriteReplication { get; init; }

    /// <summary>The number of flushes, including those for the writes of other silos and for heartbeats.</summary>
    public int Flushes { get; init; }

    /// <summary>Their average time.</summary>
    public float FlushTime { get; init; }

    public int QueueLength { get; init; }

    public int Connections { get; init; }

    public long MemoryBytes { get; init; }

    /// <summary>The sessions that the silo owns at the end.</summary>
    public int Sessions { get; init; }

    public int ExpiredSessions { get; init; }

    public int Elections { get; init; }
}
