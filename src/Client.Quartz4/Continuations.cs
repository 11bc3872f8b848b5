using System.Runtime.CompilerServices;
using Quartz;

namespace Coordination.Client;

/// <summary>Lets a continuation wait for the run of its parent, in the instance that has this run.</summary>
/// <remarks>Quartz.NET takes a veto for the outcome of a firing, and then releases or deletes its continuations. So they leave the
/// scheduler before a veto of ours. If a stand-in runs the firing later, they return and wait for the stand-in.</remarks>
internal sealed class Continuations(Firings firings)
{
    // The key is the trigger object of a vetoed firing, which lives only as long as the firing can get a stand-in.
    private readonly ConditionalWeakTable<ITrigger, Task<List<Removed>>> _ofVetoed = [];

    // A search reads all triggers, which a scheduler without continuations should not do for each veto.
    private volatile bool _areUsed;

    /// <summary>Checks the triggers that were scheduled before the listener was added.</summary>
    internal async Task StartingAsync(IScheduler scheduler, CancellationToken cancellationToken)
    {
        foreach (var header in await ListAsync(scheduler, cancellationToken).ConfigureAwait(false))
        {
            if (await scheduler.GetTrigger(header.Key, cancellationToken).ConfigureAwait(false) is { } trigger)
                await ScheduledAsync(scheduler, trigger, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Rejects a continuation that repeats. Only one instance would have it, so its firings would end with that instance.
    /// An exception of a listener does not reach the caller of <c>ScheduleJob</c>.</summary>
    internal async Task ScheduledAsync(IScheduler scheduler, ITrigger trigger, CancellationToken cancellationToken)
    {
        if (trigger.Continuation.IsNone)
            return;
        _areUsed = true;
        if (TriggerSchedules.FiresOnce(trigger))
            return;
        await RemoveBelowAsync(scheduler, trigger.Key, cancellationToken).ConfigureAwait(false);
        await scheduler.UnscheduleJob(trigger.Key, cancellationToken).ConfigureAwait(false);
        firings.Jobs.ReportFailure(trigger.Key, new NotSupportedException(
            "a continuation must not repeat, so it was unscheduled with its own continuations"));
    }

    /// <inheritdoc cref="Firings.VetoAsync"/>
    internal async Task<bool> VetoAsync(IJobExecutionContext context, CancellationToken cancellationToken)
    {
        if (!_areUsed)
            return await firings.VetoAsync(context).ConfigureAwait(false);
        // The stand-in can fire before this call has returned.
        var removal = new TaskCompletionSource<List<Removed>>(TaskCreationOptions.RunContinuationsAsynchronously);
        _ofVetoed.AddOrUpdate(context.Trigger, removal.Task);
        List<Removed> removed = [];
        try
        {
            if (await firings.VetoAsync(context).ConfigureAwait(false))
            {
                removed = await RemoveBelowAsync(context.Scheduler, context.Trigger.Key, cancellationToken).ConfigureAwait(false);
                return true;
            }
        }
        finally
        {
            removal.SetResult(removed);
        }
        if (firings.ReplacedBy(context) is { } vetoed && _ofVetoed.Remove(vetoed, out var earlier))
            await RestoreAsync(context, vetoed.Key, await earlier.ConfigureAwait(false), cancellationToken).ConfigureAwait(false);
        return false;
    }

    private static async Task<IReadOnlyList<TriggerHeader>> ListAsync(IScheduler scheduler, CancellationToken cancellationToken)
    {
        var query = new TriggerQuery { State = TriggerState.Awaiting, Take = PagedQuery.All };
        return (await scheduler.QueryTriggers(query, cancellationToken).ConfigureAwait(false)).Items;
    }

    /// <returns>The triggers that waited for a parent, directly or not. Each follows its own parent.</returns>
    private static async Task<List<Removed>> RemoveBelowAsync(
        IScheduler scheduler, TriggerKey parent, CancellationToken cancellationToken)
    {
        var awaiting = await ListAsync(scheduler, cancellationToken).ConfigureAwait(false);
        var byParent = awaiting.ToLookup(static one => one.ContinuesAfter);
        List<Removed> found = [];
        // Quartz.NET rejects a cycle of continuations.
        for (var open = new Queue<TriggerHeader>(byParent[parent]); open.TryDequeue(out var header);)
        {
            var trigger = await scheduler.GetTrigger(header.Key, cancellationToken).ConfigureAwait(false);
            var job = await scheduler.GetJobDetail(header.JobKey, cancellationToken).ConfigureAwait(false);
            if (trigger is not null && job is not null)
                found.Add(new Removed(job, trigger));
            foreach (var child in byParent[header.Key])
                open.Enqueue(child);
        }
        // The deletion of a parent would release some of its continuations.
        foreach (var (_, trigger) in Enumerable.Reverse(found))
            await scheduler.UnscheduleJob(trigger.Key, cancellationToken).ConfigureAwait(false);
        return found;
    }

    private async Task RestoreAsync(
        IJobExecutionContext standIn, TriggerKey vetoed, List<Removed> removed, CancellationToken cancellationToken)
    {
        foreach (var (job, trigger) in removed)
        {
            var parent = vetoed.Equals(trigger.Continuation.Parent) ? standIn.Trigger.Key : trigger.Continuation.Parent!;
            var restored = trigger.GetTriggerBuilder().StartAfter(parent, trigger.Continuation.When).Build();
            try
            {
                await StandIn.ScheduleAsync(standIn.Scheduler, job, restored, cancellationToken).ConfigureAwait(false);
            }
            catch (SchedulerException exception)
            {
                // The application may have used the key again. The parent must run nevertheless.
                firings.Jobs.ReportFailure(trigger.Key, exception);
            }
        }
    }

    private sealed record Removed(IJobDetail Job, ITrigger Trigger);
}
