using Coordination.Client.Recipes;
using Quartz;
using static Coordination.Client.Tests.Jobs.Firing.QuartzInstance;

namespace Coordination.Client.Tests.Jobs.Firing;

/// <summary>The defaults of Quartz.NET that differ between instances: the start time, the time zone, and the stop.</summary>
[Trait("Length", "long")]
public sealed class DoubledFiringTests(FiringTests.Server server) : IClassFixture<FiringTests.Server>
{
    private readonly CoordinationClientOptions _options = server.NewApplication();

    [Fact]
    public async Task Trigger_that_starts_now_runs_once_until_all_instances_have_stopped()
    {
        await using var first = await StartNowAsync();
        await using var second = await StartNowAsync();
        await first.DisposeAsync();
        await using var third = await StartNowAsync();
        Assert.Equal((1, 0, 0), (first.Runs.Count, second.Runs.Count, third.Runs.Count));

        // The application asks for another run.
        await FireAsync(second, Trigger("a", DateTimeOffset.UtcNow));
        await second.DisposeAsync();
        await third.DisposeAsync();
        await using var restarted = await StartNowAsync();
        Assert.Equal((1, 1), (second.Runs.Count, restarted.Runs.Count));
    }

#if !QUARTZ4
    // Version 4 rejects a cron trigger whose times have all passed.
    [Theory]
    [InlineData("Asia/Tokyo", "Etc/UTC")]
    [InlineData("Etc/UTC", "Asia/Tokyo")]
    public async Task Daily_trigger_in_two_time_zones_runs_once_a_day(string one, string other)
    {
        await using var first = await StartAsync(_options);
        await using var second = await StartAsync(_options);
        await FireAsync(first, OnThreeDays(one));
        await FireAsync(second, OnThreeDays(other));
        Assert.Equal((3, 0), (first.Runs.Count, second.Runs.Count));
    }

    [Fact]
    public async Task Other_time_zone_runs_the_firings_that_the_stored_one_has_missed()
    {
        await using var first = await StartAsync(_options);
        await using var second = await StartAsync(_options);
        first.Work = static async context => await context.Scheduler.Standby();
        await first.Scheduler.ScheduleJob(Job("a", isExclusive: true), OnThreeDays("Etc/UTC"));
        await Wait.UntilAsync(async () => first.Runs.TryPeek(out var run)
            && await new DistributedJobController(first.Client, run.GetJobTick().JobPath).GetResultsAsync() is [_]);
        await FireAsync(second, OnThreeDays("Asia/Tokyo"));
        Assert.Equal([2, 3], second.Runs.Select(static run => run.ScheduledFireTimeUtc!.Value.Day));
    }
#endif

    [Fact]
    public async Task Shutdown_keeps_the_claim_of_a_running_job()
    {
        await using var instance = await StartAsync(_options);
        var end = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        instance.Work = _ => end.Task;
        await instance.Scheduler.ScheduleJob(Job("a"), Trigger("a", DateTimeOffset.UtcNow));
        await Wait.UntilAsync(() => !instance.Runs.IsEmpty);

        var stopping = Task.Run(async () => await instance.Scheduler.Shutdown(waitForJobsToComplete: false));
        await Task.WhenAny(stopping, Task.Delay(TimeSpan.FromSeconds(2)));
        bool hasStoppedEarly = stopping.IsCompleted;
        end.SetResult();
        await Wait.ForAsync(stopping);

        Assert.False(hasStoppedEarly);
        var job = new DistributedJobController(instance.Client, instance.Runs.Single().GetJobTick().JobPath);
        Assert.Equal(JobOutcome.Succeeded, Assert.Single(await job.GetResultsAsync()).Outcome);
    }

#if !QUARTZ4
    private static ITrigger OnThreeDays(string zone) => Trigger(
        "a", new DateTimeOffset(2024, 1, 1, 0, 0, 0, TimeSpan.Zero),
        Cron("0 0 12 1-3 1 ? 2024").InTimeZone(TimeZoneInfo.FindSystemTimeZoneById(zone)));
#endif

    private static async Task FireAsync(QuartzInstance instance, ITrigger trigger)
    {
        await instance.Scheduler.ScheduleJob(Job("a", isExclusive: true), trigger);
        await Wait.UntilAsync(async () => await instance.Scheduler.GetJobDetail(new JobKey("a")) is null);
    }

    private async Task<QuartzInstance> StartNowAsync()
    {
        var instance = await StartAsync(_options);
        await FireAsync(instance, TriggerBuilder.Create().WithIdentity("a").StartNow().Build());
        return instance;
    }
}
