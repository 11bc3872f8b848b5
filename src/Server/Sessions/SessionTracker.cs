using System.Collections.Concurrent;
using Coordination.Engine;
using Coordination.Engine.Sessions;
using Coordination.Server.Memory;

namespace Coordination.Server.Sessions;

/// <summary>The sessions that this silo owns, in a timing wheel that finds those whose clients have been silent for their
/// timeout.</summary>
/// <remarks>Activity of a client is one write to memory, not an entry of the log. As in ZooKeeper, sessions expire on multiples of
/// the tick: never before their timeout, and at most one tick after it.</remarks>
internal sealed class SessionTracker(Guid silo, TimeSpan tickTime, ServingPermission permission) : ISessionListener
{
    private const int MaxCheckedPerLock = 256;
    private const long Never = long.MaxValue;

    private readonly ConcurrentDictionary<long, TrackedSession> _sessions = new();
    // The sessions to check, by tick. A session that was scheduled again also has an outdated place.
    private readonly Dictionary<long, List<TrackedSession>> _wheel = [];
    private readonly Lock _wheelLock = new();
    private readonly long _tick = (long)tickTime.TotalMilliseconds;
    private long _nextTick = permission.Now / (long)tickTime.TotalMilliseconds;
    private long _lastTick = -1;
    private long _unclosedSince = Never;
    private int _waitingToSchedule;
    private volatile bool _isStopping;
    private Action<long>? _countLogins;

    /// <summary>Counts the logins of sessions. It is null while the tree is loaded, when no session has any.</summary>
    public MemoryBudget? Memory { get; set; }

    /// <summary>How long another silo may serve a session after its client has attached it to this one. The session does not expire
    /// before that time and its timeout have passed.</summary>
    public HandoverLimit Handover
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = new(TimeSpan.Zero);

    /// <summary>How long a ZooKeeper server may still serve a session that was imported from it, and that no silo has attached
    /// since. The session does not expire before that time and its timeout have passed.</summary>
    public TimeSpan ZooKeeperHandover { get; set; }

    /// <summary>Limits what interruptions add to a timeout. Each one starts the timeout again, so a flapping link or repeated
    /// elections would keep a dead client's session for ever. A live client has had its whole timeout to reach a silo that serves.
    /// Null where no other silo shares the log.</summary>
    public ServiceTime? Service { get; set; }

    /// <summary>Since when sessions that are attached to this silo have expired without any being closed; null if none
    /// has.</summary>
    public long? UnclosedSince => Volatile.Read(ref _unclosedSince) is var since and not Never ? since : null;

    public int Count => _sessions.Count;

    /// <summary>Enumerates the sessions without a lock or a copy. Those that begin meanwhile may be left out.</summary>
    public IEnumerable<TrackedSession> Sessions => _sessions.Select(static session => session.Value);

    /// <inheritdoc cref="ServingPermission.IsRevoked"/>
    public bool IsRevoked => permission.IsRevoked;

    /// <inheritdoc cref="ServingPermission.Now"/>
    public long Now => permission.Now;

    public TimeSpan TickTime => TimeSpan.FromMilliseconds(_tick);

    /// <summary>Zero if a tick has begun since the last call to <see cref="Advance"/>. A wait for the following tick would skip that
    /// one, which counts as a pause and gives all sessions their full timeout again.</summary>
    public TimeSpan UntilNextTick => TimeSpan.FromMilliseconds(Math.Max(0, (Volatile.Read(ref _nextTick) * _tick) - Now));

    /// <summary>When each session expires if its client remains silent, by session id.</summary>
    public IEnumerable<KeyValuePair<long, long>> Expiries
    {
        get
        {
            long now = Now;
            return _sessions.Select(session => KeyValuePair.Create(session.Key, ExpiryTickOf(session.Value, now) * _tick));
        }
    }

    /// <inheritdoc cref="ServingPermission.MayServe"/>
    public bool MayServe(long now) => permission.MayServe(now);

    /// <inheritdoc cref="ServingPermission.IsLogUnavailable"/>
    public bool IsLogUnavailable(long now) => permission.IsLogUnavailable(now);

    /// <summary>Revokes the permission to serve, and disconnects all clients.</summary>
    public void EndService()
    {
        permission.Revoke();
        DisconnectClients();
    }

