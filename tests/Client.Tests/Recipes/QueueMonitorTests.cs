using Coordination.Client.Recipes;
using Coordination.Hosting.Monitoring;
using Coordination.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Coordination.Client.Tests.Recipes;

/// <summary>What a silo reports about its queues. It has a silo of its own, because the figures are totals.</summary>
[Collection(ServersCollection.Name)]
public sealed class QueueMonitorTests
{
    [Theory]
    [InlineData(900, 1, 15)]
    [InlineData(60, 100, 50)]
    [InlineData(120, 2000, 120)]
    [InlineData(120, 4000, 200)]
    [InlineData(15, 60_000, 30)]
    [InlineData(900, 60_000, 900)]
    public void Pause_follows_the_duration_of_the_walk(int lastSeconds, int workMilliseconds, int seconds) => Assert.Equal(
        TimeSpan.FromSeconds(seconds),
        TreeMonitor.NextPause(TimeSpan.FromSeconds(lastSeconds), TimeSpan.FromMilliseconds(workMilliseconds)));

    [Fact]
    public async Task Problems_are_reported_without_their_paths_until_they_end()
    {
        await using var silo = await ThroughGrains.SiloInProcess.StartAsync(FreePort.Take());
        await using var client = await CoordinationClient.ConnectAsync(silo.ClientEndPoint.ToString());
        var clock = new ManualTimeProvider();
        var log = new RecordedLog();
        var monitor = ActivatorUtilities.CreateInstance<QueueMonitor>(silo.Services, clock, new Logger<QueueMonitor>(log));
        await (await TakeAsync("dead", new() { MaxAttempts = 1 })).FailAsync("down");
        await (await TakeAsync("failing", new() { MaxAttempts = 2, RetryDelay = TimeSpan.FromDays(1) })).FailAsync("down");
        await TakeAsync("hanging", new());
        await TakeAsync("long", new() { TimeLimit = TimeSpan.FromHours(1) });
        await Queue("later", new()).PutDelayedAsync(default, DateTimeOffset.MaxValue);
        await Queue("later/nested", new()).PutAsync(default);
        await client.SetAclAsync("/secret/dead-dead", [new Acl(Permissions.Admin, Identity.Anyone)]);

        clock.Advance(DateTimeOffset.UtcNow - clock.GetUtcNow());
        await ExpectAsync(["dead-letters"], "elements 5", "retrying_elements 1", "claims 2", "dead_letters 1");
        clock.Advance(TimeSpan.FromSeconds(1000));
        await ExpectAsync(
            ["dead-letters", "hanging-claim", "overdue-queue"], "hanging_claims 1", "overdue_elements 2",
            @"oldest_element_seconds 1\d\d\d");
        Assert.Equal(
            [
                "Queue /secret/dead has dead letters", "Queue /secret/failing has overdue elements",
                "Queue /secret/hanging has hanging claims", "Queue /secret/later/nested has overdue elements",
            ],
            log.Warnings.Select(static line => line.Split(';')[0]));
        await client.SetAclAsync("/secret/dead-dead", [new Acl(Permissions.All, Identity.Anyone)]);
        await client.DeleteRecursiveAsync("/secret");
        await ExpectAsync([], "elements 0", "dead_letters 0");

        DistributedQueue Queue(string name, DistributedQueueOptions options) =>
            new(client, $"/secret/{name}", $"/secret/{name}-locks", options);

        async Task<QueueItem> TakeAsync(string name, DistributedQueueOptions options)
        {
            await Queue(name, options).PutAsync(default);
            return await Wait.ForAsync(Queue(name, options).TakeAsync());
        }

        async Task ExpectAsync(string[] causes, params string[] metrics)
        {
            await TreeMonitor.WalkAsync(silo.Services.GetRequiredService<Server.Replica>(), [monitor.BeginCheck()], default);
            string text = Metric.Render(monitor.ReadMetrics());
            Assert.All(metrics, metric => Assert.Matches($"\nqueues_{metric}\n", text));
            Assert.Equal(causes, monitor.Find("").Select(static finding => finding.Cause));
            Assert.DoesNotContain("secret", text + string.Concat(monitor.Find("")), StringComparison.Ordinal);
        }
    }
}
