using System.Globalization;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Quartz;
using Quartz.Impl;

namespace Coordination.Client;

/// <summary>The trigger that runs a firing whose own thread was freed. A cluster of Quartz.NET recovers jobs with such a trigger,
/// too.</summary>
internal static class StandIn
{
    private const string DeferredGroup = "DEFERRED_JOBS";
    private const string Prefix = "coordination_";
    private const int MaxTries = 5;

    internal static bool Is(TriggerKey key) => key.Group is DeferredGroup or SchedulerConstants.DefaultRecoveryGroup
        && key.Name.StartsWith(Prefix, StringComparison.Ordinal);

    internal static ITrigger For(OriginalFiring original, bool isRecovery)
    {
        var (trigger, scheduled) = (original.Trigger, original.Scheduled);
        var standIn = TriggerBuilder.Create()
            .WithIdentity($"{Prefix}{Guid.NewGuid():n}", isRecovery ? SchedulerConstants.DefaultRecoveryGroup : DeferredGroup)
            .ForJob(trigger.JobKey).WithDescription(trigger.Description).WithPriority(trigger.Priority).StartAt(scheduled)
            .WithSimpleSchedule(QuartzVersion.IgnoreMisfires).Build();
        foreach (var (name, value) in trigger.JobDataMap)
            standIn.JobDataMap[name] = value;
        // The retry of a stand-in still belongs to the application's trigger.
        if (!Is(trigger.Key))
            Describe(standIn.JobDataMap, original);
#if QUARTZ4
        QuartzVersion.CopyRetries(original, standIn);
#endif
        return standIn;
    }

    /// <summary>Whether the application has paused or removed the trigger since it fired. One that is missing may also have ended
    /// by itself, unless it has times left.</summary>
    internal static async Task<bool> IsWithdrawnAsync(OriginalFiring original, CancellationToken cancellationToken)
    {
        var state = await original.Scheduler.GetTriggerState(original.Trigger.Key, cancellationToken).ConfigureAwait(false);
        // Quartz.NET can fire a little early.
        return state == TriggerState.Paused || (state == TriggerState.None && original.HasNext
            && original.Trigger.GetFireTimeAfter(DateTimeOffset.UtcNow.AddSeconds(1)) is not null);
    }

    /// <summary>Schedules a trigger. Quartz.NET deletes a job that is not durable with its last trigger, which can happen at any
    /// time.</summary>
    internal static async Task ScheduleAsync(
        IScheduler scheduler, IJobDetail job, ITrigger trigger, CancellationToken cancellationToken)
    {
        for (int tries = 1; ; tries++)
        {
            try
            {
                if (await scheduler.GetJobDetail(job.Key, cancellationToken).ConfigureAwait(false) is null)
                    await scheduler.ScheduleJob(job, trigger, cancellationToken: cancellationToken).ConfigureAwait(false);
                else
                    await scheduler.ScheduleJob(trigger, cancellationToken: cancellationToken).ConfigureAwait(false);
                return;
            }
            catch (SchedulerException) when (tries < MaxTries)
            {
                // The job was deleted or added in between.
            }
        }
    }

    /// <summary>Sets <see cref="IJobExecutionContext.Recovering"/>. The in-memory store never does, and only a store can.</summary>
    internal static void MarkRecovering(IJobExecutionContext context, ILogger logger)
    {
        if (!Is(context.Trigger.Key))
            Describe(context.MergedJobDataMap, OriginalFiring.Of(context));
        try
        {
            if (context is JobExecutionContextImpl own)
                Recovering(own) = true;
        }
        catch (MissingFieldException)
        {
            logger.LogWarning("This version of Quartz.NET cannot report Recovering; use GetJobTick().Attempt instead");
        }
    }

    // RecoveringTriggerKey reads these entries.
    private static void Describe(JobDataMap data, OriginalFiring original)
    {
        data[SchedulerConstants.FailedJobOriginalTriggerName] = original.Trigger.Key.Name;
        data[SchedulerConstants.FailedJobOriginalTriggerGroup] = original.Trigger.Key.Group;
        data[QuartzVersion.OriginalFireTime] = original.Fired.ToString(CultureInfo.InvariantCulture);
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "<Recovering>k__BackingField")]
    private static extern ref bool Recovering(JobExecutionContextImpl context);
}
