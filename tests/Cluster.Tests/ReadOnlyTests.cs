using System.Net;

namespace Coordination.Cluster.Tests;

/// <summary>A silo that cannot reach the log serves only read-only clients, or no clients.</summary>
[Trait("Length", "long")]
public sealed class ReadOnlyTests
{
    private static readonly TimeSpan s_maxWait = TimeSpan.FromSeconds(60);
    private static readonly ConnectParameters s_readOnly = new() { ReadOnly = true };

    [Fact]
    public async Task Locks_warns_of_outdated_holders_on_a_read_only_server()
    {
        await using var cluster = await StartAsync(ClusterMode.Ensemble);
        var silo = cluster.EndPoints[0];
        Assert.DoesNotContain("read-only", (await ToolRun.RunAsync($"{silo}", "locks")).Error);
        await cluster.KillLogAsync();
        await Wait.UntilAsync(
            async () => await SiloCommands.SendAsync(silo, "isro") == "ro", s_maxWait, () => "the silo is not read-only");

        var run = await ToolRun.RunAsync($"{silo}", "locks");

        Assert.True(run.ExitCode == 0, run.Error);
        Assert.Contains("the server is read-only, so this list may be outdated", run.Error);
    }

    [Theory]
    [ClusteredModes]
    public async Task Read_only_clients_are_served_without_the_log(ClusterMode mode)
    {
        int httpPort = FreePort.Take();
        await using var cluster = await StartAsync(mode, "--http-port", $"{httpPort}");
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{httpPort}/") };
        var silo = cluster.EndPoints[0];
        await using var client = await RawZooKeeperClient.ConnectAsync(silo, s_readOnly);
        client.KeepAlive(TimeSpan.FromSeconds(1));
        Assert.False(client.ReadOnly);
        await client.CreateAsync("/known", [1, 2]);
        await client.CreateAsync("/own", null, CreateMode.Ephemeral);
        Assert.Equal("rw", await SiloCommands.SendAsync(silo, "isro"));
        Assert.Contains("\"read_only\": false", await http.GetStringAsync("commands/is_read_only"), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("healthz/ready")).StatusCode);

