using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Coordination.Protocol;
using static Coordination.Client.Tests.Jobs.ShiftedClock;

namespace Coordination.Client.Tests.Jobs;

/// <summary>The commands of an operator, retries, time limits and dates.</summary>
public sealed class JobOperationTests(Servers servers) : JobTest(servers)
{
    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Paused_job_runs_only_what_is_requested(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        await using var running = await StartAsync(client, Named("a"));
        var job = new DistributedJobController(client, JobPath);
        await job.PauseAsync();
        Clock.Set("03:30");
        // The requested run shows that the instance has planned with the new time.
        var now = await job.RunNowAsync();
        Assert.Equal((now, 1), ((await AttemptAsync(1)).Time, Started.First().Run));
        await ExpectAsync(client, FormattableString.Invariant($"{now:HH:mm} Succeeded"));
        Assert.Single(Started);
        var status = await job.GetStatusAsync();
        Assert.Equal((true, false, At("01:00")), (status.IsPaused, status.IsOverdue, status.Next));

        await job.ResumeAsync();
        await ExpectAsync(client, "01:00-02:00 Skipped", "03:00 Succeeded", FormattableString.Invariant($"{now:HH:mm} Succeeded"));
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Rerun_and_fill_add_results_and_keep_the_schedule(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        await using var running = await StartAsync(
            client, Named("a") with { KeptResults = 1 },
            static (tick, _) => tick.Run == 0 ? throw new IOException() : Task.CompletedTask);
        var job = new DistributedJobController(client, JobPath);
        Clock.Set("01:00");
        await ExpectAsync(client, "01:00 Failed");
        await job.RunAgainAsync(At("01:00"));
        await ExpectAsync(client, "01:00 Failed", "01:00 Succeeded");
        Assert.False((await job.GetStatusAsync()).HasFailed);

        Assert.Equal(At("01:00"), await job.FillAsync(At("2025-12-31 22:30"), At("09:00")));
        var results = await ExpectAsync(
            client, "23:00 Succeeded", "00:00 Succeeded", "01:00 Failed", "01:00 Succeeded", "01:00 Succeeded");
        Assert.Equal([2, 3, 0, 1, 4], results.Select(static result => result.Run));
        Assert.Equal(At("02:00"), (await job.GetStatusAsync()).Next);
        await job.FillAsync(At("00:10"), At("00:20"));
        await Wait.UntilAsync(
            async () => (await job.GetResultsAsync()).Any(static one => one.Message == "the requested range has no tick"));
    }

    [Fact]
    public async Task Cancelled_tick_leaves_the_rest_of_its_range()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await (await StartAsync(client, Named("a"))).DisposeAsync();
        var job = new DistributedJobController(client, JobPath);
        await job.FillAsync(At("2025-12-31 21:00"), At("00:00"));
        await job.CancelAsync(At("2025-12-31 22:00"));
        await job.CancelAsync(At("00:00"));
        await using var running = await StartAsync(client, Named("a"));
        await ExpectAsync(client, "21:00 Succeeded", "23:00 Succeeded");
        Assert.Empty((await job.GetStatusAsync()).Requested);
        // A forged success would start the jobs that depend on this one.
        await Assert.ThrowsAsync<AccessDeniedException>(
            async () => await client.SetDataAsync($"{JobPath}/run-0000000001-2025-12-31T21:00:00.000Z", "{}"));
    }

    [Fact]
    public async Task Whole_second_selects_the_only_tick_in_it()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var job = new DistributedJobController(client, JobPath);
        await (await StartAsync(client, Named("a"))).DisposeAsync();
        var second = At("00:00").AddHours(-1);
        await job.FillAsync(second.AddMilliseconds(100), second.AddMilliseconds(100));
        await job.FillAsync(second.AddMilliseconds(200), second.AddMilliseconds(200));
        var ambiguous = await Assert.ThrowsAsync<InvalidOperationException>(() => job.CancelAsync(second));
        Assert.Contains("has 2 ticks", ambiguous.Message, StringComparison.Ordinal);
        await job.CancelAsync(second.AddMilliseconds(200));
        await job.CancelAsync(second);
        Assert.Empty((await job.GetStatusAsync()).Requested);

