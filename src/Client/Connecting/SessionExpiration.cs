namespace Coordination.Client.Connecting;

/// <summary>Ends sessions, and expires them by the client's own clock.</summary>
/// <remarks>The client must not rely on a session longer than the servers do. They count the timeout from the last request that
/// they received, so the client counts it from when it sent the last request that was answered. The timer also runs while
/// the session is attached, because a lost connection is only detached on a pool thread.</remarks>
internal sealed class SessionExpiration : IAsyncDisposable
{
    private readonly ClientContext _context;
    private readonly RequestQueue _requests;
    private readonly ITimer _timer;
    private ClientSession? _unclosed;

    internal SessionExpiration(ClientContext context, RequestQueue requests)
    {
        _context = context;
        _requests = requests;
        _timer = context.Timers.CreateTimer(
            static expiration => ((SessionExpiration)expiration!).Check(), this, Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan);
    }

    /// <summary>Whether a session has expired by the client's clock, and no server has been asked to close it yet.</summary>
    internal bool HasUnclosed => Volatile.Read(ref _unclosed) is not null;

    /// <summary>Expires the session when its remaining time is over. Under the gate.</summary>
    internal void Start(ClientSession session) => _timer.Change(session.Remaining, Timeout.InfiniteTimeSpan);

    /// <summary>Takes the session that expired by the client's clock, if no server has been asked to close it yet.</summary>
    internal ClientSession? TakeUnclosed() => Interlocked.Exchange(ref _unclosed, null);

    /// <summary>Puts a session back that could not be closed.</summary>
    internal void ReturnUnclosed(ClientSession? session) => Interlocked.CompareExchange(ref _unclosed, session, null);

    /// <summary>Ends the current session, if there is one, and notifies requests, watchers and listeners.</summary>
    internal void End(SessionEnd end, SessionState state)
    {
        ClientSession? session;
        lock (_context.Gate)
            session = Remove(end, state);
        Notify(session, end, state);
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _timer.DisposeAsync();

    private void Check()
    {
        lock (_context.Gate)
        {
            if (FindOverdue() is null)
                return;
        }
        // Loggers, watchers and other transports are user code.
        if (_context.Timers is TimerThread)
            ClientThreads.Start("Coordination expiry", Expire);
        else
            Expire();
    }

    // Under the gate. Sets the timer again if the session has time left.
    private ClientSession? FindOverdue()
    {
        if (_requests.Session is not { End: SessionEnd.None } session)
            return null;
        var remaining = session.Remaining;
        if (remaining == TimeSpan.Zero)
            return session;
        // Timers may fire up to a millisecond early.
        _timer.Change(remaining + TimeSpan.FromMilliseconds(1), Timeout.InfiniteTimeSpan);
        return null;
    }

    private void Expire()
    {
        ClientSession? session;
        ServerConnection? connection;
        lock (_context.Gate)
        {
            if ((session = FindOverdue()) is null)
                return;
            connection = _requests.Connection;
            if (connection is { IsReadOnly: false })
                _context.States.Enter(SessionState.Disconnected, session.Id);
            connection?.Refuse(new TimeoutException("the session expired by the client's clock"));
            _unclosed = session;
            Remove(SessionEnd.OwnClock, SessionState.Expired);
        }
        // Reads continue on a new read-only connection without a session.
        connection?.Close();
        Notify(session, SessionEnd.OwnClock, SessionState.Expired);
    }

    // Under the gate.
    private ClientSession? Remove(SessionEnd end, SessionState state)
    {
        var session = _requests.Session;
        _requests.Session = null;
        if (session?.TryEnd(end) == true)
        {
            // First, so that the token is cancelled when a failed request or a state reports the end.
            session.Tokens.Cancel();
            _requests.FailSession(session);
        }
        _context.States.Enter(state, session?.Id ?? 0, end);
        if (state == SessionState.Expired)
            _context.States.Enter(SessionState.Connecting, 0);
        return session;
    }

    private void Notify(ClientSession? session, SessionEnd end, SessionState state)
    {
        if (session is not null)
        {
            if (end == SessionEnd.Closed)
                _context.Log.Closed(session.Id);
            else
                _context.Log.Ended(session.Id, end);
            if (state == SessionState.Expired)
                _context.Metrics.SessionExpired();
        }
        _context.Watches.NotifyEnded(state);
    }
}
