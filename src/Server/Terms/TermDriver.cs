using Coordination.Engine.Log;
using Coordination.Server.Cluster;
using Coordination.Server.Forwarding;
using Coordination.Server.Memory;
using Coordination.Server.Writing;
using Coordination.Storage;
using Microsoft.Extensions.Logging;

namespace Coordination.Server.Terms;

/// <summary>Changes a silo on PostgreSQL between taking turns and forwarding to the log grain. On the grain's silo, it also begins
/// terms and commits their rows. <see cref="TermRules"/> has the rules.</summary>
/// <remarks>The log says which way is in use: silos forward while its last row belongs to a term. Any silo ends the term with a row
/// of its own, so no client waits for Orleans to detect a failure. It blocks the thread that appends and applies rows.</remarks>
internal sealed partial class TermDriver
{
    private const int MaxBeginAttempts = 3;
    private const string OneSiloWrites = "only one silo has writes, and it is faster without the log grain";

    private static readonly TimeSpan _idleCheck = TimeSpan.FromSeconds(1);

    private readonly Replica _replica;
    private readonly WritePipeline _pipeline;
    private readonly GrainEndpoint _endpoint;
    private readonly GrainCaller _caller;
    private readonly ClusterView _cluster;
    private readonly ILogNotices _notices;
    private readonly CommitMetrics _metrics;
    private readonly TermRules _rules;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly TermTimes _times;
    private readonly DecisionWait _decisionWait;
    private readonly LoneWriter _loneWriter;
    private readonly long _maxInboxBytes;
    // The term of the last applied row; empty if it has none, or was applied before the start.
    private Guid _term;
    private Guid _joinedLast;
    private volatile bool _isForwarding;
    private volatile string? _lastReason;

    public TermDriver(
        Replica replica, WritePipeline pipeline, GrainEndpoint endpoint, GrainCaller caller, ClusterView cluster,
        ILogNotices notices, CommitMetrics metrics, TermRules rules, MemoryLimits limits, TimeProvider time,
        ILogger<TermDriver> logger)
    {
        (_replica, _pipeline, _endpoint, _caller, _cluster) = (replica, pipeline, endpoint, caller, cluster);
        (_notices, _metrics, _rules, _time, _logger) = (notices, metrics, rules, time, logger);
        _times = new TermTimes(time);
        _decisionWait = new DecisionWait(_times, time);
        _maxInboxBytes = limits.Log / 2;
        replica.RowApplied += row => _term = Decision.TermOf(row.Body);
        _loneWriter = new LoneWriter(replica.State);
        replica.RowApplied += row => _loneWriter.Observe(row.Body);
        // The thread takes received rows first, and reads only a gap from the database.
        caller.Changed += pipeline.Batches.RequestCatchUp;
    }

    /// <summary>Creates the id of a term.</summary>
    public Func<Guid> NewTerm { get; init; } = Guid.NewGuid;

    public bool IsForwarding => _isForwarding;

    /// <summary>Whether this silo writes a term.</summary>
    public bool IsWriter => _isForwarding && _endpoint.Inbox is not null;

    /// <summary>Says why this silo takes turns with others. Null if it forwards, is alone, or knows no reason: only the grain's
    /// silo sees the polls of all, and a term begins only after a write.</summary>
    public string? FindReasonForTurns() =>
        _isForwarding || _cluster.Silos.Count < 2 ? null
        : !_caller.HasParticipant ? "all silos are observers"
        : !_caller.IsConnected ? $"this silo cannot reach the log grain: {_caller.LastFailure}"
        : _endpoint.IsActive ? FindObstacle() ?? FindReasonForPause()
        : null;

    /// <summary>Like <see cref="FindReasonForTurns"/>, but also with the reasons that are no fault.</summary>
    public string? ExplainTurns()
    {
        if (_cluster.Silos.Count < 2)
            return "the cluster has only one silo";
        if (FindReasonForTurns() is { } fault)
            return fault;
        if (_loneWriter.Exists)
            return OneSiloWrites;
        return _endpoint.IsActive ? "forwarding begins with one of the next writes" : null;
    }

