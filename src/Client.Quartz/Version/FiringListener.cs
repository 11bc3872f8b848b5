using Microsoft.Extensions.DependencyInjection;
using Quartz;
using Quartz.Impl;
using Quartz.Listener;
using Quartz.Spi;

namespace Coordination.Client;

/// <summary>Passes the events of Quartz.NET 3 to <see cref="Firings"/>.</summary>
internal sealed class FiringListener(Firings firings, Func<IEnumerable<IScheduler>> schedulers)
    : SchedulerListenerSupport, ITriggerListener, IJobListener
{
    private readonly EarlierFirings _earlier = firings.CreateEarlier();

    public string Name => "Coordination";

    internal static FiringListener For(IScheduler scheduler, Firings firings) => new(firings, () => [scheduler]);

    // The events do not name their scheduler, and an application can have several. A remote one has no listeners.
    internal static FiringListener For(IServiceProvider services, Firings firings) =>
        new(firings, () => services.GetService<ISchedulerRepository>()?.LookupAll().OfType<StdScheduler>() ?? []);

    public override Task SchedulerStarted(CancellationToken cancellationToken = default) => _earlier.StartedAsync(
        schedulers().FirstOrDefault(scheduler => scheduler.ListenerManager.GetSchedulerListeners().Contains(this)));

    public override Task JobScheduled(ITrigger trigger, CancellationToken cancellationToken = default)
    {
        _earlier.Scheduled(trigger.Key);
        return Task.CompletedTask;
    }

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

    public override Task SchedulerShutdown(CancellationToken cancellationToken = default) => firings.DrainAsync(cancellationToken);

    public Task TriggerFired(ITrigger trigger, IJobExecutionContext context, CancellationToken cancellationToken) =>
        Task.CompletedTask;

    public Task TriggerMisfired(ITrigger trigger, CancellationToken cancellationToken) => Task.CompletedTask;

    public Task JobToBeExecuted(IJobExecutionContext context, CancellationToken cancellationToken) => Task.CompletedTask;
}