    /// <summary>A stopping silo hears no client, and its stop can take longer than their timeouts. So it counts as an
    /// interruption.</summary>
    public void BeginStop() => _isStopping = true;

    /// <summary>Closes all connections that serve a session.</summary>
    public void DisconnectClients()
    {
        // Enumerating Values would copy them under all locks of the dictionary, and delay new sessions.
        foreach (var (_, session) in _sessions)
        {
            ISessionConnection? connection;
            lock (session)
                connection = session.Connection;
            connection?.ServiceEnded();
        }
    }

    /// <summary>Assigns a session to the connection that serves it.</summary>
    /// <returns>Null if the session was closed or attached again since: the connection must not serve it.</returns>
    public TrackedSession? Bind(long sessionId, long attachZxid, ISessionConnection connection)
    {
        if (!_sessions.TryGetValue(sessionId, out var session))
            return null;
        lock (session)
        {
            if (session.IsRemoved || session.AttachZxid != attachZxid)
                return null;
            session.Connection = connection;
            session.Touch(Now);
            return session;
        }
    }

    /// <summary>Removes a closed connection from its session, which remains open until its timeout.</summary>
    public void Unbind(TrackedSession session, ISessionConnection connection)
    {
        lock (session)
        {
            if (session.Connection == connection)
                session.Connection = null;
        }
    }

    public TrackedSession? Find(long sessionId) => _sessions.GetValueOrDefault(sessionId);

    /// <summary>Takes over a session with its full timeout, after a restart or the death of the silo that owned it.</summary>
    /// <param name="handoverEnd">Until when that silo may still serve the client.</param>
    public void Adopt(Session session, long handoverEnd = long.MinValue)
    {
        if (session.Silo == Guid.Empty && ZooKeeperHandover > TimeSpan.Zero)
            handoverEnd = Math.Max(handoverEnd, Now + (long)ZooKeeperHandover.TotalMilliseconds);
        Track(session, handoverEnd);
    }

    /// <inheritdoc/>
    public void SessionOpened(Session session)
    {
        if (session.Silo == silo)
            Track(session, long.MinValue);
    }

    /// <inheritdoc/>
    public void SessionAttached(Session session)
    {
        if (session.Silo == silo)
            Track(session, long.MinValue, hasMoved: true);
        else if (_sessions.TryRemove(session.Id, out var moved))
            Remove(moved)?.SessionMoved();
    }

    /// <inheritdoc/>
    public void SessionClosed(long sessionId)
    {
        if (!_sessions.TryRemove(sessionId, out var closed))
            return;
        if (closed.IsDue)
            Volatile.Write(ref _unclosedSince, Never);
        Remove(closed)?.SessionClosed();
    }

    /// <summary>Advances the wheel to the current tick.</summary>
    /// <returns>The sessions whose clients have been silent for their timeout. The next tick returns them again, in case they could
    /// not be closed.</returns>
    public IReadOnlyList<TrackedSession> Advance()
    {
        long now = Now;
        bool isNewTick;
        lock (_wheelLock)
        {
            isNewTick = now / _tick >= _nextTick;
            // After a pause of this process, what clients sent meanwhile is still unread.
            bool wasPaused = _lastTick >= 0 && now / _tick > _lastTick + 1;
            if (wasPaused || _isStopping || permission.IsLogUnavailable(now) || !permission.MayServe(now))
                permission.NoteInterruption(now);
            _lastTick = now / _tick;
        }
        var silent = new List<TrackedSession>();
        while (TakeDue(now / _tick) is { } due)
        {
            // The thread that applies the log schedules new sessions, and must not wait for the whole list.
            for (int start = 0; start < due.Sessions.Count; start += MaxCheckedPerLock)
            {
                YieldToSchedule();
                Check(due, start, now, silent);
            }
        }
        if (silent.Exists(static session => !session.IsAdopted))
            Interlocked.CompareExchange(ref _unclosedSince, now, Never);
        else if (isNewTick)
            Volatile.Write(ref _unclosedSince, Never);
        return silent;
    }

    // Returns the sessions of the next tick that has any; null if there is none until the last tick.
    private (long Tick, List<TrackedSession> Sessions)? TakeDue(long last)
    {
        lock (_wheelLock)
        {
            while (_nextTick <= last)
            {
                long tick = _nextTick++;
                if (_wheel.Remove(tick, out var sessions))
                    return (tick, sessions);
            }
            return null;
        }
    }

