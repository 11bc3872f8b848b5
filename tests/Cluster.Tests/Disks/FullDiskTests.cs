using System.Globalization;

namespace Coordination.Cluster.Tests.Disks;

/// <summary>The service that clients have while the disk of the log is full.</summary>
[Trait("Length", "long")]
public sealed class FullDiskTests
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(60);

    [SiloFact(Timeout = 240_000)]
    public async Task Full_disk_stops_writes_and_nothing_else()
    {
        using var faults = new FaultInjection();
        int httpPort = FreePort.Take();
        await using var server = await SiloProcess.StartAsync(new SiloOptions
        {
            TickTime = TimeSpan.FromSeconds(1),
            Environment = faults.Environment,
            Arguments = ["--http-port", httpPort.ToString(CultureInfo.InvariantCulture)],
        });
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{httpPort}"), Timeout = s_timeout };
        await FillAndHealAsync(server, http, faults, faults.FillDisk, "/full");
        await FillAndHealAsync(server, http, faults, () => faults.ExceedQuota(FaultInjection.Log), "/quota");
        Assert.Equal(0, await server.TerminateAsync(s_timeout));
    }

    [SiloFact]
    public async Task Restrictions_are_listed_but_not_changed_on_a_full_disk()
    {
        using var faults = new FaultInjection();
        await using var server = await SiloProcess.StartAsync(new SiloOptions { Environment = faults.Environment });
        Assert.Equal(0, (await ToolRun.RunAsync(server.HostAndPort, "restrict", "sasl:one", "--block", "--for", "1h")).ExitCode);
        faults.FillDisk();

        var change = await ToolRun.RunAsync(server.HostAndPort, "restrict", "sasl:one", "--lift");
        var listing = await ToolRun.RunAsync(server.HostAndPort, "restrict");

        Assert.Contains("nothing has changed", change.Error);
        Assert.True(listing.ExitCode == 0, listing.Error);
        Assert.Contains("sasl:one", listing.Text);
    }

    private static async Task ExpectResponsesInOrderAsync(RawZooKeeperClient client, string large)
    {
        var responses = new List<Task<ErrorCode>>();
        for (int i = 0; i < 50; i++)
        {
            responses.Add(ErrorOfAsync(client.GetDataAsync(large)));
            responses.Add(ErrorOfAsync(client.SetDataAsync(large, [2])));
        }
        var errors = await Task.WhenAll(responses).WaitAsync(s_timeout);
        Assert.Equal(Enumerable.Range(0, 100).Select(static i => i % 2 == 0 ? ErrorCode.Ok : ErrorCode.SystemError), errors);

        static async Task<ErrorCode> ErrorOfAsync<T>(Task<Reply<T>> response) => (await response).Error;
    }

    private static async Task FillAndHealAsync(
        SiloProcess server, HttpClient http, FaultInjection faults, Action fill, string path)
    {
        var parameters = new ConnectParameters { SessionTimeout = TimeSpan.FromSeconds(4) };
        await using var connected = await RawZooKeeperClient.ConnectAsync(server.ClientEndPoint, parameters);
        await connected.CreateAsync(path, [1], CreateMode.Ephemeral);
        await connected.CreateAsync($"{path}-large", new byte[300_000]);
        fill();
        Assert.Equal(ErrorCode.SystemError, (await connected.SetDataAsync(path, [2])).Error);
        Assert.StartsWith("degraded: the log cannot be written", await http.GetStringAsync("/healthz/ready"));
        Assert.Contains("\nlog_writable 0\n", await http.GetStringAsync("/metrics"));

        // A client that reconnects keeps its session, even after its timeout.
        connected.Disconnect();
        await using var back = await ReattachAsync(server, connected, parameters);
        await ReadOnlyAsync(back, path);
        await using var added = await RawZooKeeperClient.ConnectAsync(server.ClientEndPoint, parameters);
        await ReadOnlyAsync(added, path);
        await ExpectResponsesInOrderAsync(added, $"{path}-large");
        await using var readOnly = await RawZooKeeperClient.ConnectAsync(
            server.ClientEndPoint, parameters with { ReadOnly = true });
        await ReadOnlyAsync(readOnly, path);
        back.KeepAlive(TimeSpan.FromSeconds(1));
        added.KeepAlive(TimeSpan.FromSeconds(1));
        await Task.Delay(1.5 * parameters.SessionTimeout);
        Assert.True((await back.ExistsAsync(path)).IsOk);
        Assert.True((await added.ExistsAsync(path)).IsOk);

        // After the fault, clients reconnect to their sessions and can write.
        faults.Heal();
        await back.Ended.WaitAsync(s_timeout);
        await added.Ended.WaitAsync(s_timeout);
        await using var healed = await ReattachAsync(server, back, parameters);
        Assert.Equal(healed.SessionId, (await healed.ExistsAsync(path)).Value.EphemeralOwner);
        Assert.True((await healed.SetDataAsync(path, [3])).IsOk);
        await using var kept = await ReattachAsync(server, added, parameters);
        Assert.True((await kept.CreateAsync($"{path}-added", null, CreateMode.Ephemeral)).IsOk);
        Assert.Equal("ready\n", await http.GetStringAsync("/healthz/ready"));
        await kept.CloseSessionAsync();
        await healed.CloseSessionAsync();
    }

    private static async Task ReadOnlyAsync(RawZooKeeperClient client, string path)
    {
        Assert.NotEqual(true, client.ReadOnly);
        Assert.Equal([1], (await client.GetDataAsync(path, watch: true)).Value.Data);
        Assert.True((await client.SyncAsync(path)).IsOk);
        Assert.Equal(ErrorCode.SystemError, (await client.SetDataAsync(path, [2])).Error);
    }

    private static Task<RawZooKeeperClient> ReattachAsync(
        SiloProcess server, RawZooKeeperClient client, ConnectParameters parameters) =>
        RawZooKeeperClient.ConnectAsync(server.ClientEndPoint, parameters with
        {
            SessionId = client.SessionId, Password = client.Password, LastZxidSeen = client.LastZxidSeen,
        });
}
