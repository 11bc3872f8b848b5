using Coordination.Cluster.Tests.Ensembles;
using Coordination.Cluster.Tests.Load;
using static Coordination.Cluster.Tests.UpgradeTests;

namespace Coordination.Cluster.Tests;

/// <summary>Options are changed one silo at a time, so silos differ for a while.</summary>
[Trait("Length", "long")]
public sealed class DifferingOptionTests(ITestOutputHelper output)
{
    private static readonly ClusterOptions s_options = ClusterOptions.LongTimeouts with { Lease = TimeSpan.FromSeconds(10) };
    private static readonly LoadOptions s_load = new() { SessionTimeout = TimeSpan.FromSeconds(20), ClientsPerSilo = 1 };

    // The heartbeats of the long lease are 12 s apart, and the short lease allows 8 s.
    [Theory]
    [ClusteredModes]
    public async Task Rolling_restart_raises_and_lowers_the_lease(ClusterMode mode)
    {
        await using var cluster = await TestCluster.StartAsync(mode, s_options with { Silos = ModeFaults.SilosToSurviveOne(mode) });
        await using var load = await WriteLoad.StartAsync(cluster, s_load);

        await RollAsync(SiloVersion.Current.With("--silo-lease", "2m"), "--silo-lease is 10000 there and 120000 here");
        await RollAsync(SiloVersion.Current, "--silo-lease is 120000 there and 10000 here");

        output.WriteLine(await load.VerifyAsync());

        async Task RollAsync(SiloVersion version, string warning)
        {
            await ReplaceAsync(cluster.Silos[0], version, load);
            await cluster.Silos[0].ExpectOutputAsync(warning);
            await Task.Delay(TimeSpan.FromSeconds(13));
            AssertNoSiloWasDeclaredDead(cluster);
            foreach (var silo in cluster.Silos.Skip(1))
                await ReplaceAsync(silo, version, load);
        }
    }

    [Fact]
    public async Task Session_outlives_the_service_of_an_isolated_silo_with_a_longer_lease()
    {
        TcpProxy? proxy = null;
        await using var cluster = await PostgresCluster.StartAsync(new ClusterOptions
        {
            Silos = 2,
            ConnectionString = (silo, direct) => silo == 0 ? DatabaseProxy.Through(direct, made => proxy = made) : direct,
            Arguments = static silo => silo == 0 ? ["--silo-lease", "20s", "--sync-limit", "16s"] : [],
        });
        await using var link = proxy!;
        await using var holder = await cluster.ConnectAsync(0, new ConnectParameters { SessionTimeout = TimeSpan.FromSeconds(4) });
        await using var waiter = await cluster.ConnectAsync(1);
        Assert.True((await holder.CreateAsync("/lock", null, CreateMode.Ephemeral)).IsOk);

        link.Silence();
        await Wait.UntilAsync(async () => (await waiter.CreateAsync("/lock", null, CreateMode.Ephemeral)).IsOk);

        Assert.NotNull(holder.EndReason);
    }

    // The leader's regular heartbeats are 5 s apart. The follower stays in contact because the leader also confirms each read of
    // the log's end with a round of heartbeats.
    [Fact]
    public async Task Follower_with_a_short_election_timeout_keeps_serving()
    {
        await using var ensemble = await EnsembleCluster.StartAsync(s_options);
        await using (var load = await WriteLoad.StartAsync(ensemble, s_load))
        {
            foreach (var silo in ensemble.Silos.Take(2))
                await ReplaceAsync(silo, SiloVersion.Current.With("--election-timeout", "20s"), load);
        }
        await ensemble.Silos[0].ExpectOutputAsync("--election-timeout is 1000 there and 20000 here");
        await ensemble.OperateAsync(0, 0, "transfer", "1");
        await using var client = await ensemble.ConnectAsync(2);

        await Task.Delay(TimeSpan.FromSeconds(12));

        Assert.Equal(0, await ensemble.FindLeaderAsync());
        Assert.True((await client.CreateAsync("/served", null)).IsOk);
        AssertNoSiloWasDeclaredDead(ensemble);
    }

    private static void AssertNoSiloWasDeclaredDead(ITestCluster cluster)
    {
        cluster.AssertAllRun();
        Assert.DoesNotContain("no heartbeat within its lease", cluster.Output);
        Assert.DoesNotContain("Starting the silo again", cluster.Output);
    }
}
