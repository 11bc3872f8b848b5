using Coordination.Engine.Log;
using Coordination.Protocol;

namespace Coordination.Engine.Requests;

/// <summary>The connection that sends a request.</summary>
/// <param name="SessionId">The session; 0 for the service itself.</param>
/// <param name="AttachZxid">The zxid that attached the session to this connection. If the session was attached again, the
/// connection's requests fail with <see cref="ErrorCode.SessionMoved"/>.</param>
/// <param name="Identities">The identities that the connection has authenticated as, the client's address first.</param>
internal sealed record Caller(long SessionId, long AttachZxid, Identity[] Identities)
{
    private byte[]? _origin, _forwarded;

    /// <summary>The service itself, which has all permissions.</summary>
    public static Caller Service { get; } = new(0, 0, [new Identity("super", string.Empty)]) { _origin = Origin.EncodedService };

    public Identity[] Identities
    {
        get;
        init => (field, _origin, _forwarded) = (value, null, null);
    } = Identities;

    /// <summary>The name that the client has given itself; null for none. It proves nothing, so it is not among the
    /// <see cref="Identities"/>, on which ACLs, logins and the audit log depend.</summary>
    public string? ClientName
    {
        get;
        init => (field, _origin, _forwarded) = (value, null, null);
    }

    /// <summary>The address and the certificate with which an Orleans client has reached its gateway. ACLs ignore them.</summary>
    public Identity[] Peer { get; init; } = [];

    /// <summary>What names the client's application, for its share and its restrictions.</summary>
    public Identity[] SharingIdentities => Peer.Length == 0 ? Identities : [.. Identities, .. Peer];

    /// <summary>The caller's <see cref="Origin"/>, encoded for the log at its first write.</summary>
    public byte[] EncodedOrigin => _origin ??= Origin.Encode(Identities, ClientName);

    /// <summary>The identities and the name, encoded for the leader of an ensemble at the first write.</summary>
    public byte[] EncodedForLeader => _forwarded ??= RequestCodec.EncodeCaller(this);

    public Caller With(Identity identity) =>
        Identities.Contains(identity) ? this : this with { Identities = [.. Identities, identity] };
}

/// <summary>A write request. It is validated, its entry is committed and applied, and then the request is completed.</summary>
internal abstract class WriteRequest(Caller caller, WriteOperation operation, int? cxid)
{
    public Caller Caller { get; } = caller;

    public WriteOperation Operation { get; } = operation;

    /// <summary>The client's number of the request; ZooKeeper's xid. Null for a write of a grain or of the service.</summary>
    public int? Cxid { get; } = cxid;

    /// <summary>The client's number of the write, if the client may repeat it.</summary>
    public OnceNumber Once { get; init; }

    /// <summary>Whether the request should no longer be executed, because its caller has left.</summary>
    public virtual bool IsWithdrawn => false;

    /// <summary>Called once, when everything that the outcome depends on is committed and applied.</summary>
    /// <remarks>Called in the order of requests while the state is locked, so it must not block.</remarks>
    public abstract void Complete(in WriteOutcome outcome);

    /// <summary>Called like <see cref="Complete"/> if an outcome that was <see cref="WriteOutcome.IsUnknown"/> becomes
    /// known.</summary>
    public virtual void CompleteLate(in WriteOutcome outcome)
    {
    }
}

/// <summary>The result of validating a write.</summary>
/// <param name="Error">Ok, or why the write is rejected.</param>
/// <param name="FailedOperation">The index of the operation that failed in a multi.</param>
/// <param name="Zxid">The zxid of the entry; without an entry, the last zxid that the result depends on.</param>
/// <param name="HasEntry">Whether the write has an entry.</param>
/// <param name="FirstNumber">The first number of a block that was taken from a counter.</param>
/// <param name="IsRepeat">Whether the write is a repeat, whose response is already stored with the session.</param>
/// <param name="IsPartial">Whether the entry only deletes some ephemerals of a session that is too large for one entry. The caller
/// validates the request again, before any other.</param>
internal readonly record struct ValidationResult(
    ErrorCode Error, int FailedOperation, long Zxid, bool HasEntry, long FirstNumber = 0, bool IsRepeat = false,
    bool IsPartial = false);

/// <summary>The outcome of a write; see <see cref="ValidationResult"/>.</summary>
internal readonly ref struct WriteOutcome
{
    public required ErrorCode Error { get; init; }

    public required long Zxid { get; init; }

    public int FailedOperation { get; init; }

    /// <summary>The result of each change, in order. Checks have none.</summary>
    public ReadOnlySpan<ChangeResult> Results { get; init; }

    public bool IsRepeat { get; init; }

    /// <summary>Whether the write may still be applied. No client may receive that as an error, which means that it never
    /// is.</summary>
    public bool IsUnknown { get; init; }

    public long FirstNumber { get; init; }
}
