using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Server.Writing;
using Coordination.Storage;

namespace Coordination.Server.LogGrain;

/// <summary>The object of the log grain during one term. It appends the rows of the <see cref="WriteSequencer"/> to the database,
/// and answers the polls of the other silos with them: at once for the silos whose requests the rows decide, and after the commit
/// for the rest.</summary>
internal sealed class LogWriter(RowFeeds feeds, RowCommitter committer, Replica replica, TermRules rules, TimeProvider time)
    : IAppendLink
{
    // The validated rows that are not committed. Invariant: they continue the applied rows, and there are none between two steps.
    private readonly List<LogRow> _rows = [];

    public bool TryAppend(LogRow row, LogTail previous)
    {
        var last = _rows.Count > 0 ? _rows[^1].AsTail() : replica.Tail;
        Invariant.Check(previous == last, "the sequencer has validated a row against another state than that of its last row");
        _rows.Add(row);
        return true;
    }

    /// <summary>Appends the rows of this step with one commit.</summary>
    /// <returns>Null if there are none, or if the append has lost. Another row has then ended the term.</returns>
    public Commit? TryCommit()
    {
        if (_rows.Count == 0)
            return null;
        LogRow[] rows = [.. _rows];
        _rows.Clear();
        long began = time.GetTimestamp();
        if (rules.PublishesBeforeCommit)
            feeds.Publish(rows);
        var informed = PublishEarly(rows);
        if (!committer.TryAppend(_ => rows))
            return null;
        return new Commit(rows, informed, time.GetElapsedTime(began));
    }

    /// <summary>Sends committed rows to the silos that lack them.</summary>
    public void Publish(Commit commit) => feeds.Publish(commit.Rows, except: commit.Informed);

    // Returns the silos that get the rows now. The others have no client that waits, so they need not ask the database.
    private HashSet<Guid> PublishEarly(LogRow[] rows)
    {
        HashSet<Guid> silos = [];
        foreach (var row in rows)
        {
            var decisions = new DecisionReader(new BatchReader(row.Body).Decisions);
            while (decisions.TryReadRun(out var first, out _))
                silos.Add(first.Silo);
        }
        silos.RemoveWhere(silo => !feeds.TryPublishEarly(silo, rows));
        return silos;
    }

    /// <param name="Informed">The silos that have received the rows before the commit.</param>
    public readonly record struct Commit(LogRow[] Rows, HashSet<Guid> Informed, TimeSpan Duration)
    {
        public long Bytes => Rows.Sum(static row => (long)row.Body.Length);
    }
}
