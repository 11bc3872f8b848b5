using System.Diagnostics;
using Coordination.Cluster.Tests.Load;

namespace Coordination.Cluster.Tests;

/// <summary>A synchronous standby is promoted because the primary does not respond.</summary>
[Trait("Length", "long")]
public sealed class FailoverTests(ITestOutputHelper output)
{
    private static readonly TimeSpan s_sessionTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_maxOutage = TimeSpan.FromSeconds(15);

    [Fact]
    public Task Clients_write_again_after_a_failover() => Timing.RepeatOnceAsync(async () =>
    {
        // Disposed by the cluster.
        var primary = await PostgresServer.StartAsync();
        await using var standby = await PostgresServer.StartStandbyAsync(primary);
        await primary.WaitForStandbyAsync("walreceiver");
        await using var cluster = await PostgresCluster.StartAsync(
            new ClusterOptions
            {
                Silos = 2,
                ConnectionString = (_, _) =>
                    $"Host=127.0.0.1:{primary.Port},127.0.0.1:{standby.Port};Username=coordination;Database=postgres",
            },
            primary);
        await using var load = await WriteLoad.StartAsync(cluster, new LoadOptions { SessionTimeout = s_sessionTimeout });
        await load.WaitUntilAllWriteAsync();

        primary.Pause();
        await standby.PromoteAsync();
        long promoted = Stopwatch.GetTimestamp();
        await load.WaitUntilAllWriteAsync();
        var outage = Stopwatch.GetElapsedTime(promoted);
        output.WriteLine($"all write again {outage.TotalSeconds:0.0} s after the promotion");
        // All clients may have moved to the silo that recovered first.
        await cluster.WaitUntilReadyAsync();
        var recovery = Stopwatch.GetElapsedTime(promoted) - outage;
        output.WriteLine(await load.VerifyAsync(database: standby));
        cluster.AssertAllRun();
        Timing.ExpectAtMost(outage, s_maxOutage);
        Timing.ExpectAtMost(recovery, s_maxOutage);
    });
}
