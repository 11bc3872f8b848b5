using Quartz;

namespace Coordination.Client;

/// <summary>A firing of the application's own trigger, in this scheduler or in one that has run before it.</summary>
internal sealed record OriginalFiring(
    IScheduler Scheduler, IJobDetail JobDetail, ITrigger Trigger, DateTimeOffset Scheduled, DateTimeOffset Fired, bool HasNext)
{
    /// <summary>The number of the retry in Quartz.NET 4; 0 for a regular firing. A veto resets that of the trigger.</summary>
    internal int RetryAttempt { get; private init; }

    internal static OriginalFiring Of(IJobExecutionContext context) => new(
        context.Scheduler, context.JobDetail, context.Trigger, context.ScheduledFireTimeUtc ?? context.FireTimeUtc,
        context.FireTimeUtc, context.NextFireTimeUtc is not null)
    {
        RetryAttempt = QuartzVersion.RetryAttemptOf(context),
    };
}
