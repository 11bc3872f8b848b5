using Coordination.Cluster.Tests.Load;

namespace Coordination.Cluster.Tests;

/// <summary>A silo is paused, as with a paused virtual machine, and continues.</summary>
[Trait("Length", "long")]
public sealed class PauseTests(ITestOutputHelper output)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(2);

    [Theory]
    [ClusteredModes]
    public Task Silo_paused_beyond_its_lease_serves_no_clients_and_ends(ClusterMode mode) => Timing.RepeatOnceAsync(async () =>
    {
        await using var cluster = await TestCluster.StartAsync(mode);
        await using var load = await WriteLoad.StartAsync(cluster, new LoadOptions { SessionTimeout = 2 * s_timeout });
        await using var writer = await cluster.ConnectAsync(1);
        await writer.CreateAsync("/value", [0]);
        await using var reader = await RawZooKeeperClient.ConnectAsync(cluster.EndPoints[0]);
        await reader.SyncAsync("/");

        cluster.Silos[0].Pause();
        var lateRead = reader.GetDataAsync("/value");
        var lateWrite = reader.CreateAsync("/late", null);
        await Task.Delay(ClusterSettings.Outage);
        Assert.True((await writer.SetDataAsync("/value", [1])).IsOk);
        await load.WaitUntilAllWriteAsync();
        cluster.Silos[0].Continue();

        // It neither answers the read nor does the write.
        await ExpectDisconnectedAsync(lateRead);
        await ExpectDisconnectedAsync(lateWrite);
        await cluster.ExpectDeathAndRestartAsync(0);
        await writer.SyncAsync("/");
        Assert.Equal(ErrorCode.NoNode, (await writer.ExistsAsync("/late")).Error);
        output.WriteLine(await load.VerifyAsync());
    });

    [Fact]
    public async Task Server_whose_tree_fills_most_of_its_heap_restarts_after_a_pause()
    {
        await using var cluster = await TestCluster.StartAsync(ClusterMode.Ensemble, ClusterOptions.Default with
        {
            NeedsNewProcesses = true,
            Environment = static _ => new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = $"0x{384 << 20:x}" },
        });
        const int Znodes = 3500;
        byte[] data = new byte[60_000];
        await using (var writer = await cluster.ConnectAsync(1))
        {
            foreach (int[] part in Enumerable.Range(0, Znodes).Chunk(15))
                Assert.True((await writer.MultiAsync([.. part.Select(i => MultiOperation.Create($"/{i}", data))])).IsOk);
        }
        int paused = (await cluster.FindLeaderAsync() + 1) % cluster.Silos.Count;

        cluster.Silos[paused].Pause();
        await Task.Delay(ClusterOptions.Default.Lease + TimeSpan.FromSeconds(5));
        cluster.Silos[paused].Continue();

        await cluster.ExpectDeathAndRestartAsync(paused);
        await using var reader = await cluster.ConnectAsync(paused);
        Assert.Equal(data.Length, (await reader.ExistsAsync($"/{Znodes - 1}")).Value.DataLength);
    }

    [Theory]
    [ClusteredModes]
    public async Task Silo_paused_beyond_the_sync_limit_serves_no_stale_reads(ClusterMode mode)
    {
        await using var cluster = await StartWithLongLeaseAsync(mode, syncLimit: "1000");
        int paused = (await cluster.FindLeaderAsync() + 1) % cluster.Silos.Count;
        await using var writer = await cluster.ConnectAsync((paused + 1) % cluster.Silos.Count);
        await writer.CreateAsync("/value", [0]);
        await using var reader = await RawZooKeeperClient.ConnectAsync(cluster.EndPoints[paused]);
        await reader.SyncAsync("/");
        cluster.Silos[paused].Pause();
        var late = reader.GetDataAsync("/value");
        Assert.True((await writer.SetDataAsync("/value", [1])).IsOk);
        await Task.Delay(s_timeout);
        cluster.Silos[paused].Continue();
        // The client is disconnected, or the silo has read the log first.
        try
        {
            Assert.Equal([1], (await late).Value.Data!);
        }
        catch (ConnectionLostException)
        {
            output.WriteLine("the client was disconnected");
        }
        await cluster.Silos[paused].WaitUntilReadyAsync();
    }

    [Theory]
    [AllModes]
    public Task Silo_paused_within_its_lease_keeps_live_sessions(ClusterMode mode) => Timing.RepeatOnceAsync(async () =>
    {
        await using var cluster = await StartWithLongLeaseAsync(mode, syncLimit: "60000");
        var session = new ConnectParameters { SessionTimeout = s_timeout };
        long began = MachineWatch.Begin();
        await using var staying = await cluster.ConnectAsync(0, session);
        await staying.CreateAsync("/staying", null, CreateMode.Ephemeral);
        await using var leaving = await cluster.ConnectAsync(0, session);
        await leaving.CreateAsync("/leaving", null, CreateMode.Ephemeral);
        await using var other = await cluster.ConnectAsync(cluster.Silos.Count - 1);

        cluster.Silos[0].Pause();
        await using var moved = mode == ClusterMode.Standalone ? null : await cluster.MoveAsync(leaving, 1);
        await Task.Delay(2 * s_timeout);
        cluster.Silos[0].Continue();

        // Once the silo has expired a new silent session, it has also checked the older ones.
        await using var silent = await RawZooKeeperClient.ConnectAsync(cluster.EndPoints[0], session);
        await silent.CreateAsync("/silent", null, CreateMode.Ephemeral);
        await other.SyncAsync("/");
        await Wait.UntilAsync(async () => (await other.ExistsAsync("/silent")).Error == ErrorCode.NoNode);
        await ClientChecks.AssertKeptAsync(other, "/staying", staying, began);
        await ClientChecks.AssertKeptAsync(other, "/leaving", leaving, began);
        Assert.True((await staying.SetDataAsync("/staying", [1])).IsOk);
        if (moved is not null)
            await Wait.ForAsync(leaving.Ended);
    });

    private static Task<ITestCluster> StartWithLongLeaseAsync(ClusterMode mode, string syncLimit) => TestCluster.StartAsync(
        mode, new ClusterOptions
        {
            Silos = ModeFaults.SilosToSurviveOne(mode),
            Lease = TimeSpan.FromSeconds(60),
            Arguments = _ => ["--sync-limit", syncLimit],
        });

    private static Task ExpectDisconnectedAsync(Task late) => Assert.ThrowsAsync<ConnectionLostException>(() => late);
}