        await using var running = await StartAsync(client, Named("a"));
        var now = await job.RunNowAsync();
        await Wait.UntilAsync(async () => (await job.GetResultsAsync()).Count == 1);
        await job.RunAgainAsync(now.AddMilliseconds(-now.Millisecond));
        Assert.Equal(now, (await AttemptAsync(2)).Time);
    }

    [Fact]
    public async Task Single_ticks_warn_once_about_an_ambiguous_schedule()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var log = new RecordedLog();
        var job = new DistributedJob(client, JobPath, CronSchedule.Parse("0 0 9 1 JAN/3 ?"), Named("a") with { Logger = log });
        await job.RunTickAsync(At("00:00"), static (_, _) => Task.CompletedTask);
        await job.RunTickAsync(At("00:00"), static (_, _) => Task.CompletedTask);
        Assert.Single(log.Warnings, static line => line.Contains("Quartz", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Impossible_commands_name_their_cause_and_change_nothing()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var job = new DistributedJobController(client, JobPath);
        await Assert.ThrowsAsync<NoNodeException>(() => job.PauseAsync());
        await client.EnsurePathAsync(JobPath);
        await Assert.ThrowsAsync<InvalidDataException>(() => job.PauseAsync());
        await (await StartAsync(client, Named("a"))).DisposeAsync();
        var before = await client.ExistsAsync(JobPath);
        await RejectsAsync("no result", () => job.RunAgainAsync(At("00:00")));
        await RejectsAsync("ends before", () => job.FillAsync(At("00:20"), At("00:10")));
        await RejectsAsync("has reached only", () => job.FillAsync(At("05:00"), At("06:00")));
        await RejectsAsync("no run to cancel", () => job.CancelAsync());
        Assert.Equal(before, await client.ExistsAsync(JobPath));
        for (int day = 1; day <= 100; day++)
            await job.FillAsync(At("00:00").AddDays(-day), At("00:00"));
        await RejectsAsync("100 requests that have not started; cancel them", () => job.RunNowAsync());
        await job.CancelAsync();
        Assert.Empty((await job.GetStatusAsync()).Requested);
        await job.RunNowAsync();
        Assert.Single((await job.GetStatusAsync()).Requested);

        static async Task RejectsAsync(string cause, Func<Task> command) =>
            Assert.Contains(cause, (await Assert.ThrowsAsync<InvalidOperationException>(command)).Message);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task ACL_of_the_job_guards_an_earlier_control(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        await (await StartAsync(client, Named("a"))).DisposeAsync();
        var job = new DistributedJobController(client, JobPath);
        await job.PauseAsync();
        await client.SetAclAsync(JobPath, [new Acl(Permissions.Read, OwnIdentity)]);
        await Assert.ThrowsAsync<AccessDeniedException>(() => job.ResumeAsync());
        await Assert.ThrowsAsync<AccessDeniedException>(async () => await client.SetDataAsync($"{JobPath}/control", "{}"));
        await Assert.ThrowsAsync<AccessDeniedException>(async () => await client.DeleteAsync($"{JobPath}/control"));
        Assert.True((await job.GetStatusAsync()).IsPaused);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Cancelled_run_fails_without_a_retry(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        await using var running = await StartAsync(client, Named("a") with { Retries = 3, RetryDelay = TimeSpan.Zero }, BlockAsync);
        Clock.Set("01:00");
        await AttemptAsync(1);
        await new DistributedJobController(client, JobPath).CancelAsync(At("01:00"));
        var result = (await ExpectAsync(client, "01:00 Failed"))[0];
        Assert.Equal(("cancelled by an operator", 1), (result.Message, result.Attempts));
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Retries_back_off_and_survive_restarts(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        var options = Named("a") with { Retries = 2, RetryDelay = TimeSpan.FromMinutes(10), MaxTakeovers = 0 };
        var job = new DistributedJobController(client, JobPath);
        await (await StartAsync(client, options)).DisposeAsync();
        foreach (var (now, retryAt, attempts) in new[] { ("01:00", "01:10", 1), ("01:05", "01:10", 1), ("01:15", "01:35", 2) })
        {
            Clock.Set(now);
            await using var running = await StartAsync(client, options, FailAsync);
            await Wait.UntilAsync(async () => (await job.GetStatusAsync()).Running is [{ RetryAt: { } at, Message: "down" }]
                && at >= At(retryAt) && at < At(retryAt).AddMinutes(4));
            await WaitUntilAtRestAsync([Clock]);
            Assert.False(running.Task.IsCompleted);
            Assert.Equal(attempts, Started.Count);
        }
        // Released versions keep only these properties when they write the znode, except the dates, which they may change.
        using var state = System.Text.Json.JsonDocument.Parse((await client.GetDataAsync(JobPath)).Data);
        Assert.Equal(
            "type schedule cursor next running last dates tick claim owner started attempt takeovers takeoverDelay".Split(' '),
            state.RootElement.EnumerateObject().Concat(state.RootElement.GetProperty("running")[0].EnumerateObject())
                .Select(static property => property.Name));
        Clock.Set("01:45");
        await using var last = await StartAsync(client, options, FailAsync);
        Assert.Equal(3, (await ExpectAsync(client, "01:00 Failed"))[0].Attempts);
    }

    [Fact]
    public async Task Tick_that_waits_for_a_retry_can_be_cancelled()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await using var running = await StartAsync(
            client, Named("a") with { Retries = 1, RetryDelay = TimeSpan.FromDays(1) }, FailAsync);
        var job = new DistributedJobController(client, JobPath);
        Clock.Set("01:00");
        await Wait.UntilAsync(async () => (await job.GetStatusAsync()).Running is [{ RetryAt: not null }]);
        await job.CancelAsync();
        await ExpectAsync(client, "01:00 Failed");
        Assert.Single(Started);
    }

    [Fact]
    public async Task Time_limit_fails_each_attempt_and_is_counted()
    {
        var outcomes = new ConcurrentQueue<object?>();
        using var listener = new MeterListener
        {
            InstrumentPublished = static (instrument, listener) =>
            {
                if (instrument.Name == "coordination.client.job.runs")
                    listener.EnableMeasurementEvents(instrument);
            },
        };
        listener.SetMeasurementEventCallback<long>((_, _, tags, _) =>
        {
            if (JobPath.Equals(tags[0].Value))
                outcomes.Enqueue(tags[1].Value);
        });
        listener.Start();
        await using var client = await ConnectAsync(ServerKind.Silo);
        var options = Named("a") with { TimeLimit = TimeSpan.FromMilliseconds(20), Retries = 1, RetryDelay = TimeSpan.Zero };
        await Assert.ThrowsAsync<TimeoutException>(
            () => new DistributedJob(client, JobPath, Hourly, options).RunTickAsync(At("01:00"), BlockAsync));
        var result = (await ExpectAsync(client, "01:00 Failed"))[0];
        Assert.Equal((2, "the time limit of 00:00:00.0200000 is exceeded"), (result.Attempts, result.Message));
        Assert.Equal(["retried", "failed"], outcomes);
    }

    [Fact]
    public async Task Run_that_delays_a_tick_is_logged()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var log = new RecordedLog();
        await using var running = await StartAsync(
            client, Named("a") with { MissedAfter = TimeSpan.FromSeconds(1), Logger = log }, BlockAsync,
            JobSchedule.Every(TimeSpan.FromMilliseconds(10)));
        await Wait.UntilAsync(() => log.Warnings.Any(static line => line.EndsWith("it may hang", StringComparison.Ordinal)));
        // The job's clock is far behind that of the controller.
        var status = await new DistributedJobController(client, JobPath).GetStatusAsync();
        Assert.Equal((true, false), (status.IsHanging, status.IsOverdue));
    }

    [Fact]
    public async Task Ticks_lie_between_the_dates()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var options = Named("a") with { StartAt = At("02:00"), EndAt = At("03:00"), MissedTicks = MissedTickPolicy.RunAll };
        await using (await StartAsync(client, options))
        {
            Clock.Set("05:30");
            await ExpectAsync(client, "02:00 Succeeded", "03:00 Succeeded");
        }
        Assert.Null((await new DistributedJobController(client, JobPath).GetStatusAsync()).Next);
        Assert.False(await new DistributedJob(client, JobPath, Hourly, options).RunTickAsync(At("04:00"), BlockAsync));
        var log = new RecordedLog();
        await using (await StartAsync(client, options with { Logger = log }))
            await Wait.UntilAsync(() => log.Warnings.Any(static line => line.EndsWith("no future tick", StringComparison.Ordinal)));
        await using var extended = await StartAsync(client, options with { EndAt = At("06:59") });
        await Wait.UntilAsync(async () => (await new DistributedJobController(client, JobPath).GetStatusAsync()).Next is not null);
        Clock.Set("06:00");
        await ExpectAsync(client, "02:00 Succeeded", "03:00 Succeeded", "06:00 Succeeded");
    }

    [Fact]
    public async Task Calls_of_another_scheduler_obey_a_pause_and_drop_requests()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var (job, controller) =
            (new DistributedJob(client, JobPath, Hourly, Named("a")), new DistributedJobController(client, JobPath));
        Assert.True(await job.RunTickAsync(At("00:00"), static (_, _) => Task.CompletedTask));
        await controller.PauseAsync();
        await controller.RunAgainAsync(At("00:00"));
        Assert.False(await job.RunTickAsync(At("01:00"), BlockAsync));
        await job.RunNowAsync(static (_, _) => Task.CompletedTask);
        Assert.Equal(
            [(JobOutcome.Succeeded, 0), (JobOutcome.Skipped, 1), (JobOutcome.Succeeded, 2L)],
            (await job.GetResultsAsync()).Select(static result => (result.Outcome, result.Run)));
    }

    private static Task FailAsync(JobTick tick, CancellationToken cancellationToken) => throw new IOException("down");
}
