using System.Diagnostics;

namespace Coordination.Cluster.Tests;

/// <summary>A shutdown without the log or the other silos.</summary>
[Trait("Length", "long")]
public sealed class StoppingTests(ITestOutputHelper output)
{
    private static readonly TimeSpan s_maxStop = TimeSpan.FromSeconds(5);
    // 15 s longer, since writes in flight may still be committed.
    private static readonly TimeSpan s_maxStopWithPausedLog = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan s_slack = TimeSpan.FromSeconds(4);

    [Theory]
    [ClusteredModes]
    public Task Silo_stops_while_the_log_is_killed(ClusterMode mode) => Timing.RepeatOnceAsync(async () =>
    {
        await using var cluster = await StartAsync(mode);
        await cluster.KillLogAsync();
        await ExpectStopAsync(SilosWithoutLog(cluster), s_maxStop);
    });

    [Theory]
    [ClusteredModes]
    public Task Silo_stops_while_the_log_is_paused(ClusterMode mode) => Timing.RepeatOnceAsync(async () =>
    {
        await using var cluster = await StartAsync(mode);
        cluster.PauseLog();
        await ExpectStopAsync(SilosWithoutLog(cluster), s_maxStopWithPausedLog);
    });

    [Fact]
    public Task Silo_stops_while_Orleans_waits_for_a_paused_silo() => Timing.RepeatOnceAsync(async () =>
    {
        await using var cluster = await PostgresCluster.StartAsync(ClusterOptions.LongTimeouts with { Silos = 1 });
        cluster.Silos[0].Pause();
        var joining = await cluster.AddSiloAsync();
        // Orleans starts in the background, and reports nothing before it has reached the other silo.
        await Task.Delay(TimeSpan.FromSeconds(1));
        // The start of Orleans first gets five seconds to complete.
        await ExpectStopAsync([joining], TimeSpan.FromSeconds(5) + s_maxStop);
        Assert.DoesNotContain("Started version", joining.Output);
    });

    private static IEnumerable<SiloProcess> SilosWithoutLog(ITestCluster cluster) =>
        cluster.Mode.HasDatabase ? cluster.Silos : cluster.Silos.Take(1);

    private async Task ExpectStopAsync(IEnumerable<SiloProcess> silos, TimeSpan within)
    {
        long requested = Stopwatch.GetTimestamp();
        int[] exitCodes = await Task.WhenAll(silos.Select(static silo => silo.TerminateAsync(Wait.Timeout)));
        Assert.All(exitCodes, static exitCode => Assert.Equal(0, exitCode));
        var elapsed = Stopwatch.GetElapsedTime(requested);
        output.WriteLine($"The stop took {elapsed.TotalSeconds:0.0} s.");
        Timing.ExpectAtMost(elapsed, within + s_slack, "the stop");
    }

    // The configuration is the last write of a starting silo.
    private static async Task<ITestCluster> StartAsync(ClusterMode mode)
    {
        var cluster = await TestCluster.StartAsync(mode, ClusterOptions.LongTimeouts with
        {
            Silos = ModeFaults.SilosToSurviveOne(mode),
            Arguments = static _ => ["--advertised-client-address", "127.0.0.1"],
        });
        await using var client = await cluster.ConnectAsync(0);
        await Wait.UntilAsync(
            async () => (await client.GetDataAsync("/zookeeper/config")).Value.Data.AsSpan().Count(";"u8) == cluster.Silos.Count,
            "the configuration names all silos");
        await client.CloseSessionAsync();
        return cluster;
    }
}
