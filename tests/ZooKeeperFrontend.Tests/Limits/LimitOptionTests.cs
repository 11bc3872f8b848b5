using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Coordination.ZooKeeperFrontend.Tests.Wire;

namespace Coordination.ZooKeeperFrontend.Tests.Limits;

/// <summary>The options for ZooKeeper's limits.</summary>
[Trait("Length", "long")]
public sealed class LimitOptionTests
{
    [SiloFact(Timeout = 180_000)]
    public async Task Total_number_of_connections_is_limited()
    {
        await using var silo = await StartAsync("--max-connections", "3");
        var clients = new List<RawZooKeeperClient>();
        while (clients.Count < 3)
            clients.Add(await Admission.WaitAsync(silo.ClientEndPoint));

        for (int i = 0; i < 10; i++)
        {
            using var wire = await WireConnection.OpenAsync(silo.ClientEndPoint);
            await wire.ExpectCloseAsync();
        }

        foreach (var client in clients)
            Assert.True((await client.ExistsAsync("/")).IsOk);
        await clients[0].DisposeAsync();
        await using var next = await Admission.WaitAsync(silo.ClientEndPoint);
        await silo.ExpectOutputAsync("the maximum of 3 connections is reached");
        await next.CloseSessionAsync();
        foreach (var client in clients.Skip(1))
            await client.DisposeAsync();
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Connection_without_connect_request_is_closed_after_its_timeout()
    {
        await using var silo = await StartAsync("--connect-timeout", "500");
        byte[] connect = Frames.Connect();
        byte[][] beginnings = [[], connect[..3], connect[..4], connect[..^1], "ruo"u8.ToArray()];
        await using var client = await Admission.WaitAsync(silo.ClientEndPoint);
        client.KeepAlive(TimeSpan.FromSeconds(2));
        await Task.WhenAll(beginnings.Select(async beginning =>
        {
            var waited = Stopwatch.StartNew();
            using var wire = await WireConnection.OpenAsync(silo.ClientEndPoint);
            await wire.SendAsync(beginning);
            await wire.ExpectCloseAsync();
            // Timers have a coarser clock than the stopwatch.
            Assert.InRange(waited.Elapsed, TimeSpan.FromMilliseconds(450), TimeSpan.MaxValue);
        }));
        await silo.ExpectOutputAsync("no connect request within 0.5 s");
        Assert.InRange(await ReadAsync(silo, "zk_sessionless_connections_expired"), beginnings.Length, int.MaxValue);
        Assert.True((await client.ExistsAsync("/")).IsOk);
        await client.CloseSessionAsync();
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Limited_writes_in_flight_are_all_answered()
    {
        const int Limit = 2, Clients = 3, Writes = 1500;
        await using var silo = await StartAsync("--global-outstanding-limit", $"{Limit}");
        var clients = await Task.WhenAll(
            Enumerable.Range(0, Clients).Select(_ => RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint)));
        var writing = Task.WhenAll(clients.SelectMany(static client =>
            Enumerable.Range(0, Writes).Select(_ => client.SetDataAsync("/", [1]))));
        while (!writing.IsCompleted)
            Assert.InRange(await ReadAsync(silo, "zk_outstanding_requests"), 0, Limit * Clients);
        Assert.All(await writing, static reply => Assert.True(reply.IsOk));
        foreach (var client in clients)
            await client.CloseSessionAsync();
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Connection_throttle_limits_the_rate_of_new_sessions()
    {
        const int Tokens = 4;
        const int FillTime = 3000;
        await using var silo = await StartAsync(
            "--connection-throttle-tokens", $"{Tokens}", "--connection-throttle-fill-time", $"{FillTime}",
            "--connection-throttle-fill-count", "1");
        var clients = new List<RawZooKeeperClient>();
        var connecting = Stopwatch.StartNew();
        while (await Admission.TryConnectAsync(silo.ClientEndPoint) is { } client)
            clients.Add(client);
        // The start of the silo has already used at least one token.
        Assert.InRange(clients.Count, 0, Tokens + (int)(connecting.ElapsedMilliseconds / FillTime));
        await silo.ExpectOutputAsync("too many sessions are being opened");
        clients.Add(await Admission.WaitAsync(silo.ClientEndPoint));
        foreach (var client in clients)
            await client.CloseSessionAsync();
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Large_write_above_the_limit_closes_its_connection()
    {
        await using var silo = await StartAsync("--large-request-threshold", "1000", "--large-request-max-bytes", "5000");
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        Assert.True((await client.CreateAsync("/large", new byte[4000])).IsOk);
        // Completed and small requests do not count.
        for (int i = 0; i < 5; i++)
            Assert.True((await client.SetDataAsync("/large", new byte[4000])).IsOk);
        Assert.All(
            await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => client.SetDataAsync("/large", new byte[500]))),
            static reply => Assert.True(reply.IsOk));
        await using var greedy = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        await Assert.ThrowsAsync<ConnectionLostException>(() => greedy.SetDataAsync("/large", new byte[6000]));
        Assert.Equal(1, await ReadAsync(silo, "zk_large_requests_rejected"));
        Assert.Equal(500, (await client.GetDataAsync("/large")).Value.Data!.Length);
        await client.CloseSessionAsync();
    }

    private static Task<SiloProcess> StartAsync(params string[] arguments) =>
        SiloProcess.StartAsync(new SiloOptions { Arguments = arguments });

    private static async Task<long> ReadAsync(SiloProcess silo, string key)
    {
        string text = await FourLetterWord.AskAsync(silo.ClientEndPoint, "mntr", RunningSilo.Soon);
        return long.Parse(Regex.Match(text, $@"\n{key}\t(\d+)\n").Groups[1].Value, CultureInfo.InvariantCulture);
    }
}
