using System.Security.Cryptography;
using Coordination.Engine.Requests;
using Coordination.Grains.GatewayPort;
using Coordination.Grains.Messages;
using Coordination.Grains.Setup;
using Coordination.Grains.Znodes;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.Sessions;

namespace Coordination.Grains.Sessions;

/// <summary>Verifies the sessions and identities that Orleans clients claim.</summary>
/// <remarks>Session ids and attachments can be guessed, so only the password proves that a client owns a session.</remarks>
internal sealed class TicketVerifier(
    TicketSigner signer, Replica replica, ReplicaReader reader, GrainOptions options, LostSessions lost,
    ICallRestrictions restrictions, TicketPasswords passwords)
{
    // No session is attached at this zxid, so the engine rejects writes for it as moved or expired.
    private const long NoAttachment = 0;
    private const int RequestHeaderLength = 8;
    private const int MaxShownPath = 1000;

    private static readonly Caller _anonymous = new(0, NoAttachment, []);

    /// <summary>Verifies a ticket, and applies the client's restrictions.</summary>
    /// <param name="path">The path for error messages.</param>
    /// <param name="ticket">The client's ticket; null for no session and no identity.</param>
    /// <exception cref="ZnodeException">The ticket is forged, changed or no longer valid, or the client must authenticate
    /// first.</exception>
    public async ValueTask<Caller> VerifyAsync(string path, SessionTicket? ticket)
    {
        var caller = ticket is null ? _anonymous : await VerifyTicketAsync(path, ticket);
        if (!IsAuthenticated(caller.Identities))
            throw new ZnodeException(ErrorCode.SessionClosedRequireSaslAuth, path, "the client must authenticate first");
        caller = WithPeer(caller);
        await restrictions.AdmitAsync(caller, path);
        return caller;
    }

    /// <summary>Applies the client's restrictions to a call that has no ticket.</summary>
    public ValueTask AdmitAsync(string what) => restrictions.AdmitAsync(WithPeer(_anonymous), what);

    /// <summary>Keeps a blocked client from extending a session. A limit must not end one.</summary>
    public void ThrowIfBlocked(long sessionId) => restrictions.ThrowIfBlocked(WithPeer(_anonymous), $"session 0x{sessionId:x}");

    /// <param name="path">The path for error messages.</param>
    /// <param name="length">The length that the record would have in ZooKeeper's protocol.</param>
    /// <exception cref="ZnodeException">A ZooKeeper client could not send the request.</exception>
    public void CheckLength(string path, long length)
    {
        if (length + RequestHeaderLength > options.MaxRequestLength)
        {
            throw new ZnodeException(
                ErrorCode.BadArguments, path.Length > MaxShownPath ? $"{path[..MaxShownPath]}..." : path,
                $"the request has {length + RequestHeaderLength} bytes; the maximum is {options.MaxRequestLength}");
        }
    }

    /// <summary>Whether a password proves an attachment of a session. True for an attachment that has ended, because it can neither
    /// be kept alive nor closed.</summary>
    /// <exception cref="ZnodeException">CONNECTIONLOSS: the log cannot be read now.</exception>
    public async ValueTask<bool> IsProvedAsync(long sessionId, long attachZxid, byte[]? password)
    {
        var session = await FindAsync($"session 0x{sessionId:x}", sessionId, attachZxid);
        return session?.AttachZxid == attachZxid
            ? CryptographicOperations.FixedTimeEquals(session.Value.Password.Span, password)
            // A future attachment is a guess, which may be right by the time the session is closed.
            : attachZxid <= replica.LastZxid;
    }

    /// <summary>Whether verified identities have come from a password that no longer exists.</summary>
    public bool IsPasswordRemoved(Identity[] identities) => !passwords.IsValid(identities);

    /// <summary>Whether the client of a session has logged in with a password that no longer exists.</summary>
    public bool IsPasswordRemoved(TrackedSession session) => session.PasswordName is { } name && !passwords.Exists(name);

    public bool IsAuthenticated(Identity[] identities) =>
        options.EnforcedSchemes.Count == 0 || identities.Any(identity => options.EnforcedSchemes.Contains(identity.Scheme));

    private static Caller WithPeer(Caller caller) => caller with { Peer = CallingClient.Peer };

    private async ValueTask<Caller> VerifyTicketAsync(string path, SessionTicket ticket)
    {
        bool isSigned = signer.Verify(ticket, out var identities);
        // The response would raise the client's zxid above a lost one, and so hide the loss from the next attachment.
        await lost.CatchUpAndCheckAsync(ticket.SessionId, ticket.Password, ticket.Seen);
        if (await FindAsync(path, ticket.SessionId, ticket.AttachZxid) is not { } session)
        {
            // Identities are proved for a session, and end with it.
            return identities.Length == 0
                ? new Caller(ticket.SessionId, NoAttachment, [])
                : throw new ZnodeException(ErrorCode.SessionExpired, path, "the ticket's session has ended");
        }
        bool isCurrent = session.AttachZxid == ticket.AttachZxid;
        if (!CryptographicOperations.FixedTimeEquals(session.Password.Span, ticket.Password))
        {
            // The ticket may be of an earlier session with the same id, and is not forged then.
            throw new ZnodeException(
                isCurrent ? ErrorCode.AuthFailed : ErrorCode.SessionMoved, path, "the ticket does not belong to this session");
        }
        if (!isSigned)
        {
            throw new ZnodeException(
                ErrorCode.AuthFailed, path,
                "the ticket's identities are not signed by this cluster; attach the session again with its credentials");
        }
        // Clients retry after this error, and get another ticket. They would give their session up after AUTHFAILED.
        if (IsPasswordRemoved(identities))
        {
            throw new ZnodeException(
                ErrorCode.ConnectionLoss, path, "the password of the ticket's login was removed; log in again for another ticket");
        }
        return new Caller(ticket.SessionId, isCurrent ? ticket.AttachZxid : NoAttachment, TicketPasswords.WithoutName(identities))
        {
            ClientName = ClientNames.Clean(ticket.ClientName),
        };
    }

    // The replica must have applied the attachment. If another attachment is current by then, this one never is again.
    private async ValueTask<(ReadOnlyMemory<byte> Password, long AttachZxid)?> FindAsync(
        string what, long sessionId, long attachZxid)
    {
        if (replica.LastZxid < attachZxid)
            await reader.ReadLastZxidAsync(what);
        using (replica.Lock.EnterRead())
        {
            return replica.State.Sessions.TryGetValue(sessionId, out var session)
                ? (session.Password, session.AttachZxid)
                : null;
        }
    }
}
