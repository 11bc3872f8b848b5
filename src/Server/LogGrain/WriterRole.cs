using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Server.Forwarding;
using Coordination.Server.Writing;
using Coordination.Storage;

namespace Coordination.Server.LogGrain;

/// <summary>The silo of the log grain during its term.</summary>
/// <remarks>A write passes through it in three steps:
/// <list type="number">
/// <item><see cref="TakeRequests"/> takes the request from the inbox, which the <see cref="GrainEndpoint"/> fills.</item>
/// <item>The forwarder's <see cref="LeaderWriter"/> validates the request, which gives the write its zxid and a sequential znode
/// its suffix. It passes each complete row to <see cref="TryAppend"/>.</item>
/// <item><see cref="Commit"/> appends the rows to the database, and sends them to the other silos: at once to those
/// whose requests the rows decide, and to the rest after the commit.</item>
/// </list></remarks>
internal sealed class WriterRole(
    RequestInbox inbox, GrainEndpoint endpoint, RowCommitter committer, Replica replica, ForwardQueue ownRequests, TermRules rules,
    TimeProvider time) : TermRole(inbox.Term)
{
    private readonly TermPacing _pacing = new(inbox, time);
    // The validated rows that are not committed. Invariant: they continue the applied rows, and there are none between two steps.
    private readonly List<LogRow> _rows = [];

    public override void Forward(long term, byte[] requests) => inbox.Add(requests);

    public override bool TryAppend(LogRow row, LogTail previous)
    {
        var last = _rows.Count > 0 ? _rows[^1].AsTail() : replica.Tail;
        Invariant.Check(previous == last, "the writer has validated a row against another state than that of its last row");
        _rows.Add(row);
        return true;
    }

    public override void Advance(Forwarder forwarder, CatchUpRequest known)
    {
        if (_rows.Count > 0)
            Commit(forwarder);
        // Another silo has ended the term.
        if (known.Zxid > replica.LastZxid)
            committer.ApplyMissedRows(willAppend: false);
    }

    public override TimeSpan FindWait(TimeSpan longest) => _pacing.Left ?? longest;

    public override void Close() => endpoint.CloseInbox(inbox);

    protected override LeaderNews? TakeRequests(LogTail applied) => new LeaderNews(OnlyTerm, applied, _pacing.TakeIfDue());

    // If the append loses, the rows are dropped, and another row has ended the term.
    private void Commit(Forwarder forwarder)
    {
        long began = time.GetTimestamp();
        if (rules.PublishesBeforeCommit)
            endpoint.Feeds.Publish(_rows);
        var early = PublishEarly();
        if (committer.TryAppend(_ => _rows))
        {
            long bytes = _rows.Sum(static row => (long)row.Body.Length);
            _pacing.Committed(time.GetElapsedTime(began), bytes, ownRequests.Count);
            endpoint.Feeds.Publish(_rows, except: early);
            _rows.ForEach(forwarder.Apply);
        }
        _rows.Clear();
    }

    // Returns the silos that get the rows now. The others have no client that waits, so they need not ask the database.
    private HashSet<Guid> PublishEarly()
    {
        LogRow[] rows = [.. _rows];
        HashSet<Guid> silos = [];
        foreach (var row in rows)
        {
            var decisions = new DecisionReader(new BatchReader(row.Body).Decisions);
            while (decisions.TryReadRun(out var first, out _))
                silos.Add(first.Silo);
        }
        silos.RemoveWhere(silo => !endpoint.Feeds.TryPublishEarly(silo, rows));
        return silos;
    }
}
