using System.Collections.Concurrent;
using Quartz;

namespace Coordination.Client.Tests.Jobs.Firing;

/// <summary>A scheduler with its client. This file contains all that differs between the tests of Quartz.NET 3 and 4.</summary>
public sealed class QuartzInstance(IScheduler scheduler, CoordinationClient? client) : IAsyncDisposable
{
    public IScheduler Scheduler => scheduler;

    public CoordinationClient Client => client!;

    public ConcurrentQueue<IJobExecutionContext> Runs { get; } = new();

    public Func<IJobExecutionContext, Task> Work { get; set; } = static _ => Task.CompletedTask;

    /// <param name="options">The options of the client; null for plain Quartz.NET.</param>
    /// <param name="threads">The size of the thread pool.</param>
    /// <param name="recovery">The rule for recovery.</param>
    public static async Task<QuartzInstance> StartAsync(
        CoordinationClientOptions? options, int threads = 10, QuartzRecovery recovery = default)
    {
        var settings = new System.Collections.Specialized.NameValueCollection
        {
            // Quartz.NET 3 finds schedulers by their names in the whole process.
            ["quartz.scheduler.instanceName"] = $"{Guid.NewGuid():n}",
            ["quartz.threadPool.maxConcurrency"] = $"{threads}",
            // A slow machine must not cause a misfire.
            ["quartz.jobStore.misfireThreshold"] = "300000",
        };
#if QUARTZ4
        var scheduler = await QuartzSchedulerBuilder.Create().UseProperties(settings).BuildScheduler();
#else
        var scheduler = await new Quartz.Impl.StdSchedulerFactory(settings).GetScheduler();
#endif
        var instance = new QuartzInstance(scheduler, options is null ? null : await CoordinationClient.ConnectAsync(options));
        if (options is not null)
            scheduler.UseCoordination(instance.Client, recovery);
        scheduler.Context[nameof(QuartzInstance)] = instance;
        await scheduler.Start();
        return instance;
    }

    public static IJobDetail Job(string name, bool isExclusive = false, bool requestsRecovery = false, bool isDurable = false) =>
        JobBuilder.Create<Callback>().WithIdentity(name).DisallowConcurrentExecution(isExclusive).RequestRecovery(requestsRecovery)
            .StoreDurably(isDurable).Build();

    /// <summary>A trigger of the job with the same name.</summary>
    public static ITrigger Trigger(string name, DateTimeOffset start, IScheduleBuilder? schedule = null, int misfireRule = -1)
    {
        var trigger = TriggerBuilder.Create().WithIdentity(name).ForJob(name).StartAt(start)
            .WithSchedule(schedule ?? SimpleScheduleBuilder.Create()).Build();
        // The scheduler moves the start of a repeating trigger to the present, unless it has fired before.
        DateTimeOffset? previous = trigger is ISimpleTrigger ? start : null;
#if QUARTZ4
        var settings = (Quartz.Extensibility.IOperableTrigger)trigger;
        (settings.MisfireInstructionCode, settings.PreviousFireTimeUtc) = (misfireRule, previous);
#else
        ((Quartz.Spi.IMutableTrigger)trigger).MisfireInstruction = misfireRule;
        ((Quartz.Spi.IOperableTrigger)trigger).SetPreviousFireTimeUtc(previous);
#endif
        return trigger;
    }

#if QUARTZ4
    public static CronScheduleBuilder Cron(string expression) => CronScheduleBuilder.Create(expression);

    public static TimeOnly MinuteOfDay(int minute) => new(0, minute);

    public async Task AddAsync(IJobDetail job) => await scheduler.AddJob(job);

    public async Task<DateTimeOffset?> NextFiringAsync(string name) => (await scheduler.GetTrigger(new(name)))?.NextFireTimeUtc;
#else
    public static CronScheduleBuilder Cron(string expression) => CronScheduleBuilder.CronSchedule(expression);

    public static TimeOfDay MinuteOfDay(int minute) => new(0, minute);

    public Task AddAsync(IJobDetail job) => scheduler.AddJob(job, replace: false);

    public async Task<DateTimeOffset?> NextFiringAsync(string name) =>
        (await scheduler.GetTrigger(new(name)))?.GetNextFireTimeUtc();
#endif

    public async ValueTask DisposeAsync()
    {
        await Wait.ForAsync(Task.Run(async () => await scheduler.Shutdown(waitForJobsToComplete: true)));
        if (client is not null)
            await client.DisposeAsync();
    }

    public sealed class Callback : IJob
    {
#if QUARTZ4
        public async ValueTask Execute(IJobExecutionContext context, CancellationToken cancellationToken = default)
#else
        public async Task Execute(IJobExecutionContext context)
#endif
        {
            var instance = (QuartzInstance)context.Scheduler.Context[nameof(QuartzInstance)]!;
            instance.Runs.Enqueue(context);
            await instance.Work(context);
        }
    }
}
