using Coordination.Client.Requests;
using Coordination.Protocol;

namespace Coordination.Client.Connecting;

/// <summary>Sends requests in the order in which they were made. They wait while there is no connection, or while it is
/// full.</summary>
internal sealed class RequestQueue(ClientContext context)
{
    // A request may be why servers close the connection. It must not block the others forever.
    private const int MaxConnectionLosses = 10;

    private readonly Lock _gate = context.Gate;
    private readonly CoordinationClientOptions _options = context.Options;
    private readonly TimeProvider _time = context.Time;
    private readonly LinkedList<PendingRequest> _waiting = new();
    private Func<string, string?, Exception>? _rejection;
    private ServerConnection? _connection;
    private ClientSession? _session;
    private bool _isHeld;

    /// <summary>The session in which requests are made; null while there is none. Set under the gate.</summary>
    internal ClientSession? Session
    {
        get => Volatile.Read(ref _session);
        set => Volatile.Write(ref _session, value);
    }

    /// <summary>The connection on which requests are sent; null while there is none.</summary>
    internal ServerConnection? Connection => Volatile.Read(ref _connection);

    /// <summary>Makes the exception with which all requests fail, from their operation and path; null while the client is in
    /// use.</summary>
    internal Func<string, string?, Exception>? Rejection => Volatile.Read(ref _rejection);

    /// <summary>Sends a request, now or when a connection has room.</summary>
    internal ValueTask<TResult> SendAsync<TResult>(PendingRequest<TResult> request, CancellationToken cancellationToken)
    {
        Submit(request, cancellationToken);
        return request.AsValueTask(cancellationToken);
    }

    /// <summary>Sends a request without a result.</summary>
    internal ValueTask SendVoidAsync<TResult>(PendingRequest<TResult> request, CancellationToken cancellationToken)
    {
        Submit(request, cancellationToken);
        return request.AsVoidValueTask(cancellationToken);
    }

    /// <summary>Sends a request, whose response is ignored, if that is possible immediately. It overtakes waiting ones.</summary>
    /// <param name="request">The request.</param>
    /// <param name="isNeeded">Called under the gate, so that no other request is sent between the check and this one.</param>
    internal void SendIfConnected(PendingRequest request, Func<bool> isNeeded)
    {
        lock (_gate)
        {
            if (_rejection is not null || _connection is not { HasRoom: true } connection || !isNeeded())
                return;
            if (Append(connection, request) is not null || !connection.MustFlush())
                return;
            connection.Flush();
        }
    }

    /// <summary>Sends a request, whose response is ignored, after all earlier ones, unless there is no connection.</summary>
    internal void SendUnobserved<TResult>(PendingRequest<TResult> request)
    {
        bool isConnected;
        lock (_gate)
            isConnected = _connection is { Reason: null };
        if (isConnected)
            Submit(request, CancellationToken.None);
    }

