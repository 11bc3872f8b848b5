using System.Security.Cryptography;
using Coordination.Client;
using Coordination.Client.Recipes;
using Coordination.Cluster.Tests.Clustering;
using Coordination.Cluster.Tests.Ensembles;
using Coordination.Cluster.Tests.Histories.Logs;
using Coordination.Cluster.Tests.Load;
using Coordination.Cluster.Tests.Upgrading;
using Coordination.Grains;

namespace Coordination.Cluster.Tests;

/// <summary>Silos of the latest release and of today's in one cluster, with clients of both.</summary>
[Trait("Length", "long")]
public sealed class UpgradeTests(ITestOutputHelper output)
{
    private static readonly TimeSpan s_maxStop = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_sessionTimeout = TimeSpan.FromSeconds(20);

    [Theory]
    [InlineData(ClusterMode.Ensemble)]
    [InlineData(ClusterMode.LogGrain)]
    public async Task Rolling_upgrade_and_rollback_keep_the_lock_and_writes_of_a_released_Orleans_client(ClusterMode mode)
    {
        var released = await ReleasedVersion.LatestAsync();
        await using var cluster = await TestCluster.StartAsync(mode, released.Cluster with { TickTime = TimeSpan.FromSeconds(2) });
        await using var load = await WriteLoad.StartAsync(
            cluster, new LoadOptions { ClientsPerSilo = 1, SessionTimeout = s_sessionTimeout });
        await using var holder = OrleansWriter.Start(released.Client, cluster, s_sessionTimeout, "released");
        await holder.WaitUntilAllWriteAsync();
        await using var client = await CoordinationClient.ConnectAsync(new CoordinationClientOptions
        {
            ConnectionString = string.Join(',', cluster.EndPoints),
            SessionTimeout = s_sessionTimeout,
        });
        var contender = new DistributedLock(client, holder.LockPath).AcquireAsync();

        var archive = mode.HasDatabase ? null : new LogArchive(cluster);
        await ReplaceAllAsync(SiloVersion.Current);
        await using (var upgraded = OrleansWriter.Start(ReleasedVersion.CurrentClient, cluster, s_sessionTimeout, "current"))
        {
            await upgraded.WaitUntilAllWriteAsync();
            await upgraded.StopAsync();
        }
        await ReplaceAllAsync(released.Silo);

        Assert.False(contender.IsCompleted, "the lock has a second holder");
        await holder.StopAsync();
        await using var next = await Wait.ForAsync(contender);
        output.WriteLine(await load.VerifyAsync(archive: archive));

        async Task ReplaceAllAsync(SiloVersion version)
        {
            for (int index = 0; index < cluster.Silos.Count; index++)
            {
                await ChangeVersionAsync(cluster, index, version, load, archive);
                await holder.WaitUntilAllWriteAsync();
                if (mode == ClusterMode.LogGrain)
                    await LogGrainTerms.FindWriterAsync(cluster.Silos);
            }
        }
    }

