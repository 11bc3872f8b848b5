using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Coordination.Cluster.Tests.Load;
using Npgsql;

namespace Coordination.Cluster.Tests;

/// <summary>Database outages under load that are longer than the session timeouts and the lease.</summary>
[Trait("Length", "long")]
public sealed class OutageTests(ITestOutputHelper output)
{
    private const string OrleansStarted = "  Orleans  clients";

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_maxWait = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_slack = TimeSpan.FromSeconds(1.5);

    [Fact]
    public Task Killed_and_paused_database() => FaultRounds.RunAsync(() => RunAsync(
        new(async (cluster, _) => await cluster.Database.KillAsync(), async (cluster, _) => await cluster.Database.StartAgainAsync()),
        new((cluster, _) => Do(cluster.Database.Pause), (cluster, _) => Do(cluster.Database.Continue))));

    [Fact]
    public Task Network_that_drops_packets_or_resets_connections() => FaultRounds.RunAsync(() => RunAsync(
        new(
            (_, proxies) => Do(() => proxies.ForEach(proxy => proxy.Silence())),
            (_, proxies) => Do(() => proxies.ForEach(proxy => proxy.Restore()))),
        new(
            (_, proxies) => Do(() => proxies.ForEach(proxy => proxy.Refuse())),
            (_, proxies) => Do(() => proxies.ForEach(proxy => proxy.Restore())))));

    [Fact]
    public Task Writes_wait_for_a_database_restart() => FaultRounds.RunAsync(async () =>
    {
        await using var cluster = await PostgresCluster.StartAsync(new ClusterOptions { Lease = TimeSpan.FromSeconds(20) });
        await using var load = await ClusterLoad.StartAsync(cluster, 2, TimeSpan.FromSeconds(10));
        for (int restart = 0; restart < 2; restart++)
        {
            await cluster.Database.StopAsync();
            await cluster.Database.StartAgainAsync();
            await load.WaitUntilAllWriteAsync();
        }
        await Task.WhenAll(cluster.Silos.Select(silo => silo.WaitUntilReadyAsync()));
        await load.StopAsync();
        Assert.DoesNotContain(
            load.Clients.SelectMany(client => client.Writes), write => write.Outcome == WriteOutcome.Rejected);
        foreach (var endPoint in cluster.EndPoints)
            await Verification.VerifyAsync(endPoint, load);
    });

