namespace Coordination.Storage;

/// <summary>How many epochs a log skips when its database has been restarted, promoted or restored.</summary>
/// <remarks>The database may then lack the end of the log, and no silo can know which zxids the lost rows had. But silos begin at
/// most one epoch per second. A lost history that continued from this state has therefore gained at most one epoch for each second
/// since the state was current, and one more. That includes a history that began with a skip of its own. The pause before a skip
/// adds two, so the later of two successors of one state has the higher zxids.
/// <para>An epoch that is taken from the clock would also order unrelated copies, but it would raise every zxid above 2^53, where
/// doubles round them. This rule uses up epochs only for the time that the service has lost.</para></remarks>
internal static class EpochSkip
{
    /// <summary>The limit of one skip: the seconds of a year. A wrong clock must not use up the epochs.</summary>
    public const int MaxEpochs = 365 * 24 * 3600;

    // A log without a stored server has skipped so many epochs for each timeline.
    private const int EpochsPerTimeline = 1000;
    // A dump can be restored on a server with any timeline.
    private const int MaxCountedTimelines = 10;

    /// <summary>The shortest time between the beginnings of two epochs.</summary>
    public static readonly TimeSpan MinEpochLength = TimeSpan.FromSeconds(1);

    /// <summary>How long a silo waits between meeting another server and the skip.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    /// <summary>How often the leader stores the time, so that an idle service does not skip its idle time.</summary>
    public static readonly TimeSpan StoreInterval = TimeSpan.FromSeconds(10);

    /// <param name="stored">The time that the leader has stored last; null if there is none.</param>
    /// <param name="lastRow">The time of the last row; null if there is none.</param>
    /// <param name="now">The time after the <see cref="Pause"/>.</param>
    public static int Count(DateTimeOffset? stored, DateTimeOffset? lastRow, DateTimeOffset now)
    {
        var current = new[] { stored, lastRow }.Max() ?? now;
        return (int)Math.Clamp((now - current).TotalSeconds, 1, MaxEpochs);
    }

    /// <summary>Returns the epochs that a log without a stored server can have skipped between two different timelines.</summary>
    public static int CountForTimelines(long stored, long present) =>
        (int)Math.Clamp(present - stored, 1, MaxCountedTimelines) * EpochsPerTimeline;
}
