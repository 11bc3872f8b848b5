using Coordination.Client;
using Coordination.Cluster.Tests.Clustering;
using Coordination.Cluster.Tests.Ensembles;
using Coordination.Cluster.Tests.Load;
using Coordination.Cluster.Tests.Upgrading;
using Coordination.Grains;

namespace Coordination.Cluster.Tests;

/// <summary>Silos of the latest release and of today's in one cluster, with clients of both.</summary>
[Trait("Length", "long")]
public sealed class UpgradeTests(ITestOutputHelper output)
{
    private static readonly TimeSpan s_maxStop = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_sessionTimeout = TimeSpan.FromSeconds(10);

    [Fact]
    [Trait("Length", "release")]
    [Trait("Part", "upgrades")]
    public async Task Rolling_upgrade_and_downgrade_with_the_log_grain_keep_sessions_and_writes() =>
        output.WriteLine(await RollWithOrleansClientsAsync(await ReleasedVersion.LatestAsync(), ClusterMode.LogGrain));

    [Fact]
    public async Task Standalone_upgrade_and_downgrade_keep_sessions_and_writes()
    {
        var released = (await ReleasedVersion.LatestAsync()).Silo;
        await using var cluster = await StandaloneCluster.StartAsync(ClusterOptions.LongTimeouts with { Version = released });
        await using var load = await WriteLoad.StartAsync(cluster, new LoadOptions { SessionTimeout = TimeSpan.FromSeconds(40) });
        await ReplaceAsync(cluster.Silos[0], SiloVersion.Reversible, load);
        await LargeRows.WriteAsync(cluster.EndPoints[0]);
        await ReplaceAsync(cluster.Silos[0], released, load);
        output.WriteLine(await load.VerifyAsync());
    }

    [Theory]
    [InlineData(ClusterMode.Postgres)]
    [InlineData(ClusterMode.Ensemble)]
    public async Task Upgrade_and_back_keeps_sessions_writes_subscribers_and_reports(ClusterMode mode)
    {
        var released = (await ReleasedVersion.LatestAsync()).Silo;
        // On PostgreSQL, the silos take turns until the upgrade has enabled the log grain on all of them.
        var current = mode.HasDatabase ? new SiloVersion(null, ["--forward-writes", "true"]) : SiloVersion.Current;
        current = current with { Arguments = [.. current.Arguments, .. SiloVersion.Reversible.Arguments] };
        int[] ports = [FreePort.Take(), FreePort.Take(), FreePort.Take()];
        await using var cluster = await TestCluster.StartAsync(mode, ClusterOptions.LongTimeouts with
        {
            Silos = ModeFaults.SilosToSurviveOne(mode),
            Version = released,
            Arguments = silo => ["--http-port", $"{ports[silo]}"],
        });
        await using var orleans = await OrleansClient.ConnectAsync(cluster, OrleansClient.UseShortTimeouts);
        var recorder = new EventRecorder();
        var observer = orleans.Grains.CreateObjectReference<IZnodeObserver>(recorder);
        await Wait.UntilAsync(() => OrleansClient.TryAsync(() => orleans.Znode("/subscribed").SubscribeAsync(observer)));
        await using var load = await WriteLoad.StartAsync(cluster, new LoadOptions { SessionTimeout = TimeSpan.FromSeconds(20) });

        await ReplaceAsync(cluster.Silos[0], current, load);
        await VersionReports.ExpectToolAsync(cluster);
        await VersionReports.ExpectSessionsAsync(cluster, ports);
        await VersionReports.ExpectServersAsync(cluster, ports);
        foreach (var silo in cluster.Silos.Skip(1))
            await ReplaceAsync(silo, current, load);
        await ExpectEventAsync(cluster, "/subscribed", recorder);
        if (mode.HasDatabase)
            await LogGrainTerms.FindWriterAsync(cluster.Silos);
        await ReplaceAsync(cluster.Silos[0], released, load);
        output.WriteLine(await load.VerifyAsync());
    }

    [Theory]
    [InlineData(ClusterMode.Standalone, "has format 2 of a newer version")]
    [InlineData(ClusterMode.Ensemble, "has format 2 of a newer version")]
    [InlineData(ClusterMode.LogGrain, "the log has format level 7")]
    [Trait("Length", "release")]
    [Trait("Part", "upgrades")]
    public async Task Upgrade_begins_digests_which_the_release_rejects_without_harm(ClusterMode mode, string error)
    {
        var released = (await ReleasedVersion.LatestAsync()).Silo;
        await using var cluster = await TestCluster.StartAsync(mode, ClusterOptions.LongTimeouts with { Version = released });
        await using var load = await WriteLoad.StartAsync(cluster, new LoadOptions { SessionTimeout = TimeSpan.FromSeconds(40) });
        foreach (var each in cluster.Silos)
            await ReplaceAsync(each, SiloVersion.Current, load);
        await LargeRows.WriteUntilDigestedAsync(cluster);

        var silo = cluster.Silos[0];
        await silo.KillAsync();
        silo.Version = released;
        silo.LaunchAgain();

        Assert.NotEqual(0, await silo.WaitForExitAsync(s_maxStop));
        Assert.Contains(error, silo.StandardError);
        silo.Version = SiloVersion.Current;
        await silo.StartAgainAsync();
        Assert.DoesNotContain("damaged", silo.Output);
        output.WriteLine(await load.VerifyAsync());
    }

