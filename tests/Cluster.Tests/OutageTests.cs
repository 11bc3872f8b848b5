using System.Diagnostics;
using System.Net.Sockets;
using Coordination.Cluster.Tests.Load;

namespace Coordination.Cluster.Tests;

/// <summary>Outages of the log under load that are longer than the session timeouts and the lease. The log of an ensemble is
/// unavailable without a majority.</summary>
[Trait("Length", "long")]
public sealed class OutageTests(ITestOutputHelper output)
{
    private const string OrleansStarted = "  Orleans  clients";

    private static readonly LoadOptions s_load = new() { SessionTimeout = TimeSpan.FromSeconds(4) };
    private static readonly TimeSpan s_slack = TimeSpan.FromSeconds(1.5);

    [Theory]
    [ClusteredModes]
    public Task Killed_and_paused_log_loses_no_write_and_no_session(ClusterMode mode) => Timing.RepeatOnceAsync(async () =>
    {
        await using var cluster = await TestCluster.StartAsync(mode);
        await RunAsync(
            cluster, new(cluster.KillLogAsync, cluster.StartLogAgainAsync), Outage.Of(cluster.PauseLog, cluster.ContinueLog));
    });

    [Fact]
    public Task Dropped_packets_and_reset_connections_to_the_database_lose_nothing() => Timing.RepeatOnceAsync(async () =>
    {
        var proxies = new List<TcpProxy>();
        await using var cluster = await PostgresCluster.StartAsync(
            new ClusterOptions { ConnectionString = (_, direct) => DatabaseProxy.Through(direct, proxies.Add) });
        try
        {
            await RunAsync(
                cluster,
                Outage.Of(() => proxies.ForEach(static proxy => proxy.Silence()), Restore),
                Outage.Of(() => proxies.ForEach(static proxy => proxy.Refuse()), Restore));
        }
        finally
        {
            foreach (var proxy in proxies)
                await proxy.DisposeAsync();
        }

        void Restore() => proxies.ForEach(static proxy => proxy.Restore());
    });

    [Fact]
    public Task Dropped_packets_among_all_servers_of_an_ensemble_lose_nothing() => Timing.RepeatOnceAsync(async () =>
    {
        await using var networks = await SiloNetworks.MakeAsync(3);
        await using var cluster = await EnsembleCluster.StartAsync(new ClusterOptions { Networks = networks });
        int[] others = [1, 2];
        await RunAsync(
            cluster,
            Outage.Of(() => Array.ForEach(others, networks.CutFromSilos), () => Array.ForEach(others, networks.JoinToSilos)));
    });

    [Fact]
    public Task Writes_wait_for_a_database_restart() => Timing.RepeatOnceAsync(async () =>
    {
        await using var cluster = await PostgresCluster.StartAsync(ClusterOptions.LongTimeouts);
        await using var load = await WriteLoad.StartAsync(cluster);
        var longest = TimeSpan.Zero;
        for (int restart = 0; restart < 2; restart++)
        {
            var restarting = Stopwatch.StartNew();
            await cluster.Database.StopAsync();
            await cluster.Database.StartAgainAsync();
            longest = restarting.Elapsed > longest ? restarting.Elapsed : longest;
            await load.WaitUntilAllWriteAsync();
        }
        output.WriteLine(await load.VerifyAsync());
        // Writes wait for 5 s, and then fail as documented.
        Timing.ExpectAtMost(longest, TimeSpan.FromSeconds(4), "the restart of PostgreSQL");
        Assert.DoesNotContain(load.Operations, static operation => operation is { IsWrite: true, Response.IsServiceError: true });
    });