    /// <remarks>Silo 0 is the only participant, so it has the log grain. Silo 1 is new, and silo 2 is released.</remarks>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Term_lasts_among_released_and_new_silos(bool isWriterReleased) => Timing.RepeatOnceAsync(async () =>
    {
        await using var cluster = await PostgresCluster.StartAsync((await ReleasedVersion.LatestAsync()).Cluster with
        {
            ForwardsWrites = true,
            Arguments = static silo => ["--peer-type", silo == 0 ? "participant" : "observer"],
        });
        foreach (var silo in cluster.Silos.Take(isWriterReleased ? 1..2 : 0..2))
        {
            Assert.Equal(0, await silo.TerminateAsync(s_maxStop));
            silo.Version = SiloVersion.Current;
            await silo.StartAgainAsync();
        }
        await using var first = await cluster.ConnectAsync(0);
        await using var second = await cluster.ConnectAsync(1);
        await using var third = await cluster.ConnectAsync(2);
        RawZooKeeperClient[] clients = [first, second, third];
        foreach (var client in clients)
            client.KeepAlive(TimeSpan.FromSeconds(1));
        Assert.Equal(0, await LogGrainTerms.FindWriterAsync(cluster.Silos));
        int changes = CountChanges();

        for (int round = 1; round <= 500; round++)
        {
            var replies = await Task.WhenAll(clients.Select(static client => client.SetDataAsync("/", [1])));
            Assert.Equal(Enumerable.Range((3 * round) - 2, 3), replies.Select(static reply => reply.Value.Version).Order());
        }

        if (CountChanges() != changes)
            throw new TimingException($"the term has ended:\n{cluster.Output}");

        int CountChanges() => cluster.Output.AsSpan().Count(LogGrainTerms.TakesTurns);
    });

    [Fact]
    public async Task Bootstrap_admits_a_released_server_with_a_lower_format_level()
    {
        var released = (await ReleasedVersion.LatestAsync()).Silo.With("--format-level", "5");
        await using var ensemble = new EnsembleCluster(ClusterOptions.LongTimeouts);
        var founder = ensemble.Launch();
        await founder.KillAsync();
        ensemble.Launch();
        var third = ensemble.Launch();
        await third.KillAsync();
        third.Version = released;

        await Task.WhenAll(founder.StartAgainAsync(), third.StartAgainAsync());

        await using var client = await ensemble.ConnectAsync(2);
        Assert.True((await client.CreateAsync("/by-the-released-server", null)).IsOk);
    }

    [Theory]
    [InlineData("false")]
    [InlineData("true")]
    public async Task Standalone_upgrade_keeps_sessions_and_a_backup_returns_the_data(string hasValueFiles)
    {
        var release = await ReleasedVersion.LatestAsync();
        var released = release.Silo.With("--value-files", hasValueFiles);
        await using var cluster = await StandaloneCluster.StartAsync(ClusterOptions.LongTimeouts with { Version = released });
        var silo = cluster.Silos[0];
        await using (var load = await WriteLoad.StartAsync(cluster, new LoadOptions { SessionTimeout = TimeSpan.FromSeconds(40) }))
        {
            await LargeRows.WriteAsync(cluster.EndPoints[0]);
            await ReplaceAsync(silo, SiloVersion.Current, load);
            output.WriteLine(await load.VerifyAsync());
        }
        await using (var client = await cluster.ConnectAsync(0))
            Assert.True((await client.CreateAsync("/upgraded", null)).IsOk);
        Assert.Equal(0, await silo.TerminateAsync(s_maxStop));

        await ExpectRejectionAsync(silo, released);
        using var files = new TemporaryDirectory();
        Assert.Equal(0, (await ToolRun.RunAsync("", "backup", files.Combine("backup"), "--data-dir", silo.DataDirectory)).ExitCode);
        Directory.Delete(silo.DataDirectory, recursive: true);
        var restore = release.Tool;
        string[] arguments = ["restore", files.Combine("backup"), "--data-dir", silo.DataDirectory, "--wait", "0"];
        Array.ForEach(arguments, restore.ArgumentList.Add);
        await ClientProgram.RunAsync(restore, "dotnet-sdk-11.0", Wait.Timeout);
        await silo.StartAgainAsync();
        Assert.Contains("upgraded", await silo.ListAsync());
    }

    [Fact]
    public async Task Released_leader_transfers_its_data_to_a_new_server()
    {
        await using var ensemble = await EnsembleCluster.StartAsync((await ReleasedVersion.LatestAsync()).Cluster);
        await using var load = await WriteLoad.StartAsync(ensemble, new LoadOptions { SessionTimeout = s_sessionTimeout });

        await ensemble.ReplaceFolderAsync(index: 2, SiloVersion.Current);

        await ensemble.Silos[2].ExpectOutputAsync("Installed the checkpoint");
        await load.WaitUntilAllWriteAsync();
        output.WriteLine(await load.VerifyAsync());
    }

    [Theory]
    [InlineData(ClusterMode.Postgres)]
    [InlineData(ClusterMode.Ensemble)]
    public async Task Upgrade_and_back_keeps_sessions_writes_subscribers_and_reports(ClusterMode mode)
    {
        var release = await ReleasedVersion.LatestAsync();
        // On PostgreSQL, the silos take turns until the upgrade has enabled the log grain on all of them.
        var released = mode.HasDatabase ? release.SiloThatTakesTurns : release.Silo;
        var current = mode.HasDatabase ? SiloVersion.Current.With("--forward-writes", "true") : SiloVersion.Current;
        int[] ports = [FreePort.Take(), FreePort.Take(), FreePort.Take()];
        await using var cluster = await TestCluster.StartAsync(mode, ClusterOptions.LongTimeouts with
        {
            Silos = ModeFaults.SilosToSurviveOne(mode),
            Version = released,
            Arguments = silo => ["--http-port", $"{ports[silo]}", .. SiloOptions.AnonymousConsole],
        });
        await using var orleans = await OrleansClient.ConnectAsync(cluster, OrleansClient.UseShortTimeouts);
        var recorder = new EventRecorder();
        var observer = orleans.Grains.CreateObjectReference<IZnodeObserver>(recorder);
        await Wait.UntilAsync(() => OrleansClient.TryAsync(() => orleans.Znode("/subscribed").SubscribeAsync(observer)));
        await using var load = await WriteLoad.StartAsync(cluster, new LoadOptions { SessionTimeout = TimeSpan.FromSeconds(20) });

        await ReplaceAsync(cluster.Silos[0], current, load);
        await VersionReports.ExpectToolAsync(cluster);
        await VersionReports.ExpectAdministrationAsync(cluster);
        await VersionReports.ExpectSessionsAsync(cluster, ports);
        await VersionReports.ExpectServersAsync(cluster, ports);
        foreach (var silo in cluster.Silos.Skip(1))
            await ReplaceAsync(silo, current, load);
        await ExpectEventAsync(cluster, "/subscribed", recorder);
        if (mode.HasDatabase)
            await LogGrainTerms.FindWriterAsync(cluster.Silos);
        var archive = mode.HasDatabase ? null : new LogArchive(cluster);
        await ChangeVersionAsync(cluster, index: 0, released, load, archive);
        output.WriteLine(await load.VerifyAsync(archive: archive));
    }

    internal static async Task ReplaceAsync(SiloProcess silo, SiloVersion version, WriteLoad load)
    {
        Assert.Equal(0, await silo.TerminateAsync(s_maxStop));
        silo.Version = version;
        await silo.StartAgainAsync();
        await load.WaitUntilAllWriteAsync();
    }

    // The released version cannot open a converted folder, so its server receives the data of the others.
    private static async Task ChangeVersionAsync(
        ITestCluster cluster, int index, SiloVersion version, WriteLoad load, LogArchive? archive)
    {
        if (cluster is not EnsembleCluster ensemble || version == SiloVersion.Current)
        {
            await ReplaceAsync(cluster.Silos[index], version, load);
            return;
        }
        await archive!.SaveAsync();
        await ensemble.ReplaceFolderAsync(index, version);
        await load.WaitUntilAllWriteAsync();
    }

    private static async Task ExpectRejectionAsync(SiloProcess silo, SiloVersion released)
    {
        var before = ReadFiles();
        silo.Version = released;
        silo.LaunchAgain();
        Assert.NotEqual(0, await silo.WaitForExitAsync(s_maxStop));
        Assert.Contains("has format 4 of a newer version", silo.StandardError);
        Assert.Equal(before, ReadFiles());

        List<(string, string)> ReadFiles() => [.. Directory.GetFiles(silo.DataDirectory, "*", SearchOption.AllDirectories).Order()
            .Select(static path => (path, Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path)))))];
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