    /// <summary>Forwards for as long as terms follow each other, if one has begun or this silo can begin one. No batch of the
    /// pipeline may be taken and undecided.</summary>
    /// <param name="wake">Ends the current or the next call of <paramref name="wait"/>. It must not block.</param>
    /// <param name="wait">Blocks for at most a time.</param>
    /// <returns>Whether the silo has forwarded.</returns>
    public bool TryRun(RowCommitter committer, Action wake, Action<TimeSpan> wait)
    {
        if (_term != _joinedLast)
            committer.ApplyDeciding = null;
        if (_term == Guid.Empty && !_times.IsPaused && !_loneWriter.Exists && !_pipeline.IsStopped && FindObstacle() is null)
            Begin(committer, wake);
        bool hasForwarded = false;
        for (; _term != Guid.Empty && _rules.CanJoin(_term, _joinedLast) && !_pipeline.IsStopped; hasForwarded = true)
        {
            if (!Run(committer, wake, wait))
                return true;
        }
        _endpoint.Inbox = null;
        return hasForwarded;
    }

    private string? FindReasonForPause() =>
        _times.IsPaused && _lastReason is { } reason and not OneSiloWrites
            ? $"forwarding pauses for {_times.Pause.TotalSeconds:0} s: {reason}"
            : null;

    // What prevents this silo from writing a term; null if nothing does. A silo that cannot forward would end each term.
    private string? FindObstacle()
    {
        var silos = _cluster.Silos;
        if (!_endpoint.IsActive)
            return "the log grain has left this silo";
        if (silos.Count < 2)
            return "this silo is the only one";
        if (!_rules.CanForward(_replica.State.FormatLevel))
            return $"the format level of the log is below {LogFormat.ForwardingLevel}";
        var silent = silos.FirstOrDefault(silo => silo.Identity != _replica.Identity && !_endpoint.Feeds.IsHeard(silo.Identity));
        return silent is null ? null : $"the silo {silent.Entry.ClientAddress} does not call the log grain";
    }

    private void Begin(RowCommitter committer, Action wake)
    {
        _times.Began();
        _endpoint.Feeds.Keep(identity => _cluster.Silos.Any(silo => silo.Identity == identity));
        // Before the row is committed: other silos can see it, and send requests, before the append returns.
        var inbox = _endpoint.Inbox = new RequestInbox(NewTerm(), wake, _maxInboxBytes);
        try
        {
            for (int attempt = 0; attempt < MaxBeginAttempts && _term == Guid.Empty; attempt++)
                TryAppendEmptyRow(committer, inbox.Term);
        }
        catch (LogUnavailableException)
        {
            // The next write finds that out, too.
        }
        committer.ReleaseLock();
        _pipeline.Batches.Revalidate([]);
        if (_term == inbox.Term)
            return;
        _endpoint.Inbox = null;
        _times.Ended(hasFailed: true);
    }

    // Returns whether the term has ended.
    private bool Run(RowCommitter committer, Action wake, Action<TimeSpan> wait)
    {
        var (term, inbox) = (_joinedLast = _term, _endpoint.Inbox);
        var link = new TermLink(term, inbox, _caller, _time);
        using var forwarder = new Forwarder(link, _replica, _pipeline, _metrics, _rules, _time, _logger);
        _times.Began();
        _decisionWait.Observe(TimeSpan.Zero);
        committer.ReleaseLock();
        committer.ApplyDeciding = forwarder.Apply;
        _pipeline.Batches.CatchUpRequested = wake;
        _pipeline.BeginForwarding(wake);
        _isForwarding = true;
        LogForwarding(inbox is null ? "another silo" : "this silo");
        try
        {
            string? reason = null;
            while (_term == term && (reason = FindReasonToLeave(term, inbox is not null, forwarder)) is null)
                Step(committer, link, forwarder, wait);
            LogTakingTurns(_lastReason = reason ?? "another silo has stopped forwarding, and its log says why");
            // A silo that stops leaves the term to the others, unless it is their writer.
            if (inbox is not null || (forwarder.IsIdle ? !_pipeline.IsStopped : _rules.EndsTermFirst))
                End(committer, term);
        }
        catch (LogUnavailableException e)
        {
            LogAbandoning(e);
            forwarder.Abandon();
        }
        catch
        {
            _pipeline.Stop();
            forwarder.Abandon();
            throw;
        }
        (_isForwarding, _endpoint.Inbox, _pipeline.Batches.CatchUpRequested) = (false, null, null);
        _times.Ended(hasFailed: !_loneWriter.Exists);
        committer.ReleaseLock();
        // The audit log gets the outcomes of abandoned requests.
        committer.ApplyDeciding = _term == term ? row => _pipeline.Applier.ApplyRow(row, forwarder) : null;
        _pipeline.EndForwarding(forwarder.Undecided);
        return _term != term;
    }

