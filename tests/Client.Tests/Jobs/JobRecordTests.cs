using System.Collections.Concurrent;
using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Coordination.Protocol;
using static Coordination.Client.Tests.Jobs.ShiftedClock;

namespace Coordination.Client.Tests.Jobs;

/// <summary>The record of ticks on real servers, and the commands that rest on it.</summary>
public sealed class JobRecordTests(Servers servers) : JobTest(servers)
{
    private readonly ConcurrentQueue<string> _runs = new();

    private DistributedJobOptions Defaults => new() { TimeProvider = Clock };

    private DistributedJobOptions Dependent => Defaults with { DependsOn = ["extract"] };

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Dropped_tick_holds_its_dependent_until_it_is_marked(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        await (await RunAsync(client, "extract", "0 1 * * *", Defaults)).DisposeAsync();
        await using var report = await StartAsync(client, Dependent, null, CronSchedule.Parse("0 2 * * *"));
        Clock.Set("02:00");
        await using var changed = await RunAsync(client, "extract", "30 1 * * *", Defaults);
        await WaitsAsync(client, "a change of the schedule has dropped");
        var extract = new DistributedJobController(client, Sibling("extract"));
        Assert.True((await extract.GetStatusAsync()).HasDroppedTick);
        Assert.Empty(Started);
        await WithCron(client, extract.Path).MarkSucceededAsync(At("00:00"), At("2026-01-02 00:00"));
        await ExpectAsync(client, "02:00 Succeeded");
        Assert.Equal([new(At("01:00"), At("2026-01-02 01:30"), TickState.Succeeded)], (await extract.GetStatusAsync()).Periods);
    }

