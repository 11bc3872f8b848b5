using System.Collections.Concurrent;
using System.Diagnostics;
using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Client.Tests.Jobs;

/// <summary>Jobs as services of an application.</summary>
public sealed class RecurringJobTests(Servers servers) : ClientTest(servers)
{
    private readonly ConcurrentQueue<JobTick> _ticks = new();

    [Trait("Length", "long")]
    [Fact]
    public async Task Ten_thousand_jobs_send_no_requests_between_ticks()
    {
        const int jobs = 10_000;
        await using var silo = await Servers.StartAsync(ServerKind.Silo);
        string root = NewPath();
        int requests = 0;
        // The requests of jobs are traced only below a parent.
        using var trace = new Activity("jobs").Start();
        using var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == CoordinationClient.ActivitySourceName,
            Sample = static (ref _) => ActivitySamplingResult.AllData,
            ActivityStopped = activity =>
            {
                if (activity.GetTagItem("coordination.path") is string path && path.StartsWith(root, StringComparison.Ordinal))
                    Interlocked.Increment(ref requests);
            },
        };
        ActivitySource.AddActivityListener(listener);
        var clock = new ShiftedClock("00:30") { MaxSleep = TimeSpan.FromSeconds(30) };
        var hourly = CronSchedule.Parse("@hourly");
        var builder = CreateBuilder($"{silo.ClientEndPoint}");
        for (int i = 0; i < jobs; i++)
            builder.Services.AddRecurringJob<Recorder>($"{root}/{i}", hourly, new() { TimeProvider = clock });
        using var host = builder.Build();
        await host.StartAsync();
        await Wait.UntilAsync(() => clock.Sleepers == jobs);
        clock.Set("01:00");
        await Wait.UntilAsync(() => _ticks.Count >= jobs && clock.Sleepers == jobs);