    [Fact]
    public async Task Sessions_can_be_closed_right_after_a_database_restart()
    {
        await using var cluster = await PostgresCluster.StartAsync(new ClusterOptions { Silos = 1, Lease = TimeSpan.FromSeconds(20) });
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
    private static async Task WaitUntilListeningAsync(SiloProcess silo)
    {
        for (var waited = Stopwatch.StartNew(); ; await Task.Delay(5))
        {
            using var client = new TcpClient();
            try
            {
                await client.ConnectAsync(silo.ClientEndPoint);
                return;
            }
            catch (SocketException) when (waited.Elapsed < s_maxWait)
            {
            }
        }
    }

    // After the lease, no silo may answer a new request.
    private static async Task ExpectNoClientIsServedAsync(ClusterLoad load, RawZooKeeperClient waiting)
    {
        bool[] areServed = await Task.WhenAll(
            load.Clients.Select(client => client.IsServedAsync(s_slack)).Append(ClientChecks.IsAnsweredAsync(waiting, s_slack)));
        BrokenPromiseException.ThrowUnless(
            areServed.All(isServed => !isServed), "a client is served without the database, after the lease");
    }

    // Tries one silo after the other, as clients do.
    private static async Task<RawZooKeeperClient> ReturnAsync(
        PostgresCluster cluster, RawZooKeeperClient session, TimeSpan silentBefore, long ending)
    {
        var tried = Stopwatch.StartNew();
        for (int attempt = 0; ; attempt++)
        {
            try
            {
                var client = await RawZooKeeperClient.ConnectAsync(
                    cluster.EndPoints[attempt % cluster.EndPoints.Count], new ConnectParameters
                    {
                        SessionId = session.SessionId,
                        Password = session.Password,
                        LastZxidSeen = session.LastZxidSeen,
                        SessionTimeout = s_timeout,
                        ConnectTimeout = s_timeout / 3,
                    });
                client.KeepAlive(s_timeout / 4);
                return client;
            }
            catch (SessionExpiredException lost)
            {
                // Sessions cannot expire during an outage. This one had been heard within its timeout before it.
                BrokenPromiseException.ThrowUnless(
                    silentBefore + Stopwatch.GetElapsedTime(ending) > s_timeout, $"a session was lost in an outage: {lost.Message}");
                throw;
            }
            catch (Exception e) when (e is (ConnectionLostException or TimeoutException) && tried.Elapsed < s_maxWait)
            {
                await Task.Delay(20);
            }
        }
    }

    private static Task Do(Action action)
    {
        action();
        return Task.CompletedTask;
    }

    private async Task RunAsync(params Outage[] outages)
    {
        var proxies = new List<TcpProxy>();
        await using var cluster = await PostgresCluster.StartAsync(new ClusterOptions
        {
            Lease = s_lease,
            ConnectionString = (_, direct) => Behind(proxies, direct),
        });
        try
        {
            await using var load = await ClusterLoad.StartAsync(cluster, 2, s_timeout);
            foreach (var outage in outages)
                await RunAsync(outage, cluster, proxies, load);
            await Task.WhenAll(cluster.Silos.Select(silo => silo.WaitUntilReadyAsync()));
            await load.StopAsync();
            foreach (var endPoint in cluster.EndPoints)
                output.WriteLine($"{await Verification.VerifyAsync(endPoint, load)} writes at {endPoint}");
            Assert.All(cluster.Silos, silo => Assert.False(silo.HasExited, silo.Output));
        }
        finally
        {
            foreach (var proxy in proxies)
                await proxy.DisposeAsync();
        }
    }

    private async Task RunAsync(Outage outage, PostgresCluster cluster, List<TcpProxy> proxies, ClusterLoad load)
    {
        await using var reader = new OutageReader(cluster.EndPoints[0]);
        // A session that only sends pings, such as that of a lock holder.
        var waiting = await RawZooKeeperClient.ConnectAsync(cluster.EndPoints[1], new ConnectParameters { SessionTimeout = s_timeout });
        string path = $"/waiting-{waiting.SessionId}";
        await waiting.CreateAsync(path, null, CreateMode.Ephemeral);
        waiting.KeepAlive(s_timeout / 4);
        await reader.WaitUntilReadAsync();

        long began = Stopwatch.GetTimestamp();
        await waiting.PingAsync();
        await outage.BeginAsync(cluster, proxies);
        long gone = Stopwatch.GetTimestamp();
        await Task.Delay(ClusterSettings.Outage);
        await ExpectNoClientIsServedAsync(load, waiting);
        reader.ThrowIfServedAfter(gone, s_lease);
        var lastRead = reader.LastAnswered - began;
        bool isAnyConnected = load.Clients.Any(client => client.IsConnected) || waiting.EndReason is null;
        long ending = Stopwatch.GetTimestamp();
        await outage.EndAsync(cluster, proxies);
        var returning = ReturnAsync(cluster, waiting, Stopwatch.GetElapsedTime(began, gone), ending);
        long restored = Stopwatch.GetTimestamp();
        await load.WaitUntilAllWriteAsync();
        output.WriteLine($"all write again {Stopwatch.GetElapsedTime(restored).TotalSeconds:0.0} s after the end");
        Assert.InRange(Stopwatch.GetElapsedTime(0, lastRead), TimeSpan.MinValue, s_lease + s_slack);
        Assert.False(isAnyConnected, "a client is served without the database, after the lease");

        await waiting.DisposeAsync();
        await using var back = await returning;
        var held = await back.ExistsAsync(path);
        BrokenPromiseException.ThrowUnless(
            held.IsOk && held.Value.EphemeralOwner == waiting.SessionId, "a session came back without its ephemeral");
    }

    private static string Behind(List<TcpProxy> proxies, string direct)
    {
        var settings = new NpgsqlConnectionStringBuilder(direct);
        var proxy = new TcpProxy(new IPEndPoint(IPAddress.Loopback, settings.Port));
        proxies.Add(proxy);
        settings.Port = proxy.EndPoint.Port;
        return settings.ConnectionString;
    }

    /// <summary>A fault that cuts all silos off from the database, and its end.</summary>
    private sealed record Outage(
        Func<PostgresCluster, List<TcpProxy>, Task> BeginAsync, Func<PostgresCluster, List<TcpProxy>, Task> EndAsync);
}
