using Coordination.Cluster.Tests.Load;
using Coordination.Cluster.Tests.Upgrading;

namespace Coordination.Cluster.Tests;

/// <summary>All silos end, and are started again.</summary>
public sealed class RestartTests(ITestOutputHelper output)
{
    [Theory]
    [AllModes(Always = true)]
    [Trait("Length", "long")]
    public async Task Writes_and_sessions_survive_when_all_silos_are_killed(ClusterMode mode)
    {
        var random = new Random(ClusterSettings.Seed);
        await using var cluster = await TestCluster.StartAsync(mode, ClusterOptions.LongTimeouts);
        await using var load = await WriteLoad.StartAsync(cluster, LoadOf(mode));
        for (int kill = 0; kill < ClusterSettings.Kills; kill++)
        {
            await Task.Delay(random.Next(20, 700));
            await KillAllAsync(cluster);
            // Some kills hit the start.
            if (random.Next(3) == 0)
            {
                foreach (var silo in cluster.Silos)
                    silo.LaunchAgain();
                await Task.Delay(random.Next(50, 1000));
                await KillAllAsync(cluster);
            }
            await Task.WhenAll(cluster.Silos.Select(static silo => silo.StartAgainAsync()));
            await load.WaitUntilAllWriteAsync();
        }
        output.WriteLine(await load.VerifyAsync());
    }

    [Theory]
    [AllModes]
    [Trait("Length", "long")]
    public async Task Writes_and_sessions_survive_a_rolling_restart(ClusterMode mode)
    {
        await using var cluster = await TestCluster.StartAsync(mode, ClusterOptions.LongTimeouts with { NeedsNewProcesses = true });
        await using var load = await WriteLoad.StartAsync(cluster, LoadOf(mode));
        foreach (var silo in cluster.Silos)
        {
            Assert.Equal(0, await silo.TerminateAsync(TimeSpan.FromSeconds(30)));
            if (mode != ClusterMode.Standalone)
                await load.WaitUntilAllWriteAsync();
            await silo.StartAgainAsync();
        }
        output.WriteLine(await load.VerifyAsync());
    }

    [Theory]
    [AllModes]
    [Trait("Length", "long")]
    public Task Session_survives_if_only_the_needed_silos_start_again(ClusterMode mode) => StartFewestAgainAsync(mode, new());

    [Fact]
    [Trait("Length", "long")]
    public async Task Session_survives_when_all_silos_of_the_latest_release_are_killed() =>
        await StartFewestAgainAsync(ClusterMode.LogGrain, (await ReleasedVersion.LatestAsync()).Cluster);

    // Without pauses, a standalone silo is always writing when it ends. Several silos need the CPU time.
    private static LoadOptions LoadOf(ClusterMode mode) => mode == ClusterMode.Standalone
        ? new LoadOptions { ClientsPerSilo = 4, IsPaced = false }
        : new LoadOptions();

    private static Task KillAllAsync(ITestCluster cluster) => Task.WhenAll(cluster.Silos.Select(static silo => silo.KillAsync()));

    // Orleans waits up to 20 s for the killed silos, which is longer than the session timeout.
    private static async Task StartFewestAgainAsync(ClusterMode mode, ClusterOptions options)
    {
        await using var cluster = await TestCluster.StartAsync(mode, options with { Silos = ModeFaults.SilosToSurviveOne(mode) });
        await using var client = await cluster.ConnectAsync(0);
        Assert.True((await client.CreateAsync("/session", null, CreateMode.Ephemeral)).IsOk);
        await KillAllAsync(cluster);

        cluster.Silos[0].Version = SiloVersion.Current;
        await Task.WhenAll(cluster.Silos.Take(mode == ClusterMode.Ensemble ? 2 : 1).Select(static silo => silo.StartAgainAsync()));
        await using var reattached = await cluster.MoveAsync(client, 0);
        Assert.Equal(["/session"], (await reattached.GetEphemeralsAsync("/")).Value);
    }
}
