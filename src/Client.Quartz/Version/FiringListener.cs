using Quartz;
using Quartz.Listener;

namespace Coordination.Client;

/// <summary>Passes the events of Quartz.NET 3 to <see cref="Firings"/>.</summary>
internal sealed class FiringListener(Firings firings) : SchedulerListenerSupport, ITriggerListener, IJobListener
{
    public string Name => "Coordination";

    public Task<bool> VetoJobExecution(ITrigger trigger, IJobExecutionContext context, CancellationToken cancellationToken) =>
        firings.VetoAsync(context);

    public Task JobWasExecuted(
        IJobExecutionContext context, JobExecutionException? jobException, CancellationToken cancellationToken)
    {
        firings.Executed(context, jobException);
        return Task.CompletedTask;
    }

    public Task TriggerComplete(
        ITrigger trigger, IJobExecutionContext context, SchedulerInstruction instruction, CancellationToken cancellationToken) =>
        firings.CompleteAsync(context, instruction);

    public Task JobExecutionVetoed(IJobExecutionContext context, CancellationToken cancellationToken) =>
        firings.VetoedAsync(context);

    public override Task SchedulerError(string message, SchedulerException cause, CancellationToken cancellationToken = default) =>
        firings.FailedAsync(cause);

    public override Task SchedulerShuttingdown(CancellationToken cancellationToken = default) => firings.ShutDownAsync();

    public Task TriggerFired(ITrigger trigger, IJobExecutionContext context, CancellationToken cancellationToken) =>
        Task.CompletedTask;

    public Task TriggerMisfired(ITrigger trigger, CancellationToken cancellationToken) => Task.CompletedTask;

    public Task JobToBeExecuted(IJobExecutionContext context, CancellationToken cancellationToken) => Task.CompletedTask;
}