    [Fact]
    public async Task Sessions_can_be_closed_right_after_a_database_restart()
    {
        await using var cluster = await PostgresCluster.StartAsync(ClusterOptions.LongTimeouts with { Silos = 1 });
        var clients = await Task.WhenAll(Enumerable.Range(0, 40).Select(_ => RawZooKeeperClient.ConnectAsync(
            cluster.EndPoints[0], new ConnectParameters { SessionTimeout = TimeSpan.FromSeconds(10) })));
        // Fills the pool with connections that the restart breaks.
        await Task.WhenAll(clients.Take(20).Select(client => client.CloseSessionAsync()));
        await cluster.Database.StopAsync();
        await cluster.Database.StartAgainAsync();
        Assert.All(await Task.WhenAll(clients.Skip(20).Select(client => client.CloseSessionAsync())), reply => Assert.True(reply.IsOk));
        foreach (var client in clients)
            await client.DisposeAsync();
    }

    [Fact]
    public async Task Silo_starts_although_the_database_is_killed_while_Orleans_starts()
    {
        await using var cluster = await PostgresCluster.StartAsync(new ClusterOptions { Silos = 0, NeedsNewProcesses = true });
        var silo = cluster.Launch();
        await WaitUntilListeningAsync(silo);
        await cluster.Database.KillAsync();
        await Task.Delay(s_slack);
        Assert.DoesNotContain(OrleansStarted, silo.Output);
        await cluster.Database.StartAgainAsync();

        await silo.ExpectOutputAsync(OrleansStarted);
        await silo.WaitUntilReadyAsync();
        Assert.False(silo.HasExited, silo.Output);
    }

    // Clients can connect before Orleans has started.
    private static Task WaitUntilListeningAsync(SiloProcess silo) => Wait.UntilAsync(async () =>
    {
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(silo.ClientEndPoint);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    });

    private async Task RunAsync(ITestCluster cluster, params Outage[] outages)
    {
        await using var load = await WriteLoad.StartAsync(cluster, s_load);
        var lastReads = new List<TimeSpan>();
        foreach (var outage in outages)
            lastReads.Add(await RunAsync(outage, cluster, load));
        output.WriteLine(await load.VerifyAsync());
        cluster.AssertAllRun();
        Timing.ExpectAtMost(lastReads.Max(), cluster.Options.Lease + s_slack);
    }

    // Returns when the last read was answered, from the beginning of the outage.
    private static async Task<TimeSpan> RunAsync(Outage outage, ITestCluster cluster, WriteLoad load)
    {
        await cluster.WaitUntilReadyAsync();
        await using var reader = new OutageReader(cluster.EndPoints[0]);
        // A session that only sends pings, such as that of a lock holder.
        long began = MachineWatch.Begin();
        await using var waiting = await cluster.ConnectAsync(0, new ConnectParameters { SessionTimeout = s_load.SessionTimeout });
        string path = $"/waiting-{waiting.SessionId}";
        await waiting.CreateAsync(path, null, CreateMode.Ephemeral);
        await reader.WaitUntilReadAsync();

        await outage.BeginAsync();
        long gone = Stopwatch.GetTimestamp();
        await Task.Delay(ClusterSettings.Outage);
        await Wait.UntilAsync(() => waiting.EndReason is not null && !load.Clients.Any(static client => client.IsConnected));
        Assert.DoesNotContain(load.Clients, client => client.WasServedAfter(gone, cluster.Options.Lease));
        Assert.DoesNotContain(load.Clients, client => client.HasWrittenSince(gone));
        reader.AssertNotServedAfter(gone, cluster.Options.Lease);
        var lastRead = Stopwatch.GetElapsedTime(gone, reader.LastAnswered);

        var returning = cluster.ReconnectAsync(waiting, 0, began);
        await outage.EndAsync();
        await using var back = await returning;
        await ClientChecks.AssertKeptAsync(back, path, waiting, began);
        await load.WaitUntilAllWriteAsync();
        return lastRead;
    }

    /// <summary>A fault that cuts all silos off from the log, and its end.</summary>
    private sealed record Outage(Func<Task> BeginAsync, Func<Task> EndAsync)
    {
        public static Outage Of(Action begin, Action end) => new(() => Task.Run(begin), () => Task.Run(end));
    }
}
