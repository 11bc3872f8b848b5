using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Coordination.Client.Recipes;
using Quartz;

namespace Coordination.Client;

/// <summary>Claims the tick of a trigger before its job runs, and records the result afterwards.</summary>
/// <remarks>A firing that has to wait is vetoed at once, which frees its thread. It continues in the background, and if it gets the
/// tick later, a <see cref="StandIn"/> runs the job. A veto, unlike a wrapper around the job, keeps the application's own listeners
/// from reporting a run in each instance.</remarks>
internal sealed class Firings(TriggerJobs jobs)
{
    // An instance that is busy or in standby leaves the tick to the others after this time.
    private static readonly TimeSpan _maxWaitForThread = TimeSpan.FromMinutes(1);

    // Together they are less than the default shutdown timeout of a host.
    private static readonly TimeSpan _drainTime = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan _timeToReturn = TimeSpan.FromSeconds(5);
    private static readonly ConditionalWeakTable<IJobExecutionContext, JobTick> _ticks = [];

    private readonly CancellationTokenSource _shutdown = new();
    private readonly CancellationTokenSource _drained = new();
    private readonly ConcurrentDictionary<IJobExecutionContext, Firing> _running = new(ReferenceEqualityComparer.Instance);
    private readonly ConcurrentDictionary<TriggerKey, Firing> _byStandIn = new();

    internal TriggerJobs Jobs => jobs;

    internal static JobTick? TickOf(IJobExecutionContext context) => _ticks.TryGetValue(context, out var tick) ? tick : null;

    /// <summary>The trigger of the vetoed firing for which a stand-in runs; null for any other run.</summary>
    internal ITrigger? ReplacedBy(IJobExecutionContext context) => _running.GetValueOrDefault(context)?.Vetoed;

    internal EarlierFirings CreateEarlier() => new(jobs, this, _shutdown.Token);

    /// <summary>Waits for a firing of another scheduler, and runs it if its owner is lost.</summary>
    internal Task RecoverAsync(OriginalFiring original)
    {
        var firing = new Firing(CancellationTokenSource.CreateLinkedTokenSource(_shutdown.Token));
        firing.IsInTime.SetResult(false);
        firing.Run = RunAsync(original, firing, (work, stop) => jobs.RecoverAsync(original, work, stop));
        return firing.Run;
    }

    /// <returns>Whether the job must not run.</returns>
    internal async Task<bool> VetoAsync(IJobExecutionContext context)
    {
        // A job that asks to be refired keeps its claim.
        if (_running.ContainsKey(context))
            return false;
        if (_byStandIn.TryRemove(context.Trigger.Key, out var waiting))
            return !Start(waiting, context);
        // No firing waits for this stand-in any more. But the retry of a stand-in is a firing of its own.
        if (StandIn.Is(context.Trigger.Key) && QuartzVersion.RetryAttemptOf(context) == 0)
            return true;
        var firing = new Firing(CancellationTokenSource.CreateLinkedTokenSource(_shutdown.Token));
        firing.Run = RunAsync(OriginalFiring.Of(context), firing, (work, stop) =>
            jobs.RunAsync(context, work, () => firing.IsInTime.TrySetResult(false), stop));
        await Task.WhenAny(firing.IsInTime.Task, firing.Run).ConfigureAwait(false);
        if (firing.IsInTime.Task.IsCompleted)
            return !(await firing.IsInTime.Task.ConfigureAwait(false) && Start(firing, context));
        await firing.Run.ConfigureAwait(false);
        return true;
    }

    internal void Executed(IJobExecutionContext context, Exception? failure)
    {
        if (_running.TryGetValue(context, out var firing))
            firing.Failure = failure?.GetBaseException();
    }

    internal Task CompleteAsync(IJobExecutionContext context, SchedulerInstruction instruction) =>
        instruction == SchedulerInstruction.ReExecuteJob ? Task.CompletedTask : FinishAsync(context, null);

    internal Task VetoedAsync(IJobExecutionContext context) =>
        FinishAsync(context, new OperationCanceledException("another listener has vetoed the job"));

    // After an exception of a listener, Quartz.NET calls no further one, so the claim would never end.
    internal Task FailedAsync(SchedulerException cause) => cause is JobExecutionProcessException failure
        ? FinishAsync(failure.JobExecutionContext, failure.GetBaseException())
        : Task.CompletedTask;

    internal Task ShutDownAsync() => _shutdown.CancelAsync();

