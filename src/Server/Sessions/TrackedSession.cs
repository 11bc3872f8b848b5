using Coordination.Protocol;
using Coordination.Server.Activity;

namespace Coordination.Server.Sessions;

/// <summary>A session that this silo owns. Times are those of <see cref="ServingPermission.Now"/>.</summary>
internal sealed class TrackedSession(long id, long attachZxid, int timeoutMilliseconds, long now)
{
    private long _lastHeard = now;
    private long _lastExtension = long.MinValue;

    public long Id { get; } = id;

    /// <summary>The zxid of the entry that attached the session to its current connection.</summary>
    public long AttachZxid { get; internal set; } = attachZxid;

    public int TimeoutMilliseconds { get; internal set; } = timeoutMilliseconds;

    /// <summary>The address and identities of the session's last client, for the entry that closes the session; null if no client
    /// has connected to this silo.</summary>
    /// <remarks>A removed session has none. It stays in the wheel until its timeout, and they can take 128 kB.</remarks>
    public Identity[]? Identities
    {
        get;
        set
        {
            lock (this)
            {
                int before = SampledCaller.CountedBytesOf(field ?? []);
                field = IsRemoved ? null : value;
                CountLogins?.Invoke(SampledCaller.CountedBytesOf(field ?? []) - before);
            }
        }
    }

    /// <summary>The <see cref="TicketSigner.NamePassword">name of the password</see> with which the client of the present
    /// attachment has logged in; null for none. Changed under the replica's lock.</summary>
    public string? PasswordName { get; set; }

    /// <summary>Receives each change of the bytes of <see cref="Identities"/>, under this session's lock.</summary>
    public Action<long>? CountLogins { get; init; }

    /// <summary>The name of the session's last client; null if that has sent none to this silo.</summary>
    public string? ClientName { get; set; }

    /// <summary>Until when the silo from which this one adopted the session may have received requests of its client.</summary>
    internal long HandoverEnd { get; init; } = long.MinValue;

    /// <summary>Whether the session came from another silo, by an attachment at <see cref="OwnedSince"/>.</summary>
    internal bool HasMoved { get; init; }

    /// <summary>When this silo began to own the session.</summary>
    internal long OwnedSince { get; } = now;

    /// <summary>Whether the session's grain has confirmed to this silo that the session has its reminder.</summary>
    internal bool HasReminder { get; set; }

    /// <summary>The zxid at which this silo opened the session, until it first calls the grain; otherwise 0. While it equals
    /// <see cref="AttachZxid"/>, the session has no grain to deactivate and no reminder to remove.</summary>
    internal long DirectOpenZxid { get; set; }

    internal ISessionConnection? Connection { get; set; }

    internal bool IsRemoved { get; set; }

    /// <summary>Whether the session is attached to a silo that is gone.</summary>
    internal bool IsAdopted { get; set; }

    /// <summary>Whether the last check found that the session has expired.</summary>
    internal bool IsDue { get; set; }

    /// <summary>The tick at which the wheel checks the session; its places at other ticks are outdated.</summary>
    internal long WheelTick { get; set; }

    internal long LastHeard => Volatile.Read(ref _lastHeard);

    internal long LastExtension => Volatile.Read(ref _lastExtension);

    /// <summary>Creates a session that the silo does not own, and that is in no timing wheel.</summary>
    public static TrackedSession Untracked(long id, int timeoutMilliseconds, long now) => new(id, 0, timeoutMilliseconds, now);

    public bool IsSilent(long now) => now - LastHeard > TimeoutMilliseconds;

    public void Touch(long now) => Volatile.Write(ref _lastHeard, now);

    /// <summary>Gives the session its full timeout, because its client could not be heard. Only once since the client was last
    /// heard, or repeated failures would keep the locks of a dead client.</summary>
    public void Extend(long now)
    {
        if (LastHeard > LastExtension)
            Volatile.Write(ref _lastExtension, now);
    }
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
