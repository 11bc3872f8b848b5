using Quartz;
using Quartz.Extensibility;

namespace Coordination.Client;

/// <summary>What differs in Quartz.NET 4.</summary>
internal static class QuartzVersion
{
    internal const string OriginalFireTime = SchedulerConstants.FailedJobOriginalTriggerFireTime;

    private static readonly TimeSpan _interruptInterval = TimeSpan.FromMilliseconds(50);

    // Quartz.NET omits a retry that would be later than this before the next firing.
    private static readonly TimeSpan _retryMargin = TimeSpan.FromSeconds(1);

    internal static Type TypeOf(IJobDetail job) => job.JobType.Type;

    internal static int RetryAttemptOf(IJobExecutionContext context) => context.RetryAttempt;

    /// <summary>Gives a stand-in the retries that the original firing has left.</summary>
    internal static void CopyRetries(OriginalFiring original, ITrigger standIn)
    {
        var (source, target) = (original.Trigger, (IOperableTrigger)standIn);
        target.RetryPolicy = source.RetryPolicy;
        target.RetryAttempt = original.RetryAttempt;
        // A retry reports this as its scheduled time.
        if (original.RetryAttempt > 0)
            target.PreviousFireTimeUtc = original.Scheduled;

        // A stand-in has no next firing to which a retry could yield. Its end limits the retries, but not its own firing.
        bool yields = source is not ISimpleTrigger { MeasureIntervalFromCompletion: true };
        DateTimeOffset?[] limits = [source.EndTimeUtc, yields ? source.NextFireTimeUtc - _retryMargin : null];
        var end = limits.Min();
        target.EndTimeUtc = end < target.StartTimeUtc ? target.StartTimeUtc : end;
    }

    internal static bool IgnoresMisfires(ITrigger trigger) =>
        trigger.MisfireInstructionCode == (int)SimpleTriggerMisfireInstruction.IgnoreMisfires;

    internal static void IgnoreMisfires(SimpleScheduleBuilder schedule) =>
        schedule.WithMisfireInstruction(SimpleTriggerMisfireInstruction.IgnoreMisfires);

    // The scheduler knows an execution only after all listeners have allowed it.
    internal static async Task InterruptAsync(IJobExecutionContext context, Task finished)
    {
        while (!finished.IsCompleted
            && !await context.Scheduler.InterruptFireInstance(context.FireInstanceId).ConfigureAwait(false))
        {
            await finished.WaitAsync(_interruptInterval).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
