using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Coordination.Client.Tests.Jobs;
using Hangfire;
using Hangfire.Server;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Quartz;
using static Coordination.Client.Tests.Documentation.Examples.ExampleWork;

namespace Coordination.Client.Tests.Documentation.Examples;

/// <summary>The examples of the pages on jobs, adapters, queue workers and partitions.</summary>
[Trait("Length", "long")]
public sealed class SchedulingExamples(Servers servers) : ClientTest(servers)
{
    private readonly string _root = NewPath();

    private string InRoot => HostAndPort(ServerKind.Silo) + _root;

    [Fact]
    public async Task Recurring_jobs_run_their_missed_tick_after_a_restart()
    {
        await using var client = await ConnectAsync(Options(InRoot));
        string[] paths = ["/recurring-jobs/daily-clean", "/recurring-jobs/berlin-clean"];
        foreach (var (time, results) in new[] { ("00:00", 0), ("04:00", 1) })
        {
            var builder = CreateBuilder();
            builder.Services.AddSingleton<TimeProvider>(new ShiftedClock(time) { MaxSleep = TimeSpan.MaxValue });
            // example: recurring
            builder.Services.AddRecurringJob<DailyClean>("daily-clean", "0 3 * * *");
            // end
            // example: joboptions
            builder.Services.AddRecurringJob<DailyClean>(
                "berlin-clean", CronSchedule.Parse("30 2 * * MON-FRI", CronSchedule.FindTimeZone("Europe/Berlin")),
                new DistributedJobOptions { MissedTicks = MissedTickPolicy.RunAll, Overlap = OverlapPolicy.Skip });
            // end
            await RunAsync(builder, async () =>
                await Task.WhenAll(paths.Select(path => client.ExistsAsync(path).AsTask())) is var all
                && all.All(stat => stat?.Version > 2 * results));
            foreach (string path in paths)
                Assert.Equal(results, await SuccessesAsync(client, path));
        }
    }

    [Fact]
    public async Task Znode_adds_a_job()
    {
        await using var client = await ConnectAsync(Options(InRoot));
        var builder = CreateBuilder();
        // example: configuredjobs
        builder.Configuration.AddCoordination("/conf");
        builder.Services.AddRecurringJobs<Export>(builder.Configuration.GetSection("Exports"));
        // end
        using var host = builder.Build();
        await host.StartAsync();
        await client.EnsurePathAsync("/conf/exports/orders");
        await client.CreateAsync("/conf/exports/orders/cron", "* * * * * *");
        await Wait.UntilAsync(async () => await SuccessesAsync(client, "/recurring-jobs/orders") > 0);
        await host.StopAsync();
    }

    [Fact]
    public async Task Job_runs_without_a_host()
    {
        await using var client = await ConnectAsync(Options(InRoot));
        await using var running = new Running(async cancellationToken =>
        {
            // example: job
            var job = new DistributedJob(client, "/heartbeat", JobSchedule.Every(TimeSpan.FromSeconds(1)));
            await job.RunAsync((tick, token) => CleanAsync(tick.FencingToken, token), cancellationToken);
            // end
        });
        await Wait.UntilAsync(async () => await SuccessesAsync(client, "/heartbeat") > 0);
    }

    [Fact]
    public async Task Job_with_a_dependency_is_operated()
    {
        await using var client = await ConnectAsync(Options(InRoot));
        var builder = CreateBuilder();
        // example: dependency
        builder.Services.AddRecurringJob<DailyClean>("extract", "0 1 * * *");
        builder.Services.AddRecurringJob<DailyClean>(
            "report", CronSchedule.Parse("0 2 * * *"),
            new DistributedJobOptions { DependsOn = ["extract"], Slots = "warehouse", InitialSlots = 4, Retries = 3 });
        // end
        using var host = builder.Build();
        await host.StartAsync();
        foreach (string name in (string[])["extract", "report"])
            await Wait.UntilAsync(async () => await client.ExistsAsync($"/recurring-jobs/{name}") is { DataLength: > 0 });
        var cancellationToken = CancellationToken.None;
        // example: controller
        var report = new DistributedJobController(client, "/recurring-jobs/report");
        await report.FillAsync(DateTimeOffset.UtcNow.AddDays(-7), DateTimeOffset.UtcNow, cancellationToken);
        foreach (var (tick, reason) in (await report.GetStatusAsync(cancellationToken)).Waiting)
            Console.WriteLine($"{tick} waits for {reason}");
        // end
        await new DistributedJobController(client, "/recurring-jobs/extract")
            .FillAsync(DateTimeOffset.UtcNow.AddDays(-9), DateTimeOffset.UtcNow);
        await Wait.UntilAsync(async () => await SuccessesAsync(client, "/recurring-jobs/report") >= 6);
        Assert.Equal("4", (await client.GetDataAsync("/job-slots/warehouse")).Text);
        await host.StopAsync();
    }