    /// <summary>Sends a request on one connection, ahead of the waiting ones, and even if the connection is full.</summary>
    /// <remarks>If that connection is no longer in use, only the token ends the wait.</remarks>
    internal ValueTask<TResult> SendAheadAsync<TResult>(
        ServerConnection connection, PendingRequest<TResult> request, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (_rejection is null && connection == _connection)
                SendAhead(connection, request);
        }
        return request.AsValueTask(cancellationToken);
    }

    /// <summary>Lets all further requests wait, until <see cref="Resume"/>. Under the gate.</summary>
    internal void Hold() => _isHeld = true;

    /// <summary>Under the gate.</summary>
    internal void Resume()
    {
        _isHeld = false;
        if (_connection is not { } connection)
            return;
        Refill(connection);
        if (connection.MustFlush())
            connection.Flush();
    }

    /// <summary>Removes a cancelled request if it still waits, which makes room for another one.</summary>
    internal void Withdraw(PendingRequest request, OperationCanceledException cancellation)
    {
        lock (_gate)
        {
            if (request.Place is not { List: not null } place)
                return;
            _waiting.Remove(place);
            request.Fail(cancellation);
        }
    }

    /// <summary>Sends requests on a new connection. Under the gate.</summary>
    internal void Connect(ServerConnection connection) => _connection = connection;

    /// <summary>Moves waiting requests to the connection while it has room. Under the gate.</summary>
    internal void Refill(ServerConnection connection)
    {
        if (_waiting.Count == 0 || connection != _connection || _isHeld)
            return;
        while (_waiting.First is { } first && connection.HasRoomFor(first.Value))
        {
            _waiting.RemoveFirst();
            var request = first.Value;
            if (request.IsCompleted)
                request.Fail(new OperationCanceledException());
            else if (request.MayBeApplied && connection.IsReadOnly)
                request.Fail(new ConnectionLossException(request.Name, request.ClientPath, RequestOutcome.Unknown));
            else if (Append(connection, request) is { } failure)
                request.Fail(failure);
        }
    }

    /// <summary>Called when responses have made room on a connection.</summary>
    internal void OnRoom(ServerConnection connection)
    {
        // A request that is queued concurrently checks for room itself.
        if (_waiting.Count == 0)
            return;
        bool mustFlush;
        lock (_gate)
            mustFlush = _waiting.Count > 0 && connection.MustFlush();
        if (mustFlush)
            connection.Flush();
    }

    /// <summary>Takes back the unanswered requests of a lost connection. Those that cannot be sent again fail. Under the
    /// gate.</summary>
    internal void Disconnect(ServerConnection connection)
    {
        _connection = null;
        context.Reads.OnDisconnected();
        var unanswered = connection.TakeUnanswered();
        CountLoss(connection, unanswered);
        for (int i = unanswered.Count - 1; i >= 0; i--)
        {
            var request = unanswered[i];
            bool mayBeApplied = !request.IsSafeToResend && connection.MayHaveBeenSent(request);
            bool isAbandoned = _rejection is not null || request.IsCompleted || request.ConnectionLosses >= MaxConnectionLosses;
            if (isAbandoned || request.IsConnectionScoped || (mayBeApplied && request.Number == 0))
            {
                request.Fail(new ConnectionLossException(
                    request.Name, request.ClientPath, RequestOutcome.Unknown, connection.Reason));
                continue;
            }
            // Servers take a write for a repetition if its number is not above the last one, so the order must not change.
            request.MayBeApplied |= mayBeApplied;
            request.Place = _waiting.AddFirst(request);
        }
    }

    /// <summary>Fails the requests that have waited longer than <see cref="CoordinationClientOptions.RequestTimeout"/>.</summary>
    /// <remarks>Called after each failed connection attempt, which is every few seconds.</remarks>
    internal void FailOverdue(Exception cause)
    {
        lock (_gate)
        {
            FailWaiting(
                request => _time.GetElapsedTime(request.Timestamp) > _options.RequestTimeout,
                request => new ConnectionLossException(
                    request.Name, request.ClientPath, OutcomeOf(request), context.Failures.Description, cause));
        }
    }

    /// <summary>Fails the waiting requests of a session that has ended. Under the gate.</summary>
    internal void FailSession(ClientSession session) => FailWaiting(
        request => request.Session == session,
        static request => new SessionExpiredException(request.Name, request.ClientPath, OutcomeOf(request)));

    /// <summary>Fails all waiting and all later requests. Only the first call sets the exception. Under the gate.</summary>
    internal void Stop(Func<string, string?, Exception> rejection)
    {
        _rejection ??= rejection;
        FailWaiting(static _ => true, request => _rejection(request.Name, request.ClientPath));
    }

    /// <summary>Asks the server to close the session, after all requests that were sent. Under the gate.</summary>
    internal Task CloseSessionAsync()
    {
        if (_connection is not { } connection)
            return Task.CompletedTask;
        var request = new CloseRequest();
        SendAhead(connection, request);
        return request.AsVoidValueTask(CancellationToken.None).AsTask();
    }

    private static void SendAhead(ServerConnection connection, PendingRequest request)
    {
        connection.Append(request);
        if (connection.MustFlush())
            connection.Flush();
    }

    private static RequestOutcome OutcomeOf(PendingRequest waiting) =>
        waiting is { MayBeApplied: true } or { IsChangingCommand: true, Server: not null }
            ? RequestOutcome.Unknown
            : RequestOutcome.NotSent;

    private static CoordinationException? Append(ServerConnection connection, PendingRequest request)
    {
        try
        {
            request.Session = connection.Session;
            return connection.Append(request);
        }
        catch (Exception exception)
        {
            return new CoordinationException(
                ErrorCode.MarshallingError, request.Name, request.ClientPath, innerException: exception);
        }
    }

    private void Submit<TResult>(PendingRequest<TResult> request, CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
        {
            request.Fail(new OperationCanceledException(cancellationToken));
            return;
        }
        request.StartActivity();
        request.Queue = this;
        Exception? failure;
        ServerConnection? toFlush = null;
        lock (_gate)
        {
            failure = _rejection?.Invoke(request.Name, request.ClientPath);
            if (request.RequiredSession is { } required && required != _session)
                failure ??= new SessionExpiredException(request.Name, request.ClientPath);
            if (failure is null && !_isHeld && _connection is { } connection)
            {
                failure = _waiting.Count == 0 && connection.HasRoomFor(request) ? Append(connection, request) : Enqueue(request);
                toFlush = connection.MustFlush() ? connection : null;
            }
            else
            {
                failure ??= Enqueue(request);
            }
        }
        toFlush?.Flush();
        if (failure is not null)
            request.Fail(failure);
    }

    private CoordinationException? Enqueue(PendingRequest request)
    {
        // During a move, the queue also has the requests that would otherwise be in flight.
        int heldBack = _isHeld ? _options.MaxInFlight : 0;
        if (_waiting.Count - heldBack >= _options.MaxWaiting)
        {
            return new CoordinationException(
                ErrorCode.ThrottledOperation, request.Name, request.ClientPath, $"fewer than {_options.MaxWaiting} waiting requests",
                $"{_waiting.Count}");
        }
        request.Session = _session;
        request.Timestamp = _time.GetTimestamp();
        request.Place = _waiting.AddLast(request);
        return null;
    }

    private void FailWaiting(Func<PendingRequest, bool> isMatch, Func<PendingRequest, Exception> exception)
    {
        for (var node = _waiting.First; node is not null;)
        {
            var next = node.Next;
            if (isMatch(node.Value))
            {
                _waiting.Remove(node);
                node.Value.Fail(exception(node.Value));
            }
            node = next;
        }
    }

    /// <summary>Counts how often the connection was lost while a request was the next to be answered.</summary>
    private void CountLoss(ServerConnection connection, List<PendingRequest> unanswered)
    {
        var next = unanswered.Find(static request => !request.IsConnectionScoped);
        if (next is not null && connection.MayHaveBeenSent(next) && ++next.ConnectionLosses == MaxConnectionLosses)
            context.Log.RetriesExhausted($"{next.Name} {next.ClientPath}", MaxConnectionLosses);
    }
}
