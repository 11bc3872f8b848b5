using Coordination.Client.Diagnostics;
using static System.FormattableString;

namespace Coordination.Client.Recipes;

/// <summary>Interrupts the work of a tick at its time limit or when an operator cancels it, and reports work that hangs.</summary>
internal sealed class RunMonitor : IAsyncDisposable
{
    // Shorter runs send no request for the watch.
    private static readonly TimeSpan _watchDelay = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan _maxReaction = TimeSpan.FromSeconds(30);

    private readonly DistributedJob _job;
    private readonly JobTick _tick;
    private readonly CancellationTokenSource _interrupted;
    private readonly CancellationTokenSource _ended = new();
    private readonly Task _watching;
    private Exception? _cause;

    internal RunMonitor(DistributedJob job, JobTick tick)
    {
        (_job, _tick) = (job, tick);
        _interrupted = CancellationTokenSource.CreateLinkedTokenSource(tick.LostToken);
        tick.Interrupted = _interrupted.Token;
        _watching = Task.WhenAll(WatchControlAsync(), EnforceLimitAsync(), ReportOverrunAsync());
    }

    /// <summary>Why the work was interrupted; null if it was not, or only by the loss of its claim.</summary>
    internal Exception? Cause => Volatile.Read(ref _cause);

    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync().ConfigureAwait(false);
        await _watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _interrupted.Dispose();
        _ended.Dispose();
    }

    private async Task WatchControlAsync()
    {
        if (!await SleepAsync(_watchDelay).ConfigureAwait(false))
            return;
        var signal = new ChangeSignal();
        try
        {
            while (!await Attempts.PersistAsync(_job.Client, () => IsCancelledAsync(signal), _ended.Token).ConfigureAwait(false))
                await signal.Changed.WaitAsync(_ended.Token).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is CoordinationException or InvalidDataException)
        {
            _job.Log.NotCancellable(_job.Path, _tick.Time, exception.Message);
            return;
        }
        finally
        {
            _job.Client.Forget(_job.Znodes.ControlPath, signal.Notify);
        }
        await InterruptAsync(new OperationCanceledException(JobControl.CancelledMessage)).ConfigureAwait(false);
    }

    private async Task<bool> IsCancelledAsync(ChangeSignal signal)
    {
        signal.Reset();
        return await _job.Client.ExistsAsync(_job.Znodes.ControlPath, signal.Notify, _ended.Token).ConfigureAwait(false) is not null
            && (await _job.Znodes.ReadControlAsync(_ended.Token).ConfigureAwait(false))?.RunOf(_tick.Time).IsCancelled == true;
    }

    private async Task EnforceLimitAsync()
    {
        if (_job.Options.TimeLimit is not { } limit)
            return;
        long started = _job.Time.GetTimestamp();
        // A timer can fire early.
        for (var left = limit; left >= JobSchedule.Precision; left = limit - _job.Time.GetElapsedTime(started))
            await Task.Delay(left, _job.Time, _ended.Token).ConfigureAwait(false);
        await InterruptAsync(new TimeoutException(Invariant($"the time limit of {limit:c} is exceeded"))).ConfigureAwait(false);
    }

    private async Task ReportOverrunAsync()
    {
        if (!await SleepAsync(_watchDelay).ConfigureAwait(false) || _job.Schedule.Next(_tick.Entry.Started) is not { } next)
            return;
        var missedAfter = _job.Options.MissedAfter;
        var untilNext = next - _job.Time.GetUtcNow();
        if (missedAfter < DistributedJobOptions.MaxDelay - untilNext
            && await SleepAsync(untilNext + missedAfter).ConfigureAwait(false))
        {
            ReportHanging(Invariant($"{missedAfter:c} after tick {next:u} was due"));
        }
    }

    private async Task InterruptAsync(Exception cause)
    {
        if (Interlocked.CompareExchange(ref _cause, cause, null) is not null)
            return;
        // A callback of the work can block.
        EphemeralNode.Abandon(_interrupted.CancelAsync());
        if (await SleepAsync(_maxReaction).ConfigureAwait(false))
            ReportHanging(Invariant($"{_maxReaction:c} after its cancellation"));
    }

    private void ReportHanging(string since)
    {
        _job.Log.TickHangs(_job.Path, _tick.Time, since);
        ClientMetrics.Of(_job.Client).JobHangs(_job.MetricName);
    }

    /// <returns>False if the work has ended.</returns>
    private async Task<bool> SleepAsync(TimeSpan time)
    {
        await Task.Delay(time < TimeSpan.Zero ? TimeSpan.Zero : time, _job.Client.TimeProvider, _ended.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !_ended.IsCancellationRequested;
    }
}
