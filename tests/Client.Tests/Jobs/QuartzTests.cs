using System.Collections.Concurrent;
using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quartz;
using Quartz.Listener;

namespace Coordination.Client.Tests.Jobs;

/// <summary>Several schedulers of Quartz.NET with the same in-memory triggers.</summary>
[Trait("Length", "long")]
public sealed class QuartzTests(Servers servers) : ClientTest(servers), IAsyncLifetime
{
    private readonly string _path = NewPath();
    private readonly ConcurrentQueue<(IJobExecutionContext Context, JobTick Tick)> _runs = new();
    private readonly List<(IScheduler Scheduler, CoordinationClient Client)> _instances = [];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_instances.Select(static instance => instance.Scheduler.Shutdown(waitForJobsToComplete: true)))
            .WaitAsync(Soon);
        foreach (var instance in _instances)
            await instance.Client.DisposeAsync();
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Each_kind_of_trigger_fires_in_one_instance(ServerKind kind)
    {
        Func<TriggerBuilder, TriggerBuilder>[] triggers =
        [
            static trigger => trigger.WithIdentity("a/b").WithCronSchedule("* * * * * ?"),
            static trigger => trigger.WithCronSchedule("* * * * * ?"),
            static trigger => trigger.WithCronSchedule("* * * * * ?").UsingJobData("tenant", 2),
            static trigger => trigger.WithSimpleSchedule(static every => every.WithIntervalInSeconds(1).RepeatForever()),
            static trigger => trigger.WithCalendarIntervalSchedule(static every => every.WithIntervalInSeconds(2)),
            static trigger => trigger.WithDailyTimeIntervalSchedule(static every => every.WithIntervalInSeconds(1)),
        ];
        var schedulers = new List<IScheduler>();
        for (int i = 0; i < 3; i++)
            schedulers.Add(await StartAsync<Work>(kind, static _ => Task.CompletedTask, triggers));
        await Wait.UntilAsync(() => _runs.CountBy(static run => run.Tick.JobPath).Count(static job => job.Value >= 3) >= 6);
        var once = DateTimeOffset.UtcNow;
        var job = _runs.First().Context.JobDetail;
        await Task.WhenAll(schedulers.Select(scheduler => scheduler.ScheduleJob(job.GetJobBuilder().WithIdentity("extra").Build(),
            [
                TriggerBuilder.Create().WithIdentity("once").StartAt(once).WithSimpleSchedule(Late).Build(),
                TriggerBuilder.Create().WithIdentity("monthly")
                    .WithCalendarIntervalSchedule(every => every.WithIntervalInMonths(1)).Build(),
            ],
            replace: false)));
        await Wait.UntilAsync(() => _runs.DistinctBy(static run => run.Tick.JobPath).Count() >= 8);
        await Task.WhenAll(schedulers.Select(static scheduler => scheduler.Shutdown(waitForJobsToComplete: true)));

        Assert.Equal(8, _runs.DistinctBy(static run => run.Tick.JobPath).Count());
        Assert.Single(_runs, static run => run.Context.Trigger.Key.Name == "once");
        Assert.Single(_runs, static run => run.Context.Trigger.Key.Name == "monthly");
        Assert.Distinct(
            _runs.Select(static run => (run.Tick.JobPath, run.Context.ScheduledFireTimeUtc!.Value.ToUnixTimeSeconds())));
        Assert.Contains(_runs, run => run.Tick.JobPath == $"{_path}/triggers/DEFAULT.a%2Fb");
    }

    [Fact]
    public async Task Triggers_that_look_the_same_each_fire_once()
    {
        var time = DateTimeOffset.UtcNow;
        string[] orders = [$"{Guid.NewGuid()}", $"{Guid.NewGuid()}"];
        TriggerBuilder Daily(TriggerBuilder trigger) => trigger.StartAt(time).WithSimpleSchedule(
            static every => every.WithIntervalInHours(24).RepeatForever().WithMisfireHandlingInstructionIgnoreMisfires());
        foreach (string order in orders)
        {
            await FireAllAsync(
                Daily, Daily, trigger => trigger.WithIdentity(order, "orders").StartAt(time).WithSimpleSchedule(Late));
        }
        var keys = _runs.Select(static run => run.Context.Trigger.Key).ToLookup(static key => key.Group, static key => key.Name);
        Assert.Equal(orders, keys["orders"]);
        Assert.Equal(2, keys["DEFAULT"].Count());
    }

    [Fact]
    public async Task Trigger_that_keeps_its_hour_fires_once_on_a_local_date()
    {
        var zone = CronSchedule.FindTimeZone("Europe/Berlin");
        // The first two are on different dates of UTC, and the last two on the same one.
        foreach (string start in new[] { "2020-03-28 23:30", "2020-03-29 12:00", "2020-03-29 22:30" })
        {
            var time = ShiftedClock.At(start);
            await FireAllAsync(trigger => trigger.WithIdentity("a").StartAt(time).EndAt(time.AddHours(1))
                .WithCalendarIntervalSchedule(every => every.WithIntervalInDays(1).InTimeZone(zone)
                    .PreserveHourOfDayAcrossDaylightSavings(true).WithMisfireHandlingInstructionIgnoreMisfires()));
        }
        Assert.Equal(
            [ShiftedClock.At("2020-03-28 23:00"), ShiftedClock.At("2020-03-29 22:00")], _runs.Select(static run => run.Tick.Time));
    }

    [Fact]
    public async Task Waiting_instance_runs_the_job_of_a_lost_owner()
    {
        var time = DateTimeOffset.UtcNow;
        var interrupted = new TaskCompletionSource();
        async Task RunAsync(IJobExecutionContext context)
        {
            if (context.GetJobTick().Attempt > 1)
                return;
            await Task.Delay(Timeout.Infinite, context.CancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            interrupted.SetResult();
        }
        await StartAsync<Work>(ServerKind.Silo, RunAsync, trigger => trigger.StartAt(time).WithSimpleSchedule(Late));
        await Wait.UntilAsync(() => !_runs.IsEmpty);
        await StartAsync<Work>(ServerKind.Silo, RunAsync, trigger => trigger.StartAt(time).WithSimpleSchedule(Late));
        await _instances[0].Client.DisposeAsync();
        await Wait.ForAsync(interrupted.Task);
        var result = await ResultAsync(_instances[1].Client, _runs.First().Tick.JobPath);
        Assert.Equal((JobOutcome.Succeeded, 2), (result.Outcome, result.Attempts));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Host_recovers_a_job_without_an_identity_at_its_start(bool isNamed)
    {
        var owner = await StartAsync<Work>(ServerKind.Silo, static _ => Task.CompletedTask);
        var trigger = TriggerBuilder.Create().WithSimpleSchedule(Daily).Build();
        await owner.ScheduleJob(JobBuilder.Create<Recoverable>().UsingJobData("tenant", 7).Build(), trigger);
        await Wait.UntilAsync(async () => (await owner.GetCurrentlyExecutingJobs()).Count == 1);
        string path = (await owner.GetCurrentlyExecutingJobs()).Single().GetJobTick().JobPath;
        await _instances[0].Client.DisposeAsync();

        var builder = Host.CreateEmptyApplicationBuilder(null);
        AddClient(builder, ServerKind.Silo);
        (isNamed ? builder.Services.AddQuartz("named", Configure) : builder.Services.AddQuartz(Configure)).AddQuartzHostedService();
        using var host = builder.Build();
        await host.StartAsync();
        var result = await ResultAsync(host.Services.GetRequiredService<ICoordinationClient>(), path);
        await host.StopAsync();
        // Quartz.NET logs through a static provider, which is that of this host now.
        Quartz.Logging.LogContext.SetCurrentLogProvider(Microsoft.Extensions.Logging.Abstractions.NullLoggerFactory.Instance);
        Assert.Equal((JobOutcome.Succeeded, 2), (result.Outcome, result.Attempts));

        static void Daily(SimpleScheduleBuilder schedule) => Late(schedule.WithIntervalInHours(24).RepeatForever());

        void Configure(IServiceCollectionQuartzConfigurator quartz)
        {
            quartz.UseCoordination(_path);
            quartz.ScheduleJob<Recoverable>(
                static later => later.StartAt(DateTimeOffset.UtcNow.AddDays(1)).WithSimpleSchedule(Daily),
                static job => job.UsingJobData("tenant", 7).RequestRecovery());
        }
    }

    [Fact]
    public async Task Exclusive_job_with_two_triggers_never_overlaps()
    {
        int running = 0, overlaps = 0;
        async Task RunAsync(IJobExecutionContext context)
        {
            if (Interlocked.Increment(ref running) > 1)
                Interlocked.Increment(ref overlaps);
            await Task.Delay(200);
            Interlocked.Decrement(ref running);
        }
        // With one trigger in each instance, Quartz.NET itself excludes nothing.
        foreach (string name in new[] { "one", "two" })
            await StartAsync<ExclusiveWork>(
                ServerKind.Silo, RunAsync, trigger => trigger.WithIdentity(name).WithCronSchedule("* * * * * ?"));
        await Wait.UntilAsync(() => _runs.CountBy(static run => run.Tick.JobPath).Count(static job => job.Value >= 2) == 2);
        Assert.Equal(0, overlaps);
    }

    [Fact]
    public async Task Refired_job_keeps_its_claim_and_records_its_failure()
    {
        await StartAsync<Work>(
            ServerKind.Silo,
            static context => throw new JobExecutionException(
                new IOException("disk full"), refireImmediately: context.RefireCount == 0),
            static trigger => trigger);
        await Wait.UntilAsync(() => _runs.Count == 2);
        var result = await ResultAsync(_instances[0].Client, _runs.First().Tick.JobPath);
        Assert.Equal((JobOutcome.Failed, 1, "disk full"), (result.Outcome, result.Attempts, result.Message));
    }

    [Theory]
    [InlineData(false, "another listener has vetoed the job")]
    [InlineData(true, "broken listener")]
    public async Task Other_listener_does_not_leave_a_claim(bool throws, string message)
    {
        var scheduler = await StartAsync<Work>(ServerKind.Silo, static _ => Task.CompletedTask);
        scheduler.ListenerManager.AddTriggerListener(new Obstacle(throws));
        var time = DateTimeOffset.UtcNow;
        await scheduler.ScheduleJob(
            JobBuilder.Create<Work>().Build(),
            TriggerBuilder.Create().WithIdentity("a").StartAt(time).WithSimpleSchedule(Late).Build());
        string path = FormattableString.Invariant($"{_path}/once/{time:yyyy-MM-dd'T'HH:mm:ss.fff'Z'}-DEFAULT.a");
        Assert.Equal(message, (await ResultAsync(_instances[0].Client, path)).Message);
    }

    [Fact]
    public async Task Old_znodes_of_single_firings_are_deleted()
    {
        string old = $"{_path}/once/2020-01-01T00:00:00.000Z-DEFAULT.a";
        await using var client = await ConnectAsync(Options(ServerKind.Silo) with { TimeProvider = new LaterClock() });
        await client.EnsurePathAsync($"{old}/result-1");
        await client.EnsurePathAsync($"{old}-running/claim-1");
        var scheduler = await StartAsync<Work>(client, static _ => Task.CompletedTask, static trigger => trigger);
        await Wait.UntilAsync(async () => await client.ExistsAsync(old) is null);
        await scheduler.Shutdown(waitForJobsToComplete: true);
        Assert.Equal(2, (await client.GetChildrenAsync($"{_path}/once")).Names.Count);
    }

    // A slow machine must not change the time of the firing.
    private static void Late(SimpleScheduleBuilder schedule) => schedule.WithMisfireHandlingInstructionIgnoreMisfires();

    private static async Task<JobResult> ResultAsync(ICoordinationClient client, string path)
    {
        var job = new DistributedJob(client, path, JobSchedule.Every(TimeSpan.FromSeconds(1)));
        await Wait.UntilAsync(async () => (await job.GetResultsAsync()).Count > 0);
        return Assert.Single(await job.GetResultsAsync());
    }

    /// <summary>Starts an instance, and waits until it has run or vetoed one firing of each trigger.</summary>
    private async Task FireAllAsync(params Func<TriggerBuilder, TriggerBuilder>[] triggers)
    {
        var scheduler = await StartAsync<Work>(ServerKind.Silo, static _ => Task.CompletedTask);
        var counter = new FiringCounter();
        scheduler.ListenerManager.AddJobListener(counter);
        await scheduler.ScheduleJob(
            JobBuilder.Create<Work>().Build(), [.. triggers.Select(static build => build(TriggerBuilder.Create()).Build())],
            replace: false);
        await Wait.UntilAsync(() => counter.Ended.Count == triggers.Length);
    }

    private async Task<IScheduler> StartAsync<TJob>(
        ServerKind kind, Func<IJobExecutionContext, Task> work, params Func<TriggerBuilder, TriggerBuilder>[] triggers)
        where TJob : Work => await StartAsync<TJob>(await ConnectAsync(kind), work, triggers);

    private async Task<IScheduler> StartAsync<TJob>(
        CoordinationClient client, Func<IJobExecutionContext, Task> work, params Func<TriggerBuilder, TriggerBuilder>[] triggers)
        where TJob : Work
    {
        // Quartz.NET finds schedulers by their names in the whole process.
        string name = $"{Guid.NewGuid():n}";
        var scheduler = await SchedulerBuilder.Create(name, name).UseInMemoryStore().BuildScheduler();
        _instances.Add((scheduler, client));
        scheduler.UseCoordination(client, _path);
        scheduler.Context[nameof(Work)] = (IJobExecutionContext context) =>
        {
            _runs.Enqueue((context, context.GetJobTick()));
            return work(context);
        };
        await scheduler.ScheduleJob(
            JobBuilder.Create<TJob>().StoreDurably().Build(),
            [.. triggers.Select(static build => build(TriggerBuilder.Create()).Build())],
            replace: false);
        await scheduler.Start();
        return scheduler;
    }

    public class Work : IJob
    {
        public Task Execute(IJobExecutionContext context) =>
            ((Func<IJobExecutionContext, Task>)context.Scheduler.Context[nameof(Work)]!)(context);
    }

    [DisallowConcurrentExecution]
    public sealed class ExclusiveWork : Work;

    public sealed class Recoverable : IJob
    {
        public Task Execute(IJobExecutionContext context) =>
            Task.Delay(context.Recovering ? 0 : Timeout.Infinite, context.CancellationToken);
    }

    private sealed class LaterClock : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddHours(2);
    }

    private sealed class FiringCounter : JobListenerSupport
    {
        public override string Name => nameof(FiringCounter);

        public ConcurrentQueue<IJobExecutionContext> Ended { get; } = new();

        public override Task JobExecutionVetoed(IJobExecutionContext context, CancellationToken cancellationToken = default) =>
            JobWasExecuted(context, null, cancellationToken);

        public override Task JobWasExecuted(
            IJobExecutionContext context, JobExecutionException? jobException, CancellationToken cancellationToken = default)
        {
            Ended.Enqueue(context);
            return Task.CompletedTask;
        }
    }

    private sealed class Obstacle(bool throws) : TriggerListenerSupport
    {
        public override string Name => nameof(Obstacle);

        public override Task<bool> VetoJobExecution(
            ITrigger trigger, IJobExecutionContext context, CancellationToken cancellationToken = default) =>
            throws ? throw new InvalidOperationException("broken listener") : Task.FromResult(true);
    }
}