    [Fact]
    public async Task Marked_day_covers_the_whole_periods_of_its_ticks()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await using var running = await StartAsync(
            client, Defaults with { MissedTicks = MissedTickPolicy.RunAll }, static (_, _) => throw new IOException(),
            CronSchedule.Parse("0 22 * * *"));
        Clock.Set("2026-01-04 09:00");
        await ExpectAsync(client, "22:00 Failed", "22:00 Failed", "22:00 Failed");
        var job = new DistributedJobController(client, JobPath);
        await RejectsAsync("no tick in that range", job.MarkSucceededAsync(At("2026-01-02 00:00"), At("2026-01-02 22:00")));
        await job.MarkSucceededAsync(At("2026-01-02 00:00"), At("2026-01-03 00:00"));
        Assert.Equal(
            new JobPeriod(At("2026-01-02 22:00"), At("2026-01-03 22:00"), TickState.Succeeded),
            Assert.Single((await job.GetStatusAsync()).Periods, static period => period.State != TickState.Failed));
        await job.MarkSucceededAsync(At("2026-01-03 00:00"), DateTimeOffset.MaxValue);
        var status = await job.GetStatusAsync();
        Assert.Equal((At("2026-01-03 22:00"), At("2026-01-04 22:00")), (status.Last!.Tick, status.Periods[^1].Until));
    }

    [Theory]
    [InlineData("30 0 * * *", true)]
    [InlineData("CRON_TZ=Asia/Tokyo 0 1 * * *", true)]
    [InlineData("50 0 * * *", false)]
    [InlineData("30 1 * * *", false)]
    [InlineData("0 1 * * THU", false)]
    public async Task Change_drops_a_tick_that_it_moves_into_the_past(string cron, bool isDropped)
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var extract = new DistributedJobController(client, Sibling("extract"));
        await using (await RunAsync(client, "extract", "0 1 * * *", Defaults))
        {
            Clock.Set("01:00");
            await Wait.UntilAsync(async () => (await extract.GetStatusAsync()).Last is not null);
        }
        Clock.Set("2026-01-02 00:45");
        await using var changed = await RunAsync(client, "extract", cron, Defaults);
        await Wait.UntilAsync(async () => (await extract.GetStatusAsync()).Next != At("2026-01-02 01:00"));
        Assert.Equal(isDropped, (await extract.GetStatusAsync()).HasDroppedTick);
        await using var report = await StartAsync(client, Dependent, null, CronSchedule.Parse("0 2 * * *"));
        Clock.Set("2026-01-02 02:00");
        if (isDropped)
        {
            await WaitsAsync(client, "a change of the schedule has dropped");
            await extract.FillAsync(At("12:00"), At("2026-01-02 02:00"));
        }
        await ExpectAsync(client, "02:00 Succeeded");
        Assert.False((await extract.GetStatusAsync()).HasDroppedTick);
    }

    [Fact]
    public async Task Mark_clears_the_dropped_time_before_a_filled_tick()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await (await RunAsync(client, "extract", "0 1 * * *", Defaults)).DisposeAsync();
        await using var report = await StartAsync(client, Dependent, null, CronSchedule.Parse("0 1 * * *"));
        Clock.Set("09:00");
        await using var changed = await RunAsync(client, "extract", "30 1 * * *", Defaults);
        await WaitsAsync(client, "a change of the schedule has dropped");
        var extract = WithCron(client, Sibling("extract"));
        await extract.FillAsync(At("00:00"), At("23:59"));
        await Wait.UntilAsync(async () => (await extract.GetStatusAsync()).Last is not null);
        await extract.MarkSucceededAsync(At("00:00"), At("23:59"));
        await ExpectAsync(client, "01:00 Succeeded");
    }

    [Fact]
    public async Task Messages_name_the_tick_to_run_again()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await using var failing = await RunAsync(client, "extract", "0 1 * * *", Defaults, failsAt: "01:00");
        await using var report = await StartAsync(client, Dependent, null, CronSchedule.Parse("0 2 * * *"));
        Clock.Set("02:00");
        await WaitsAsync(client, "the tick 2026-01-01 01:00:00Z of", "which has failed");
        var extract = new DistributedJobController(client, Sibling("extract"));
        await RejectsAsync("the nearest tick with a result is 2026-01-01 01:00:00Z", extract.RunAgainAsync(At("02:00")));
        await RejectsAsync("in the future", extract.RunAgainAsync(At("2026-01-02 01:00")));
    }

    [Theory]
    [InlineData("* * * * *", "02:01:10", "02:00 Succeeded")]
    [InlineData("0 1 * * *", "2026-01-02 01:30", null)]
    public async Task Replacement_serves_only_the_same_period(string cron, string restart, string? result)
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await (await RunAsync(client, "extract", cron, Defaults)).DisposeAsync();
        await using var report = await StartAsync(client, Dependent, null, CronSchedule.Parse("0 2 * * *"));
        Clock.Set(restart);
        await using var extract = await RunAsync(client, "extract", cron, Defaults);
        await (result is null ? WaitsAsync(client, "which was skipped") : ExpectAsync(client, result));
    }

    [Fact]
    public async Task Fill_passes_over_a_waiting_tick_after_the_results_are_deleted()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var options = Defaults with { MissedTicks = MissedTickPolicy.RunAll };
        await using var extract = await RunAsync(client, "extract", "0 * * * *", options, failsAt: "02:00");
        Clock.Set("15:30");
        await Wait.UntilAsync(() => _runs.Count == 15);
        await using var report = await StartAsync(client, Dependent);
        var job = new DistributedJobController(client, JobPath);
        await job.FillAsync(At("01:00"), At("03:00"));
        await ExpectAsync(client, "01:00 Succeeded", "03:00 Succeeded");
        await WaitsAsync(client, "02:00:00Z of", "which has failed");
        await new DistributedJobController(client, Sibling("extract")).RunAgainAsync(At("02:00"));
        await ExpectAsync(client, "01:00 Succeeded", "02:00 Succeeded", "03:00 Succeeded");
    }

    [Fact]
    public async Task Retry_of_a_requested_run_does_not_stop_the_schedule()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await using var running = await StartAsync(
            client, Defaults with { Retries = 1, RetryDelay = TimeSpan.FromHours(1) },
            static (tick, _) => tick is { Run: > 0, Attempt: 1 } ? throw new IOException("down") : Task.CompletedTask);
        var job = new DistributedJobController(client, JobPath);
        await job.FillAsync(At("00:00"), At("00:00"));
        await Wait.UntilAsync(async () => (await job.GetStatusAsync()).Running is [{ RetryAt: not null, Message: "down" }]);
        await Assert.ThrowsAsync<InvalidOperationException>(() => job.MarkSucceededAsync(At("00:00")));
        await RejectsAsync("cancel it and then rerun it", job.RunAgainAsync(At("00:00")));
        await RejectsAsync("cancel it and then rerun it", job.RunWithoutDependenciesAsync(At("00:00")));
        Clock.Set("01:00");
        await ExpectAsync(client, "01:00 Succeeded");
        Clock.Set("01:45");
        Assert.Equal(2, (await ExpectAsync(client, "00:00 Succeeded", "01:00 Succeeded"))[0].Attempts);
    }

    [Fact]
    public async Task Rerun_at_the_start_of_a_marked_range_covers_one_tick()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        Clock.Set("05:30");
        await using var running = await StartAsync(client, Defaults, static (_, _) => throw new IOException());
        var job = new DistributedJobController(client, JobPath);
        await RejectsAsync("cannot be read here", job.MarkSucceededAsync(At("00:10"), At("04:10")));
        Assert.Equal(
            new JobPeriod(At("01:00"), At("05:00"), TickState.Succeeded),
            await WithCron(client, JobPath).MarkAsync(At("00:10"), At("04:10"), default));
        await job.RunAgainAsync(At("01:00"));
        await ExpectAsync(client, "01:00 Succeeded", "01:00 Failed");
        Assert.Equal(new JobPeriod(At("01:00"), At("02:00"), TickState.Failed), (await job.GetStatusAsync()).Periods[0]);
    }

    [Fact]
    public async Task Waiting_tick_can_be_forced_or_marked()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await using var running = await StartAsync(client, Dependent);
        var job = new DistributedJobController(client, JobPath);
        Clock.Set("01:00");
        await WaitsAsync(client, "does not exist");
        await job.RunWithoutDependenciesAsync(At("01:00"));
        await ExpectAsync(client, "01:00 Succeeded");
        Clock.Set("02:00");
        await WaitsAsync(client, "does not exist");
        await job.MarkSucceededAsync(At("02:00"));
        await job.RunAgainAsync(At("01:00"));
        await WaitsAsync(client, "does not exist");
        Assert.Single(Started);
        Assert.Equal([new(At("01:00"), At("03:00"), TickState.Succeeded)], (await job.GetStatusAsync()).Periods);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Rerun_includes_all_dependents_or_changes_nothing(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        var all = Defaults with { MissedTicks = MissedTickPolicy.RunAll };
        await using var a = await RunAsync(client, "extract", "0 * * * *", all);
        await using var b = await RunAsync(client, "report", "0 2,7 * * *", all with { DependsOn = ["extract"] });
        var extract = new DistributedJobController(client, Sibling("extract"));
        string root = Sibling("").TrimEnd('/');
        await using (await RunAsync(client, "mail", "0 6,8 * * *", all with { DependsOn = ["report"] }))
        {
            Clock.Set("08:30");
            await Wait.UntilAsync(() => _runs.Count == 12);
            Assert.Equal(3, (await extract.RunAgainWithDependentsAsync(At("02:00"), root)).Count);
            await Wait.UntilAsync(() => _runs.Count == 15);
            Assert.Single(await extract.RunAgainWithDependentsAsync(At("03:00"), root));
            await Wait.UntilAsync(async () => (await extract.GetResultsAsync()).Count == 10);
        }
        Assert.Equal(["extract 2", "report 2", "mail 6", "extract 3"], _runs.Skip(12));
        await client.SetAclAsync(Sibling("mail"), [new Acl(Permissions.Read, OwnIdentity)]);
        var before = await client.ExistsAsync(Sibling("extract"));
        await Assert.ThrowsAsync<AccessDeniedException>(() => extract.RunAgainWithDependentsAsync(At("02:00"), root));
        Assert.Equal(before, await client.ExistsAsync(Sibling("extract")));
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Applications_take_turns_at_a_slot(ServerKind kind)
    {
        await using var one = await ConnectAsync(kind);
        await using var two = await ConnectAsync(kind);
        await using var three = await ConnectAsync(kind);
        string slots = Sibling("slots");
        var options = Defaults with { Slots = slots, InitialSlots = 0, MissedTicks = MissedTickPolicy.RunAll };
        using var ends = new SemaphoreSlim(0);
        var jobs = await Task.WhenAll(new[] { one, two, three }.Select((client, index) =>
            StartOtherAsync(client, $"{index}", options, (tick, token) =>
            {
                _runs.Enqueue(tick.JobPath);
                return ends.WaitAsync(token);
            })));
        Clock.Set("09:30");
        await TurnsAsync(3);
        await one.SetDataAsync(slots, "1");
        for (int count = 1; count <= 9; count++)
        {
            await Wait.UntilAsync(() => _runs.Count == count);
            await TurnsAsync(2);
            ends.Release();
        }
        Assert.All(_runs.Take(9).Chunk(3), static round => Assert.Distinct(round));
        foreach (var job in jobs)
            await job.DisposeAsync();
        await TurnsAsync(0);

        Task TurnsAsync(int count) =>
            Wait.UntilAsync(async () => (await OptionalRead.ChildrenAsync(one, slots, default)).Count == count + 1);
    }

    [Fact]
    public async Task Deleted_record_is_rebuilt_from_the_kept_results()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var options = Defaults with { MissedTicks = MissedTickPolicy.RunAll, KeptResults = 3 };
        await using (await RunAsync(client, "job", "0 * * * *", options, failsAt: "04:00"))
        {
            Clock.Set("05:30");
            await Wait.UntilAsync(() => _runs.Count == 5);
        }
        await client.DeleteAsync($"{JobPath}/tick-record");
        Assert.Equal(
            [(3, 4, TickState.Succeeded), (4, 5, TickState.Failed), (5, 6, TickState.Succeeded)],
            (await new DistributedJobController(client, JobPath).GetStatusAsync()).Periods
                .Select(static period => (period.From.Hour, period.Until.Hour, period.State)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Record_stays_small(bool alternates)
    {
        var ranges = new TickRanges([]);
        for (int minute = 0; minute < 2000; minute++)
        {
            var state = alternates && minute % 2 == 0 ? TickState.Failed : TickState.Succeeded;
            ranges.Set(new TickRange(At("00:00").AddMinutes(minute), At("00:01").AddMinutes(minute), state));
        }
        byte[] data = (TickRecord.Empty with { Ranges = ranges.Merge() }).ToBytes();
        var record = TickRecord.TryParse(data)!;
        Assert.InRange(data.Length, alternates ? 24_000 : 1, alternates ? 32_000 : 300);
        Assert.Equal(alternates, record.At(At("00:01")) is null);
        Assert.Equal(At("00:00").AddMinutes(2000), record.Ranges[^1].Until);
        Assert.Equal(alternates ? 1000 : 0, record.Forgotten + record.Ranges.Count(static one => one.State == TickState.Failed));
    }

    private static DistributedJobController WithCron(ICoordinationClient client, string path) =>
        new(client, path) { ReadSchedule = Hourly.Read };

    private static async Task RejectsAsync(string reason, Task command) => Assert.Contains(
        reason, (await Assert.ThrowsAsync<InvalidOperationException>(() => command)).Message, StringComparison.Ordinal);

    private Task<Running> RunAsync(
        ICoordinationClient client, string name, string cron, DistributedJobOptions options, string? failsAt = null) =>
        StartOtherAsync(
            client, name, options,
            (tick, _) =>
            {
                _runs.Enqueue($"{name} {tick.Time.Hour}");
                bool fails = failsAt is not null && tick.Time == At(failsAt) && tick.Run == 0;
                return fails ? throw new IOException() : Task.CompletedTask;
            },
            CronSchedule.Parse(cron));
}
