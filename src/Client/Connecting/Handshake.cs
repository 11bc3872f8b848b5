using Coordination.Client.Errors;
using Coordination.Client.Requests;
using Coordination.Protocol;

namespace Coordination.Client.Connecting;

/// <summary>The first requests on a new connection.</summary>
internal static class Handshake
{
    private const int MaxResponseLength = 64 * 1024;

    /// <summary>Attaches a session.</summary>
    /// <exception cref="EndOfStreamException">The server closed the connection. It is not ready, or has not applied a zxid that
    /// this client has seen.</exception>
    internal static async Task<ConnectResponse> AttachAsync(
        ITransportConnection transport, ConnectRequest request, CancellationToken cancellationToken) =>
        Decode(await SendAsync(transport, request, cancellationToken).ConfigureAwait(false));

    /// <summary>Sends a connect request, and returns the frame of its response.</summary>
    internal static async Task<byte[]> SendAsync(
        ITransportConnection transport, ConnectRequest request, CancellationToken cancellationToken)
    {
        using var buffer = new JuteBuffer();
        request.WriteFrame(buffer);
        await transport.WriteAsync(buffer.WrittenMemory, cancellationToken).ConfigureAwait(false);
        return await FrameReader.ReadAsync(transport, MaxResponseLength, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Opens a session, adds the credentials, and requests the extensions. Without a SASL login, this takes a single round
    /// trip.</summary>
    /// <exception cref="EndOfStreamException">The server closed the connection. It is not ready, or has not applied a zxid that
    /// this client has seen.</exception>
    /// <exception cref="AuthenticationFailedException">The server rejected a credential.</exception>
    internal static async Task<(ConnectResponse Response, ServerExtensions? Extensions)> OpenAsync(
        ITransportConnection transport, ConnectRequest request, Func<Task>? logIn, IReadOnlyList<Credential> credentials,
        CancellationToken cancellationToken)
    {
        using var buffer = new JuteBuffer();
        request.WriteFrame(buffer);
        if (logIn is null)
            WriteSetup(buffer, credentials);
        await transport.WriteAsync(buffer.WrittenMemory, cancellationToken).ConfigureAwait(false);
        byte[] frame = await FrameReader.ReadAsync(transport, MaxResponseLength, cancellationToken).ConfigureAwait(false);
        var response = Decode(frame);
        if (response.TimeoutMilliseconds <= 0)
            return (response, ServerExtensions.None);
        if (logIn is not null)
        {
            await logIn().ConfigureAwait(false);
            buffer.Truncate(0);
            WriteSetup(buffer, credentials);
            await transport.WriteAsync(buffer.WrittenMemory, cancellationToken).ConfigureAwait(false);
        }
        var extensions = await ReadSetupResponsesAsync(transport, credentials.Count, cancellationToken).ConfigureAwait(false);
        return (response, extensions);
    }

    /// <summary>Closes the session that was just attached.</summary>
    internal static async Task CloseAsync(ITransportConnection transport, CancellationToken cancellationToken)
    {
        using var buffer = new JuteBuffer();
        buffer.WriteInt(8);
        buffer.WriteInt(1);
        buffer.WriteInt((int)OperationCode.CloseSession);
        await transport.WriteAsync(buffer.WrittenMemory, cancellationToken).ConfigureAwait(false);
        await FrameReader.ReadAsync(transport, MaxResponseLength, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Logs in with SASL.</summary>
    /// <exception cref="AuthenticationFailedException">The server rejected the login, or has not proved its
    /// identity.</exception>
    internal static async Task LogInAsync(ITransportConnection transport, ISaslLogin login, CancellationToken cancellationToken)
    {
        byte[]? token = login.FirstToken;
        for (int xid = 1; token is not null; xid++)
            token = login.Respond(await ExchangeAsync(transport, xid, token, cancellationToken).ConfigureAwait(false));
    }

    private static async Task<byte[]?> ExchangeAsync(
        ITransportConnection transport, int xid, byte[] token, CancellationToken cancellationToken)
    {
        using var buffer = new JuteBuffer();
        buffer.WriteInt(12 + token.Length);
        buffer.WriteInt(xid);
        buffer.WriteInt((int)OperationCode.Sasl);
        buffer.WriteBuffer(token.AsSpan());
        await transport.WriteAsync(buffer.WrittenMemory, cancellationToken).ConfigureAwait(false);
        byte[] frame = await FrameReader.ReadAsync(transport, MaxResponseLength, cancellationToken).ConfigureAwait(false);
        return DecodeToken(frame);
    }

    private static ConnectResponse Decode(byte[] frame)
    {
        var reader = new JuteReader(frame);
        return ConnectResponse.Read(ref reader);
    }

    private static void WriteSetup(JuteBuffer buffer, IReadOnlyList<Credential> credentials)
    {
        foreach (var credential in credentials)
            new AuthRequest(credential, isConnectionScoped: true).WriteFrame(buffer, ReservedXid.Auth);
        // Sent last, since servers may reject requests before the authentication.
        new ExtensionsRequest().WriteFrame(buffer, ExtensionsRequest.OpeningXid);
    }

    private static async Task<ServerExtensions> ReadSetupResponsesAsync(
        ITransportConnection transport, int auths, CancellationToken cancellationToken)
    {
        ServerExtensions? extensions = null;
        while (extensions is null || auths > 0)
        {
            byte[] frame = await FrameReader.ReadAsync(transport, MaxResponseLength, cancellationToken).ConfigureAwait(false);
            if (!TryReadExtensions(frame, ref extensions))
                auths--;
        }
        return extensions;
    }

    // Returns false for the response to an auth packet.
    private static bool TryReadExtensions(byte[] frame, ref ServerExtensions? extensions)
    {
        var reader = new JuteReader(frame);
        var header = ReplyHeader.Read(ref reader);
        if (header.Xid == ReservedXid.Auth)
            return header.Error == ErrorCode.Ok ? false : throw ServerError.ToException(header.Error, "auth", null);
        if (header.Xid != ExtensionsRequest.OpeningXid || extensions is not null)
            throw new MalformedRecordException($"unexpected response with xid {header.Xid}");
        // The server closes the connection, and would do so again after each reconnection.
        if (header.Error == ErrorCode.SessionClosedRequireSaslAuth)
        {
            throw new AuthenticationFailedException(
                "connect", "a server that requires a login", ServerError.ToException(header.Error, "connect", null));
        }
        // A session without the extensions of its server would lose the protection of repeated writes.
        if (header.Error is not (ErrorCode.Ok or ErrorCode.NoNode))
        {
            var failure = ServerError.ToException(header.Error, "getData", ExtensionList.Path);
            throw header.Error == ErrorCode.NoAuth
                ? new AuthenticationFailedException("connect", $"an ACL of {ExtensionList.Path} that hides it", failure)
                : new MalformedRecordException(failure.Message);
        }
        extensions = ServerExtensions.Read(header.Error, ref reader);
        return true;
    }

    private static byte[]? DecodeToken(byte[] frame)
    {
        var reader = new JuteReader(frame);
        var header = ReplyHeader.Read(ref reader);
        if (header.Error is ErrorCode.AuthFailed or ErrorCode.SessionClosedRequireSaslAuth)
            throw new AuthenticationFailedException("sasl", "rejected credentials");
        if (header.Error != ErrorCode.Ok)
            throw ServerError.ToException(header.Error, "sasl", null);
        return reader.ReadBufferAsArray();
    }
}
