namespace Coordination.Client.Connecting;

/// <summary>Tries the servers until one serves the client.</summary>
/// <remarks>A frozen server accepts connections, and never responds. A short limit for each attempt would also give up servers that
/// are only slow. So the attempts to open a session overlap: the next one begins while the earlier ones continue, and the first
/// session wins. The attempts to attach a session do not overlap, because a late one would take the session from the
/// winner.</remarks>
internal sealed class ConnectAttempts(ClientContext context, RequestQueue requests, Connector connector, ServerRing ring)
{
    private static readonly TimeSpan s_longestHeadStart = TimeSpan.FromSeconds(1);

    private readonly CoordinationClientOptions _options = context.Options;
    private readonly Dictionary<Task<Attachment?>, ServerAddress> _running = [];

    /// <summary>Connects.</summary>
    /// <returns>Null if the session had ended, or if the client stops.</returns>
    internal async Task<Attachment?> RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (requests.Rejection is null)
            {
                if (await RunRoundAsync(cancellationToken).ConfigureAwait(false) is { } winner)
                    return await winner.ConfigureAwait(false);
            }
            return null;
        }
        finally
        {
            foreach (var loser in _running.Keys)
                _ = DiscardAsync(loser);
        }
    }

    /// <summary>Tries each server once, and waits before the next round.</summary>
    /// <returns>The attempt that has succeeded; null if none has.</returns>
    private async Task<Task<Attachment?>?> RunRoundAsync(CancellationToken cancellationToken)
    {
        var lookups = ring.BeginRound();
        if (!lookups.IsCompleted
            && await WaitAsync(ServerRing.MaxLookupWait, lookups, cancellationToken).ConfigureAwait(false) is { } earlyWinner)
        {
            return earlyWinner;
        }
        while (ring.Next() is { } server)
        {
            if (requests.Rejection is not null)
                return null;
            if (!_running.ContainsValue(server))
            {
                var headStart = HeadStart();
                var attempt = connector.ConnectAsync(server, ring.Count, _options.AllowReadOnly, cancellationToken);
                _running.Add(attempt, server);
                if (await WaitAsync(headStart, attempt, cancellationToken).ConfigureAwait(false) is { } winner)
                    return winner;
            }
            ring.Skip(server);
        }
        context.Failures.Remove(ring.IsOutdated);
        foreach (var (entry, failure) in ring.Unresolved)
            Report(entry, failure);
        if (context.Failures.TryTakeNew() && context.Failures.Description is { } failures)
            context.Log.NoServerAvailable(failures);
        return await WaitAsync(ring.EndRound(), ring.LateLookup, cancellationToken).ConfigureAwait(false);
    }

    // How long an attempt runs alone. Each server gets its turn before the caller gives up.
    private TimeSpan HeadStart()
    {
        int servers = ring.Count;
        if (servers == 1 || !connector.NeedsNewSession)
            return Timeout.InfiniteTimeSpan;
        TimeSpan[] limits = [s_longestHeadStart, _options.ConnectTimeout / servers, _options.InitialConnectTimeout / servers];
        return limits.Where(static limit => limit > TimeSpan.Zero).Min();
    }

    /// <summary>Waits until any attempt succeeds, a time has passed, or a given task has ended.</summary>
    /// <returns>The attempt that has succeeded; null in the other cases.</returns>
    private async Task<Task<Attachment?>?> WaitAsync(TimeSpan time, Task? awaited, CancellationToken cancellationToken)
    {
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var timer = Task.Delay(time, context.Time, waiting.Token);
        try
        {
            while (await Task.WhenAny([.. _running.Keys, timer, awaited ?? timer]).ConfigureAwait(false)
                is Task<Attachment?> attempt)
            {
                _running.Remove(attempt, out var server);
                try
                {
                    await attempt.ConfigureAwait(false);
                    return attempt;
                }
                catch (Exception exception)
                    when (exception is not AuthenticationFailedException && !cancellationToken.IsCancellationRequested)
                {
                    Report(server!, exception);
                }
                if (attempt == awaited)
                    break;
            }
            cancellationToken.ThrowIfCancellationRequested();
            return null;
        }
        finally
        {
            await waiting.CancelAsync().ConfigureAwait(false);
        }
    }

    private void Report(ServerAddress server, Exception exception)
    {
        // Outer exceptions often only refer to the inner one.
        string reason = exception.GetBaseException().Message;
        context.Failures.Add(server, reason, isExpected: exception is TransportNotStartedException);
        requests.FailOverdue(exception);
        context.Log.ConnectFailed(server, reason);
    }

    // Closes the session that a slower attempt opens. It has no znodes, and expires if this fails.
    private async Task DiscardAsync(Task<Attachment?> attempt)
    {
        try
        {
            if (await attempt.ConfigureAwait(false) is not { } attachment)
                return;
            await using var transport = attachment.Transport.ConfigureAwait(false);
            using var timeout = new CancellationTokenSource(_options.CloseTimeout, context.Time);
            await Handshake.CloseAsync(attachment.Transport, timeout.Token).ConfigureAwait(false);
        }
        catch (Exception)
        {
            // The client does not depend on this server.
        }
    }
}