    private string? FindReasonToLeave(Guid term, bool isWriter, Forwarder forwarder)
    {
        if (_pipeline.IsStopped && forwarder.IsIdle)
            return "this silo stops";
        if (_decisionWait.IsOver)
        {
            _times.TimedOut();
            return $"the log grain has decided no write for {forwarder.Stall.TotalMilliseconds:0} ms";
        }
        if (isWriter)
            return FindObstacle() ?? (_loneWriter.Exists ? OneSiloWrites : null);
        return _caller.IsConnected && !_caller.IsRefused(term) ? null : "the silo of the log grain takes no writes";
    }

    private void Step(RowCommitter committer, TermLink link, Forwarder forwarder, Action<TimeSpan> wait)
    {
        var (longest, applied, waited) = (forwarder.Step(), _replica.Tail, forwarder.Stall);
        // Before the received rows are taken, so that a row that arrives in between is no gap.
        long known = _pipeline.Batches.TakeCatchUp();
        if (link.Rows.Count > 0)
            Commit(committer, link, forwarder);
        while (_caller.TakeAfter(_replica.Tail.Position) is { } row && _rules.Follows(row, _replica.Tail))
            forwarder.Apply(row);
        if (known > _replica.LastZxid)
            committer.ApplyMissedRows(willAppend: false);
        _decisionWait.Observe(forwarder.Stall);
        if (forwarder.Stall < waited)
            _times.Decided(waited);
        else if (!link.IsWriter && _times.TryProbe(waited))
            Probe(committer, link);
        if (_replica.Tail == applied)
            wait(link.Pacing?.Left ?? (longest == Timeout.InfiniteTimeSpan ? _idleCheck : longest));
    }

    private void Probe(RowCommitter committer, TermLink link)
    {
        link.Probe();
        _decisionWait.CheckDatabase(_caller.WriterSilence, committer.ProbeCommit);
    }

    // If the append loses, the rows are dropped, and another row has ended the term.
    private void Commit(RowCommitter committer, TermLink link, Forwarder forwarder)
    {
        var (rows, began) = (link.Rows, _time.GetTimestamp());
        if (_rules.PublishesBeforeCommit)
            _endpoint.Feeds.Publish(rows);
        if (committer.TryAppend(_ => rows))
        {
            long bytes = rows.Sum(static row => (long)row.Body.Length);
            link.Pacing?.Committed(_time.GetElapsedTime(began), bytes, _pipeline.Forwarded.Count);
            _endpoint.Feeds.Publish(rows);
            rows.ForEach(forwarder.Apply);
        }
        rows.Clear();
    }

    // The writer may keep appending, so this can lose. The next attempt has the append lock.
    private void End(RowCommitter committer, Guid term)
    {
        while (_term == term)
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
        _endpoint.Feeds.Publish([row]);
        _pipeline.Applier.ApplyRow(row);
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Forwarding writes to the log grain on {Silo}")]
    private partial void LogForwarding(string silo);

    [LoggerMessage(Level = LogLevel.Information, Message = "Taking turns with the other silos instead of forwarding: {Reason}")]
    private partial void LogTakingTurns(string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Log unavailable; forwarded writes end with a connection loss")]
    private partial void LogAbandoning(Exception e);
}
