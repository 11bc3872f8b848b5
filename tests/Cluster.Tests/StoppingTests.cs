using System.Diagnostics;

namespace Coordination.Cluster.Tests;

/// <summary>A shutdown without the database or the other silos.</summary>
[Trait("Length", "long")]
public sealed class StoppingTests(ITestOutputHelper output)
{
    private static readonly TimeSpan s_maxStop = TimeSpan.FromSeconds(5);
    // 15 s longer, since writes in flight may still be committed.
    private static readonly TimeSpan s_maxStopWithPausedDatabase = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan s_slack = TimeSpan.FromSeconds(4);

    [Fact]
    public Task Silo_stops_while_the_database_is_stopped() => ExpectStopAsync(s_maxStop, database => database.KillAsync());

    [Fact]
    public Task Silo_stops_while_the_database_is_paused() => ExpectStopAsync(s_maxStopWithPausedDatabase, database =>
    {
        database.Pause();
        return Task.CompletedTask;
    });

    [Fact]
    public Task Silo_stops_while_Orleans_waits_for_a_paused_silo() => FaultRounds.RunAsync(async () =>
    {
        await using var cluster = await PostgresCluster.StartAsync(new ClusterOptions { Silos = 1, Lease = TimeSpan.FromSeconds(20) });
        cluster.Silos[0].Pause();
        var joining = await cluster.AddSiloAsync();
        await Task.Delay(TimeSpan.FromSeconds(1));
        // The start of Orleans first gets five seconds to complete.
        Assert.Equal(0, await joining.TerminateAsync(TimeSpan.FromSeconds(5) + s_maxStop + s_slack));
        Assert.DoesNotContain("Started version", joining.Output);
    });

    private Task ExpectStopAsync(TimeSpan within, Func<PostgresServer, Task> end) => FaultRounds.RunAsync(async () =>
    {
        await using var cluster = await PostgresCluster.StartAsync(new ClusterOptions { Silos = 2, Lease = TimeSpan.FromSeconds(20) });
        await WaitUntilConfiguredAsync(cluster);
        await end(cluster.Database);
        long requested = Stopwatch.GetTimestamp();
        int[] exitCodes = await Task.WhenAll(cluster.Silos.Select(silo => silo.TerminateAsync(within + s_slack)));
        output.WriteLine($"stopped after {Stopwatch.GetElapsedTime(requested).TotalSeconds:0.0} s");
        Assert.All(exitCodes, exitCode => Assert.Equal(0, exitCode));
    });

    // The configuration is the last write of a starting silo.
    private static async Task WaitUntilConfiguredAsync(PostgresCluster cluster)
    {
        await using var client = await RawZooKeeperClient.ConnectAsync(cluster.EndPoints[0]);
        await Wait.UntilAsync(
            async () => (await client.GetDataAsync("/zookeeper/config")).Value.Data?.Count(static value => value == ';') == cluster.Silos.Count,
            s_maxStopWithPausedDatabase, () => "the configuration does not name all silos");
        await client.CloseSessionAsync();
    }
}
