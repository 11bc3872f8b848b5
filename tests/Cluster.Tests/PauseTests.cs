using Coordination.Cluster.Tests.Load;

namespace Coordination.Cluster.Tests;

/// <summary>A silo is paused, as with a paused virtual machine, and continues.</summary>
[Trait("Length", "long")]
public sealed class PauseTests(ITestOutputHelper output)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_maxWait = TimeSpan.FromSeconds(60);

    [Fact]
    public Task Silo_paused_beyond_its_lease_serves_no_clients_and_ends() => FaultRounds.RunAsync(async () =>
    {
        await using var cluster = await PostgresCluster.StartAsync(new ClusterOptions { Lease = TimeSpan.FromSeconds(3) });
        await using var load = await ClusterLoad.StartAsync(cluster, 2, s_timeout);
        await using var writer = await RawZooKeeperClient.ConnectAsync(cluster.EndPoints[1]);
        writer.KeepAlive(TimeSpan.FromSeconds(1));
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
        Assert.Equal(1, await cluster.Silos[0].WaitForExitAsync(s_maxWait));
        Assert.Contains("declared this silo dead", cluster.Silos[0].Output, StringComparison.Ordinal);
        BrokenPromiseException.ThrowUnless(
            (await writer.ExistsAsync("/late")).Error == ErrorCode.NoNode, "/late was created by a silo that was declared dead");
        await cluster.Silos[0].StartAgainAsync();
        await load.WaitUntilAllWriteAsync();
        await load.StopAsync();
        foreach (var endPoint in cluster.EndPoints)
            output.WriteLine($"{await Verification.VerifyAsync(endPoint, load)} writes at {endPoint}");
    });

    [Fact]
    public Task Silo_paused_beyond_the_sync_limit_serves_no_stale_reads() => FaultRounds.RunAsync(async () =>
    {
        await using var cluster = await PostgresCluster.StartAsync(new ClusterOptions
        {
            Silos = 2,
            Lease = TimeSpan.FromSeconds(60),
            Arguments = _ => ["--sync-limit", "1000"],
        });
        await using var writer = await RawZooKeeperClient.ConnectAsync(cluster.EndPoints[1]);
        await writer.CreateAsync("/value", [0]);
        await using var reader = await RawZooKeeperClient.ConnectAsync(cluster.EndPoints[0]);
        await reader.SyncAsync("/");
        cluster.Silos[0].Pause();
        var late = reader.GetDataAsync("/value");
        Assert.True((await writer.SetDataAsync("/value", [1])).IsOk);
        await Task.Delay(s_timeout);
        cluster.Silos[0].Continue();
        // The client is disconnected, or the silo has read the log first.
        try
        {
            byte[] shown = (await late).Value.Data!;
            BrokenPromiseException.ThrowUnless(
                shown is [1], $"{shown[0]} was shown beyond the sync limit after 1 was acknowledged elsewhere");
        }
        catch (ConnectionLostException)
        {
            output.WriteLine("the client was disconnected");
        }
        await Wait.UntilAsync(() => IsServedAsync(cluster.Silos[0]), s_maxWait, () => cluster.Silos[0].Output);
    });

    [Fact]
    public Task Silo_paused_within_its_lease_keeps_the_sessions_of_live_clients() => FaultRounds.RunAsync(async () =>
    {
        await using var cluster = await PostgresCluster.StartAsync(new ClusterOptions
        {
            Silos = 2,
            Lease = TimeSpan.FromSeconds(60),
            Arguments = _ => ["--sync-limit", "60000"],
        });
        long began = MachineWatch.Begin();
        await using var staying = await RawZooKeeperClient.ConnectAsync(
            cluster.EndPoints[0], new ConnectParameters { SessionTimeout = s_timeout });
        await staying.CreateAsync("/staying", null, CreateMode.Ephemeral);
        staying.KeepAlive(s_timeout / 4);
        var leaving = await RawZooKeeperClient.ConnectAsync(
            cluster.EndPoints[0], new ConnectParameters { SessionTimeout = s_timeout });
        await leaving.CreateAsync("/leaving", null, CreateMode.Ephemeral);
        await using var other = await RawZooKeeperClient.ConnectAsync(cluster.EndPoints[1]);
        other.KeepAlive(TimeSpan.FromSeconds(1));

        cluster.Silos[0].Pause();
        await using var moved = await RawZooKeeperClient.ConnectAsync(cluster.EndPoints[1], new ConnectParameters
        {
            SessionId = leaving.SessionId,
            Password = leaving.Password,
            LastZxidSeen = leaving.LastZxidSeen,
            SessionTimeout = s_timeout,
        });
        moved.KeepAlive(s_timeout / 4);
        await Task.Delay(2 * s_timeout);
        cluster.Silos[0].Continue();

        // Once the silo has expired a new silent session, it has also checked the older ones.
        var silent = await RawZooKeeperClient.ConnectAsync(
            cluster.EndPoints[0], new ConnectParameters { SessionTimeout = s_timeout });
        await silent.CreateAsync("/silent", null, CreateMode.Ephemeral);
        await Wait.UntilAsync(
            async () => (await other.ExistsAsync("/silent")).Error == ErrorCode.NoNode, s_maxWait, () => "/silent is there");
        await silent.DisposeAsync();
        await ClientChecks.ThrowUnlessKeptAsync(other, "/staying", staying, s_timeout, began);
        await ClientChecks.ThrowUnlessKeptAsync(other, "/leaving", moved, s_timeout, began);
        Assert.True((await staying.SetDataAsync("/staying", [1])).IsOk);
        await leaving.Ended.WaitAsync(s_maxWait);
        await leaving.DisposeAsync();
    });

    private static async Task ExpectDisconnectedAsync<T>(Task<Reply<T>> late)
    {
        try
        {
            var reply = await late;
            BrokenPromiseException.ThrowUnless(!reply.IsOk, "a silo did a write after it was declared dead");
            Assert.Fail($"{reply.Error} came from a silo that was declared dead");
        }
        catch (ConnectionLostException)
        {
            // Expected.
        }
    }

    private static async Task<bool> IsServedAsync(SiloProcess silo)
    {
        try
        {
            await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
            return (await client.CloseSessionAsync()).IsOk;
        }
        catch (ConnectionLostException)
        {
            return false;
        }
    }
}
