using System.Diagnostics;
using Coordination.Client.Diagnostics;

namespace Coordination.Client.Recipes;

/// <summary>The work for one element, and the activity that has put it.</summary>
internal readonly record struct ElementWork(Func<CancellationToken, Task> Run, ActivityContext Parent = default);

/// <summary>Takes and processes one element after the other.</summary>
/// <param name="queue">The queue.</param>
/// <param name="read">Reads an element. If it throws, the attempt has failed: a worker of another version may succeed.</param>
/// <param name="stopping">Ends the taking of elements.</param>
/// <param name="cancelled">Also cancels the running work.</param>
internal sealed class QueueWorker(
    DistributedQueue queue, Func<QueueItem, ElementWork> read, CancellationToken stopping, CancellationToken cancelled)
{
    private static readonly TimeSpan _maxTimeToReturn = TimeSpan.FromSeconds(30);

    private readonly ICoordinationClient _client = queue.Client;

    internal async Task RunAsync()
    {
        BackgroundRequests.Begin();
        if (queue.Options.MaxAttempts is null)
            throw new InvalidOperationException($"a worker needs a limit of attempts, but MaxAttempts of {queue.Path} is null");
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stopping, cancelled);
        while (true)
        {
            cancelled.ThrowIfCancellationRequested();
            stopping.ThrowIfCancellationRequested();
            if (await TryTakeAsync(either.Token).ConfigureAwait(false) is not { } item)
                continue;
            var finishing = either.IsCancellationRequested
                ? item.ReleaseAsync().AsTask()
                : await ProcessAsync(item).ConfigureAwait(false);
            await finishing.WaitAsync(either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            // If no server responds, the end of the session returns the element.
            await finishing.WaitAsync(SchedulingRules.MaxStopTime, _client.TimeProvider, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<QueueItem?> TryTakeAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await queue.TakeAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The loop throws an exception with the caller's own token.
            return null;
        }
        catch (CoordinationException exception) when (SchedulingRules.MayRetry(exception))
        {
            queue.Log.Retrying(queue.Path, exception);
            await Retry.DelayAsync(_client, Retry.MaxFailures, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return null;
        }
    }

    /// <returns>The requests that record the outcome, for which a stop waits only briefly.</returns>
    private async Task<Task> ProcessAsync(QueueItem item)
    {
        ElementWork work;
        try
        {
            work = read(item);
        }
        catch (Exception exception)
        {
            return FailAsync(item, exception);
        }
        using var activity = QueueDiagnostics.StartWork(queue.Path, item, work.Parent);
        try
        {
            await RunWithinLimitAsync(item, work).ConfigureAwait(false);
            return CompleteAsync(item);
        }
        catch (Exception exception) when (item.IsLost)
        {
            queue.Log.WorkInterrupted(queue.Path, exception);
            queue.Log.ElementLost(queue.Path, item.Id);
            return item.ReleaseAsync().AsTask();
        }
        catch (Exception exception) when (
            exception is not TimeLimitException && (stopping.IsCancellationRequested || cancelled.IsCancellationRequested))
        {
            // The stop may have caused it, through the token or through a service that the work uses.
            queue.Log.WorkInterrupted(queue.Path, exception);
            return item.ReleaseAsync().AsTask();
        }
        catch (Exception exception)
        {
            WorkActivity.Fail(activity, exception);
            return FailAsync(item, exception);
        }
    }

    // The claim stays until the work returns, so that a time limit never lets two workers process one element.
    private async Task RunWithinLimitAsync(QueueItem item, ElementWork work)
    {
        using var interrupted = CancellationTokenSource.CreateLinkedTokenSource(cancelled, item.LostToken);
        var running = WorkThreads.RunAsync(() => RunWorkAsync(item, work, interrupted.Token), item.LostToken);
        var limit = queue.Options.TimeLimit;
        bool isLate = limit is not null && !await EndsWithinAsync(running, limit.Value, queue.Time).ConfigureAwait(false);
        bool isEndedByLimit = isLate && !cancelled.IsCancellationRequested;
        var cancelling = isLate ? interrupted.CancelAsync() : Task.CompletedTask;
        var untilWarning = isLate ? _maxTimeToReturn : ClaimData.HangsAfter;
        if (!await EndsWithinAsync(running, untilWarning, _client.TimeProvider).ConfigureAwait(false))
        {
            queue.Log.ElementHangs(queue.Path, item.Id, (limit.GetValueOrDefault() + untilWarning).TotalSeconds);
            ClientMetrics.Of(_client).WorkerHangs(queue.Path);
        }
        await cancelling.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            await running.ConfigureAwait(false);
        }
        catch (Exception exception) when (isEndedByLimit)
        {
            throw new TimeLimitException($"the work has exceeded its time limit of {limit}", exception);
        }
    }

    private async Task RunWorkAsync(QueueItem item, ElementWork work, CancellationToken interrupted)
    {
        await work.Run(interrupted).ConfigureAwait(false);
        // The work can observe each source of its token before the token itself is cancelled.
        bool isInterrupted = interrupted.IsCancellationRequested || cancelled.IsCancellationRequested || item.IsLost;
        if (isInterrupted && !item.IsMarkedComplete)
            throw SchedulingRules.ReturnedAfterCancellation();
    }

    private static async Task<bool> EndsWithinAsync(Task running, TimeSpan time, TimeProvider clock)
    {
        await running.WaitAsync(time, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return running.IsCompleted;
    }

    private async Task CompleteAsync(QueueItem item)
    {
        try
        {
            await item.CompleteAsync(CancellationToken.None).ConfigureAwait(false);
        }
        catch (CoordinationException exception)
        {
            await FailAsync(item, exception).ConfigureAwait(false);
        }
    }

    private async Task FailAsync(QueueItem item, Exception failure)
    {
        queue.Log.ElementFailed(queue.Path, item.Attempt, item.Id, failure);
        // An element whose attempts are not counted is free again at once, so its claim provides the delay.
        if (item.Element is { IsCounted: false })
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(stopping, cancelled);
            await Task.Delay(queue.Options.RetryDelay, queue.Time, either.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        await item.FailAsync(FailureText.Of(failure)).ConfigureAwait(false);
    }

    // The work can throw a TimeoutException of its own, which a stop excuses.
    private sealed class TimeLimitException(string message, Exception cause) : TimeoutException(message, cause);
}
