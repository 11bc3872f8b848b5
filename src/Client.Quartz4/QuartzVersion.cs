using Quartz;

namespace Coordination.Client;

/// <summary>What differs in Quartz.NET 4.</summary>
internal static class QuartzVersion
{
    internal const string OriginalFireTime = SchedulerConstants.FailedJobOriginalTriggerFireTime;

    private static readonly TimeSpan _interruptInterval = TimeSpan.FromMilliseconds(50);

    internal static Type TypeOf(IJobDetail job) => job.JobType.Type;

    internal static int RetryAttemptOf(IJobExecutionContext context) => context.RetryAttempt;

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
