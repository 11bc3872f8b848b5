using Coordination.Server.Writing;

namespace Coordination.Server.LogGrain;

/// <summary>Decides when a silo in a term reads committed rows from the database. Usually they are already on their way from the
/// writer, and reading them would only repeat their bytes.</summary>
internal sealed class MissingRows(TimeProvider time)
{
    /// <summary>How long the silo waits for a row after it has learned of its commit.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(50);

    // Committed zxids that the silo has not applied, and when it has learned of each. Both increase.
    private readonly Queue<(long Zxid, long LearnedAt)> _awaited = [];
    private long _unsent;

    /// <summary>The highest missing zxid; 0 if none is missing.</summary>
    public long Last { get; private set; }

    /// <summary>The time until the silo reads; null if no row is missing.</summary>
    public TimeSpan? Delay =>
        _unsent > 0 ? TimeSpan.Zero
        : _awaited.TryPeek(out var first) ? CommitPacing.RoundUp(MaxWait - time.GetElapsedTime(first.LearnedAt))
        : null;

    /// <summary>Waits for the rows up to a committed zxid.</summary>
    public void Await(long zxid)
    {
        if (zxid <= Last)
            return;
        Last = zxid;
        _awaited.Enqueue((zxid, time.GetTimestamp()));
    }

    /// <summary>Ends the wait, because the row with this committed zxid is not from the writer.</summary>
    public void Require(long zxid)
    {
        Await(zxid);
        _unsent = Math.Max(_unsent, zxid);
    }

    public void Applied(long zxid)
    {
        while (_awaited.TryPeek(out var first) && first.Zxid <= zxid)
            _awaited.Dequeue();
        if (_unsent <= zxid)
            _unsent = 0;
        if (Last <= zxid)
            Last = 0;
    }

    /// <summary>Forgets all rows after a read. If the read has failed, the next read of the tail reports them again.</summary>
    public void Clear() => Applied(long.MaxValue);
}
