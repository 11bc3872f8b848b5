using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using static Coordination.Client.Tests.Jobs.ShiftedClock;

namespace Coordination.Client.Tests.Jobs;

/// <summary>Which ticks a job runs.</summary>
public sealed class JobPolicyTests(Servers servers) : JobTest(servers)
{
    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    [InlineData(ServerKind.Grains)]
    public async Task Each_tick_runs_once_among_three_instances(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        await using var other = await ConnectAsync(kind);
        await using var a = await StartAsync(client, Named("a"));
        await using var b = await StartAsync(other, Named("b"));
        await using var c = await StartAsync(other, Named("c"));
        var expected = new List<string>();
        IReadOnlyList<JobResult> results = [];
        for (int hour = 1; hour <= 6; hour++)
        {
            Clock.Set($"0{hour}:00");
            expected.Add($"0{hour}:00 Succeeded");
            results = await ExpectAsync(client, [.. expected]);
        }
        Assert.Equal(
            results.Select(static result => (result.Tick, result.FencingToken, 1)),
            Started.Select(static tick => (tick.Time, tick.FencingToken, tick.Attempt)));
        Assert.Equal(
            results.Select(static result => result.FencingToken).Distinct().Order(), Started.Select(tick => tick.FencingToken));
    }

    [Theory]
    [InlineData(MissedTickPolicy.RunLatest, "03:30", "01:00-02:00 Skipped", "03:00 Succeeded")]
    [InlineData(MissedTickPolicy.RunLatest, "01:30", "01:00 Succeeded")]
    [InlineData(MissedTickPolicy.RunAll, "03:30", "01:00 Succeeded", "02:00 Succeeded", "03:00 Succeeded")]
    [InlineData(MissedTickPolicy.Skip, "03:30", "01:00-03:00 Skipped")]
    [InlineData(MissedTickPolicy.Skip, "03:00:01", "01:00-02:00 Skipped", "03:00 Succeeded")]
    public async Task Ticks_without_an_instance_follow_the_policy(MissedTickPolicy policy, string restart, params string[] results)
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var options = Named("a") with { MissedTicks = policy };
        await (await StartAsync(client, options)).DisposeAsync();
        Clock.Set(restart);
        await using var running = await StartAsync(client, options);
        await ExpectAsync(client, results);
        Assert.Equal(results.Count(static result => result.EndsWith("Succeeded", StringComparison.Ordinal)), Started.Count);
    }

    [Theory]
    [InlineData(OverlapPolicy.Wait, 1, "01:00 Succeeded", "02:00 Succeeded", "03:00 Succeeded")]
    [InlineData(OverlapPolicy.Skip, 1, "01:00 Succeeded", "02:00-03:00 Skipped")]
    [InlineData(OverlapPolicy.Allow, 3, "01:00 Succeeded", "02:00 Succeeded", "03:00 Succeeded")]
    public async Task Ticks_during_a_run_follow_the_policy(OverlapPolicy policy, int parallel, params string[] results)
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var end = new TaskCompletionSource();
        var options = Named("a") with { Overlap = policy, MissedTicks = MissedTickPolicy.RunAll };
        await using var a = await StartAsync(client, options, (_, token) => end.Task.WaitAsync(token));
        await using var b = await StartAsync(client, options with { InstanceName = "b" }, (_, token) => end.Task.WaitAsync(token));
        Clock.Set("01:00");
        await AttemptAsync(1);
        Clock.Set("03:00");
        await AttemptAsync(parallel);
        await Wait.AssertPendingAsync(a.Task, b.Task);
        Assert.Equal(parallel, Started.Count);
        end.SetResult();
        await ExpectAsync(client, results);
    }

    [Fact]
    public async Task Instance_with_a_slow_clock_repeats_no_tick()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var (slowClock, log) = (new ShiftedClock("00:10"), new RecordedLog());
        var fast = await StartAsync(client, Named("fast"));
        await using var slow = await StartAsync(client, Named("slow") with { TimeProvider = slowClock, Logger = log });
        Clock.Set("01:00");
        await ExpectAsync(client, "01:00 Succeeded");
        Clock.Set("02:00");
        await ExpectAsync(client, "01:00 Succeeded", "02:00 Succeeded");
        await fast.DisposeAsync();
        slowClock.Set("01:00");
        await Wait.UntilAsync(
            () => log.Warnings.Any(static warning => warning.Contains("but it is 2026-01-01 01:0", StringComparison.Ordinal)));
        slowClock.Set("03:00");
        var results = await ExpectAsync(client, "01:00 Succeeded", "02:00 Succeeded", "03:00 Succeeded");
        Assert.Equal(["fast", "fast", "slow"], results.Select(static result => result.Owner));
        Assert.Equal(3, Started.Count);
    }

    [Theory]
    [InlineData("2026-03-28", "2026-03-30", "01:30 Succeeded", "01:00 Succeeded", "00:30 Succeeded")]
    [InlineData("2026-10-24", "2026-10-26", "00:30 Succeeded", "00:30 Succeeded", "01:30 Succeeded")]
    public async Task Daily_job_runs_once_a_day_across_daylight_saving(string first, string last, params string[] results)
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        Clock.Set($"{first} 00:00");
        var schedule = CronSchedule.Parse("30 2 * * *", CronSchedule.FindTimeZone("Europe/Berlin"));
        await using var running = await StartAsync(
            client, Named("a") with { MissedTicks = MissedTickPolicy.RunAll }, null, schedule);
        Clock.Set($"{last} 12:00");
        await ExpectAsync(client, results);
    }

    [Fact]
    public async Task Changed_schedule_has_no_ticks_in_the_past()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var options = Named("a") with { MissedTicks = MissedTickPolicy.RunAll };
        await (await StartAsync(client, options, null, CronSchedule.Parse("@yearly"))).DisposeAsync();
        Clock.Set("05:30");
        await using var running = await StartAsync(client, options);
        Clock.Set("06:00");
        await ExpectAsync(client, "06:00 Succeeded");
    }

    [Theory]
    [InlineData("0 * * * *", "CRON_TZ=Etc/UTC 0 * * * *")]
    [InlineData("@every 1h", "quartz: 0 0 * * * ?")]
    [InlineData("TZ=Asia/Tokyo spring: @hourly", "@every 60m")]
    public async Task Another_spelling_of_the_schedule_drops_no_tick(string before, string after)
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var options = Named("a") with { MissedTicks = MissedTickPolicy.RunAll };
        await (await StartAsync(client, options, null, CronSchedule.Parse(before))).DisposeAsync();
        Clock.Set("02:30");
        await using var running = await StartAsync(client, options, null, CronSchedule.Parse(after));
        await ExpectAsync(client, "01:00 Succeeded", "02:00 Succeeded");
    }

    [Fact]
    public async Task Last_write_of_an_old_instance_drops_no_tick_of_the_new_schedule()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var options = Named("a") with { MissedTicks = MissedTickPolicy.RunAll };
        var schedule = CronSchedule.Parse("30 * * * *");
        var end = new TaskCompletionSource();
        await using (await StartAsync(client, options, (_, token) => end.Task.WaitAsync(token)))
        {
            Clock.Set("01:00");
            await AttemptAsync(1);
            await (await StartAsync(client, options, null, schedule)).DisposeAsync();
            end.SetResult();
            await ExpectAsync(client, "01:00 Succeeded");
        }
        Assert.Equal(At("01:30"), JobState.TryParse((await client.GetDataAsync(JobPath)).Data.Span)!.Next);
        Clock.Set("01:45");
        await using var running = await StartAsync(client, options, null, schedule);
        await ExpectAsync(client, "01:00 Succeeded", "01:30 Succeeded");
    }

    [Fact]
    public async Task Call_records_the_ticks_that_it_passes_over()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var job = new DistributedJob(client, JobPath, Hourly);
        Assert.True(await job.RunTickAsync(At("01:00"), static (_, _) => Task.CompletedTask));
        Assert.True(await job.RunTickAsync(At("04:00"), static (_, _) => Task.CompletedTask));
        Assert.False(await job.RunTickAsync(At("02:00"), BlockAsync));
        // The past ticks of another schedule were never due.
        var changed = new DistributedJob(client, JobPath, CronSchedule.Parse("30 * * * *"));
        Assert.True(await changed.RunTickAsync(At("07:30"), static (_, _) => Task.CompletedTask));
        await ExpectAsync(client, "01:00 Succeeded", "02:00-03:00 Skipped", "04:00 Succeeded", "07:30 Succeeded");
    }

    [Fact]
    public async Task Failure_is_recorded_and_old_results_are_deleted()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var log = new RecordedLog();
        var options = Named("a") with { KeptResults = 2, MissedTicks = MissedTickPolicy.RunAll, Logger = log };
        // The limit of the message is in the middle of a character.
        string message = "x" + string.Concat(Enumerable.Repeat("😀", 1000));
        await using (await StartAsync(client, options, (_, _) => throw new InvalidOperationException(message)))
        {
            Clock.Set("04:30");
            await Wait.UntilAsync(async () => await client.ExistsAsync($"{JobPath}/result-2026-01-01T04:00:00.000Z") is not null);
        }
        var results = await ExpectAsync(client, "03:00 Failed", "04:00 Failed");
        Assert.StartsWith(message[..499], results[1].Message, StringComparison.Ordinal);
        // The record, two results, and their copies.
        Assert.Equal((4, 4, 5), (Started.Count, log.Warnings.Count, (await client.GetChildrenAsync(JobPath)).Names.Count));
    }

    [Fact]
    public async Task Ten_failures_outlast_any_number_of_successes()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var job = new DistributedJob(client, JobPath, Hourly, new() { TimeProvider = Clock });
        var first = At("00:00").AddDays(-3);
        for (int hour = 0; hour < 12; hour++)
        {
            await Assert.ThrowsAsync<IOException>(
                () => job.RunTickAsync(first.AddHours(hour), static (_, _) => throw new IOException()));
        }
        for (int hour = 12; hour < 40; hour++)
            await job.RunTickAsync(first.AddHours(hour), static (_, _) => Task.CompletedTask);

        var hours = (await job.GetResultsAsync()).Select(result => (result.Tick - first).TotalHours);

        Assert.Equal([.. Enumerable.Range(2, 10), .. Enumerable.Range(30, 10)], hours.Select(static hour => (int)hour));
    }

    [Fact]
    public async Task Znode_with_other_data_is_not_overwritten()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        string path = NewPath();
        await client.CreateAsync(path, """{"type":"mine"}""");
        await Assert.ThrowsAsync<InvalidDataException>(
            () => new DistributedJob(client, path, Hourly).RunAsync(BlockAsync, default));
        await Assert.ThrowsAsync<InvalidDataException>(
            () => new PartitionGroup(client, path, 1).RunAsync(static (_, _) => Task.CompletedTask, default));
        var znode = await client.GetDataAsync(path);
        Assert.Equal((0, 0), (znode.Version, znode.Stat.Cversion));
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Late_calls_for_one_tick_run_it_once(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        var job = new DistributedJob(client, JobPath, Hourly);
        bool[] ran = await Task.WhenAll(
            Enumerable.Range(0, 5).Select(late => job.RunTickAsync(At("01:00").AddMinutes(late), static (_, _) => Task.Delay(10))));
        Assert.Single(ran, static isOwner => isOwner);
        await Assert.ThrowsAsync<TimeoutException>(
            () => job.RunTickAsync(At("02:00"), static (_, _) => throw new TimeoutException()));
        Assert.False(await job.RunTickAsync(At("02:59"), BlockAsync));
        await ExpectAsync(client, "01:00 Succeeded", "02:00 Failed");
    }
}