    [Fact]
    public async Task Queue_worker_adds_a_successor()
    {
        await using var client = await ConnectAsync(Options(InRoot));
        await new DistributedQueue(client, "/queues/orders/queue", "/queues/orders/claims").PutAsync(new byte[1]);
        var builder = CreateBuilder();
        // example: queueworker
        builder.Services.AddQueueWorker<OrderWorker>("orders", concurrency: 4).AddQueue("invoices");
        // end
        await RunAsync(builder, async () => await client.ExistsAsync("/queues/invoices/queue") is { NumChildren: 1 });
    }

    [Fact]
    public async Task Quartz_job_runs()
    {
        await using var client = await ConnectAsync(Options(InRoot));
        var builder = CreateBuilder();
        // example: quartz
        builder.Services.AddQuartz(quartz =>
        {
            quartz.UseCoordination();
            quartz.ScheduleJob<QuartzClean>(trigger => trigger.WithIdentity("clean").WithCronSchedule("0/2 * * * * ?"));
        });
        builder.Services.AddQuartzHostedService();
        // end
        await RunAsync(builder, async () => await SuccessesAsync(client, "/quartz/triggers/DEFAULT.clean") > 0);
        // Quartz.NET logs through a static provider, which is that of the disposed host now.
        Quartz.Logging.LogContext.SetCurrentLogProvider(Microsoft.Extensions.Logging.Abstractions.NullLoggerFactory.Instance);
    }

    [Fact]
    public async Task Hangfire_reports_a_success_only_for_work_that_has_run()
    {
        await using var client = await ConnectAsync(Options(InRoot));
        var services = new ServiceActivator(client);
        var options = new BackgroundJobServerOptions
        {
            Activator = services,
            SchedulePollingInterval = TimeSpan.FromMilliseconds(200),
            WorkerCount = 2,
        };
        using Hangfire.InMemory.InMemoryStorage one = new(), two = new();
        foreach (var recurringJobs in new[] { new RecurringJobManager(one), new RecurringJobManager(two) })
        {
            // example: hangfire
            recurringJobs.AddOrUpdate<HangfireClean>("clean", job => job.RunAsync(null!, default), HangfireClean.Cron);
            // end
        }
        var clean = new DistributedJobController(client, "/hangfire/clean");
        using var first = new BackgroundJobServer(options, one);
        using var second = new BackgroundJobServer(options, two);
        await Wait.UntilAsync(() => Count(static api => api.DeletedListCount()) >= 2);
        new RecurringJobManager(one).TriggerJob("clean");
        var storage = one.GetMonitoringApi().DeletedListCount() > 0 ? one : two;
        new BackgroundJobClient(storage).Requeue(storage.GetMonitoringApi().DeletedJobs(0, 1)[0].Key);
        await Wait.UntilAsync(async () => (await clean.GetResultsAsync()).Count(static result => result.Run > 0) == 2);
        await clean.PauseAsync();
        await Wait.UntilAsync(
            async () => Count(static api => api.SucceededListCount()) == await SuccessesAsync(client, "/hangfire/clean"));
        Assert.Equal(0, Count(static api => api.FailedCount()));

        long Count(Func<Hangfire.Storage.IMonitoringApi, long> count) =>
            count(one.GetMonitoringApi()) + count(two.GetMonitoringApi());
    }

