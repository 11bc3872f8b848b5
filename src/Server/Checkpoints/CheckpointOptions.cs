namespace Coordination.Server.Checkpoints;

/// <summary>When the checkpoint advances, and how much of the log is kept.</summary>
internal sealed record CheckpointOptions
{
    /// <summary>How often to check whether the checkpoint is due.</summary>
    public TimeSpan PollInterval { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>How many bytes of log the checkpoint may be behind: a restart has to apply them. With large znodes, it is up to
    /// twelve times as many: see <see cref="CheckpointLag"/>.</summary>
    public long MaxLagBytes { get; init; } = 16 << 20;

    /// <summary>From how many bytes of log behind on the checkpoint advances without pauses, which slows down writes.</summary>
    public long MaxThrottledLagBytes { get; init; } = 512 << 20;

    /// <summary>How long the checkpoint may be behind, however few bytes. The diagnosis notices a blocked checkpoint only
    /// once it is due.</summary>
    public TimeSpan MaxAge { get; init; } = TimeSpan.FromSeconds(8);

    /// <summary>How long after the last write the checkpoint advances to it, so that the tables are complete while nothing is
    /// written; null for never.</summary>
    public TimeSpan? IdleDelay { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How long an orderly stop may take to advance the checkpoint.</summary>
    public TimeSpan StopTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>How many bytes of log are kept at least, for watches that resume from a zxid.</summary>
    public long LogRetention { get; init; } = 256 << 20;

    /// <summary>The pause between two steps of trimming.</summary>
    public TimeSpan TrimPause { get; init; } = TimeSpan.FromMilliseconds(20);
}
