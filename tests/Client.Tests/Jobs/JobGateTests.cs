using Coordination.Client.Recipes;
using static Coordination.Client.Tests.Jobs.ShiftedClock;

namespace Coordination.Client.Tests.Jobs;

/// <summary>Dependencies and slots.</summary>
public sealed class JobGateTests(Servers servers) : JobTest(servers)
{
    private DistributedJobOptions Dependent => Named("a") with { DependsOn = ["other"] };

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Tick_waits_for_its_dependency_and_is_not_missed(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        var end = new TaskCompletionSource();
        await using var other = await StartOtherAsync(client, "other", Named("b"), (_, token) => end.Task.WaitAsync(token));
        await using var running = await StartAsync(client, Dependent with { MissedTicks = MissedTickPolicy.Skip });
        Clock.Set("01:00");
        await WaitsAsync(client, $"tick 2026-01-01 01:00:00Z of {Sibling("other")}");
        Clock.Set("01:50");
        await WaitUntilAtRestAsync([Clock]);
        Assert.False(running.Task.IsCompleted);
        Assert.Empty(Started);
        end.SetResult();
        await ExpectAsync(client, "01:00 Succeeded");
        Assert.Empty((await new DistributedJobController(client, JobPath).GetStatusAsync()).Waiting);
    }