    private void Check((long Tick, List<TrackedSession> Sessions) due, int start, long now, List<TrackedSession> silent)
    {
        lock (_wheelLock)
        {
            int end = Math.Min(due.Sessions.Count, start + MaxCheckedPerLock);
            for (int i = start; i < end; i++)
            {
                var session = due.Sessions[i];
                bool isOutdated = session.WheelTick != due.Tick;
                if (session.IsRemoved || isOutdated)
                    continue;
                long tick = NextCheckOf(session, now);
                session.IsDue = tick <= due.Tick;
                if (session.IsDue)
                {
                    silent.Add(session);
                    tick = (now / _tick) + 1;
                }
                AddToWheel(session, tick);
            }
        }
    }

    private void Track(Session session, long handoverEnd, bool hasMoved = false)
    {
        long now = Now;
        if (_sessions.TryGetValue(session.Id, out var tracked))
        {
            ISessionConnection? previous;
            lock (tracked)
            {
                previous = tracked.Connection;
                tracked.Connection = null;
                if (tracked.AttachZxid != session.AttachZxid)
                    tracked.PasswordName = null;
                tracked.AttachZxid = session.AttachZxid;
                tracked.TimeoutMilliseconds = session.TimeoutMilliseconds;
                tracked.Touch(now);
            }
            previous?.SessionMoved();
        }
        else
        {
            tracked = new TrackedSession(session.Id, session.AttachZxid, session.TimeoutMilliseconds, now)
            {
                HandoverEnd = handoverEnd,
                HasMoved = hasMoved,
                CountLogins = _countLogins ??= bytes => Memory?.AddOverhead(bytes),
            };
            _sessions[session.Id] = tracked;
        }
        tracked.IsAdopted = session.Silo != silo;
        // Also a tracked session: with a shorter timeout it is due before its place in the wheel.
        Schedule(tracked, now);
    }

    private void Schedule(TrackedSession session, long now)
    {
        Interlocked.Increment(ref _waitingToSchedule);
        lock (_wheelLock)
        {
            Interlocked.Decrement(ref _waitingToSchedule);
            // A pause before the first call to Advance counts from the first session on.
            if (_lastTick < 0)
                _lastTick = now / _tick;
            AddToWheel(session, ExpiryTickOf(session, now));
        }
    }

    // A thread that releases a lock and takes it again at once would get it before a waiting thread wakes up.
    private void YieldToSchedule()
    {
        var waiting = new SpinWait();
        while (Volatile.Read(ref _waitingToSchedule) > 0)
            waiting.SpinOnce();
    }

    private void AddToWheel(TrackedSession session, long tick)
    {
        // The wheel does not return to ticks that it has passed.
        tick = Math.Max(tick, _nextTick);
        session.WheelTick = tick;
        if (!_wheel.TryGetValue(tick, out var sessions))
            _wheel.Add(tick, sessions = []);
        sessions.Add(session);
    }

    // The tick of the expiry, or an earlier one at which the limit for interruptions may be reached.
    private long NextCheckOf(TrackedSession session, long now)
    {
        long tick = ExpiryTickOf(session, now);
        if (Service is not { } service || session.Connection is { HasWritesInFlight: true })
            return tick;
        long heard = LastContactOf(session, now);
        long limit = session.TimeoutMilliseconds + service.MaxDelay;
        long earliest = ((heard + limit) / _tick) + 1;
        return Math.Min(tick, earliest > now / _tick || service.Since(heard) >= limit ? earliest : (now / _tick) + 1);
    }

    private long ExpiryTickOf(TrackedSession session, long now)
    {
        long excused = Math.Max(session.LastExtension, permission.LastInterruption);
        long heard = session.Connection is { HasWritesInFlight: true } ? now : Math.Max(LastContactOf(session, now), excused);
        return (heard + session.TimeoutMilliseconds) / _tick + 1;
    }

    // The latest time at which this silo or another one may have heard the client.
    private long LastContactOf(TrackedSession session, long now) =>
        Math.Max(session.LastHeard, session.HasMoved ? Handover.EndOf(session.OwnedSince, now) : session.HandoverEnd);

    private static ISessionConnection? Remove(TrackedSession session)
    {
        lock (session)
        {
            session.IsRemoved = true;
            session.Identities = null;
            return session.Connection;
        }
    }
}
