using System.Diagnostics;
using Coordination.Client.Recipes;
using static Coordination.Client.Tests.Jobs.ShiftedClock;

namespace Coordination.Client.Tests.Jobs;

/// <summary>Many dependent jobs: their cost, their cycles, their threads and their roots.</summary>
public sealed class WorkflowTests(Servers servers, ITestOutputHelper output) : JobTest(servers)
{
    [Theory]
    [Trait("Length", "long")]
    [InlineData(50, true)]
    [InlineData(501, false)]
    public async Task Night_takes_at_most_sixty_requests_for_each_job(int count, bool isChain)
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        int requests = 0;
        using var trace = new Activity("night").Start();
        using var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == CoordinationClient.ActivitySourceName,
            Sample = static (ref _) => ActivitySamplingResult.AllData,
            ActivityStopped = one =>
                Interlocked.Add(ref requests, one.Kind == ActivityKind.Client && one.TraceId == trace.TraceId ? 1 : 0),
        };
        var clock = new ShiftedClock("00:30") { MaxSleep = TimeSpan.FromSeconds(1) };
        var jobs = Enumerable.Range(0, count).Select(index => new DistributedJob(
            client, Sibling($"{index}"), Hourly,
            new() { TimeProvider = clock, DependsOn = index == 0 ? [] : [$"{(isChain ? index - 1 : 0)}"] }));
        await using var running = new Running(stop => Task.WhenAll(jobs.Select(job => job.RunAsync(WorkAsync, stop))));
        await Wait.UntilAsync(() => clock.Sleepers == count);
        ActivitySource.AddActivityListener(listener);
        clock.Set("01:00");
        // Each step has its own timeout.
        foreach (int done in Enumerable.Range(1, count))
            await AttemptAsync(done);
        await Wait.UntilAsync(() => clock.Sleepers == count);
        output.WriteLine($"{(double)requests / count:0.0} requests for each job");
        Assert.InRange(requests, 20 * count, 60 * count);

        // The first run outlasts the search for cycles, and each is long enough to watch for its cancellation.
        async Task WorkAsync(JobTick tick, CancellationToken cancellationToken)
        {
            await (Started.IsEmpty ? AwaitSearchesAsync() : Task.Delay(250, cancellationToken));
            Started.Enqueue(tick);
        }

        // A job searches two seconds after it has recorded its wait, and sleeps for at most one second at a time.
        async Task AwaitSearchesAsync()
        {
            Activity.Current = null;
            foreach (int index in Enumerable.Range(1, count - 1))
                await Wait.UntilAsync(async () => await client.ExistsAsync($"{Sibling($"{index}")}/control") is not null);
            int sleeps = clock.Sleeps;
            await Wait.UntilAsync(() => clock.Sleeps >= sleeps + (4 * count) && clock.Sleepers >= count - 1);
        }
    }

    [Fact]
    public async Task Each_job_reports_a_long_cycle_until_one_is_forced()
    {
        const int count = 6;
        await using var client = await ConnectAsync(ServerKind.Silo);
        var jobs = await Task.WhenAll(Enumerable.Range(0, count).Select(index =>
            StartOtherAsync(client, $"{index}", Named("a") with { DependsOn = [$"{(index + 1) % count}"] })));
        await using var outside = await StartAsync(client, Named("a") with { DependsOn = ["1"] });
        Clock.Set("01:00");
        foreach (var job in Enumerable.Range(0, count).Select(index => new DistributedJobController(client, Sibling($"{index}"))))
        {
            await Wait.UntilAsync(async () =>
                (await job.GetStatusAsync()).Waiting is [var wait] && wait.Reason.Split(" -> ").Length == count + 1);
        }
        await WaitsAsync(client, $"01:00:00Z of {Sibling("1")}");
        await new DistributedJobController(client, Sibling("0")).RunWithoutDependenciesAsync(At("01:00"));
        await ExpectAsync(client, "01:00 Succeeded");
        foreach (var job in jobs)
            await job.DisposeAsync();
    }

    [Fact]
    public async Task Blocking_jobs_all_begin_outside_the_thread_pool()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        using var all = new Barrier(50);
        await Task.WhenAll(Enumerable.Range(0, all.ParticipantCount).Select(index =>
            new DistributedJob(client, Sibling($"{index}"), Hourly).RunNowAsync((_, token) =>
            {
                Assert.False(Thread.CurrentThread.IsThreadPoolThread);
                Assert.Same(TaskScheduler.Default, TaskScheduler.Current);
                Assert.True(all.SignalAndWait(Soon, token));
                return Task.CompletedTask;
            })));
    }

    [Theory]
    [InlineData("", "/billing/jobs")]
    [InlineData("", "/jobs")]
    [InlineData("/billing", "/jobs")]
    [InlineData("/billing/jobs", "")]
    public async Task Rerun_finds_only_the_dependents_of_the_same_application(string operatorRoot, string folder)
    {
        string root = NewPath();
        foreach (string application in (string[])[root, $"{root}/billing"])
        {
            await using var own = await ConnectAsync(Options(ServerKind.Silo, application));
            await new DistributedJob(own, "/jobs/extract", Hourly).RunTickAsync(At("01:00"), static (_, _) => Task.CompletedTask);
            await new DistributedJob(own, "/jobs/report", Hourly, new() { DependsOn = ["extract"] })
                .RunTickAsync(At("01:00"), static (_, _) => Task.CompletedTask);
        }
        await using var client = await ConnectAsync(Options(ServerKind.Silo, root + operatorRoot));
        var runs = await new DistributedJobController(client, $"{folder}/extract").RunAgainWithDependentsAsync(At("01:00"));
        Assert.Equal([$"{folder}/extract", $"{folder}/report"], runs.Select(static run => run.Path));
    }
}
