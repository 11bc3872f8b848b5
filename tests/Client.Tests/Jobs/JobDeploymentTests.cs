using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using static Coordination.Client.Tests.Jobs.ShiftedClock;

namespace Coordination.Client.Tests.Jobs;

/// <summary>Dependents during first deployments, changes of schedules, and rollbacks.</summary>
public sealed class JobDeploymentTests(Servers servers) : JobTest(servers)
{
    private static readonly JobSchedule _atOne = CronSchedule.Parse("0 1 * * *");

    private DistributedJobOptions Dependent => new() { TimeProvider = Clock, DependsOn = ["extract"] };

    [Theory]
    [InlineData("0 3 * * *", true)]
    [InlineData("0 1 * * THU", true)]
    [InlineData("30 0 * * *", true)]
    [InlineData("0 3 * * *", false)]
    public async Task Dependent_with_a_fast_clock_waits_after_a_deployment(string cron, bool isRolledBack)
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var slow = new ShiftedClock("00:30");
        var extract = new DistributedJobController(client, Sibling("extract"));
        var changed = CronSchedule.Parse(cron);
        var old = await StartOtherAsync(client, "extract", new() { TimeProvider = slow }, null, _atOne);
        slow.Set("12:00");
        await Wait.UntilAsync(async () => (await extract.GetStatusAsync()).Last is not null);
        var canary = await StartOtherAsync(client, "extract", new() { TimeProvider = slow }, null, changed);
        await Wait.UntilAsync(async () => (await extract.GetStatusAsync()).Schedule == changed.ToString());
        await (isRolledBack ? canary : old).DisposeAsync();
        await using var survivor = isRolledBack ? old : canary;

        Clock.Set("12:00");
        await using var report = await StartAsync(client, Dependent, null, _atOne);
        Clock.Set("2026-01-02 01:00");
        await WaitsAsync(client, "tick 2026-01-02 0");
        Assert.Empty(Started);
        string tick = isRolledBack ? "2026-01-02 01:00" : "2026-01-02 03:00";
        slow.Set(tick);
        await ExpectAsync(client, "01:00 Succeeded");
        var status = await extract.GetStatusAsync();
        Assert.Equal((At(tick), At(tick).AddDays(1)), (status.Last!.Tick, status.Next));
        Assert.Equal((isRolledBack ? _atOne : changed).ToString(), status.Schedule);
        Assert.DoesNotContain(status.Periods, static period => period.State == TickState.Dropped);
    }

    [Fact]
    public async Task Tick_that_has_moved_twice_serves_and_reruns_its_dependent()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var slow = new ShiftedClock("00:30");
        var options = new DistributedJobOptions { TimeProvider = slow };
        var extract = new DistributedJobController(client, Sibling("extract"));
        await using (await StartOtherAsync(client, "extract", options, null, _atOne))
        {
            slow.Set("12:00");
            await Wait.UntilAsync(async () => (await extract.GetStatusAsync()).Last is not null);
        }
        await using (await StartOtherAsync(client, "extract", options, null, CronSchedule.Parse("0 3 * * *")))
            await Wait.UntilAsync(async () => (await extract.GetStatusAsync()).Next == At("2026-01-02 03:00"));
        await using var atFive = await StartOtherAsync(client, "extract", options, null, CronSchedule.Parse("0 5 * * *"));
        await Wait.UntilAsync(async () => (await extract.GetStatusAsync()).Next == At("2026-01-02 05:00"));

        Clock.Set("12:00");
        await using var report = await StartAsync(client, Dependent, null, CronSchedule.Parse("0 1,2 * * *"));
        Clock.Set("2026-01-02 01:00");
        await WaitsAsync(client, "tick 2026-01-02 05:00");
        slow.Set("2026-01-02 05:00");
        await ExpectAsync(client, "01:00 Succeeded");
        await extract.RunAgainWithDependentsAsync(At("2026-01-02 05:00"), JobPath[..JobPath.LastIndexOf('/')]);
        await ExpectAsync(client, "01:00 Succeeded", "01:00 Succeeded");
    }

    [Theory]
    [InlineData(MissedTickPolicy.RunLatest)]
    [InlineData(MissedTickPolicy.RunAll)]
    public async Task First_deployment_skips_the_chain_until_its_first_job_has_run(MissedTickPolicy policy)
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var options = Dependent with { MissedTicks = policy };
        await using var extract = await StartOtherAsync(client, "extract", options with { DependsOn = [] });
        await using var report = await StartOtherAsync(client, "report", options, null, CronSchedule.Parse("40 * * * *"));
        await using var mail = await StartAsync(
            client, options with { DependsOn = ["report"] }, null, CronSchedule.Parse("50 * * * *"));
        Clock.Set("00:50");
        Assert.Equal($"{Sibling("report")} had not begun", (await ExpectAsync(client, "00:50 Skipped"))[0].Message);
        Clock.Set("01:50");
        await ExpectAsync(client, "00:50 Skipped", "01:50 Succeeded");
    }

    [Fact]
    public async Task Jobs_that_need_each_others_previous_tick_ask_for_an_operator()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var options = Dependent with { MissedTicks = MissedTickPolicy.RunAll };
        await using var first = await StartAsync(client, options);
        await using var second = await StartOtherAsync(
            client, "extract", options with { DependsOn = ["job"] }, null, CronSchedule.Parse("10 * * * *"));
        Clock.Set("03:00");
        await WaitsAsync(client, "02:00:00Z", "was skipped");
        await new DistributedJobController(client, JobPath).RunWithoutDependenciesAsync(At("02:00"));
        await ExpectAsync(client, "01:00 Skipped", "02:00 Succeeded", "03:00 Succeeded");
    }
}