    /// <summary>Delays the end of a shutdown until the running jobs have ended. The application disposes its client next, which
    /// ends their claims, and another instance would then run them at the same time.</summary>
    internal async Task DrainAsync(CancellationToken cancellationToken)
    {
        var ended = Task.WhenAll(_running.Values.Select(static firing => firing.Run));
        await ended.WaitAsync(_drainTime, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _drained.CancelAsync().ConfigureAwait(false);
        await ended.WaitAsync(_timeToReturn, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // If no server responds, the end of the session removes the znodes.
        await jobs.Startup.LeaveAsync().WaitAsync(_timeToReturn, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task RunAsync(OriginalFiring original, Firing firing, Func<Func<JobTick, Task>, CancellationToken, Task> compete)
    {
        using var stop = firing.Stop;
        try
        {
            await compete(tick => HoldAsync(original, tick, firing), stop.Token).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is OperationCanceledException || firing.IsInTime.Task.IsCompleted)
        {
            // The job has reported its own exception, and a cancellation is a shutdown or a lost claim. Other errors reach
            // Quartz.NET only as long as its thread waits.
            if (exception is not OperationCanceledException && firing.Tick is null)
                jobs.ReportFailure(original.Trigger.Key, exception);
        }
    }

    /// <summary>The work of the tick: it lets Quartz.NET run the job, and waits for its end.</summary>
    private async Task HoldAsync(OriginalFiring original, JobTick tick, Firing firing)
    {
        firing.Tick = tick;
        if (!firing.IsInTime.TrySetResult(true))
            await StartStandInAsync(original, tick, firing).ConfigureAwait(false);
        var context = await firing.Started.Task.ConfigureAwait(false);
        using var interrupted = CancellationTokenSource.CreateLinkedTokenSource(tick.Interrupted, _drained.Token);
        await firing.Finished.Task.WaitAsync(interrupted.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!firing.Finished.Task.IsCompleted)
            await QuartzVersion.InterruptAsync(context, firing.Finished.Task)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await firing.Finished.Task.ConfigureAwait(false);
        // Quartz.NET reports a cancelled job like a successful one.
        if (context.CancellationToken.IsCancellationRequested)
            throw new OperationCanceledException("the job was interrupted");
        if (firing.Failure is { } failure)
            throw new JobExecutionException(failure.Message, failure);
        // A shutdown cancels the token of the tick, but the job has received only that of Quartz.NET.
        tick.MarkComplete();
    }

    private async Task StartStandInAsync(OriginalFiring original, JobTick tick, Firing firing)
    {
        var trigger = StandIn.For(original, isRecovery: tick.Attempt > 1);
        firing.Vetoed = original.Trigger;
        _byStandIn[trigger.Key] = firing;
        try
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(firing.Stop.Token, tick.Interrupted);
            if (await StandIn.IsWithdrawnAsync(original, either.Token).ConfigureAwait(false))
                throw new OperationCanceledException("the trigger was paused or removed");
            await StandIn.ScheduleAsync(original.Scheduler, original.JobDetail, trigger, either.Token).ConfigureAwait(false);
            await firing.Started.Task.WaitAsync(_maxWaitForThread, either.Token).ConfigureAwait(false);
        }
        catch (Exception exception)
        {
            if (!_byStandIn.TryRemove(trigger.Key, out _))
                return;
            // The stand-in is vetoed if it still fires. Stopping the firing passes its tick on.
            if (exception is not OperationCanceledException)
                jobs.ReportFailure(original.Trigger.Key, exception);
            await firing.Stop.CancelAsync().ConfigureAwait(false);
            throw;
        }
    }

    private bool Start(Firing firing, IJobExecutionContext context)
    {
        _ticks.AddOrUpdate(context, firing.Tick!);
        _running[context] = firing;
        firing.Started.SetResult(context);
        if (firing.Tick!.Attempt > 1)
            StandIn.MarkRecovering(context, jobs.Logger);
        return true;
    }

    private async Task FinishAsync(IJobExecutionContext context, Exception? failure)
    {
        if (!_running.TryGetValue(context, out var firing) || firing.Finished.Task.IsCompleted)
            return;
        firing.Failure ??= failure;
        firing.Finished.TrySetResult();
        try
        {
            await firing.Run.ConfigureAwait(false);
        }
        finally
        {
            // A shutdown also waits for the record of the result.
            _running.TryRemove(context, out _);
        }
    }

    private sealed class Firing(CancellationTokenSource stop)
    {
        private const TaskCreationOptions Asynchronous = TaskCreationOptions.RunContinuationsAsynchronously;

        public CancellationTokenSource Stop => stop;

        /// <summary>Whether the tick was claimed without a wait, so that the job runs in the thread of the firing.</summary>
        public TaskCompletionSource<bool> IsInTime { get; } = new(Asynchronous);

        public TaskCompletionSource<IJobExecutionContext> Started { get; } = new(Asynchronous);

        public TaskCompletionSource Finished { get; } = new(Asynchronous);

        public Task Run { get; set; } = Task.CompletedTask;

        public JobTick? Tick { get; set; }

        public ITrigger? Vetoed { get; set; }

        public Exception? Failure { get; set; }
    }
}
