using Coordination.Cluster.Tests.Ensembles;
using Coordination.Cluster.Tests.Load;

namespace Coordination.Cluster.Tests.Upgrading;

/// <summary>The release before the latest one. Its data opens, but today's silos do not serve beside its silos.</summary>
[Trait("Length", "release")]
[Trait("Part", "upgrades")]
public sealed class UnsupportedVersionTests(ITestOutputHelper output)
{
    private const string Advice = "Stop all silos before you start this version, or upgrade all of them to 0.8.0 first";

    private static readonly TimeSpan s_maxWait = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData(ClusterMode.Ensemble, false)]
    [InlineData(ClusterMode.Ensemble, true)]
    [InlineData(ClusterMode.LogGrain, false)]
    [InlineData(ClusterMode.LogGrain, true)]
    public async Task Cluster_keeps_sessions_and_writes_across_a_full_stop(ClusterMode mode, bool isKilled)
    {
        await using var cluster = await StartAsync(mode, (await ReleasedVersion.UnsupportedAsync()).Silo);
        await using var load = await WriteLoad.StartAsync(cluster, new LoadOptions { SessionTimeout = s_maxWait });
        await Task.WhenAll(cluster.Silos.Select(silo => isKilled ? silo.KillAsync() : silo.TerminateAsync(s_maxWait)));

        foreach (var silo in cluster.Silos)
            silo.Version = SiloVersion.Current;
        await Task.WhenAll(cluster.Silos.Select(static silo => silo.StartAgainAsync()));

        await load.WaitUntilAllWriteAsync();
        output.WriteLine(await load.VerifyAsync());
        Assert.DoesNotContain(Advice, cluster.Output);
    }

    [Fact]
    public async Task Server_of_an_ensemble_votes_but_serves_only_after_the_last_old_silo_has_stopped()
    {
        await using var cluster = await StartAsync(ClusterMode.Ensemble, (await ReleasedVersion.UnsupportedAsync()).Silo);
        foreach (var silo in cluster.Silos.Take(2))
        {
            await LaunchAsync(silo, SiloVersion.Current);
            await silo.ExpectOutputAsync(Advice);
        }
        await cluster.Silos[0].ExpectOutputAsync("Answering only health checks");
        await using (var client = await cluster.ConnectAsync(2))
            Assert.True((await client.CreateAsync("/by-the-old-silo", null)).IsOk);
        await Assert.ThrowsAsync<ConnectionLostException>(() => RawZooKeeperClient.ConnectAsync(cluster.EndPoints[0]));

        await cluster.Silos[2].KillAsync();

        await cluster.Silos[0].WaitUntilStartedAsync();
        await using var served = await cluster.ConnectAsync(0);
        Assert.True((await served.ExistsAsync("/by-the-old-silo")).IsOk);
    }

    [Fact]
    public async Task Silo_on_PostgreSQL_does_not_start_beside_old_silos()
    {
        await using var cluster = await StartAsync(ClusterMode.LogGrain, (await ReleasedVersion.UnsupportedAsync()).Silo);

        await LaunchAsync(cluster.Silos[0], SiloVersion.Current);

        Assert.Equal(1, await cluster.Silos[0].WaitForExitAsync(s_maxWait));
        Assert.Contains(Advice, cluster.Silos[0].StandardError);
        await using var client = await cluster.ConnectAsync(1);
        Assert.True((await client.CreateAsync("/by-an-old-silo", null)).IsOk);
    }

    [Theory]
    [InlineData(ClusterMode.Ensemble)]
    [InlineData(ClusterMode.LogGrain)]
    public async Task Running_silos_stop_serving_when_an_old_silo_joins(ClusterMode mode)
    {
        var old = (await ReleasedVersion.UnsupportedAsync()).Silo;
        await using var cluster = await StartAsync(mode, SiloVersion.Current);
        await using var client = await cluster.ConnectAsync(0);

        if (cluster is EnsembleCluster ensemble)
            await ensemble.BeginReplacementAsync(2, old);
        else
            await LaunchAsync(cluster.Silos[2], old);

        foreach (var silo in cluster.Silos.Take(2))
            await Wait.UntilAsync(() => silo.Output.Contains(Advice), s_maxWait, () => silo.Output);
        await Wait.UntilAsync(async () => await Record.ExceptionAsync(() => client.ExistsAsync("/")) is not null);
    }

    private static Task<ITestCluster> StartAsync(ClusterMode mode, SiloVersion version) => TestCluster.StartAsync(
        mode, ClusterOptions.LongTimeouts with { Version = version, TickTime = TimeSpan.FromSeconds(3) });

    private static async Task LaunchAsync(SiloProcess silo, SiloVersion version)
    {
        Assert.Equal(0, await silo.TerminateAsync(s_maxWait));
        silo.Version = version;
        silo.LaunchAgain();
    }
}
