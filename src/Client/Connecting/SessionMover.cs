using Coordination.Client.Requests;

namespace Coordination.Client.Connecting;

/// <summary>Takes the session off a silo that has too many, if the application cannot notice that.</summary>
/// <remarks>The client holds its new requests back, waits for the responses to the earlier ones, and only then leaves the
/// connection. So no request has an unknown outcome. Its times are real ones, because the silo limits the moves by its own clock.
/// </remarks>
internal sealed class SessionMover(ClientContext context, RequestQueue requests, Connector connector)
{
    // The pauses vary by a third in both directions.
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan s_maxPause = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan s_maxWaitForResponses = TimeSpan.FromSeconds(1);
    // A shorter session would have too little time left if the destination failed.
    private static readonly TimeSpan s_minSessionTimeout = TimeSpan.FromSeconds(4);

    // Both are changed under the gate. The first is null unless requests are held back.
    private TaskCompletionSource? _move;
    private bool _isStopped;

    /// <summary>Runs beside a connection, until the session has left it or will never do so.</summary>
    /// <param name="connection">The connection.</param>
    /// <param name="running">Completes when the connection is closed.</param>
    /// <returns>Where to attach the session before a call of <see cref="EndMove"/>; null if it has not left.</returns>
    internal async Task<Destination?> RunAsync(ServerConnection connection, Task running)
    {
        var options = context.Options;
        // Other transports lead to one server, such as an embedded one. Credentials for one server are useless at the others.
        bool isBoundToServer = options.Transport is not (null or IClusterTransport) || options.ServerCredentials is not null;
        bool isSilo = connection.Session.Extensions != ServerExtensions.None;
        if (!options.AllowRebalancing || isBoundToServer || !isSilo || connection.Session.Timeout < s_minSessionTimeout)
            return null;
        using var closed = new CancellationTokenSource();
        var leaving = LeaveWhenAdvisedAsync(connection, closed.Token);
        await Task.WhenAny(running, leaving).ConfigureAwait(false);
        await closed.CancelAsync().ConfigureAwait(false);
        return await leaving.ConfigureAwait(false);
    }

    /// <summary>Sends the requests that were held back, if there are any.</summary>
    internal void EndMove()
    {
        lock (context.Gate)
        {
            if (_move is null)
                return;
            requests.Resume();
            _move.SetResult();
            _move = null;
        }
        PoolMonitor.Instance.Remove(null, dependsOnPool: true);
    }

    /// <summary>Prevents further moves, and waits for the current one, because closing a session needs a connection.</summary>
    internal Task StopAsync()
    {
        lock (context.Gate)
        {
            _isStopped = true;
            return _move?.Task ?? Task.CompletedTask;
        }
    }

    private async Task<Destination?> LeaveWhenAdvisedAsync(ServerConnection connection, CancellationToken closed)
    {
        var (pause, pauseAfterFailure) = (s_pause, s_pause);
        try
        {
            while (true)
            {
                await Task.Delay(pause * (2 + (2 * Random.Shared.NextDouble())) / 3, closed).ConfigureAwait(false);
                pause = s_pause;
                var advice = CanLeaveUnnoticed(connection)
                    ? await requests.SendAheadAsync(connection, new AdviceRequest(), closed).ConfigureAwait(false)
                    : MoveAdvice.Stay;
                if (advice == MoveAdvice.StayForGood)
                    return null;
                if (advice != MoveAdvice.Move)
                    continue;
                if (await TryLeaveAsync(connection, closed).ConfigureAwait(false) is { } destination)
                    return destination;
                // The emptier silos may be out of this client's reach. Other clients then get their turns.
                pauseAfterFailure = pauseAfterFailure * 2 < s_maxPause ? pauseAfterFailure * 2 : s_maxPause;
                pause = pauseAfterFailure;
            }
        }
        catch (Exception)
        {
            // The connection is closed, or has an invalid response, which closes it.
            return null;
        }
    }

    private async Task<Destination?> TryLeaveAsync(ServerConnection connection, CancellationToken closed)
    {
        var search = new DestinationSearch(context, connector, connection);
        if (await search.RunAsync(closed).ConfigureAwait(false) is not { } destination)
            return null;
        if (TryBeginMove() && await TryDrainAsync(connection, closed).ConfigureAwait(false))
            return destination;
        EndMove();
        await destination.Transport.DisposeAsync().ConfigureAwait(false);
        return null;
    }

    private bool TryBeginMove()
    {
        lock (context.Gate)
        {
            if (_isStopped)
                return false;
            _move = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            requests.Hold();
        }
        // Even over TCP, the heartbeats of the next connection begin on a pool thread.
        PoolMonitor.Instance.Add(null, dependsOnPool: true);
        return true;
    }

    /// <summary>Waits for the responses in flight, and leaves the connection if nothing can get lost.</summary>
    private async Task<bool> TryDrainAsync(ServerConnection connection, CancellationToken closed)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(closed);
        timeout.CancelAfter(s_maxWaitForResponses);
        long seen = context.LastZxid.Value;
        // The silo then reports how far each change stream has come. A new silo may lack the log from which an older one resumes.
        connection.Heartbeat.Ping();
        try
        {
            return await requests.SendAheadAsync(connection, new LastRequest(TryLeave), timeout.Token).ConfigureAwait(false);
        }
        catch (Exception)
        {
            // The responses are late, or the connection is closed.
            return false;
        }

        bool TryLeave()
        {
            if (!CanLeaveUnnoticed(connection) || !context.Feeds.CanResumeAfter(seen))
                return false;
            connection.Leave();
            return true;
        }
    }

    private bool CanLeaveUnnoticed(ServerConnection connection) =>
        !connection.HasTransfer && !context.IsPinned && !context.Watches.CanMissEvents;
}
