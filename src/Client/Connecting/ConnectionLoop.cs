namespace Coordination.Client.Connecting;

/// <summary>Connects to one server after the other until the client is disposed.</summary>
internal sealed class ConnectionLoop(
    ClientContext context, RequestQueue requests, SessionManager sessions, Connector connector, SessionMover mover)
{
    private readonly CoordinationClientOptions _options = context.Options;
    private readonly ServerRing _ring = new(context);
    private readonly CancellationTokenSource _closing = new();
    private int _shortConnections;
    private Task _running = Task.CompletedTask;

    internal void Start() => _running = Task.Run(RunAsync);

    internal async Task StopAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
    }

    private async Task RunAsync()
    {
        try
        {
            while (!_closing.IsCancellationRequested && requests.Rejection is null)
                await ServeOneConnectionAsync().ConfigureAwait(false);
        }
        catch (Exception) when (_closing.IsCancellationRequested)
        {
            // Disposing the client cancels connection attempts and delays.
        }
        catch (AuthenticationFailedException exception)
        {
            sessions.Reject(exception);
        }
        catch (Exception exception)
        {
            context.Log.Failed(exception);
            throw;
        }
        finally
        {
            mover.EndMove();
        }
    }

    private async Task ServeOneConnectionAsync()
    {
        var attachment = await new ConnectAttempts(context, requests, connector, _ring).RunAsync(_closing.Token)
            .ConfigureAwait(false);
        if (attachment is null)
            return;
        long attachedAt = context.Time.GetTimestamp();
        while (attachment is not null)
        {
            var connection = sessions.Attach(attachment);
            mover.EndMove();
            if (connection is null)
            {
                await attachment.Transport.DisposeAsync().ConfigureAwait(false);
                return;
            }
            _ring.Succeeded(attachment.Server);
            context.Failures.Clear();
            attachment = await ServeAsync(connection).ConfigureAwait(false);
        }
        await DelayAfterLossAsync(context.Time.GetElapsedTime(attachedAt)).ConfigureAwait(false);
    }

    /// <summary>Uses a connection until it is lost or replaced.</summary>
    /// <returns>The connection to a read-write server that replaces a read-only one, or that to an emptier silo; null if the caller
    /// has to connect.</returns>
    private async Task<Attachment?> ServeAsync(ServerConnection connection)
    {
        Attachment? replacement = null;
        Destination? destination = null;
        await using (connection.ConfigureAwait(false))
        {
            await using var aborting = _closing.Token.UnsafeRegister(
                static connection => ((ServerConnection)connection!).Abort(new ObjectDisposedException(nameof(CoordinationClient))),
                connection).ConfigureAwait(false);
            var running = connection.RunAsync();
            if (connection.IsReadOnly)
                replacement = await FindWriterAsync(running).ConfigureAwait(false);
            else
                destination = await mover.RunAsync(connection, running).ConfigureAwait(false);
            if (replacement is not null)
                connection.Abort(new IOException($"switching to the read-write server {replacement.Server}"));
            await running.ConfigureAwait(false);
            sessions.Detach(connection);
        }
        if (destination is not null)
            return await MoveAsync(connection.Session, destination).ConfigureAwait(false);
        if (connection.Reason is AuthenticationFailedException rejection)
        {
            if (replacement is not null)
                await replacement.Transport.DisposeAsync().ConfigureAwait(false);
            throw rejection;
        }
        return replacement;
    }

    /// <returns>Null if the session has ended, or if the destination has failed, which counts as a lost connection.</returns>
    private async Task<Attachment?> MoveAsync(ClientSession session, Destination destination)
    {
        Attachment? attachment = null;
        try
        {
            attachment = await connector.MoveAsync(destination, _closing.Token).ConfigureAwait(false);
        }
        catch (Exception exception)
        {
            sessions.FailMove(session, destination.Server, exception);
            _ring.Skip(destination.Server);
        }
        if (attachment is null)
            mover.EndMove();
        return attachment;
    }

    // Without a delay, a server that closes each connection at once would be connected to in a busy loop.
    private async Task DelayAfterLossAsync(TimeSpan served)
    {
        _shortConnections = served < _options.LongestRetryDelay ? _shortConnections + 1 : 0;
        if (_shortConnections > 1)
            await Task.Delay(_ring.DelayAfter(_shortConnections - 1), context.Time, _closing.Token).ConfigureAwait(false);
    }

    /// <summary>Looks for a read-write server while a read-only one is connected.</summary>
    /// <remarks>It asks each server to attach the session. ZooKeeper's client uses the four-letter word isro, which does not work
    /// over TLS and can be disabled.</remarks>
    /// <returns>Null if the read-only connection was lost first.</returns>
    private async Task<Attachment?> FindWriterAsync(Task readOnlyConnection)
    {
        var ring = new ServerRing(context);
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(_closing.Token);
        var finding = FindAsync();
        await Task.WhenAny(readOnlyConnection, finding).ConfigureAwait(false);
        await stopping.CancelAsync().ConfigureAwait(false);
        return await finding.ConfigureAwait(false);

        async Task<Attachment?> FindAsync()
        {
            while (!stopping.IsCancellationRequested)
            {
                await ring.BeginRound().WaitAsync(ServerRing.MaxLookupWait, context.Time, stopping.Token)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                while (!stopping.IsCancellationRequested && ring.Next() is { } server)
                {
                    try
                    {
                        var found = await connector.ConnectAsync(server, ring.Count, canBeReadOnly: false, stopping.Token)
                            .ConfigureAwait(false);
                        if (found is not null)
                            return found;
                    }
                    catch (Exception exception) when (exception is not AuthenticationFailedException)
                    {
                        ring.Skip(server);
                    }
                }
                await Task.Delay(ring.EndRound(), context.Time, stopping.Token)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            return null;
        }
    }
}
