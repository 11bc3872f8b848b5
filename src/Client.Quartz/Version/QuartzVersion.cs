using Quartz;

namespace Coordination.Client;

/// <summary>What differs in Quartz.NET 3. The package for version 4 compiles all files outside this folder, too.</summary>
internal static class QuartzVersion
{
    internal const string OriginalFireTime = SchedulerConstants.FailedJobOriginalTriggerFiretime;

    internal static Type TypeOf(IJobDetail job) => job.JobType;

    internal static int RetryAttemptOf(IJobExecutionContext _) => 0;

    internal static bool IgnoresMisfires(ITrigger trigger) => trigger.MisfireInstruction == MisfireInstruction.IgnoreMisfirePolicy;

    internal static void IgnoreMisfires(SimpleScheduleBuilder schedule) => schedule.WithMisfireHandlingInstructionIgnoreMisfires();

    internal static Task InterruptAsync(IJobExecutionContext context, Task _) =>
        Task.Run(() => (context as ICancellableJobExecutionContext)?.Cancel());
}