    [Fact]
    public async Task Partitions_are_spread()
    {
        await using var client = await ConnectAsync(Options(InRoot));
        var builder = CreateBuilder();
        builder.Services.AddHostedService<Tenants>();
        await using var running = new Running(async cancellationToken =>
        {
            // example: partitions
            var options = new PartitionGroupOptions { InstanceName = "worker-7", Weight = 3 };
            var group = new PartitionGroup(client, "/tenants", count: 64, options);
            await group.RunAsync((partition, token) => CleanAsync(partition.FencingToken, token), cancellationToken);
            // end
        });
        var view = new PartitionGroup(client, "/tenants", 64);
        await RunAsync(builder, async () =>
            await Task.WhenAll(Enumerable.Range(0, 64).Select(index => view.GetOwnerAsync(index).AsTask())) is var owners
            && owners.All(static owner => owner is not null) && owners.Count(static owner => owner == "worker-7") == 48);
    }

    private static async Task<int> SuccessesAsync(ICoordinationClient client, string path) =>
        (await new DistributedJob(client, path, CronSchedule.Parse("@daily")).GetResultsAsync())
            .Count(static result => result.Outcome == JobOutcome.Succeeded);

    private static async Task RunAsync(HostApplicationBuilder builder, Func<Task<bool>> isDone)
    {
        using var host = builder.Build();
        await host.StartAsync();
        await Wait.UntilAsync(isDone);
        await host.StopAsync();
    }

    private HostApplicationBuilder CreateBuilder()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["ConnectionStrings:Coordination"] = InRoot;
        builder.AddCoordinationClient("Coordination");
        return builder;
    }

    // example: dailyclean
    public sealed class DailyClean : IRecurringJob
    {
        public Task RunAsync(JobTick tick, CancellationToken cancellationToken) => CleanAsync(tick.FencingToken, cancellationToken);
    }
    // end

    // example: export
    public sealed class Export(ConfiguredJob job) : IRecurringJob
    {
        public Task RunAsync(JobTick tick, CancellationToken cancellationToken) =>
            Console.Out.WriteLineAsync($"{job.Name} exports {job.Settings["Table"]} for {tick.Time:u}");
    }
    // end

    // example: orderworker
    public sealed class OrderWorker([FromKeyedServices("invoices")] DistributedQueue invoices) : IQueueWorker
    {
        public async Task ProcessAsync(QueueItem item, CancellationToken cancellationToken)
        {
            await CleanAsync(item.FencingToken, cancellationToken);
            item.AddSuccessor(invoices, item.Data);
        }
    }
    // end

    // example: quartzclean
    public sealed class QuartzClean : IJob
    {
        public Task Execute(IJobExecutionContext context) =>
            CleanAsync(context.GetJobTick().FencingToken, context.CancellationToken);
    }
    // end

    // example: hangfireclean
    public sealed class HangfireClean(ICoordinationClient client)
    {
        public const string Cron = "*/2 * * * * *";

        [AutomaticRetry(Attempts = 0, OnlyOn = [typeof(NotRunHere)], OnAttemptsExceeded = AttemptsExceededAction.Delete)]
        public async Task RunAsync(PerformContext context, CancellationToken stopping)
        {
            var job = new DistributedJob(client, "/hangfire/clean", CronSchedule.Parse(Cron));
            var details = context.Storage.GetMonitoringApi().JobDetails(context.BackgroundJob.Id);
            if (details.History.First(state => state.StateName == "Enqueued").Reason != "Triggered by recurring job scheduler")
                await job.RunNowAsync(WorkAsync, stopping); // Requeue, or Trigger now.
            else if (!await job.RunTickAsync(context.BackgroundJob.CreatedAt, WorkAsync, stopping))
                throw new NotRunHere();
        }

        private static Task WorkAsync(JobTick tick, CancellationToken token) => CleanAsync(tick.FencingToken, token);

        public sealed class NotRunHere() : Exception("another instance has run this tick, or the job is paused");
    }
    // end

    // example: partitioned
    public sealed class Tenants(ICoordinationClient client, ILogger<Tenants> logger)
        : PartitionedService(client, "/tenants", count: 64, new PartitionGroupOptions { Logger = logger })
    {
        protected override async Task OwnAsync(OwnedPartition partition, CancellationToken cancellationToken)
        {
            while (true)
            {
                await CleanAsync(partition.FencingToken, cancellationToken);
                await Task.Delay(TimeSpan.FromMinutes(1), cancellationToken);
            }
        }
    }
    // end

    private sealed class ServiceActivator(ICoordinationClient client) : JobActivator
    {
        public override object ActivateJob(Type jobType) => new HangfireClean(client);
    }
}
