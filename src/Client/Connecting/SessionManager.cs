using System.Text;
using Coordination.Client.Requests;
using Coordination.Protocol;

namespace Coordination.Client.Connecting;

/// <summary>Attaches the client's session to each new connection, and lets callers wait for it.</summary>
internal sealed class SessionManager : IAsyncDisposable
{
    private readonly ClientContext _context;
    private readonly CoordinationClientOptions _options;
    private readonly RequestQueue _requests;
    private readonly Lock _gate;
    private readonly List<Credential> _credentials;
    private TaskCompletionSource<ClientSession>? _attached;
    private TaskCompletionSource? _connected;
    private int _reportedTimeout;

    internal SessionManager(ClientContext context, RequestQueue requests)
    {
        _context = context;
        _options = context.Options;
        _requests = requests;
        _gate = context.Gate;
        _credentials = [.. _options.Credentials];
        Expiration = new SessionExpiration(context, requests);
    }

    internal SessionExpiration Expiration { get; }

    /// <summary>Waits until a session is attached to a read-write server.</summary>
    internal Task<ClientSession> WaitForSessionAsync(CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (_requests.Rejection is { } rejection)
                return Task.FromException<ClientSession>(rejection("connect", null));
            if (_requests.Connection is { Reason: null, IsReadOnly: false } connection)
                return Task.FromResult(connection.Session);
            _attached ??= new TaskCompletionSource<ClientSession>(TaskCreationOptions.RunContinuationsAsynchronously);
            return WaitAsync(_attached.Task, cancellationToken);
        }
    }

    /// <summary>Waits until a session is attached, or until a read-only server is connected if the options allow that.</summary>
    /// <exception cref="ConnectionLossException"><see cref="CoordinationClientOptions.InitialConnectTimeout"/> has
    /// passed.</exception>
    internal async Task WaitForServerAsync(CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(_options.InitialConnectTimeout, _context.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        Task connected;
        lock (_gate)
        {
            if (_requests.Rejection is { } rejection)
                throw rejection("connect", null);
            if (_requests.Connection is { Reason: null })
                return;
            _connected ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            connected = _connected.Task;
        }
        try
        {
            await connected.WaitAsync(linked.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException exception) when (cancellationToken.IsCancellationRequested)
        {
            throw Cancelled(exception, cancellationToken);
        }
        catch (OperationCanceledException exception) when (timeout.IsCancellationRequested)
        {
            throw new ConnectionLossException(
                "connect", null, RequestOutcome.NotSent, _context.Failures.Description, exception);
        }
    }

    /// <summary>Whether the servers have an extension. If one has it, all servers of the session do.</summary>
    internal async ValueTask<bool> HasAsync(Extension extension, CancellationToken cancellationToken)
    {
        var session = await WaitForSessionAsync(cancellationToken).ConfigureAwait(false);
        return session.Extensions.Has(extension);
    }

    /// <summary>Adds an identity to this connection and to all later ones.</summary>
    internal async ValueTask AddCredentialAsync(Credential credential, CancellationToken cancellationToken)
    {
        await _requests.SendVoidAsync(new AuthRequest(credential, isConnectionScoped: false), cancellationToken)
            .ConfigureAwait(false);
        lock (_gate)
            _credentials.Add(credential);
        _context.CacheEpoch.End();
    }

    internal Credential[] Credentials(ServerAddress server)
    {
        var own = _options.ServerCredentials?.Invoke(server) ?? [];
        lock (_gate)
            return [.. _credentials, .. own];
    }

    /// <summary>Begins to use a connection.</summary>
    /// <returns>Null if the session ended or the client stopped in the meantime.</returns>
    internal ServerConnection? Attach(Attachment attachment)
    {
        var (server, _, attached, response, sentAt, extensions) = attachment;
        var timeout = TimeSpan.FromMilliseconds(response.TimeoutMilliseconds);
        var session = attached ?? new ClientSession(response.SessionId, response.Password, timeout, sentAt, _context.Time)
        {
            Extensions = extensions ?? ServerExtensions.None,
        };
        var connection = new ServerConnection(attachment, session, _requests, _context);
        // A new session was opened together with the credentials and the request for extensions.
        bool isReattached = extensions is null;
        var own = (isReattached ? _options.ServerCredentials?.Invoke(server) : null) ?? [];
        bool mustFlush, isMove;
        lock (_gate)
        {
            if (session.End != SessionEnd.None || _requests.Rejection is not null)
                return null;
            isMove = _context.States.Current == SessionState.Connected;
            _requests.Connect(connection);
            if (isReattached)
            {
                foreach (var credential in _credentials.Concat(own))
                    Authenticate(connection, credential);
            }
            SendName(connection);
            AnnounceSharedRecords(connection);
            connection.AppendWatches(_context.LastZxid.Value);
            if (isReattached)
                RequestExtensions(connection);
            if (attachment.IsReadOnly)
                _context.States.Enter(SessionState.ConnectedReadOnly, attached?.Id ?? 0);
            else
                Begin(session, timeout, sentAt, isNew: attached is null);
            _connected?.TrySetResult();
            _connected = null;
            _requests.Refill(connection);
            mustFlush = connection.MustFlush();
        }
        // Servers that require credentials end a session whose ping arrives before them.
        if (mustFlush)
            connection.FlushNow();
        if (attachment.IsReadOnly)
            _context.Log.AttachedReadOnly(server);
        else if (attached is null)
            _context.Log.Opened(session.Id, server, timeout);
        else if (isMove)
            _context.Log.Moved(session.Id, server);
        else
            _context.Log.Attached(session.Id, server, timeout);
        if (!attachment.IsReadOnly)
            ReportChangedTimeout(server, response.TimeoutMilliseconds);
        return connection;
    }

    /// <summary>Stops using a connection that was lost or left. The session continues until it expires.</summary>
    internal void Detach(ServerConnection connection)
    {
        var session = connection.Session;
        _context.CacheEpoch.End(isMove: connection.IsLeft);
        _context.Feeds.EndAll();
        lock (_gate)
        {
            _requests.Disconnect(connection);
            if (_requests.Rejection is not null)
                return;
            // The session expired before its connection returned the unanswered requests. They must not reach the next session.
            if (session.End != SessionEnd.None && !connection.IsReadOnly)
                _requests.FailSession(session);
            if (connection.IsLeft)
                return;
            EnterDisconnected(session);
        }
        ReportLoss(session, connection.Server, connection.Reason);
    }

    /// <summary>Reports a lost connection, because the session has left its silo, and the next one has not taken it.</summary>
    internal void FailMove(ClientSession session, ServerAddress destination, Exception reason)
    {
        _context.CacheEpoch.End();
        lock (_gate)
            EnterDisconnected(session);
        ReportLoss(session, destination, reason);
    }

    /// <summary>Stops the client, because the servers reject its credentials.</summary>
    internal void Reject(AuthenticationFailedException exception)
    {
        Stop((operation, _) => new AuthenticationFailedException(operation, exception.Found!, exception));
        _context.Log.AuthenticationFailed(exception.Message);
        Expiration.End(SessionEnd.AuthenticationFailed, SessionState.AuthenticationFailed);
    }

    /// <summary>Rejects further requests, and waits until the server has closed the session. If it does not respond in time, the
    /// session expires there.</summary>
    internal async Task CloseAsync()
    {
        Task closed;
        lock (_gate)
        {
            Stop(static (_, _) => new ObjectDisposedException(nameof(CoordinationClient)));
            closed = _requests.CloseSessionAsync();
        }
        try
        {
            await closed.WaitAsync(_options.CloseTimeout, _context.Time).ConfigureAwait(false);
        }
        catch (Exception)
        {
            // The session expires on the server.
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        Expiration.End(SessionEnd.Closed, SessionState.Closed);
        return Expiration.DisposeAsync();
    }

    private void Stop(Func<string, string?, Exception> rejection)
    {
        lock (_gate)
        {
            _requests.Stop(rejection);
            var exception = _requests.Rejection!("connect", null);
            _attached?.TrySetException(exception);
            _connected?.TrySetException(exception);
            // Marks the exception as observed, since the waits may have been cancelled.
            _ = _attached?.Task.Exception;
            _ = _connected?.Task.Exception;
            _attached = null;
            _connected = null;
        }
    }

    private void EnterDisconnected(ClientSession session)
    {
        if (_requests.Session == session)
            _context.States.Enter(SessionState.Disconnected, session.Id);
        else if (_context.States.Current != SessionState.Connecting)
            _context.States.Enter(SessionState.Connecting, 0);
    }

    private void ReportLoss(ClientSession session, ServerAddress server, Exception? reason)
    {
        _context.Metrics.ConnectionLost(server);
        _context.Log.Lost(session.Id, server, reason?.Message ?? string.Empty);
    }

    private void Begin(ClientSession session, TimeSpan timeout, long sentAt, bool isNew)
    {
        session.Timeout = timeout;
        session.Renew(sentAt);
        Expiration.Start(session);
        if (isNew)
            _context.LastZxid.BeginSession();
        _requests.Session = session;
        // A move keeps the state.
        if (_context.States.Current != SessionState.Connected)
            _context.States.Enter(SessionState.Connected, session.Id);
        _attached?.TrySetResult(session);
        _attached = null;
    }

    // Servers can have different limits, so each connection is checked.
    private void ReportChangedTimeout(ServerAddress server, int milliseconds)
    {
        bool isChanged = milliseconds != (int)_options.SessionTimeout.TotalMilliseconds;
        if (isChanged && milliseconds != _reportedTimeout)
            _context.Log.TimeoutChanged(server, _options.SessionTimeout, TimeSpan.FromMilliseconds(milliseconds));
        _reportedTimeout = milliseconds;
    }

    private async Task<ClientSession> WaitAsync(Task<ClientSession> attached, CancellationToken cancellationToken)
    {
        try
        {
            return await attached.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException exception) when (cancellationToken.IsCancellationRequested)
        {
            throw Cancelled(exception, cancellationToken);
        }
    }

    private TaskCanceledException Cancelled(OperationCanceledException exception, CancellationToken cancellationToken) => new(
        $"the wait for a connection was cancelled. {_context.Failures.Description ?? "No connection attempt has failed"}",
        exception, cancellationToken);

    private static void Authenticate(ServerConnection connection, Credential credential)
    {
        var request = new AuthRequest(credential, isConnectionScoped: true);
        connection.Append(request);
        _ = ObserveAsync();

        async Task ObserveAsync()
        {
            try
            {
                await request.AsVoidValueTask(CancellationToken.None).ConfigureAwait(false);
            }
            catch (AuthenticationFailedException exception)
            {
                connection.Abort(exception);
            }
            catch (Exception)
            {
                // The connection was lost. The next one is authenticated again.
            }
        }
    }

    // Before all requests, so that the first write has the name. Only silos list extensions, and only they have a use for it.
    private void SendName(ServerConnection connection)
    {
        if (_options.ClientName.Length > 0 && connection.Session.Extensions != ServerExtensions.None)
            Authenticate(connection, new(ClientNames.Scheme, Encoding.UTF8.GetBytes(ClientNames.Prefix + _options.ClientName)));
    }

    private void AnnounceSharedRecords(ServerConnection connection)
    {
        if (_options is { Tls: not null, Transport: null } && connection.Session.Extensions != ServerExtensions.None)
            Authenticate(connection, SharedRecords.Announcement);
    }

    // An upgrade of the servers may have added extensions since the session was opened. They are never removed.
    private void RequestExtensions(ServerConnection connection)
    {
        var request = new ExtensionsRequest();
        connection.Append(request);
        _ = ObserveAsync();

        async Task ObserveAsync()
        {
            try
            {
                var extensions = await request.AsValueTask(CancellationToken.None).ConfigureAwait(false);
                if (extensions == ServerExtensions.None)
                    return;
                lock (_gate)
                    connection.Session.Extensions = extensions;
            }
            catch (Exception)
            {
                // The connection was lost. The next one requests them again.
            }
        }
    }
}
