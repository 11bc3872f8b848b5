using System.Collections.Concurrent;
using Coordination.Client.Recipes;
using Quartz;

namespace Coordination.Client;

/// <summary>Finds the unfinished firings from before this scheduler had their trigger, if their job requests recovery. The
/// scheduler then waits for them as if it had vetoed them.</summary>
internal sealed class EarlierFirings(TriggerJobs jobs, Firings firings, CancellationToken shutdown)
{
    private readonly ConcurrentDictionary<(TriggerKey, DateTimeOffset), bool> _awaited = new();
    private volatile IScheduler? _started;

    /// <param name="scheduler">The scheduler; null if it is unknown.</param>
    internal async Task StartedAsync(IScheduler? scheduler)
    {
        jobs.Startup.Started();
        if (scheduler is null)
        {
            jobs.ReportUnknownScheduler();
            return;
        }
        _started = scheduler;
        foreach (var key in await scheduler.GetTriggerKeys(GroupMatcher<TriggerKey>.AnyGroup()).ConfigureAwait(false))
            Scheduled(key);
    }

    // Neither the start nor the caller of ScheduleJob may wait for the servers.
    internal void Scheduled(TriggerKey key)
    {
        if (_started is { } scheduler && !StandIn.Is(key))
            _ = RecoverAsync(scheduler, key);
    }

    private async Task RecoverAsync(IScheduler scheduler, TriggerKey key)
    {
        try
        {
            var trigger = await scheduler.GetTrigger(key, shutdown).ConfigureAwait(false);
            // A trigger without repetition fires in this scheduler, too.
            if (trigger is null || TriggerSchedules.FiresOnce(trigger))
                return;
            if (await scheduler.GetJobDetail(trigger.JobKey, shutdown).ConfigureAwait(false) is not { RequestsRecovery: true } job)
                return;
            var running = await jobs.ReadRunningAsync(job, trigger, shutdown).ConfigureAwait(false);
            await Task.WhenAll(running.Select(entry => AwaitAsync(scheduler, job, trigger, entry))).ConfigureAwait(false);
        }
        catch (Exception exception)
        {
            if (!shutdown.IsCancellationRequested)
                jobs.ReportFailure(key, exception);
        }
    }

    private async Task AwaitAsync(IScheduler scheduler, IJobDetail job, ITrigger trigger, RunningTick entry)
    {
        if (!_awaited.TryAdd((trigger.Key, entry.Tick), true))
            return;
        await firings.RecoverAsync(new OriginalFiring(scheduler, job, trigger, entry.Tick, entry.Started, HasNext: true))
            .ConfigureAwait(false);
        _awaited.TryRemove((trigger.Key, entry.Tick), out _);
    }
}