    [Fact]
    [Trait("Length", "release")]
    [Trait("Part", "upgrades")]
    public async Task Leader_explains_why_an_empty_server_of_the_release_cannot_join()
    {
        var released = (await ReleasedVersion.LatestAsync()).Silo;
        await using var ensemble = await EnsembleCluster.StartAsync(ClusterOptions.LongTimeouts);
        var silo = ensemble.Silos[2];
        await LargeRows.WriteUntilDigestedAsync(ensemble);
        await silo.KillAsync();
        Directory.Delete(silo.DataDirectory, recursive: true);
        silo.Version = released;
        silo.LaunchAgain();
        await silo.ExpectOutputAsync("had another data folder");

        var replacing = ensemble.OperateAsync(0, 0, "replace", "3");

        await Wait.UntilAsync(() => ensemble.Output.Contains("format level 7: upgrade it"), () => ensemble.Output);
        await silo.KillAsync();
        silo.Version = SiloVersion.Current;
        await silo.StartAgainAsync();
        await replacing;
        await ensemble.HealthyRolesAsync(0);
    }

    /// <summary>Upgrades silos on PostgreSQL under the load of both versions' Orleans clients, and returns its summary.</summary>
    internal static async Task<string> RollWithOrleansClientsAsync(ReleasedVersion released, ClusterMode mode)
    {
        await using var cluster = (PostgresCluster)await TestCluster.StartAsync(mode, released.Cluster);
        await using var load = await WriteLoad.StartAsync(cluster, new LoadOptions { ClientsPerSilo = 1 });
        await using var client = await CoordinationClient.ConnectAsync(new CoordinationClientOptions
        {
            ConnectionString = string.Join(',', cluster.EndPoints),
            SessionTimeout = s_sessionTimeout,
        });
        var session = await client.ConnectedAsync();
        await client.CreateAsync("/session", "", CreateOptions.Ephemeral);
        await using var releasedWriter = OrleansWriter.Start(released.Client, cluster, s_sessionTimeout, "released");
        await using var currentWriter = OrleansWriter.Start(ReleasedVersion.CurrentClient, cluster, s_sessionTimeout, "current");

        // A later format level cannot come into force while silo 2 is of the released version, so all can go back to it.
        (int Silo, SiloVersion Version)[] steps =
        [
            (0, SiloVersion.Current), (1, SiloVersion.Current),
            (1, released.Silo), (0, released.Silo),
            (0, SiloVersion.Current), (1, SiloVersion.Current), (2, SiloVersion.Current),
        ];
        foreach (var (number, next) in steps)
        {
            await WaitUntilAllWriteAsync();
            var silo = cluster.Silos[number];
            Assert.Equal(0, await silo.TerminateAsync(s_maxStop));
            silo.Version = next;
            await silo.StartAgainAsync();
            if (mode == ClusterMode.LogGrain)
                await LogGrainTerms.FindWriterAsync(cluster.Silos);
        }

        await WaitUntilAllWriteAsync();
        await releasedWriter.StopAsync();
        await currentWriter.StopAsync();
        return await load.VerifyAsync();

        Task WaitUntilAllWriteAsync() => Task.WhenAll(
            load.WaitUntilAllWriteAsync(), releasedWriter.WaitUntilAllWriteAsync(), currentWriter.WaitUntilAllWriteAsync(),
            CheckEphemeralAsync());

        async Task CheckEphemeralAsync()
        {
            long? owner = (await client.ExistsAsync("/session"))?.EphemeralOwner;
            Assert.True(owner == session.Id, "the ephemeral of a client that kept its session is gone");
        }
    }

    internal static async Task ReplaceAsync(SiloProcess silo, SiloVersion version, WriteLoad load)
    {
        Assert.Equal(0, await silo.TerminateAsync(s_maxStop));
        silo.Version = version;
        await silo.StartAgainAsync();
        await load.WaitUntilAllWriteAsync();
    }

    // Until a silo has activated the grain again, a change is reported only as a gap.
    private static async Task ExpectEventAsync(ITestCluster cluster, string path, EventRecorder recorder)
    {
        await using var client = await cluster.ConnectAsync(0);
        Assert.True((await client.CreateAsync(path, null)).IsOk);
        await Wait.UntilAsync(
            async () =>
            {
                Assert.True((await client.SetDataAsync(path, null)).IsOk);
                return recorder.Events.Any(static one => one.Type == Protocol.WatchEventType.NodeDataChanged);
            },
            () => $"the subscriber of the released version receives no change:{cluster.Output}");
    }
}
