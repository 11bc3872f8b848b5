using System.Diagnostics;
using Coordination.Client.Diagnostics;

namespace Coordination.Client.Recipes;

/// <summary>Runs a claimed tick, records its result, and removes the claim.</summary>
internal sealed class TickRun(DistributedJob job, JobTick tick)
{
    private readonly ICoordinationClient _client = job.Client;

    // Reports the last write, once it is known to be applied.
    private Action? _report;

    /// <summary>Whether the attempt has failed, and the tick waits for a retry.</summary>
    internal bool IsRetried { get; private set; }

    /// <param name="work">The work.</param>
    /// <param name="cancellationToken">The caller's own token. The work may observe it directly, and end before a linked one is
    /// cancelled.</param>
    /// <param name="aborted">Cancelled when the job ends with an error.</param>
    /// <param name="draining">Cancelled when the instance takes no further ticks. The work continues.</param>
    /// <returns>Why the work is not done; null if it is.</returns>
    internal async Task<Exception?> RunAsync(
        Func<JobTick, CancellationToken, Task> work, CancellationToken cancellationToken, CancellationToken aborted = default,
        CancellationToken draining = default)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, aborted, draining);
        var stopping = stop.Token;
        job.Log.TickStarted(job.Path, tick.Time, tick.Attempt);
        Exception? failure = null;
        var monitor = new RunMonitor(job, tick);
        await using (monitor.ConfigureAwait(false))
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(tick.Interrupted, cancellationToken, aborted);
            try
            {
                // A process that was suspended may have lost the claim already.
                if (!tick.IsHeld)
                    throw new OperationCanceledException("the claim of the tick was lost");
                await WorkThreads.RunAsync(() => TraceAsync(work, either.Token), either.Token).ConfigureAwait(false);
                // The work can observe each source of its token before the token itself is cancelled.
                CancellationToken[] sources = [tick.Interrupted, tick.LostToken, cancellationToken, aborted];
                if (!tick.IsMarkedComplete && sources.Any(static source => source.IsCancellationRequested))
                    throw SchedulingRules.ReturnedAfterCancellation();
            }
            catch (Exception exception)
            {
                failure = monitor.Cause ?? exception;
            }
        }
        bool isStopping = cancellationToken.IsCancellationRequested || aborted.IsCancellationRequested
            || draining.IsCancellationRequested;
        // Cancelled work throws exceptions of many types. After a stop or a loss, none of them is the tick's result.
        if (failure is null)
        {
            await FinishAsync(ResultOf(JobOutcome.Succeeded, null), stopping).ConfigureAwait(false);
        }
        else if (failure != monitor.Cause && isStopping)
        {
            job.Log.WorkInterrupted(job.Path, failure);
            await ReleaseAsync().ConfigureAwait(false);
        }
        else if (!tick.IsHeld)
        {
            job.Log.WorkInterrupted(job.Path, failure);
            job.Log.TickLost(job.Path, tick.Time);
            await RemoveClaimAsync().ConfigureAwait(false);
        }
        else
        {
            job.Log.TickFailed(job.Path, tick.Time, failure);
            await FinishAsync(ResultOf(JobOutcome.Failed, FailureText.Of(failure)), stopping).ConfigureAwait(false);
        }
        return failure;
    }

    /// <summary>Passes the tick to other instances, without a delay and without counting a takeover.</summary>
    internal Task ReleaseAsync() => FinishAsync(null, new CancellationToken(canceled: true));

    private async Task TraceAsync(Func<JobTick, CancellationToken, Task> work, CancellationToken cancellationToken)
    {
        using var activity = WorkActivity.Start($"job {job.MetricName}", ActivityKind.Internal);
        activity?.SetTag("coordination.job", job.MetricName).SetTag("coordination.job.tick", tick.Time.ToString("O"))
            .SetTag("coordination.job.run", tick.Run).SetTag("coordination.job.attempt", tick.Attempt);
        try
        {
            await work(tick, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception exception)
        {
            WorkActivity.Fail(activity, exception);
            throw;
        }
    }

    private JobResult ResultOf(JobOutcome outcome, string? message) =>
        tick.Entry.ToResult(outcome, job.Time.GetUtcNow(), message) with { FencingToken = tick.FencingToken };

    private async Task FinishAsync(JobResult? result, CancellationToken stopping)
    {
        using var limit = new CancellationTokenSource(Timeout.InfiniteTimeSpan, _client.TimeProvider);
        using var stop = stopping.Register(() => limit.CancelAfter(SchedulingRules.MaxStopTime));
        try
        {
            for (int failures = 1; !await TryFinishAsync(result, limit.Token).ConfigureAwait(false); failures++)
                await Retry.DelayAsync(_client, failures, limit.Token).ConfigureAwait(false);
        }
        catch (Exception exception) when (
            exception is CoordinationException or OperationCanceledException or ObjectDisposedException or InvalidDataException)
        {
            if (result is not null)
                job.Log.NotRecorded(job.Path, tick.Time, limit.IsCancellationRequested ? "No server responds" : exception.Message);
        }
        finally
        {
            await RemoveClaimAsync().WaitAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <returns>False if it must be tried again.</returns>
    private async Task<bool> TryFinishAsync(JobResult? result, CancellationToken cancellationToken)
    {
        try
        {
            if (await job.Store.ReadAsync(null, cancellationToken).ConfigureAwait(false) is not { } snapshot)
                return false;
            if (snapshot.State is not { } state || !state.Running.Any(entry => entry.Claim == tick.Entry.Claim))
            {
                // Either an earlier try has succeeded without a response, or another instance has taken over.
                if (result is not null && !IsRetried
                    && (await job.Znodes.ReadResultAsync(new ResultName(tick.Time, tick.Run), cancellationToken)
                        .ConfigureAwait(false))?.FencingToken != tick.FencingToken)
                {
                    job.Log.TickLost(job.Path, tick.Time);
                    return true;
                }
                _report?.Invoke();
                return true;
            }
            // A success counts without the claim as long as no instance has taken over, which saves a second run. A failure does
            // not: the loss may have caused it.
            bool isClaimed = snapshot.IsClaimed(tick.Entry);
            if (!isClaimed && result?.Outcome != JobOutcome.Succeeded)
                return true;
            // The end of a run decides which ticks are skipped, and when a retry is due.
            if (result is not null && await job.IsClockAheadAsync(cancellationToken).ConfigureAwait(false))
                result = result with { Finished = JobPlanner.Earliest(result.Finished, job.Time.GetUtcNow())!.Value };
            var instance = new JobInstance(job) { Ended = new AttemptEnd(tick.Entry, result, tick.FollowsSchedule) };
            var inputs = new JobInputs(job.Path, snapshot);
            var write = (JobStep.Write)JobEvaluator.Evaluate(inputs, instance, job.Time.GetUtcNow()).Step;
            IsRetried = write.RetryAt is not null;
            var (transaction, change) = await job.Store.PrepareAsync(snapshot, write, cancellationToken).ConfigureAwait(false);
            if (isClaimed)
                transaction.Delete(tick.Path);
            _report = () => Report(snapshot, change, write.RetryAt);
            await transaction.CommitAsync(cancellationToken).ConfigureAwait(false);
            tick.Claim.MarkDeleted();
            _report();
            return true;
        }
        catch (CoordinationException exception) when (SchedulingRules.MayRetry(exception))
        {
            job.Log.Retrying(job.Path, exception);
            return false;
        }
    }

    private void Report(JobSnapshot before, JobChange change, DateTimeOffset? retryAt)
    {
        job.Store.Report(before, change);
        if (retryAt is null)
            return;
        job.Log.TickIsRetried(job.Path, tick.Time, retryAt.Value);
        ClientMetrics.Of(job.Client).JobEnded(job.MetricName, "retried");
    }

    // If this fails, the end of the session removes the claim and the lease.
    private async Task RemoveClaimAsync()
    {
        var lease = tick.Lease is { } path ? EphemeralNode.ReleaseAsync(_client, path, tick.Claim.Session) : Task.CompletedTask;
        await Task.WhenAll(tick.Claim.DisposeAsync().AsTask(), lease).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