    [Fact]
    public async Task Failed_dependency_needs_a_rerun_before_the_next_tick()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await using var other = await StartOtherAsync(
            client, "other", Named("b"), static (tick, _) => tick.Run == 0 ? throw new IOException() : Task.CompletedTask);
        await using var running = await StartAsync(client, Dependent);
        Clock.Set("01:00");
        await WaitsAsync(client, "01:00:00Z of", "which has failed");
        await new DistributedJobController(client, Sibling("other")).RunAgainAsync(At("01:00"));
        await ExpectAsync(client, "01:00 Succeeded");
        Clock.Set("02:00");
        await WaitsAsync(client, "02:00:00Z of", "which has failed");
        Clock.Set("03:00");
        Assert.StartsWith("it waited for the tick", (await ExpectAsync(client, "01:00 Succeeded", "02:00 Skipped"))[1].Message);
        await WaitsAsync(client, "03:00:00Z of", "which has failed");
        var job = new DistributedJobController(client, JobPath);
        await job.PauseAsync();
        Assert.Empty((await job.GetStatusAsync()).Waiting);
        await job.ResumeAsync();
        await WaitsAsync(client, "03:00:00Z of", "which has failed");
        await job.CancelAsync();
        await ExpectAsync(client, "01:00 Succeeded", "02:00 Skipped", "03:00 Skipped");
        Assert.Single(Started);
    }

    [Fact]
    public async Task Filled_tick_needs_the_same_tick_of_its_dependency()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await using var other = await StartOtherAsync(client, "other", Named("b"));
        await using var running = await StartAsync(client, Dependent);
        var dependency = new DistributedJobController(client, Sibling("other"));
        await dependency.FillAsync(At("2025-12-31 22:00"), At("2025-12-31 22:00"));
        await new DistributedJobController(client, JobPath).FillAsync(At("2025-12-31 22:00"), At("00:00"));
        await WaitsAsync(client, "has no result for its last tick up to 2025-12-31 23:00:00Z");
        await ExpectAsync(client, "22:00 Succeeded");
        await dependency.FillAsync(At("2025-12-31 23:00"), At("00:00"));
        await ExpectAsync(client, "22:00 Succeeded", "23:00 Succeeded", "00:00 Succeeded");
    }

    [Fact]
    public async Task Met_dependency_stays_met_after_its_result_is_deleted()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var end = new TaskCompletionSource();
        await using var fast = await StartOtherAsync(client, "fast", Named("b") with { KeptResults = 1 });
        await using var slow = await StartOtherAsync(client, "slow", Named("b"), (_, token) => end.Task.WaitAsync(token));
        await using var running = await StartAsync(client, Named("a") with { DependsOn = ["fast", "slow"] });
        Clock.Set("01:00");
        await WaitsAsync(client, Sibling("slow"));
        Clock.Set("02:00");
        await Wait.UntilAsync(async () => await client.ExistsAsync($"{Sibling("fast")}/result-2026-01-01T01:00:00.000Z") is null);
        end.SetResult();
        await ExpectAsync(client, "01:00 Succeeded", "02:00 Succeeded");
    }

    [Fact]
    public async Task Missing_job_and_cycle_are_reported()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var log = new RecordedLog();
        var options = Dependent with { Logger = log, MissedTicks = MissedTickPolicy.RunAll };
        await using var running = await StartAsync(client, options);
        Clock.Set("01:00");
        await WaitsAsync(client, $"the job {Sibling("other")}, which does not exist");
        await Wait.UntilAsync(() => log.Warnings.Count == 1);
        var earlier = new ShiftedClock("00:30");
        await using var other = await StartOtherAsync(
            client, "other", options with { DependsOn = ["job"], TimeProvider = earlier });
        earlier.Set("01:00");
        await WaitsAsync(client, $"cycle of dependencies: {JobPath} -> {Sibling("other")} -> {JobPath}");
        Assert.Throws<ArgumentException>(() => new DistributedJob(client, JobPath, Hourly, new() { DependsOn = ["job"] }));
    }

    [Fact]
    public async Task Frequent_job_is_overdue_while_it_needs_an_operator()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await using var running = await StartAsync(
            client, Dependent with { TimeProvider = TimeProvider.System }, schedule: JobSchedule.Every(TimeSpan.FromSeconds(1)));
        await Wait.UntilAsync(async () => await new DistributedJobController(client, JobPath).GetStatusAsync() is var status
            && status.IsOverdue && status.Next > DateTimeOffset.UtcNow.AddSeconds(-30));
    }

    [Fact]
    public async Task Instances_with_different_dependencies_come_to_rest()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await using var a = await StartAsync(client, Dependent);
        var clockOfB = new ShiftedClock("00:30");
        await using var b = await StartAsync(client, Named("b") with { DependsOn = ["third"], TimeProvider = clockOfB });
        Clock.Set("01:00");
        clockOfB.Set("01:00");
        await WaitsAsync(client, "does not exist");
        await WaitUntilAtRestAsync([Clock, clockOfB]);
        Assert.InRange((await client.GetDataAsync(JobPath)).Version, 2, 4);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Jobs_share_slots_whose_number_changes(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        await using var second = await ConnectAsync(kind);
        string slots = Sibling("slots");
        var options = Named("a") with { Slots = slots, InitialSlots = 2 };
        using var ends = new SemaphoreSlim(0);
        ShiftedClock[] clocks = [.. Enumerable.Range(0, 6).Select(static _ => new ShiftedClock("00:30"))];
        var jobs = await Task.WhenAll(clocks.Select((clock, number) => StartOtherAsync(
            number % 2 == 0 ? client : second, $"{number}", options with { TimeProvider = clock }, (tick, token) =>
            {
                Started.Enqueue(tick);
                return ends.WaitAsync(token);
            })));
        foreach (var clock in clocks.Append(Clock))
            clock.Set("01:00");
        await StartsAsync(2);
        await client.SetDataAsync(slots, "\uFEFF3\r\n");
        await StartsAsync(3);
        await client.SetDataAsync(slots, "1");
        ends.Release(2);
        await Wait.UntilAsync(async () => (await client.GetChildrenAsync($"{slots}/leases")).Names.Count == 1);
        await StartsAsync(3);
        await client.SetDataAsync(slots, "many");
        await using var last = await StartAsync(client, options);
        await new DistributedJobController(client, JobPath).RunNowAsync();
        await WaitsAsync(client, $"a slot of {slots}");
        await client.SetDataAsync(slots, "1");
        ends.Release(4);
        await StartsAsync(7);
        foreach (var job in jobs)
            await job.DisposeAsync();

        async Task StartsAsync(int count)
        {
            await AttemptAsync(count);
            // The events of all earlier writes arrive before these responses.
            await client.SyncAsync(slots);
            await second.SyncAsync(slots);
            await WaitUntilAtRestAsync(clocks.Where((_, number) => Started.All(tick => tick.JobPath != Sibling($"{number}"))));
            Assert.Equal(count, Started.Count);
        }
    }
}
