using Quartz;
using Quartz.Listener;

namespace Coordination.Client.Tests.Recipes.Errors;

/// <summary>The row of the package for Quartz.NET. Each caller is a scheduler. Its trigger fires once, and its job is exclusive, so
/// that it also takes a lock and looks for old znodes.</summary>
internal static class QuartzRow
{
    private static readonly DateTimeOffset _start = DateTimeOffset.UtcNow;

    public static RecipeRow Row => new("trigger of Quartz.NET", "CoordinationQuartzExtensions.UseCoordination", FireAsync)
    {
        Prepare = static async trial => await trial.Observer.EnsurePathAsync($"{trial.Path}/once/2000-old"),
        MayIgnore = LockRows.IsOptional,
        Check = static trial =>
        {
            // A tick runs again if its result cannot be recorded.
            if (!trial.HasEndedSession && !trial.HasFailedPermanently)
                trial.AssertEffects(1);
            return Task.CompletedTask;
        },
    };

    private static async Task FireAsync(Trial trial, int caller)
    {
        // Quartz.NET finds schedulers by their names in the whole process.
        string name = $"{Guid.NewGuid():n}";
        var scheduler = await SchedulerBuilder.Create(name, name).UseInMemoryStore().BuildScheduler();
        try
        {
            scheduler.UseCoordination(trial.Client, trial.Path, new() { Logger = trial.Logger });
            var end = new EndListener();
            scheduler.ListenerManager.AddSchedulerListener(end);
            scheduler.Context[nameof(Trial)] = trial;
            await scheduler.ScheduleJob(
                JobBuilder.Create<Work>().WithIdentity("job").Build(),
                TriggerBuilder.Create().WithIdentity("trigger").StartAt(_start)
                    .WithSimpleSchedule(static schedule => schedule.WithMisfireHandlingInstructionIgnoreMisfires()).Build());
            await scheduler.Start();
            await end.Ended.Task;
        }
        finally
        {
            await scheduler.Shutdown(waitForJobsToComplete: true);
        }
    }

    [DisallowConcurrentExecution]
    private sealed class Work : IJob
    {
        public Task Execute(IJobExecutionContext context)
        {
            var (trial, tick) = ((Trial)context.Scheduler.Context[nameof(Trial)], context.GetJobTick());
            trial.Done();
            return trial.HoldAsync(tick.FencingToken, () => tick.IsHeld);
        }
    }

    private sealed class EndListener : SchedulerListenerSupport
    {
        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override Task TriggerFinalized(ITrigger trigger, CancellationToken cancellationToken = default) =>
            Task.FromResult(Ended.TrySetResult());

        public override Task SchedulerError(string msg, SchedulerException cause, CancellationToken cancellationToken = default) =>
            Task.FromResult(Ended.TrySetException(cause.GetBaseException()));
    }
}
