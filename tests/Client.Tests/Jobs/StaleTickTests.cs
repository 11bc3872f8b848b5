using System.Text.Json.Nodes;
using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Coordination.Client.Tests.Recipes.Errors;
using Coordination.Client.Tests.Sessions;
using static Coordination.Client.Tests.Jobs.ShiftedClock;

namespace Coordination.Client.Tests.Jobs;

/// <summary>Which late ticks run after new dates, a pause, or a time without an instance.</summary>
public sealed class StaleTickTests(Servers servers) : JobTest(servers)
{
    private DistributedJobOptions All => Named("a") with { MissedTicks = MissedTickPolicy.RunAll };

    private DistributedJobOptions WithoutSlot =>
        Named("a") with { MissedTicks = MissedTickPolicy.Skip, Slots = Sibling("slots"), InitialSlots = 0 };

    [Theory]
    [InlineData(MissedTickPolicy.RunAll, "01:00 Succeeded", "02:00 Succeeded", "06:00 Succeeded")]
    [InlineData(MissedTickPolicy.RunLatest, "01:00 Skipped", "02:00 Succeeded", "06:00 Succeeded")]
    public async Task Later_end_keeps_only_the_ticks_that_were_due(MissedTickPolicy policy, params string[] results)
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var options = Named("a") with { MissedTicks = policy };
        await (await StartAsync(client, options with { EndAt = At("02:30") })).DisposeAsync();
        Clock.Set("05:30");
        await using var extended = await StartAsync(client, options);
        await ExpectAsync(client, results[..2]);
        Clock.Set("06:00");
        await ExpectAsync(client, results);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Earlier_start_runs_no_past_tick(bool isReleased)
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await (await StartAsync(client, All with { StartAt = At("20:00") })).DisposeAsync();
        if (isReleased)
        {
            var state = JsonNode.Parse((await client.GetDataAsync(JobPath)).Text)!.AsObject();
            Assert.True(state.Remove("dates"));
            await client.SetDataAsync(JobPath, state.ToJsonString());
        }
        Clock.Set("03:30");
        await using var running = await StartAsync(client, All);
        await NextTickAsync(client, "04:00");
        Assert.Empty(Started);
        await new DistributedJobController(client, JobPath).FillAsync(At("02:00"), At("02:00"));
        await ExpectAsync(client, "02:00 Succeeded");
    }

    [Fact]
    public async Task Run_that_outlasts_its_dates_keeps_the_new_next_tick()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var end = new TaskCompletionSource();
        await using var old = await StartAsync(client, All with { EndAt = At("01:30") }, (_, token) => end.Task.WaitAsync(token));
        Clock.Set("01:00");
        await AttemptAsync(1);
        await using (await StartAsync(client, All))
        {
            await NextTickAsync(client, "02:00");
            end.SetResult();
            await ExpectAsync(client, "01:00 Succeeded");
        }
        await NextTickAsync(client, "02:00");
    }

    [Theory]
    [InlineData(true, "01:00 Skipped")]
    [InlineData(false, "01:00 Succeeded")]
    public async Task Resume_ends_a_wait_only_after_a_pause(bool pauses, string result)
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await using var running = await StartWaitingAsync(client);
        var job = new DistributedJobController(client, JobPath);
        if (pauses)
            await job.PauseAsync();
        Clock.Set("01:50");
        await job.ResumeAsync();
        await client.SetDataAsync(Sibling("slots"), "1");
        await ExpectAsync(client, result);
        await Wait.UntilAsync(async () => await CountWaitersAsync(client) == 0);
    }

    [Theory]
    [InlineData(ServerKind.Silo, "01:50", "01:00 Skipped")]
    [InlineData(ServerKind.Silo, "01:00:01", "01:00 Succeeded")]
    [InlineData(ServerKind.ZooKeeper, "01:50", "01:00 Skipped")]
    public async Task Wait_ends_with_the_last_instance(ServerKind kind, string restart, string result)
    {
        await using var client = await ConnectAsync(kind);
        await (await StartWaitingAsync(client)).DisposeAsync();
        await client.SetDataAsync(Sibling("slots"), "1");
        Clock.Set(restart);
        await using var restarted = await StartAsync(client, WithoutSlot);
        await ExpectAsync(client, result);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Wait_continues_through_a_rolling_restart(ServerKind kind)
    {
        await using var one = await ConnectAsync(kind);
        await using var two = await ConnectAsync(kind);
        var old = await StartWaitingAsync(one);
        Clock.Set("01:50");
        await using var next = await StartAsync(two, WithoutSlot);
        await Wait.UntilAsync(async () => await CountWaitersAsync(two) == 2);
        await old.DisposeAsync();
        await two.SetDataAsync(Sibling("slots"), "1");
        await ExpectAsync(two, "01:00 Succeeded");
    }

    [Fact]
    public async Task Wait_continues_when_the_definition_is_replaced()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        using var replaced = new CancellationTokenSource();
        var job = new DistributedJob(client, JobPath, Hourly, WithoutSlot) { Replaced = replaced.Token };
        var old = job.RunAsync(BlockAsync, CancellationToken.None);
        await Wait.UntilAsync(async () => await client.ExistsAsync(JobPath) is { DataLength: > 0 });
        Clock.Set("01:00");
        await WaitsAsync(client, "a slot");
        Clock.Set("01:50");
        await replaced.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => old.WaitAsync(Soon));
        await client.SetDataAsync(Sibling("slots"), "1");
        await using var next = await StartAsync(client, WithoutSlot);
        await ExpectAsync(client, "01:00 Succeeded");
    }

    [Fact]
    public async Task Wait_continues_in_the_next_session_of_its_instance()
    {
        await using var network = Network(ServerKind.Silo);
        await using var client = await ConnectAsync(Options(network));
        await using var running = await StartWaitingAsync(client);
        Clock.Set("01:50");
        var first = client.Session!;
        await SessionEnder.EndAsync(network, first);
        await Wait.UntilAsync(() => client.Session is { } next && next != first);
        await Wait.UntilAsync(async () => await CountWaitersAsync(client) == 1);
        await client.SetDataAsync(Sibling("slots"), "1");
        await ExpectAsync(client, "01:00 Succeeded");
    }

    [Fact]
    public async Task Dropped_tick_is_reported_if_the_instance_stops_during_the_write()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await (await StartAsync(client, All)).DisposeAsync();
        Clock.Set("01:10");
        using var stop = new CancellationTokenSource();
        var faulty = FaultyClient.Around(client);
        faulty.FailOnce(static request => request.IsTransaction, RequestFault.ResponseLost);
        faulty.BeforeError = stop.CancelAsync;
        var log = new RecordedLog();
        var job = new DistributedJob(faulty.Client, JobPath, CronSchedule.Parse("30 * * * *"), All with { Logger = log });
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => job.RunAsync(BlockAsync, stop.Token).WaitAsync(Soon));
        Assert.Contains("dropped the ticks", Assert.Single(log.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Waiter_does_not_count_if_its_instance_has_not_renewed_it()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await using var running = await StartWaitingAsync(client);
        Assert.True(await WaiterNode.AnyAsync(client, JobPath, TimeSpan.FromMinutes(5), default));
        await Wait.UntilAsync(async () => !await WaiterNode.AnyAsync(client, JobPath, TimeSpan.FromMilliseconds(50), default));
    }

    private async Task<Running> StartWaitingAsync(ICoordinationClient client)
    {
        var running = await StartAsync(client, WithoutSlot);
        Clock.Set("01:00");
        await WaitsAsync(client, "a slot");
        return running;
    }

    private async Task<int> CountWaitersAsync(CoordinationClient client) =>
        (await client.GetChildrenAsync(JobPath)).Names.Count(static name => name.StartsWith("waiter-", StringComparison.Ordinal));

    private Task NextTickAsync(ICoordinationClient client, string time) =>
        Wait.UntilAsync(async () => (await new DistributedJobController(client, JobPath).GetStatusAsync()).Next == At(time));
}