        int before = Volatile.Read(ref requests);
        Assert.True(before > jobs);
        foreach (string time in new[] { "01:20", "01:40", "01:55" })
        {
            int sleeps = clock.Sleeps;
            clock.Set(time);
            await Wait.UntilAsync(() => clock.Sleeps >= sleeps + jobs && clock.Sleepers == jobs);
        }
        Assert.Equal(before, Volatile.Read(ref requests));
        Assert.Equal((jobs, jobs), (_ticks.Count, _ticks.DistinctBy(static tick => tick.JobPath).Count()));
        await host.StopAsync();
    }

    [Fact]
    public async Task Job_that_cannot_run_stops_the_application()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        string path = NewPath();
        await client.CreateAsync(path, "something else");
        var builder = CreateBuilder();
        builder.Services.AddRecurringJob<Recorder>(NewPath(), "@daily").AddRecurringJob<Recorder>(path, "@daily");
        using var host = builder.Build();
        await host.StartAsync();
        var service = host.Services.GetServices<IHostedService>().OfType<BackgroundService>().Single();
        var failure = await Assert.ThrowsAsync<InvalidDataException>(() => service.ExecuteTask!.WaitAsync(Soon));
        Assert.Contains(path, failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Tick_that_fails_while_other_services_stop_is_passed_on(bool failsBeforeOtherCallbacks)
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        string path = NewPath();
        var dependency = new TaskCompletionSource();
        var builder = CreateBuilder();
        var log = new RecordedLog();
        builder.Services.AddSingleton(dependency)
            .AddRecurringJob<Dependent>(path, JobSchedule.Every(TimeSpan.FromSeconds(0.1)), new() { Logger = log });
        using var host = builder.Build();
        await host.StartAsync();
        await Wait.UntilAsync(() => !_ticks.IsEmpty);
        var lifetime = host.Services.GetRequiredService<IHostApplicationLifetime>();
        using var passedOn = new ManualResetEventSlim(!failsBeforeOtherCallbacks);
        // The last callback runs first.
        lifetime.ApplicationStopping.Register(() => passedOn.Wait(Wait.Timeout));
        var stopping = Task.Run(lifetime.StopApplication);
        await Wait.UntilAsync(() => lifetime.ApplicationStopping.IsCancellationRequested);
        if (!failsBeforeOtherCallbacks)
            await stopping;
        dependency.SetException(new InvalidOperationException("the service has stopped"));
        await Wait.UntilAsync(async () => await client.ExistsAsync(_ticks.First().Path) is null);
        passedOn.Set();
        await stopping;
        await host.StopAsync();
        var state = JobState.TryParse((await client.GetDataAsync(path)).Data.Span)!;
        Assert.Null(state.Last);
        Assert.Single(log.Warnings, static line => line.Contains("failed during a stop", StringComparison.Ordinal));
        Assert.Equal((Assert.Single(_ticks).Time, null), (Assert.Single(state.Running).Tick, state.Running[0].Claim));
    }

    [Theory]
    [InlineData(OverlapPolicy.Wait)]
    [InlineData(OverlapPolicy.Allow)]
    public async Task Stop_lets_the_running_tick_finish_and_starts_no_other(OverlapPolicy overlap)
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var (path, clock, end) = (NewPath(), new ShiftedClock("00:30"), new TaskCompletionSource());
        var builder = CreateBuilder();
        builder.Services.AddSingleton(end).AddSingleton<TimeProvider>(clock)
            .AddRecurringJob<Dependent>(path, CronSchedule.Parse("@hourly"), new() { Overlap = overlap });
        using var host = builder.Build();
        await host.StartAsync();
        await Wait.UntilAsync(async () => await client.ExistsAsync(path) is { DataLength: > 0 });
        clock.Set("01:00");
        await Wait.UntilAsync(() => !_ticks.IsEmpty);
        host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        var stopping = host.StopAsync();
        clock.Set("02:00");
        await Wait.AssertPendingAsync(stopping);
        end.SetResult();
        await Wait.ForAsync(stopping);
        var status = await new DistributedJobController(client, path).GetStatusAsync();
        Assert.Equal((Assert.Single(_ticks).Time, JobOutcome.Succeeded), (status.Last!.Tick, status.Last.Outcome));
    }

    [Fact]
    public async Task Failure_has_an_activity_and_keeps_its_cause()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        using var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == CoordinationClient.ActivitySourceName,
            Sample = static (ref _) => ActivitySamplingResult.AllData,
        };
        ActivitySource.AddActivityListener(listener);
        var job = new DistributedJob(client, NewPath(), CronSchedule.Parse("@daily"));
        Activity? activity = null;
        await Assert.ThrowsAsync<IOException>(() => job.RunNowAsync((_, _) =>
        {
            activity = Activity.Current;
            throw new IOException("not saved", new FormatException("bad key"));
        }));
        Assert.Equal(($"job {job.Path}", ActivityStatusCode.Error), (activity!.DisplayName, activity.Status));
        Assert.Equal("not saved ---> bad key", Assert.Single(await job.GetResultsAsync()).Message);
    }

    [Fact]
    public void Constructed_tick_is_held_until_its_token_is_cancelled()
    {
        using var lost = new CancellationTokenSource();
        var tick = new JobTick("/job", DateTimeOffset.UnixEpoch, attempt: 2, fencingToken: 7, lostToken: lost.Token);
        Assert.Equal((2, 7, true), (tick.Attempt, tick.FencingToken, tick.IsHeld));
        lost.Cancel();
        Assert.False(tick.IsHeld);
    }

    [Theory]
    [InlineData("")]
    [InlineData("/")]
    [InlineData("a//b")]
    [InlineData("..")]
    [InlineData("taken")]
    [InlineData("/recurring-jobs/taken")]
    public void Invalid_name_is_rejected_at_registration(string name) => Assert.Throws<ArgumentException>(
        () => new ServiceCollection().AddRecurringJob<Recorder>("taken", "@daily").AddRecurringJob<Recorder>(name, "@daily"));

    private HostApplicationBuilder CreateBuilder(string? servers = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        if (servers is null)
            AddClient(builder, ServerKind.Silo);
        else
            builder.Services.AddCoordination(servers, options => options with { SessionTimeout = TimeSpan.FromSeconds(40) });
        builder.Services.AddSingleton(_ticks);
        return builder;
    }

    private sealed class Dependent(ConcurrentQueue<JobTick> ticks, TaskCompletionSource dependency) : IRecurringJob
    {
        public Task RunAsync(JobTick tick, CancellationToken cancellationToken)
        {
            ticks.Enqueue(tick);
            return dependency.Task.WaitAsync(cancellationToken);
        }
    }

    private sealed class Recorder(ConcurrentQueue<JobTick> ticks) : IRecurringJob
    {
        public Task RunAsync(JobTick tick, CancellationToken cancellationToken)
        {
            ticks.Enqueue(tick);
            return Task.CompletedTask;
        }
    }
}
