using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using static Coordination.Client.Tests.Jobs.ShiftedClock;

namespace Coordination.Client.Tests.Jobs;

/// <summary>The report of skipped ticks.</summary>
public sealed class MissedTickTests(Servers servers) : JobTest(servers)
{
    [Fact]
    public async Task Skipped_ticks_are_reported_until_they_are_filled_or_marked()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var job = new DistributedJobController(client, JobPath);
        await using var running = await StartAsync(
            client, Named("one"), static (tick, _) => tick.Time == At("02:00") ? throw new IOException() : Task.CompletedTask);
        Clock.Set("04:10");
        await ExpectAsync(client, "01:00-03:00 Skipped", "04:00 Succeeded");
        var status = await StatusAsync(client);
        Assert.Equal([new JobPeriod(At("01:00"), At("04:00"), TickState.Skipped)], status.MissedPeriods);
        Assert.True(status is { IsOverdue: true, NeedsAttention: true });

        await job.FillAsync(At("01:00"), At("03:00"));
        await Wait.UntilAsync(async () => (await job.GetResultsAsync()).Count(static result => result.Run > 0) == 3);
        Assert.Equal([new JobPeriod(At("02:00"), At("03:00"), TickState.Failed)], (await StatusAsync(client)).MissedPeriods);

        await job.MarkSucceededAsync(At("02:00"));
        Assert.False((await StatusAsync(client)).NeedsAttention);
    }

    [Fact]
    public async Task Tick_that_an_overlap_skips_is_reported()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await using var running = await StartAsync(client, Named("one") with { Overlap = OverlapPolicy.Skip }, (_, _) =>
        {
            Clock.Set("02:10");
            return Task.CompletedTask;
        });
        Clock.Set("01:00");
        await ExpectAsync(client, "01:00 Succeeded", "02:00 Skipped");
        Assert.Equal(At("02:00"), Assert.Single((await StatusAsync(client)).MissedPeriods).From);
    }

    [Fact]
    public async Task Chosen_policy_ends_the_report()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await using (await StartAsync(client, Named("default")))
        {
            Clock.Set("02:10");
            await ExpectAsync(client, "01:00 Skipped", "02:00 Succeeded");
        }
        await using var chosen = await StartAsync(client, Named("chosen") with { MissedTicks = MissedTickPolicy.RunLatest });
        await Wait.UntilAsync(async () => !(await StatusAsync(client)).NeedsAttention);
        Clock.Set("04:10");
        await ExpectAsync(client, "01:00 Skipped", "02:00 Succeeded", "03:00 Skipped", "04:00 Succeeded");
        Assert.Empty((await StatusAsync(client)).MissedPeriods);
    }

    [Fact]
    public async Task Frequent_job_reports_nothing()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await using var running = await StartAsync(client, Named("one"), schedule: CronSchedule.Parse("*/30 * * * *"));
        Clock.Set("02:10");
        await ExpectAsync(client, "01:00-01:30 Skipped", "02:00 Succeeded");
        Assert.False((await StatusAsync(client)).NeedsAttention);
    }

    [Theory]
    [InlineData("@hourly", "2026-01-02 17:00", true)]
    [InlineData("CRON_TZ=Europe/Berlin 0 * * * *", "2026-10-25 01:00", true)]
    [InlineData("0,30 2 * * *", "2026-01-02 02:00", true)]
    [InlineData("@yearly", "2026-01-01 00:00", true)]
    [InlineData("@every 59m", "1970-01-03 01:10", false)]
    [InlineData("*/5 9-17 * * MON-FRI", "2026-01-02 17:55", false)]
    [InlineData("*/5 9-17 * * MON-FRI", "2026-01-05 09:00", false)]
    public void Schedule_is_at_most_hourly_by_the_ticks_of_a_day(string expression, string tick, bool expected) =>
        Assert.Equal(expected, CronSchedule.Parse(expression).IsAtMostHourly(At(tick)));

    // The controller would use the real time, by which each tick of the test is late.
    private async Task<DistributedJobStatus> StatusAsync(ICoordinationClient client) =>
        JobEvaluator.StatusOf(JobPath, (await new JobZnodes(client, JobPath).ReadAtOnceAsync(default))!, Clock.GetUtcNow());
}
