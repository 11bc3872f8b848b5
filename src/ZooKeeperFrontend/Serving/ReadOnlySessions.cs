using System.Collections.Concurrent;
using System.Security.Cryptography;
using Coordination.Server;
using Coordination.Server.Sessions;
using Coordination.Protocol;

namespace Coordination.ZooKeeperFrontend.Serving;

/// <summary>The sessions that the silo serves read-only while it cannot reach the log.</summary>
/// <remarks>
/// <para>As in ZooKeeper, other silos do not know these sessions, and they end when the silo serves all clients again. The clients
/// then reconnect; those that had a session in the log before return to it.</para>
/// <para>A standalone silo has such sessions only while its disk is full. <see cref="FullDiskMonitor"/> later writes them to the log.
/// </para>
/// </remarks>
internal sealed class ReadOnlySessions(SessionTracker tracker, SessionLimits limits, Replica replica)
{
    // Below the ids that silos write to the log, whose first byte is never 0. Imported ids can begin with 0.
    private const ulong MaxLocalId = 1UL << 56;
    private const int MaxSessions = 100_000;

    private readonly ConcurrentDictionary<long, ReadOnlySession> _sessions = new();
    private TaskCompletionSource? _added;

    /// <summary>Returns the given number of random bytes, for ids and passwords.</summary>
    public Func<int, byte[]> MakeRandom { get; init; } = RandomNumberGenerator.GetBytes;

    /// <summary>Creates the ids for sessions of a standalone silo, which are written to the log later. Null if silos share the log.
    /// </summary>
    public Func<long>? NextId { get; init; }

    /// <summary>The number of sessions that are not in the log.</summary>
    public int LocalCount => _sessions.Values.Count(static session => session.IsLocal);

    /// <summary>Opens a session, or attaches an existing one.</summary>
    /// <param name="session">Null if the session does not exist, or if the password is wrong.</param>
    /// <returns>False if the client must try another silo, which may know the session, or if there are too many sessions.</returns>
    public bool TryAttach(ConnectRequest request, out ReadOnlySession? session)
    {
        session = null;
        if (_sessions.Count >= MaxSessions)
            return false;
        if (request.SessionId == 0)
        {
            session = Add(CreateId(), MakeRandom(ConnectResponse.PasswordLength), isLocal: true, request.TimeoutMilliseconds);
            return true;
        }
        if (_sessions.TryGetValue(request.SessionId, out var known))
        {
            if (CryptographicOperations.FixedTimeEquals(known.Password, request.Password))
                session = known;
            return true;
        }
        byte[]? password = PasswordInLog(request.SessionId);
        if (password is null)
            return CanWaitForLog || (ulong)request.SessionId < MaxLocalId;
        if (CryptographicOperations.FixedTimeEquals(password, request.Password))
            session = Add(request.SessionId, password, isLocal: false, request.TimeoutMilliseconds);
        return true;
    }

    /// <summary>Whether a session of a standalone silo is still to be written to the log, or its client still to return to
    /// it.</summary>
    public bool IsWaitingForLog(long sessionId) => CanWaitForLog && _sessions.ContainsKey(sessionId);

    /// <summary>A snapshot of all sessions.</summary>
    public IReadOnlyCollection<ReadOnlySession> All => [.. _sessions.Values];

    /// <summary>Waits until there is a session. One caller waits at a time, and continues on the thread that adds it.</summary>
    public Task WaitForAnyAsync(CancellationToken cancellationToken)
    {
        var added = new TaskCompletionSource();
        Interlocked.Exchange(ref _added, added);
        return _sessions.IsEmpty ? added.Task.WaitAsync(cancellationToken) : Task.CompletedTask;
    }

    /// <summary>Makes a connection serve a session, and closes the previous connection.</summary>
    public void Bind(ReadOnlySession session, ISessionConnection connection)
    {
        ISessionConnection? before;
        lock (session)
        {
            before = session.Connection;
            session.Connection = connection;
        }
        session.Tracked.Touch(tracker.Now);
        before?.SessionMoved();
    }

    /// <summary>Leaves a session without a connection, until its timeout.</summary>
    public void Unbind(ReadOnlySession session, ISessionConnection connection)
    {
        lock (session)
        {
            if (session.Connection == connection)
                session.Connection = null;
        }
    }

    /// <summary>Removes a session for its client, whose connection stays open for the response.</summary>
    public void Close(ReadOnlySession session) => _sessions.TryRemove(session.Tracked.Id, out _);

    /// <summary>Ends the sessions that have timed out.</summary>
    public void EndSilent()
    {
        long now = tracker.Now;
        foreach (var session in _sessions.Values)
        {
            if (session.Tracked.IsSilent(now))
                End(session);
        }
    }

    /// <summary>Ends all sessions, so that their clients reconnect.</summary>
    public void EndAll()
    {
        foreach (var session in _sessions.Values)
            End(session);
    }

    /// <summary>Ends a session, and closes its connection.</summary>
    public void End(ReadOnlySession session)
    {
        _sessions.TryRemove(session.Tracked.Id, out _);
        session.Connection?.ServiceEnded();
    }

    /// <summary>Whether new sessions are written to the log later, because no other server has any. A silo with a log of its
    /// own may not serve while it follows ZooKeeper.</summary>
    public bool CanWaitForLog => NextId is not null && tracker.MayServe(tracker.Now);

    private long CreateId()
    {
        if (CanWaitForLog)
            return NextId!();
        long id;
        do
            id = (long)(BitConverter.ToUInt64(MakeRandom(sizeof(ulong))) % MaxLocalId);
        while (id == 0 || _sessions.ContainsKey(id));
        return id;
    }

    // The client of a standalone silo also keeps its session in the log alive.
    private ReadOnlySession Add(long id, byte[] password, bool isLocal, int timeoutMilliseconds)
    {
        var tracked = (CanWaitForLog ? tracker.Find(id) : null)
            ?? TrackedSession.Untracked(id, limits.Clamp(timeoutMilliseconds), tracker.Now);
        tracked.Touch(tracker.Now);
        var session = _sessions.GetOrAdd(id, new ReadOnlySession(password, isLocal, CanWaitForLog, tracked));
        Interlocked.Exchange(ref _added, null)?.SetResult();
        return session;
    }

    private byte[]? PasswordInLog(long session)
    {
        using (replica.Lock.EnterRead())
            return replica.State.Sessions.TryGetValue(session, out var known) ? known.Password.ToArray() : null;
    }
}
