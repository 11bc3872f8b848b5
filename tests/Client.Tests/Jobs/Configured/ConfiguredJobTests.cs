using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using static Coordination.Client.Tests.Jobs.ShiftedClock;

namespace Coordination.Client.Tests.Jobs.Configured;

/// <summary>Jobs that znodes define while their hosts run, and the limit of a host's running jobs.</summary>
public sealed class ConfiguredJobTests(Servers servers) : ConfiguredJobTest(servers)
{
    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.Grains)]
    public async Task Znodes_add_change_and_remove_a_job_while_its_work_finishes(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        using var one = await StartHostAsync(client);
        using var two = await StartHostAsync(client);
        await SetAsync(client, "job/table", "orders");
        await SetAsync(client, "job/cron", "0 * * * *");
        await NextTickAsync(client, "job", "01:00");
        Clock.Set("01:00");
        var first = await NextAsync();
        await SetAsync(client, "job/table", "clicks");
        await SetAsync(client, "job/cron", "30 * * * *");
        await NextTickAsync(client, "job", "01:30");
        Assert.Equal(("job", "orders"), (first.Job.Name, first.Job.Settings["Table"]));
        first.End.SetException(new IOException("down"));
        Assert.Equal("down", (await ExpectAsync(client, "01:00 Failed"))[0].Message);

        Clock.Set("01:30");
        var second = await NextAsync();
        Assert.Equal("clicks", second.Job.Settings["Table"]);
        await client.DeleteRecursiveAsync($"{Settings}/jobs/job");
        await NextTickAsync(client, "job", null);
        second.End.SetResult();
        await ExpectAsync(client, "01:00 Failed", "01:30 Succeeded");
        await NextTickAsync(client, "job", null);
        Assert.False((await new DistributedJobController(client, JobPath).GetStatusAsync()).NeedsAttention);

        Clock.Set("05:00");
        await SetAsync(client, "job/cron", "30 * * * *");
        await NextTickAsync(client, "job", "05:30");
        Assert.Equal(0, Calls.Reader.Count);
        await Task.WhenAll(one.StopAsync(), two.StopAsync());
    }

    [Fact]
    public async Task Entry_that_returns_during_its_run_loses_no_later_tick()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var defaults = new DistributedJobOptions { MissedTicks = MissedTickPolicy.RunAll };
        using var one = await StartHostAsync(client, defaults);
        await AddAsync(client, "job", "01:00");
        Clock.Set("01:00");
        var first = await NextAsync();
        await RemoveAsync(client, "job");
        Clock.Set("02:30");
        await AddAsync(client, "job", "03:00");
        using var two = await StartHostAsync(client, defaults);
        Clock.Set("04:30");
        first.End.SetResult();
        (await NextAsync()).End.SetResult();
        (await NextAsync()).End.SetResult();
        await ExpectAsync(client, "01:00 Succeeded", "03:00 Succeeded", "04:00 Succeeded");
        Assert.Contains("02:00:00Z until 2026-01-01 03:00:00Z, because the job was removed", DroppedWarning());
        await Task.WhenAll(one.StopAsync(), two.StopAsync());
    }

    [Theory]
    [InlineData("retry")]
    [InlineData("retry of a rerun")]
    [InlineData("takeover")]
    public async Task Open_tick_of_a_removed_job_raises_no_alert_and_can_be_cancelled(string awaited)
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        using var host = await StartHostAsync(client, new() { Retries = 1, RetryDelay = TimeSpan.FromMinutes(30) });
        var job = new DistributedJobController(client, JobPath);
        await AddAsync(client, "job", "01:00");
        Clock.Set("01:00");
        string[] earlier = awaited == "retry of a rerun" ? ["01:00 Succeeded"] : [];
        if (earlier.Length > 0)
        {
            (await NextAsync()).End.SetResult();
            await ExpectAsync(client, earlier);
            await job.RunAgainAsync(At("01:00"));
        }
        var call = await NextAsync();
        await RemoveAsync(client, "job");
        if (awaited == "takeover")
            await client.DeleteAsync(call.Tick.Path);
        call.End.SetException(new IOException("down"));
        await Wait.UntilAsync(async () => (await job.GetStatusAsync()).Running is [{ Owner: null }]);
        await host.StopAsync();
        var snapshot = await new JobZnodes(client, JobPath).ReadAsync(null, default);
        Assert.False(JobEvaluator.StatusOf(JobPath, snapshot!, DateTimeOffset.UtcNow.AddDays(1)).NeedsAttention);

        await using var dependent = await StartOtherAsync(
            client, "report", Named("other") with { DependsOn = ["job"] }, null, CronSchedule.Parse("20 * * * *"));
        Clock.Set("01:20");
        var report = new DistributedJobController(client, Sibling("report"));
        await Wait.UntilAsync(async () => (await report.GetStatusAsync()).Waits is [{ IsStuck: true }]);

        await job.CancelAsync();
        await ExpectAsync(client, [.. earlier, "01:00 Failed"]);
        Assert.True(await job.GetStatusAsync() is { NeedsAttention: false, Running: [], Periods: [{ State: TickState.Failed }] });
        await job.MarkSucceededAsync(At("01:00"));
        await Wait.UntilAsync(async () => (await report.GetStatusAsync()).Last is { Outcome: JobOutcome.Succeeded });
    }

    [Fact]
    public async Task Removed_job_takes_no_request()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await using var extract = await StartOtherAsync(client, "extract", Named("other"));
        using var host = await StartHostAsync(client, new() { DependsOn = ["extract"] });
        await AddAsync(client, "job", "01:00");
        Clock.Set("01:00");
        (await NextAsync()).End.SetResult();
        await ExpectAsync(client, "01:00 Succeeded");
        await RemoveAsync(client, "job");
        var (job, tick) = (new DistributedJobController(client, JobPath), At("01:00"));
        Func<Task>[] commands =
        [
            () => job.RunNowAsync(), () => job.RunAgainAsync(tick), () => job.FillAsync(tick, tick),
            () => job.RunWithoutDependenciesAsync(tick),
        ];
        foreach (var command in commands)
            Assert.Contains("was removed", (await Assert.ThrowsAsync<InvalidOperationException>(command)).Message);
        var source = new DistributedJobController(client, Sibling("extract"));
        Assert.Single(await source.RunAgainWithDependentsAsync(tick, Sibling("").TrimEnd('/')));
        await host.StopAsync();
    }

    [Fact]
    public async Task Removal_of_an_entry_that_was_never_valid_ends_only_its_own_job()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await (await StartAsync(client, Named("earlier"))).DisposeAsync();
        await SetAsync(client, "job/cron", "oops");
        await SetAsync(client, "fixed/cron", "@daily");
        using var host = await StartHostAsync(client);
        await Wait.UntilAsync(() => Log.Warnings.Count == 2);
        await NextTickAsync(client, "fixed", "2027-01-01");
        await client.DeleteRecursiveAsync($"{Settings}/jobs/fixed");
        await RemoveAsync(client, "job");
        await host.StopAsync();
        await NextTickAsync(client, "fixed", "2027-01-01");
    }

    [Fact]
    public async Task Tick_that_a_new_schedule_drops_isLogged_once()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await (await StartAsync(client, Named("earlier"))).DisposeAsync();
        Clock.Set("01:10");
        await SetAsync(client, "job/cron", "CRON_TZ=Asia/Tokyo 30 * * * *");
        await SetAsync(client, "job/timeZone", "Asia/Tokyo");
        using var host = await StartHostAsync(client);
        await NextTickAsync(client, "job", "01:30");
        Clock.Set("01:30");
        (await NextAsync()).End.SetResult();
        await ExpectAsync(client, "01:30 Succeeded");
        await host.StopAsync();
        Assert.Contains("01:00:00Z until 2026-01-01 01:30:00Z, because the schedule has changed", DroppedWarning());
    }

    [Theory]
    [InlineData("job/cron", "daily", "'daily' is not a cron expression")]
    [InlineData("job/timeLimit", "30", "timeLimit is '30': it needs a duration")]
    [InlineData("job/retries", "-1", "retries is '-1'")]
    [InlineData("job/overlap", "1", "it needs one of Wait, Skip, Allow")]
    [InlineData("job/dependsOn/0", "job", "depends on itself")]
    [InlineData("other/table", "orders", "Cron is missing")]
    [InlineData("team:x/cron", "@daily", "'team:x' has a Cron, but the name of a job must not contain a colon")]
    [InlineData("job/timeZone", "Asia/Tokyo", "begin Cron with CRON_TZ=Asia/Tokyo")]
    [InlineData("fixed/cron", "@daily", "another job has the path")]
    [InlineData("fixed/enabled", "false", "another job has the path")]
    [InlineData("foreign/cron", "@daily", "foreign cannot run")]
    public async Task Invalid_entry_is_reported_and_stops_no_job(string key, string value, string message)
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await SetAsync(client, "job/cron", "@hourly");
        using var host = await StartHostAsync(client);
        await NextTickAsync(client, "job", "01:00");
        await client.CreateAsync(Sibling("foreign"), "something else");
        Assert.Empty(Log.Warnings);
        await SetAsync(client, key, value);
        await Wait.UntilAsync(() => Log.Warnings.Any(line => line.Contains(message, StringComparison.Ordinal)));
        Clock.Set("01:00");
        (await NextAsync()).End.SetResult();
        await ExpectAsync(client, "01:00 Succeeded");
        await host.StopAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Limit_leaves_ticks_to_other_hosts_and_misses_none(bool hasSlots)
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        string[] names = ["a", "b", "c", "d", "e"];
        var defaults = new DistributedJobOptions { MissedTicks = MissedTickPolicy.Skip, InitialSlots = 3 };
        defaults = defaults with { Slots = hasSlots ? NewPath() : null };
        using var one = await StartHostAsync(client, defaults, limit: 2);
        foreach (string name in names)
            await AddAsync(client, name, "01:00");
        Clock.Set("01:00");
        var running = new Queue<Call>([await NextAsync(), await NextAsync()]);
        foreach (string name in names.Except(running.Select(static call => call.Job.Name)))
        {
            var job = new DistributedJobController(client, Sibling(name));
            await Wait.UntilAsync(async () =>
                (await job.GetStatusAsync()).Waiting is [var wait] && wait.Reason == RunLimit.Reached.Reason);
        }
        Clock.Set("01:30");
        using var two = await StartHostAsync(client, defaults, limit: 1);
        for (int started = 2; started < names.Length; started++)
        {
            running.Enqueue(await NextAsync());
            await Wait.AssertPendingAsync(Calls.Reader.WaitToReadAsync().AsTask());
            running.Dequeue().End.SetResult();
        }
        running.ToList().ForEach(static call => call.End.SetResult());
        await Task.WhenAll(one.StopAsync(), two.StopAsync());
    }

    private string DroppedWarning() => Assert.Single(Log.Warnings, static line => line.Contains("dropped"));
}
