using Coordination.Client.Recipes;

namespace Coordination.Client.Tests.Jobs;

/// <summary>An instance on a machine whose clock is a day ahead of the server's.</summary>
public sealed class FastClockTests(Servers servers) : JobTest(servers)
{
    private static readonly JobSchedule _often = JobSchedule.Every(TimeSpan.FromMilliseconds(200));

    private readonly RecordedLog _log = new();

    [Theory]
    [InlineData(ServerKind.Silo, false)]
    [InlineData(ServerKind.Silo, true)]
    [InlineData(ServerKind.ZooKeeper, true)]
    public async Task Instance_goes_by_the_time_of_the_server(ServerKind kind, bool jumpsLater)
    {
        await using var client = await ConnectAsync(kind);
        ServerClock.Of(client).Local = Clock;
        SetLead(TimeSpan.FromDays(jumpsLater ? 0 : 1));
        await using (await StartAsync(client, new() { Logger = _log }, schedule: _often))
        {
            await AttemptAsync(2);
            Assert.Equal(jumpsLater ? 0 : 1, _log.Warnings.Count);
            SetLead(TimeSpan.FromDays(1));
            await AttemptAsync(Started.Count + 3);
            SetLead(TimeSpan.Zero);
            await AttemptAsync(Started.Count + 3);
        }
        var status = await new DistributedJobController(client, JobPath).GetStatusAsync();
        Assert.True(status.Next < DateTimeOffset.UtcNow.AddMinutes(1), $"the next tick is {status.Next}");
        Assert.DoesNotContain(status.Periods, static period => period.State == TickState.Skipped);
        Assert.Contains("jobs use the server's time", Assert.Single(_log.Warnings));
    }

    [Fact]
    public async Task Other_scheduler_uses_up_no_future_tick()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        ServerClock.Of(client).Local = Clock;
        SetLead(TimeSpan.FromDays(1));
        var job = new DistributedJob(client, JobPath, _often, new() { Logger = _log });
        await using (new Running(stop => job.RunTickAsync(Clock.GetUtcNow(), RecordAsync, stop)))
        {
            await Wait.UntilAsync(() => _log.Warnings.Count > 0);
            await job.RunNowAsync(RecordAsync);
        }
        Assert.True(Assert.Single(Started).Time < DateTimeOffset.UtcNow.AddMinutes(1));
        Assert.True(await job.RunTickAsync(DateTimeOffset.UtcNow.AddSeconds(1), RecordAsync));

        Task RecordAsync(JobTick tick, CancellationToken token)
        {
            Started.Enqueue(tick);
            return Task.CompletedTask;
        }
    }

    [Fact]
    public async Task Clock_of_the_application_is_not_compared()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        SetLead(TimeSpan.FromDays(1));
        await using var running = await StartAsync(client, Named("test") with { Logger = _log }, schedule: _often);
        Assert.True((await AttemptAsync(1)).Time > DateTimeOffset.UtcNow.AddHours(23));
        Assert.Empty(_log.Warnings);
    }

    private void SetLead(TimeSpan lead) => Clock.Set($"{DateTimeOffset.UtcNow + lead:O}");
}
