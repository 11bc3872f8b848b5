using Quartz;

namespace Coordination.Client;

/// <summary>Passes the events of Quartz.NET 4 to <see cref="Firings"/>.</summary>
internal sealed class FiringListener(Firings firings) : ISchedulerListener, ITriggerListener, IJobListener
{
    private readonly EarlierFirings _earlier = firings.CreateEarlier();
    private readonly Continuations _continuations = new(firings);

    public string Name => "Coordination";

    // Only version 3 needs the scheduler or the services: here, the events name their scheduler.
    internal static FiringListener For(object _, Firings firings) => new(firings);

    public ValueTask SchedulerStarting(IScheduler scheduler, CancellationToken cancellationToken) =>
        new(_continuations.StartingAsync(scheduler, cancellationToken));

    public ValueTask SchedulerStarted(IScheduler scheduler, CancellationToken cancellationToken) =>
        new(_earlier.StartedAsync(scheduler));

    public ValueTask JobScheduled(IScheduler scheduler, ITrigger trigger, CancellationToken cancellationToken)
    {
        _earlier.Scheduled(trigger.Key);
        return new(_continuations.ScheduledAsync(scheduler, trigger, cancellationToken));
    }

    public ValueTask<bool> VetoJobExecution(ITrigger trigger, IJobExecutionContext context, CancellationToken cancellationToken) =>
        new(_continuations.VetoAsync(context, cancellationToken));

    public ValueTask JobWasExecuted(
        IJobExecutionContext context, JobExecutionException? jobException, CancellationToken cancellationToken)
    {
        firings.Executed(context, jobException);
        return default;
    }

    public ValueTask TriggerComplete(
        ITrigger trigger, IJobExecutionContext context, SchedulerInstruction instruction, CancellationToken cancellationToken) =>
        new(firings.CompleteAsync(context, instruction));

    public ValueTask JobExecutionVetoed(IJobExecutionContext context, CancellationToken cancellationToken) =>
        new(firings.VetoedAsync(context));

    public ValueTask SchedulerError(IScheduler scheduler, SchedulerErrorContext error, CancellationToken cancellationToken) =>
        new(firings.FailedAsync(error.Exception));

    public ValueTask SchedulerShuttingDown(IScheduler scheduler, CancellationToken cancellationToken) =>
        new(firings.ShutDownAsync());

    public ValueTask SchedulerShutdown(IScheduler scheduler, CancellationToken cancellationToken) =>
        new(firings.DrainAsync(cancellationToken));
}
