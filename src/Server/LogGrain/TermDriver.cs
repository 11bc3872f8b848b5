using Coordination.Engine.Log;
using Coordination.Server.Cluster;
using Coordination.Server.Forwarding;
using Coordination.Server.Memory;
using Coordination.Server.Writing;
using Coordination.Storage;
using Microsoft.Extensions.Logging;

namespace Coordination.Server.LogGrain;

/// <summary>Decides when a silo on PostgreSQL begins, joins and leaves a <see cref="Term"/> of the log grain. Outside of terms, the
/// silo takes turns with the others. <see cref="TermRules"/> has the rules.</summary>
/// <remarks>The log says which way is in use: silos forward while its last row belongs to a term. Any silo ends the term with a row
/// of its own, so no client waits for Orleans to detect a failure. It blocks the thread that appends and applies rows.</remarks>
internal sealed partial class TermDriver
{
    private const string OneSiloWrites = "only one silo has writes, and it is faster without the log grain";

    private readonly Replica _replica;
    private readonly WritePipeline _pipeline;
    private readonly LogGrainEndpoint _endpoint;
    private readonly SequencerEndpoint _sequencerEndpoint;
    private readonly RequestSender _sender;
    private readonly RowPoller _poller;
    private readonly ICommitWait _commits;
    private readonly ClusterView _cluster;
    private readonly CommitMetrics _metrics;
    private readonly TermRules _rules;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly TermLog _log;
    private readonly TermTimes _times;
    private readonly DecisionWait _decisionWait;
    private readonly LoneWriter _loneWriter;
    // The limit of the writer's inbox, and of the early rows of another silo.
    private readonly long _maxBytes;
    // The term that this silo has joined, until it has ended. Other threads only report its phase.
    private volatile Term? _term;
    private volatile string? _lastReason;

    public TermDriver(
        Replica replica, WritePipeline pipeline, LogGrainEndpoint endpoint, SequencerEndpoint sequencerEndpoint,
        RequestSender sender, RowPoller poller, ICommitWait commits, ClusterView cluster, ILogNotices notices,
        CommitMetrics metrics, TermRules rules, MemoryLimits limits, TimeProvider time, ILogger<TermDriver> logger)
    {
        _replica = replica;
        _pipeline = pipeline;
        _endpoint = endpoint;
        _sequencerEndpoint = sequencerEndpoint;
        _sender = sender;
        _poller = poller;
        _commits = commits;
        _cluster = cluster;
        _metrics = metrics;
        _rules = rules;
        _time = time;
        _logger = logger;
        _log = new TermLog(replica, pipeline, endpoint.Feeds, notices, time);
        _times = new TermTimes(time);
        _decisionWait = new DecisionWait(_times, time);
        _maxBytes = limits.Log / 2;
        _loneWriter = new LoneWriter(replica.State, time);
        replica.RowApplied += row => _loneWriter.Observe(row.Body);
        // The thread takes received rows first, and reads only a gap from the database.
        poller.Changed += zxid => pipeline.CatchUp.Add(zxid);
        sender.Refused += () => pipeline.CatchUp.Add(0);
    }

    /// <summary>Creates the id of a term.</summary>
    public Func<Guid> NewTerm { get; init; } = Guid.NewGuid;

    public bool IsForwarding => _term is { Phase: TermPhase.Forwarding };

    /// <summary>Whether this silo writes a term.</summary>
    public bool IsWriter => _term is { Phase: TermPhase.Forwarding, IsWriter: true };