        await cluster.KillLogAsync();
        await Wait.UntilAsync(
            async () => await SiloCommands.SendAsync(silo, "isro") == "ro", s_maxWait, () => "the silo is not read-only");
        // Existing clients are disconnected.
        await client.Ended.WaitAsync(s_maxWait);
        Assert.Equal("read-only", await SiloCommands.ModeAsync(silo));
        Assert.Equal("read-only", (await SiloCommands.MonitorAsync(silo))["zk_server_state"]);
        Assert.Contains(
            "\nREAD-ONLY mode; serving only read-only clients\n", await SiloCommands.SendAsync(silo, "srvr"), StringComparison.Ordinal);
        Assert.Contains("\"read_only\": true", await http.GetStringAsync("commands/is_read_only"), StringComparison.Ordinal);
        // Not ready, so that load balancers send no clients.
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await http.GetAsync("healthz/ready")).StatusCode);
        await ExpectRejectedAsync(silo, new ConnectParameters());
        await ExpectRejectedAsync(silo, new ConnectParameters { ReadOnly = null });
        await ExpectRejectedAsync(silo, s_readOnly with { LastZxidSeen = long.MaxValue });

        await using var reader = await RawZooKeeperClient.ConnectAsync(silo, s_readOnly);
        reader.KeepAlive(TimeSpan.FromSeconds(1));
        Assert.True(reader.ReadOnly);
        await ExpectReadsAsync(reader);
        await ExpectWritesAreRejectedAsync(reader);

        // An existing session can be attached read-only, but it cannot be closed without the log.
        var again = s_readOnly with
        {
            SessionId = client.SessionId, Password = client.Password, LastZxidSeen = client.LastZxidSeen,
        };
        await using (var attached = await RawZooKeeperClient.ConnectAsync(silo, again))
        {
            Assert.Equal((client.SessionId, true), (attached.SessionId, attached.ReadOnly));
            Assert.Equal(["/own"], (await attached.GetEphemeralsAsync("/")).Value);
            Assert.Equal(ErrorCode.NotReadOnly, (await SendAsync(attached, OperationCode.CloseSession)).Error);
            await Assert.ThrowsAsync<SessionExpiredException>(
                () => RawZooKeeperClient.ConnectAsync(silo, again with { Password = new byte[16] }));
        }

        await cluster.StartLogAgainAsync();
        await reader.Ended.WaitAsync(s_maxWait);
        await Wait.UntilAsync(
            async () => await SiloCommands.SendAsync(silo, "isro") == "rw", s_maxWait, () => "the silo is read-only");
        await using var back = await RawZooKeeperClient.ConnectAsync(silo, again);
        back.KeepAlive(TimeSpan.FromSeconds(1));
        Assert.False(back.ReadOnly);
        Assert.Equal(ErrorCode.Ok, (await back.SetDataAsync("/own", [3])).Error);
        // Sessions that only this silo knew have ended.
        await Assert.ThrowsAsync<SessionExpiredException>(() => RawZooKeeperClient.ConnectAsync(
            silo, s_readOnly with { SessionId = reader.SessionId, Password = reader.Password }));
    }

    [Theory]
    [ClusteredModes]
    public async Task Local_session_ends_by_timeout_or_close(ClusterMode mode)
    {
        await using var cluster = await StartAsync(mode);
        var silo = cluster.EndPoints[0];
        await cluster.KillLogAsync();
        await Wait.UntilAsync(
            async () => await SiloCommands.SendAsync(silo, "isro") == "ro", s_maxWait, () => "the silo is not read-only");
        var first = await RawZooKeeperClient.ConnectAsync(silo, s_readOnly with { SessionTimeout = s_maxWait });
        Assert.Equal("1", (await SiloCommands.MonitorAsync(silo))["zk_local_sessions"]);
        var again = s_readOnly with { SessionId = first.SessionId, Password = first.Password };
        await using (var second = await RawZooKeeperClient.ConnectAsync(silo, again))
        {
            Assert.Equal(first.SessionId, second.SessionId);
            // The previous connection is closed.
            await first.Ended.WaitAsync(s_maxWait);
            await first.DisposeAsync();
            await second.CloseSessionAsync();
        }
        await Assert.ThrowsAsync<SessionExpiredException>(() => RawZooKeeperClient.ConnectAsync(silo, again));

        await using var silent = await RawZooKeeperClient.ConnectAsync(
            silo, s_readOnly with { SessionTimeout = TimeSpan.FromSeconds(1) });
        await silent.Ended.WaitAsync(s_maxWait);
        Assert.Equal("0", (await SiloCommands.MonitorAsync(silo))["zk_local_sessions"]);
    }

    [Theory]
    [ClusteredModes]
    public async Task Disabled_read_only_mode_serves_no_clients(ClusterMode mode)
    {
        await using var cluster = await StartAsync(mode, "--read-only-mode", "false");
        var silo = cluster.EndPoints[0];
        await cluster.KillLogAsync();
        await Wait.UntilAsync(
            async () => await SiloCommands.SendAsync(silo, "isro") == "null", s_maxWait, () => "the silo serves");
        Assert.Equal("This ZooKeeper instance is not currently serving requests\n", await SiloCommands.ModeAsync(silo));
        Assert.Equal("imok", await SiloCommands.SendAsync(silo, "ruok"));
        await ExpectRejectedAsync(silo, s_readOnly);
    }

    [Theory]
    [ClusteredModes]
    public async Task Silo_becomes_read_only_after_the_sync_limit(ClusterMode mode)
    {
        await using var networks = await SiloNetworks.MakeAsync(3);
        await using var cluster = await TestCluster.StartAsync(mode, new ClusterOptions
        {
            Silos = ModeFaults.SilosToSurviveOne(mode),
            Networks = networks,
            // Longer than the test, so that only the sync limit is exceeded.
            Lease = 10 * s_maxWait,
            Arguments = silo => silo == 0 ? ["--sync-limit", "1000"] : [],
        });
        await using var client = await cluster.ConnectAsync(0);
        cluster.CutFromLog(0);
        await client.Ended.WaitAsync(s_maxWait);
        Assert.Equal("ro", await SiloCommands.SendAsync(cluster.EndPoints[0], "isro"));
        Assert.Equal("rw", await SiloCommands.SendAsync(cluster.EndPoints[1], "isro"));
        await ExpectRejectedAsync(cluster.EndPoints[0], new ConnectParameters());
        cluster.JoinToLog(0);
        await Wait.UntilAsync(
            async () => await SiloCommands.SendAsync(cluster.EndPoints[0], "isro") == "rw", s_maxWait, () => "the silo is read-only");
        await using var again = await RawZooKeeperClient.ConnectAsync(cluster.EndPoints[0]);
    }

    // The tests use the first silo, which receives the arguments.
    private static Task<ITestCluster> StartAsync(ClusterMode mode, params string[] arguments) => TestCluster.StartAsync(
        mode, new ClusterOptions
        {
            Silos = mode == ClusterMode.Ensemble ? 2 : 1,
            Arguments = silo => silo == 0 ? ["--four-letter-words", "*", .. arguments] : [],
        });

    private static async Task ExpectReadsAsync(RawZooKeeperClient reader)
    {
        Assert.Equal([1, 2], (await reader.GetDataAsync("/known", watch: true)).Value.Data!);
        Assert.Equal(ErrorCode.NoNode, (await reader.ExistsAsync("/nowhere", watch: true)).Error);
        Assert.Contains("known", (await reader.GetChildrenAsync("/")).Value);
        Assert.Equal(ErrorCode.Ok, (await reader.AddWatchAsync("/", AddWatchMode.PersistentRecursive)).Error);
        Assert.Equal(ErrorCode.Ok, (await reader.CheckWatchesAsync("/known", WatcherType.Data)).Error);
        Assert.Equal(ErrorCode.Ok, (await reader.AuthenticateAsync("digest", "ada:secret")).Error);
        Assert.Contains((await reader.WhoAmIAsync()).Value, who => who.Scheme == "digest");
        Assert.Single((await reader.MultiReadAsync(MultiOperation.GetData("/known"))).Value);
        Assert.Equal(ErrorCode.Ok, (await reader.PingAsync()).Error);
    }

    private static async Task ExpectWritesAreRejectedAsync(RawZooKeeperClient reader)
    {
        Assert.Equal(ErrorCode.NotReadOnly, (await reader.CreateAsync("/new", null)).Error);
        Assert.Equal(ErrorCode.NotReadOnly, (await reader.Create2Async("/new", null)).Error);
        Assert.Equal(ErrorCode.NotReadOnly, (await reader.CreateContainerAsync("/new", null)).Error);
        Assert.Equal(ErrorCode.NotReadOnly, (await reader.SetDataAsync("/known", null)).Error);
        Assert.Equal(ErrorCode.NotReadOnly, (await reader.DeleteAsync("/known")).Error);
        Assert.Equal(ErrorCode.NotReadOnly, (await reader.SyncAsync("/")).Error);
        Assert.Equal(ErrorCode.NotReadOnly, (await reader.MultiAsync(MultiOperation.Check("/known", -1))).Error);
        Assert.Equal(ErrorCode.NotReadOnly, (await SendAsync(reader, OperationCode.Check)).Error);
        Assert.Equal([1, 2], (await reader.GetDataAsync("/known")).Value.Data!);
    }

    private static Task<Reply<Nothing>> SendAsync(RawZooKeeperClient client, OperationCode code) =>
        client.SendAsync(code, code.ToString(), static _ => { }, static (ref JuteReader _) => default(Nothing));

    private static Task ExpectRejectedAsync(IPEndPoint silo, ConnectParameters parameters) =>
        Assert.ThrowsAsync<ConnectionLostException>(() => RawZooKeeperClient.ConnectAsync(silo, parameters));
}
