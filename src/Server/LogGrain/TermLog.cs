using Coordination.Engine.Log;
using Coordination.Server.Writing;
using Coordination.Storage;

namespace Coordination.Server.LogGrain;

/// <summary>Knows to which term the applied log belongs, and appends the empty rows that begin and end terms.</summary>
/// <remarks>Only the thread that appends and applies rows uses it.</remarks>
internal sealed class TermLog
{
    private const int MaxBeginAttempts = 3;

    private readonly Replica _replica;
    private readonly WritePipeline _pipeline;
    private readonly RowFeeds _feeds;
    private readonly ILogNotices _notices;
    private readonly TimeProvider _time;

    public TermLog(Replica replica, WritePipeline pipeline, RowFeeds feeds, ILogNotices notices, TimeProvider time)
    {
        _replica = replica;
        _pipeline = pipeline;
        _feeds = feeds;
        _notices = notices;
        _time = time;
        replica.RowApplied += row => Current = Decision.TermOf(row.Body);
    }

    /// <summary>The term of the last applied row; empty if that row has none, or was applied before the silo's start.</summary>
    public Guid Current { get; private set; }

    /// <returns>False if other silos were faster, or the database is unavailable.</returns>
    public bool TryBegin(RowCommitter committer, Guid term)
    {
        try
        {
            for (int attempt = 0; attempt < MaxBeginAttempts && Current == Guid.Empty; attempt++)
                TryAppendEmptyRow(committer, term);
        }
        catch (LogUnavailableException)
        {
            // The next write finds that out, too.
        }
        committer.ReleaseLock();
        _pipeline.Batches.Revalidate([]);
        return Current == term;
    }

    /// <summary>Returns when the silo has applied a row after the term, which can be that of another silo.</summary>
    /// <remarks>The writer may keep appending, so an attempt can lose. The next attempt has the append lock.</remarks>
    /// <exception cref="LogUnavailableException">The term may continue.</exception>
    public void End(RowCommitter committer, Guid term)
    {
        while (Current == term)
            TryAppendEmptyRow(committer, Guid.Empty);
    }

    /// <param name="term">The term that the row begins; empty if it ends one.</param>
    private void TryAppendEmptyRow(RowCommitter committer, Guid term)
    {
        // Like an election, a term on another silo than the last one begins an epoch.
        var validator = _pipeline.Forwarded.CreateLeaderValidator(term != Guid.Empty && _pipeline.Forwarded.BeginsEpoch);
        validator.Restart();
        using var batch = new BatchWriter(capacity: 256);
        validator.AddNothing(_time.GetUtcNow().ToUnixTimeMilliseconds(), batch);
        var decisions = new DecisionWriter();
        if (term != Guid.Empty)
            decisions.Add(Decision.MarkOf(term));
        batch.WriteDecisions(decisions);
        var row = _replica.Tail.Next(batch.FirstZxid, batch.LastZxid, batch.Body.ToArray());
        if (!committer.TryAppend(_ => [row]))
            return;
        _notices.Announce(row.LastZxid);
        _feeds.Publish([row]);
        _pipeline.Applier.ApplyRow(row);
    }
}
