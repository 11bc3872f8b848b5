using Coordination.Engine.Requests;
using Coordination.Engine.Security;
using Coordination.Grains;
using Coordination.Grains.Messages;
using Coordination.Protocol;
using Coordination.Server.Writing;

namespace Coordination.Server.Sessions;

/// <summary>Writes the log entries that open, attach and close sessions.</summary>
internal sealed class SessionWriter(
    SiloWriter writer, Replica replica, SessionLimits limits, TicketSigner signer, DigestAlgorithm digestAlgorithm,
    SessionTracker tracker)
{
    // The writes in flight. Session ids share slots by their remainder.
    private readonly int[] _writing = new int[1024];

    /// <summary>Whether an entry of a session may be waiting for the log.</summary>
    public bool IsWriting(long id) => Volatile.Read(ref WritesOf(id)) > 0;

    /// <exception cref="ZnodeException">The session exists already, or the write failed.</exception>
    public async Task<SessionTicket> OpenAsync(long id, SessionOpening opening)
    {
        if (id == 0)
            throw new ZnodeException(ErrorCode.BadArguments, "session 0x0");
        // Before the write, so that invalid credentials do not open a session, or take one from its client.
        var identities = Identify(opening);
        byte[] password = signer.CreatePassword(id, identities);
        int timeout = limits.Clamp(opening.TimeoutMilliseconds);
        var reply = await CountAsync(id, writer.WriteAsync(
            Caller.Service, new OpenSessionOperation(id, password, timeout, opening.Silo ?? replica.Identity)));
        Remember(id, identities, opening, reply);
        return reply.Error == ErrorCode.Ok
            ? new SessionTicket(id, password, timeout, reply.Zxid, identities, Seen: reply.Zxid)
            : throw Failure(reply, id);
    }

    /// <summary>Attaches a session to the caller. Its previous connection is closed.</summary>
    /// <param name="closed">Cancelled when the caller's connection is closed.</param>
    /// <returns>Null if there is no such session, or the password is wrong.</returns>
    /// <exception cref="ZnodeException">The session was attached after the zxid that the caller has seen, or the write
    /// failed.</exception>
    public async Task<SessionTicket?> AttachAsync(
        long id, byte[] password, SessionOpening opening, CancellationToken closed = default)
    {
        var identities = Identify(opening);
        int timeout = limits.Clamp(opening.TimeoutMilliseconds);
        var attach = new AttachSessionOperation(id, password, timeout, opening.Silo ?? replica.Identity)
        {
            Seen = opening.Seen ?? long.MaxValue,
        };
        var reply = await CountAsync(id, writer.WriteUnlessWithdrawnAsync(attach, closed));
        Remember(id, identities, opening, reply);
        return reply.Error switch
        {
            ErrorCode.Ok => new SessionTicket(
                id, password, timeout, reply.Zxid, signer.Sign(id, password, reply.Zxid, identities), Seen: reply.Zxid),
            ErrorCode.SessionExpired => null,
            _ => throw Failure(reply, id),
        };
    }

    /// <summary>Closes a session and deletes its ephemeral znodes in one zxid, unless it was attached again since.</summary>
    /// <returns>False if the session was attached again.</returns>
    /// <exception cref="ZnodeException">The write failed.</exception>
    public async Task<bool> CloseAsync(long id, long attachZxid)
    {
        // The entry names the client, because the entries that created its ephemerals may be trimmed earlier.
        var caller = tracker.Find(id) is { } session and not { Identities: null, ClientName: null }
            ? new Caller(0, 0, session.Identities ?? []) { ClientName = session.ClientName }
            : Caller.Service;
        var reply = await CountAsync(id, writer.WriteAsync(caller, new CloseSessionOperation(id, attachZxid)));
        return reply.Error switch
        {
            ErrorCode.Ok or ErrorCode.SessionExpired => true,
            ErrorCode.SessionMoved => false,
            _ => throw Failure(reply, id),
        };
    }

    private ref int WritesOf(long id) => ref _writing[(ulong)id % (ulong)_writing.Length];

    private async Task<WriteReply> CountAsync(long id, Task<WriteReply> write)
    {
        Interlocked.Increment(ref WritesOf(id));
        try
        {
            return await write;
        }
        finally
        {
            Interlocked.Decrement(ref WritesOf(id));
        }
    }

    // For Orleans clients. The frontend sets the identities and names of its connections, which present neither here.
    private void Remember(long id, Identity[] identities, SessionOpening opening, WriteReply reply)
    {
        if (reply.Error != ErrorCode.Ok || tracker.Find(id) is not { } session)
            return;
        session.Identities = identities.Length > 0 ? identities : null;
        session.ClientName = ClientNames.Clean(opening.ClientName);
    }

    private static ZnodeException Failure(in WriteReply reply, long id) => new(reply.Error, $"session 0x{id:x}");

    private Identity[] Identify(SessionOpening opening)
    {
        Identity[] identities = [.. (opening.Credentials ?? []).Take(IdentityLimits.MaxCount + 1).Select(Identify)];
        return identities.Length > IdentityLimits.MaxCount || IdentityLimits.AreTooLong(identities)
            ? throw new ZnodeException(
                ErrorCode.AuthFailed, AuthenticationScheme.Digest,
                $"a client may have {IdentityLimits.MaxCount} identities, with {IdentityLimits.MaxBytes >> 10} kB together")
            : identities;
    }

    private Identity Identify(Credential credential) => credential.Scheme == AuthenticationScheme.Digest
        ? DigestIdentity.FromCredentials(credential.Data, digestAlgorithm)
        : throw new ZnodeException(ErrorCode.AuthFailed, credential.Scheme);
}

/// <summary>The bounds of session timeouts; ZooKeeper's <c>minSessionTimeout</c> and <c>maxSessionTimeout</c>.</summary>
internal sealed record SessionLimits(TimeSpan Min, TimeSpan Max)
{
    public int Clamp(int timeoutMilliseconds) => Math.Clamp(
        timeoutMilliseconds, (int)Min.TotalMilliseconds, (int)Max.TotalMilliseconds);
}