    /// <summary>Says why this silo takes turns with others. Null if it forwards, is alone, or knows no reason: only the grain's
    /// silo sees the polls of all, and a term begins only after a write.</summary>
    public string? FindReasonForTurns() =>
        IsForwarding || _cluster.Silos.Count < 2 ? null
        : !_poller.HasParticipant ? "all silos are observers"
        : !_poller.IsConnected ? $"this silo cannot reach the log grain: {_poller.LastFailure}"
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
        EndLeftTerm();
        TermRole? role = TryBeginAsWriter(committer, wake);
        role ??= TryJoin(committer, wake);
        bool hasForwarded = role is not null;
        while (role is not null)
        {
            var forwarder = new Forwarder(role, _replica, _pipeline, _metrics, _rules, _time, _logger);
            var term = new Term(role, forwarder, _log, _replica, _pipeline, committer, _times, _decisionWait);
            _term = term;
            Run(term, committer, wake, wait);
            EndLeftTerm();
            role = TryJoin(committer, wake);
        }
        return hasForwarded;
    }

    private void EndLeftTerm()
    {
        if (_term is not { Phase: TermPhase.Left, IsCurrent: false } term)
            return;
        term.End();
        _term = null;
    }

    private WriterRole? TryBeginAsWriter(RowCommitter committer, Action wake)
    {
        bool isDue = _log.Current == Guid.Empty && !_times.IsPaused && !_loneWriter.Exists && !_pipeline.IsStopped;
        if (!isDue || FindObstacle() is not null)
            return null;
        _times.Began();
        _endpoint.Feeds.Keep(identity => _cluster.Silos.Any(silo => silo.Identity == identity));
        // Before the row is committed: other silos can see it, and send requests, before the append returns.
        var inbox = new RequestInbox(NewTerm(), wake, _maxBytes);
        _sequencerEndpoint.OpenInbox(inbox);
        if (_log.TryBegin(committer, inbox.Term))
        {
            var writer = new LogWriter(_endpoint.Feeds, committer, _replica, _rules, _time);
            var sequencer = new WriteSequencer(inbox, _sequencerEndpoint, writer, _replica, _pipeline, _rules, _time, _logger);
            return new WriterRole(sequencer, writer, committer, _replica);
        }
        _sequencerEndpoint.CloseInbox(inbox);
        _times.Ended(hasFailed: true);
        return null;
    }

    private FollowerRole? TryJoin(RowCommitter committer, Action wake)
    {
        if (_log.Current == Guid.Empty || _pipeline.IsStopped || !_rules.CanJoin(_log.Current, _term?.Id ?? Guid.Empty))
            return null;
        return new FollowerRole(
            _log.Current, _sender, _poller, new EarlyRows(_rules, _maxBytes), new CommitQuestions(_commits, wake, _time), committer,
            _replica, _pipeline.CatchUp, _times, _decisionWait, _time);
    }

    private void Run(Term term, RowCommitter committer, Action wake, Action<TimeSpan> wait)
    {
        term.Begin(wake);
        LogForwarding(term.IsWriter ? "this silo" : "another silo");
        try
        {
            _lastReason = StepUntilLeaving(term, wait);
            LogTakingTurns(_lastReason);
            if (MustEnd(term))
                _log.End(committer, term.Id);
        }
        catch (LogUnavailableException e)
        {
            LogAbandoning(e);
            term.AbandonRequests();
        }
        catch
        {
            _pipeline.Stop();
            term.AbandonRequests();
            throw;
        }
        _times.Ended(hasFailed: !_loneWriter.Exists);
        term.Leave();
    }

    // Returns the reason to leave.
    private string StepUntilLeaving(Term term, Action<TimeSpan> wait)
    {
        while (term.IsCurrent)
        {
            if (FindReasonToLeave(term) is { } reason)
                return reason;
            if (term.Step() is { } delay)
                wait(delay);
        }
        return "another silo has stopped forwarding, and its log says why";
    }

    private bool MustEnd(Term term)
    {
        if (term.IsWriter)
            return true;
        if (!term.IsIdle)
            return _rules.EndsTermFirst;
        // A silo that stops leaves the term to the others.
        return !_pipeline.IsStopped;
    }

    private string? FindReasonToLeave(Term term)
    {
        if (_pipeline.IsStopped && term.IsIdle)
            return "this silo stops";
        if (_decisionWait.IsOver)
        {
            _times.TimedOut();
            return $"the log grain has decided no write for {term.Stall.TotalMilliseconds:0} ms";
        }
        if (term.IsWriter)
            return FindObstacle() ?? (_loneWriter.Exists ? OneSiloWrites : null);
        return _poller.IsConnected && !_sender.IsRefused(term.Id) ? null : "the silo of the log grain takes no writes";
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

    [LoggerMessage(Level = LogLevel.Information, Message = "Forwarding writes to the log grain on {Silo}")]
    private partial void LogForwarding(string silo);

    [LoggerMessage(Level = LogLevel.Information, Message = "Taking turns with the other silos instead of forwarding: {Reason}")]
    private partial void LogTakingTurns(string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Log unavailable; forwarded writes end with a connection loss")]
    private partial void LogAbandoning(Exception e);
}
