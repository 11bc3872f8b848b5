using System.Diagnostics.CodeAnalysis;
using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Quartz;

namespace Coordination.Client;

/// <summary>Makes schedulers with the same in-memory triggers fire each one in a single instance.</summary>
/// <remarks>Each trigger becomes a <see cref="DistributedJob"/>. One instance runs a firing, and the others veto it. If the owner
/// is lost, one of them runs the job instead.
/// <para>A cron trigger or a daily time interval runs once for each time. A recurrence rule runs once for each occurrence, even if
/// the instances derive its second, hour or week from different start times. A trigger without repetition runs once for each start
/// time, and its znodes are deleted after a day. If it has an identity, and starts with its process or within five seconds after
/// its scheduler, as with <c>StartNow</c>, it runs once until all instances that have it have stopped.</para>
/// <para>If instances give a trigger different time zones, the zone of the last firing has priority. The other instances log a
/// warning, and run a firing only if the instances with that zone miss theirs by <c>MissedAfter</c>.</para>
/// <para>A shutdown that does not wait for jobs still gives them 20 seconds. It then cancels their tokens, and waits 5 more
/// seconds, so that no job continues after the end of its claim.</para>
/// <para>A simple or calendar interval runs once in each multiple of the interval, because instances start at different times. A
/// restart does not fire it again within that time, and each instance has its own repeat count. With
/// <c>PreserveHourOfDayAcrossDaylightSavings</c>, intervals of a day or more follow the dates of the trigger's time zone.</para>
/// <para>Triggers are the same if they have the same key. Triggers without an identity are the same if they have the same job,
/// schedule and data as text. If one scheduler has several such triggers, each of them runs, and the instances match them by the
/// order in which they fire. So triggers need identities if they differ only in an object without <c>ToString</c>, or if Quartz.NET
/// 3 and 4 run together. A GUID in the group <c>DEFAULT</c> is no identity, because Quartz.NET generates such keys: put your own
/// GUIDs in another group.</para>
/// <para>If several instances reschedule a trigger for a time that has already run, one of them runs that firing again. For this, a
/// scheduler remembers 256 times of each trigger, until ten minutes after the next one was due.</para>
/// <para>A recovered job has a trigger of the group <c>RECOVERING_JOBS</c>, with the data, the priority and the scheduled time of
/// the original, which <c>RecoveringTriggerKey</c> names. An instance that starts later cannot recover a firing of
/// <c>TriggerJob</c> or of another trigger without repetition, because its data was only in memory. Of several equal triggers
/// without an identity, such an instance recovers only the first.</para>
/// <para>A deferred firing has a trigger of the group <c>DEFERRED_JOBS</c>. Its data has the original key in
/// <c>SchedulerConstants.FailedJobOriginalTriggerName</c> and <c>FailedJobOriginalTriggerGroup</c>. Up to 1,000 firings of a
/// trigger can wait in each instance. After a wait of <c>MissedAfter</c>, only the newest firing runs, unless the trigger ignores
/// misfires. An instance leaves a deferred or recovered firing to the others if it has no free thread for a minute. It also does so
/// if it has paused the trigger meanwhile, or has removed a trigger that had further times.</para>
/// <para>In Quartz.NET 4, a deferred or recovered firing keeps its retries and its continuations. Its retries have the key of
/// its own trigger, so pause the job to pause them. A continuation that repeats is unscheduled, with an error in the log.</para>
/// </remarks>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The required parameters differ, so no call is ambiguous.")]
public static class CoordinationQuartzExtensions
{
    /// <summary>Coordinates the scheduler of <c>AddQuartz</c> through the application's
    /// <see cref="ICoordinationClient"/>.</summary>
    /// <param name="quartz">The configuration of Quartz.NET.</param>
    /// <param name="path">The parent of the znodes. Each application needs its own.</param>
    /// <param name="options">The options of all triggers; null for the defaults. Quartz.NET decides on missed ticks, overlap,
    /// retries and dates.</param>
    /// <exception cref="ArgumentException">The path is invalid, or the options have retries or dates.</exception>
    public static void UseCoordination(this QuartzBuilder quartz, string path = "/quartz", DistributedJobOptions? options = null) =>
        quartz.UseCoordination(QuartzRecovery.Always, path, options);

    /// <inheritdoc cref="UseCoordination(QuartzBuilder, string, DistributedJobOptions)"/>
    public static void UseCoordination(
        this QuartzBuilder quartz, QuartzRecovery recovery, string path = "/quartz", DistributedJobOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(quartz);
        var known = Check(path, options);
        FiringListener? shared = null;
        FiringListener Listener(IServiceProvider services) => shared ??= FiringListener.For(services, new Firings(new TriggerJobs(
            services.GetRequiredService<ICoordinationClient>(), path, recovery,
            known with
            {
                Logger = known.Logger ?? services.GetService<ILogger<DistributedJob>>(),
                TimeProvider = known.TimeProvider ?? ApplicationClock.Of(services),
            })));
        quartz.AddSchedulerListener(Listener);
        quartz.AddJobListener(Listener);
        quartz.AddTriggerListener(Listener);
    }

    /// <summary>Coordinates a scheduler. Call it before the scheduler starts.</summary>
    /// <param name="scheduler">The scheduler.</param>
    /// <param name="client">The client. Dispose it after the scheduler has shut down.</param>
    /// <param name="path">The parent of the znodes. Each application needs its own.</param>
    /// <param name="options">The options of all triggers; null for the defaults. Quartz.NET decides on missed ticks, overlap,
    /// retries and dates.</param>
    /// <exception cref="ArgumentException">The path is invalid, or the options have retries or dates.</exception>
    public static void UseCoordination(
        this IScheduler scheduler, ICoordinationClient client, string path = "/quartz", DistributedJobOptions? options = null) =>
        scheduler.UseCoordination(client, QuartzRecovery.Always, path, options);

    /// <inheritdoc cref="UseCoordination(IScheduler, ICoordinationClient, string, DistributedJobOptions)"/>
    public static void UseCoordination(
        this IScheduler scheduler, ICoordinationClient client, QuartzRecovery recovery, string path = "/quartz",
        DistributedJobOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(scheduler);
        ArgumentNullException.ThrowIfNull(client);
        var listener = FiringListener.For(scheduler, new Firings(new TriggerJobs(client, path, recovery, Check(path, options))));
        scheduler.ListenerManager.AddSchedulerListener(listener);
        scheduler.ListenerManager.AddJobListener(listener);
        scheduler.ListenerManager.AddTriggerListener(listener);
    }

    /// <summary>Returns the claimed tick of a running job, with its fencing token.</summary>
    /// <exception cref="InvalidOperationException">The scheduler is not coordinated.</exception>
    public static JobTick GetJobTick(this IJobExecutionContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        return Firings.TickOf(context)
            ?? throw new InvalidOperationException(
                $"the scheduler of the job {context.JobDetail.Key} does not call UseCoordination");
    }

    private static DistributedJobOptions Check(string path, DistributedJobOptions? options)
    {
        ArgumentNullException.ThrowIfNull(path);
        if (path is not ['/', .., not '/'])
            throw new ArgumentException($"the path '{path}' must start with a slash, and must not end with one", nameof(path));
        return options is null or { Retries: 0, StartAt: null, EndAt: null }
            ? options ?? new DistributedJobOptions()
            : throw new ArgumentException("set retries and dates in Quartz.NET, not in these options", nameof(options));
    }
}
