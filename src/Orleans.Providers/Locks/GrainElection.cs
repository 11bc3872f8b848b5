using Coordination.Client.Hosting;
using Coordination.Providers.Locks;

namespace Coordination.Client.Recipes;

/// <summary>A grain's candidacy for a leadership. While it lasts, Orleans does not deactivate the grain for being idle.</summary>
public sealed class GrainElection : IAsyncDisposable
{
    // After a failed callback or a permanent error, each of which is logged as an error.
    private static readonly TimeSpan _minRetryDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _maxRetryDelay = TimeSpan.FromSeconds(30);

    private readonly GrainContender _contender;
    private readonly Func<GrainLock, Task> _onElected;
    private readonly CancellationTokenSource _left = new();
    private volatile GrainLock? _leadership;
    private GrainLock? _acquired;
    private bool _hasLeft;

    internal GrainElection(GrainContender contender, Func<GrainLock, Task> onElected)
    {
        _contender = contender;
        _onElected = onElected;
        _ = RunAsync();
    }

    /// <summary>The current period of leadership; null unless the grain is guaranteed to lead now. Dispose it to let the next
    /// candidate lead.</summary>
    public GrainLock? Leadership => _leadership is { IsHeld: true } held ? held : null;

    private bool HasLeft => Volatile.Read(ref _hasLeft);

    /// <summary>Ends the candidacy, and releases the leadership. No callback starts afterwards.</summary>
    public async ValueTask DisposeAsync()
    {
        Interlocked.Exchange(ref _hasLeft, true);
        // A leadership that ends before it is disposed counts as lost, so the cancellation comes second.
        var releasing = Volatile.Read(ref _acquired)?.DisposeAsync() ?? ValueTask.CompletedTask;
        _ = _left.CancelAsync();
        await releasing.ConfigureAwait(false);
    }

    private async Task RunAsync()
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(_left.Token, _contender.Activation.Ended);
        using var alive = await _contender.Activation.KeepAliveAsync().ConfigureAwait(false);
        var delay = _minRetryDelay;
        while (!HasLeft && !stop.IsCancellationRequested)
        {
            try
            {
                await LeadOnceAsync(stop.Token).ConfigureAwait(false);
                delay = _minRetryDelay;
            }
            catch (Exception exception) when (stop.IsCancellationRequested || _contender.Client.State == SessionState.Closed)
            {
                if (exception is not (OperationCanceledException or ObjectDisposedException))
                    _contender.LogFailedWhileLeaving(exception);
                return;
            }
            catch (Exception exception)
            {
                _contender.LogElectionFailed(delay, exception);
                await Task.Delay(delay, _contender.Client.TimeProvider, stop.Token)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                delay = 2 * delay < _maxRetryDelay ? 2 * delay : _maxRetryDelay;
            }
        }
    }

    private async Task<LockHandle> AcquireAsync(CancellationToken stop)
    {
        ProviderRequests.BeginBackground();
        for (int failures = 1; ; failures++)
        {
            try
            {
                return await _contender.Lock.AcquireAsync(stop).ConfigureAwait(false);
            }
            catch (CoordinationException exception) when (Retry.IsTransient(exception))
            {
                await Retry.DelayAsync(_contender.Client, failures, stop).ConfigureAwait(false);
            }
        }
    }

    private async Task LeadOnceAsync(CancellationToken stop)
    {
        var held = new GrainLock(await AcquireAsync(stop).ConfigureAwait(false));
        // The grain may leave in a call that delays the callback. Either it finds this lock, or the check below finds that it left.
        Interlocked.Exchange(ref _acquired, held);
        try
        {
            if (HasLeft)
                return;
            // The grain may have left the election, or lost the leadership again, before its turn.
            await _contender.Activation.RunInGrainAsync(
                () => HasLeft || !held.IsHeld ? Task.CompletedTask : _onElected(_leadership = held))
                .ConfigureAwait(false);
            if (_leadership == held)
                await held.WaitForEndAsync(stop).ConfigureAwait(false);
        }
        finally
        {
            // The grain is notified only of the end of a leadership that it knows of.
            await (_leadership == held ? _contender.EndAsync(held) : held.ReleaseAsync()).ConfigureAwait(false);
        }
    }
}
