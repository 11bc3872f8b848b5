using Coordination.Protocol;

namespace Coordination.Server.Sessions;

/// <summary>A session that this silo owns. Times are those of <see cref="ServingPermission.Now"/>.</summary>
internal sealed class TrackedSession(long id, long attachZxid, int timeoutMilliseconds, long now)
{
    private long _lastHeard = now;

    public long Id { get; } = id;

    /// <summary>The zxid of the entry that attached the session to its current connection.</summary>
    public long AttachZxid { get; internal set; } = attachZxid;

    public int TimeoutMilliseconds { get; internal set; } = timeoutMilliseconds;

    /// <summary>The address and identities of the session's last client, for the entry that closes the session; null if no client
    /// has connected to this silo.</summary>
    public Identity[]? Identities { get; set; }

    /// <summary>The name of the session's last client; null if that has sent none to this silo.</summary>
    public string? ClientName { get; set; }

    /// <summary>Until when the silo that owned the session before may have received requests of its client.</summary>
    internal long HandoverEnd { get; init; } = long.MinValue;

    internal ISessionConnection? Connection { get; set; }

    internal bool IsRemoved { get; set; }

    /// <summary>The tick at which the wheel checks the session; its places at other ticks are outdated.</summary>
    internal long WheelTick { get; set; }

    internal long LastHeard => Volatile.Read(ref _lastHeard);

    /// <summary>Creates a session that the silo does not own, and that is in no timing wheel.</summary>
    public static TrackedSession Untracked(long id, int timeoutMilliseconds, long now) => new(id, 0, timeoutMilliseconds, now);

    public bool IsSilent(long now) => now - LastHeard > TimeoutMilliseconds;

    public void Touch(long now) => Volatile.Write(ref _lastHeard, now);
}

/// <summary>The client connection that serves a session on this silo.</summary>
internal interface ISessionConnection
{
    /// <summary>Whether the client waits for a response of this silo, so that its silence does not count.</summary>
    bool HasWritesInFlight { get; }

    /// <summary>The session was attached to another connection. Called under the replica's lock: must return quickly.</summary>
    void SessionMoved();

    /// <summary>This silo may not serve clients now, so that the client should connect to another. Not called under the replica's
    /// lock.</summary>
    void ServiceEnded();

    /// <summary>The session was closed. Called under the replica's lock: must return quickly.</summary>
    void SessionClosed();
}
