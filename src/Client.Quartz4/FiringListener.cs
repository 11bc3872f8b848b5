using Quartz;

namespace Coordination.Client;

/// <summary>Passes the events of Quartz.NET 4 to <see cref="Firings"/>.</summary>
internal sealed class FiringListener(Firings firings) : ISchedulerListener, ITriggerListener, IJobListener
{
    public string Name => "Coordination";

    public ValueTask<bool> VetoJobExecution(ITrigger trigger, IJobExecutionContext context, CancellationToken cancellationToken) =>
        new(firings.VetoAsync(context));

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
}
