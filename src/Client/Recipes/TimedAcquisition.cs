using System.Runtime.ExceptionServices;

namespace Coordination.Client.Recipes;

/// <summary>Limits the time of an acquisition.</summary>
internal static class TimedAcquisition
{
    // Even a single attempt must leave a new client time to connect.
    private static readonly TimeSpan _singleAttemptTimeout = TimeSpan.FromSeconds(5);
    private static readonly AsyncLocal<Action?> _onBlocked = new();

    /// <summary>Called by an acquisition that has to wait for other clients. Only then may its timeout return null.</summary>
    internal static void NoteBlocked() => _onBlocked.Value?.Invoke();

    /// <summary>Acquires a lock or lease within a timeout. A timeout of zero makes a single attempt.</summary>
    /// <param name="acquire">Acquires it. If the first argument is false, it must return null instead of waiting for other
    /// holders.</param>
    /// <param name="path">The znode of the lock, for errors.</param>
    /// <param name="client">The client.</param>
    /// <param name="timeout">The timeout.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Null if other clients have held it until the timeout.</returns>
    /// <exception cref="CoordinationException">The servers have rejected the requests, or not responded, in time.</exception>
    internal static async Task<T?> TryAsync<T>(
        Func<bool, CancellationToken, Task<T?>> acquire, string path, ICoordinationClient client, TimeSpan timeout,
        CancellationToken cancellationToken)
        where T : class
    {
        var time = client.TimeProvider;
        bool mayWait = timeout != TimeSpan.Zero;
        // A short timeout must not end the wait for the first responses, which would leave the state of the lock unknown.
        bool isShort = timeout >= TimeSpan.Zero && timeout < _singleAttemptTimeout;
        using var limit = new CancellationTokenSource(isShort ? _singleAttemptTimeout : timeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        long started = time.GetTimestamp();
        bool isBlocked = false;
        _onBlocked.Value = () =>
        {
            if (isShort && !isBlocked)
                limit.CancelAfter(TimeSpan.FromTicks(Math.Max(0, (timeout - time.GetElapsedTime(started)).Ticks)));
            isBlocked = true;
        };
        try
        {
            return await acquire(mayWait, linked.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException timedOut) when (
            limit.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            // Callers take null for a lock with another holder.
            if (timedOut.InnerException is CoordinationException rejection && Retry.IsRejection(rejection))
                ExceptionDispatchInfo.Throw(rejection);
            // Without a connection, the client would miss a release.
            return isBlocked && client.State == SessionState.Connected
                ? null
                : throw new ConnectionLossException("lock", path, RequestOutcome.NotSent, timedOut);
        }
        finally
        {
            // Tasks that the acquisition has started can outlive it.
            isBlocked = true;
        }
    }
}
