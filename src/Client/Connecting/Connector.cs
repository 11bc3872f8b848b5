using Coordination.Protocol;

namespace Coordination.Client.Connecting;

/// <summary>The response of a server that was asked to serve a session.</summary>
/// <param name="Server">The server.</param>
/// <param name="Transport">The connection to it.</param>
/// <param name="Session">The session that was attached; null for a new one.</param>
/// <param name="Response">The response.</param>
/// <param name="SentAt">When the request was sent: a timestamp of the client's clock.</param>
/// <param name="Extensions">The extensions of the servers; null if they are still to be requested, and the credentials still to be
/// sent.</param>
internal sealed record Attachment(
    ServerAddress Server, ITransportConnection Transport, ClientSession? Session, ConnectResponse Response, long SentAt,
    ServerExtensions? Extensions)
{
    internal bool IsReadOnly => Response.ReadOnly is true;
}

/// <summary>Connects to a server, and attaches the client's session or opens a new one there.</summary>
internal sealed class Connector(ClientContext context, RequestQueue requests, SessionManager sessions)
{
    // With many servers, an equal share would be too short for a healthy one.
    private const int MaxSharesOfTimeout = 5;
    // The destination of a move has just responded, and an attempt that is given up is a lost connection for the application.
    private const int SharesOfMove = 3;

    private readonly CoordinationClientOptions _options = context.Options;
    private readonly SaslLogins _logins = new(context.Options);

    /// <summary>Whether the next connection only has to open a new session.</summary>
    internal bool NeedsNewSession
    {
        get
        {
            lock (context.Gate)
                return requests.Session is null && !sessions.Expiration.HasUnclosed;
        }
    }

    /// <summary>Connects to one of a number of servers.</summary>
    /// <returns>Null if the session had ended. The caller retries, and gets a new one.</returns>
    /// <exception cref="TimeoutException">The server has not responded in time.</exception>
    internal Task<Attachment?> ConnectAsync(
        ServerAddress server, int servers, bool canBeReadOnly, CancellationToken cancellationToken)
    {
        int shares = _options.Transport is IClusterTransport ? MaxSharesOfTimeout : Math.Min(servers, MaxSharesOfTimeout);
        // Decided before the first wait: an attempt that another one overtakes must not attach the session of that one.
        bool isNew = NeedsNewSession;
        return AttemptAsync(server, transport: null, isNew, canBeReadOnly, AttemptLimit(shares), cancellationToken);
    }

    /// <summary>Like <see cref="ConnectAsync"/>, but on the connection of a probe.</summary>
    internal Task<Attachment?> MoveAsync(Destination destination, CancellationToken cancellationToken) => AttemptAsync(
        destination.Server, destination.Transport, NeedsNewSession, canBeReadOnly: false, AttemptLimit(SharesOfMove),
        cancellationToken);

    /// <summary>Opens a further session with the client's logins. The caller closes it.</summary>
    internal async Task<Attachment> OpenTrialAsync(ServerAddress server, CancellationToken cancellationToken) =>
        (await AttemptAsync(server, transport: null, isNew: true, canBeReadOnly: false, _options.ConnectTimeout, cancellationToken)
            .ConfigureAwait(false))!;

    /// <summary>Opens a connection, without sending anything. The caller cancels the attempt at the limit.</summary>
    internal Task<ITransportConnection> DialAsync(ServerAddress server, TimeSpan limit, CancellationToken cancellationToken) =>
        _options.Transport?.ConnectAsync(cancellationToken) ?? TcpDialer.OpenAsync(server, _options.Tls, limit, cancellationToken);

    private async Task<Attachment?> AttemptAsync(
        ServerAddress server, ITransportConnection? transport, bool isNew, bool canBeReadOnly, TimeSpan limit,
        CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(limit, context.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        Attachment? attachment = null;
        try
        {
            transport ??= await DialAsync(server, limit, linked.Token).ConfigureAwait(false);
            attachment = await AttachAsync(server, transport, isNew, canBeReadOnly, linked.Token).ConfigureAwait(false);
            return attachment;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new TimeoutException($"no response within {limit}");
        }
        finally
        {
            if (attachment is null && transport is not null)
                await transport.DisposeAsync().ConfigureAwait(false);
        }
    }

    // A session has only its timeout to find a server, so frozen servers must leave time for the others. ZooKeeper's client
    // divides the timeout by the number of servers, too.
    private TimeSpan AttemptLimit(int shares)
    {
        var share = shares > 1 ? requests.Session?.Timeout / shares : null;
        return share < _options.ConnectTimeout ? share.Value : _options.ConnectTimeout;
    }

    private async Task<Attachment?> AttachAsync(
        ServerAddress server, ITransportConnection transport, bool isNew, bool canBeReadOnly, CancellationToken cancellationToken)
    {
        // First, because attaching a session extends its life, and a client without a ticket cannot use it.
        var login = await _logins.BeginAsync(server, cancellationToken).ConfigureAwait(false);
        using var disposal = login as IDisposable;
        Func<Task>? logIn = login is null ? null : () => _logins.CompleteAsync(transport, login, cancellationToken);
        var unclosed = isNew ? null : sessions.Expiration.TakeUnclosed();
        var session = isNew ? null : unclosed ?? requests.Session;
        // Each attempt with a rejected password has extended the session on the servers, and closing it needs a login, too. So the
        // last attempt asks for the shortest timeout, which the server raises to its minimum, and which releases the locks soon.
        int timeout = unclosed is not null && _logins.IsPasswordRejected ? 1 : (int)_options.SessionTimeout.TotalMilliseconds;
        long sentAt = context.Time.GetTimestamp();
        var request = new ConnectRequest(
            context.LastZxid.Value, timeout, session?.Id ?? 0,
            session?.Password.ToArray() ?? new byte[ConnectResponse.PasswordLength], canBeReadOnly);
        bool isClosed = false;
        try
        {
            var (response, extensions) = session is null
                ? await Handshake.OpenAsync(transport, request, logIn, sessions.Credentials(server), cancellationToken)
                    .ConfigureAwait(false)
                : (await Handshake.AttachAsync(transport, request, cancellationToken).ConfigureAwait(false), null);
            bool isReadOnly = response.ReadOnly is true;
            if (response.TimeoutMilliseconds <= 0)
            {
                if (session is null || isReadOnly)
                    throw new IOException("the server rejected the request for a session");
                isClosed = true;
                if (unclosed is null)
                    sessions.Expiration.End(SessionEnd.ServerSaidSo, SessionState.Expired);
                return null;
            }
            if (logIn is not null && session is not null)
            {
                // Attaching has extended the life of an expired session. If the login fails or gets no response, retries would keep
                // its locks forever, so it ends by its timeout instead.
                isClosed = !isReadOnly;
                await logIn().ConfigureAwait(false);
                isClosed = false;
            }
            if (unclosed is null || isReadOnly)
                return new Attachment(server, transport, unclosed is null ? session : null, response, sentAt, extensions);
            // Releases the ephemeral znodes of the expired session immediately instead of after the server's timeout.
            await Handshake.CloseAsync(transport, cancellationToken).ConfigureAwait(false);
            isClosed = true;
            return null;
        }
        finally
        {
            if (!isClosed)
                sessions.Expiration.ReturnUnclosed(unclosed);
        }
    }
}
