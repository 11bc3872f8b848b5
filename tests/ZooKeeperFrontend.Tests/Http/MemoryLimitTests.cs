using System.Globalization;
using System.Net;

namespace Coordination.ZooKeeperFrontend.Tests.Http;

/// <summary>The hard memory limit, above which the tree must not grow.</summary>
[Trait("Length", "long")]
public sealed class MemoryLimitTests
{
    [SiloFact(Timeout = 180_000)]
    public async Task Hard_memory_limit_rejects_only_writes_that_need_memory()
    {
        using var folder = new TemporaryDirectory();
        await using (var roomy = await SiloProcess.StartAsync(new SiloOptions { DataDirectory = folder.Path }))
        {
            await using var client = await RawZooKeeperClient.ConnectAsync(roomy.ClientEndPoint);
            foreach (string path in (string[])["/old", "/old/deleted", "/old/in-multi"])
                await client.CreateAsync(path, new byte[100]);
            await client.CloseSessionAsync();
            Assert.Equal(0, await roomy.TerminateAsync(RunningSilo.Soon));
        }

        int httpPort = FreePort.Take();
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{httpPort}"), Timeout = RunningSilo.Soon };
        await using var full = await SiloProcess.StartAsync(new SiloOptions
        {
            DataDirectory = folder.Path,
            // Every process exceeds this limit.
            Arguments =
            [
                "--memory-hard-limit", "1", "--http-port", httpPort.ToString(CultureInfo.InvariantCulture),
            ],
        });
        await WaitUntilDegradedAsync(http);
        Assert.Equal("live\n", await http.GetStringAsync("/healthz/live"));

        // Sessions can still be opened, so that clients can delete data.
        await using var session = await RawZooKeeperClient.ConnectAsync(full.ClientEndPoint);
        Assert.Equal(ErrorCode.SystemError, (await session.CreateAsync("/new", [1])).Error);
        Assert.Equal(ErrorCode.SystemError, (await session.Create2Async("/new", new byte[5000], CreateMode.Ephemeral)).Error);
        Assert.True((await session.CreateAsync("/locks", null)).IsOk);
        Assert.True((await session.CreateAsync("/locks/lock-", new byte[100], CreateMode.EphemeralSequential)).IsOk);
        Assert.Equal(ErrorCode.SystemError, (await session.SetDataAsync("/old", new byte[101])).Error);
        Assert.True((await session.SetDataAsync("/old", new byte[100])).IsOk);
        Assert.True((await session.SetDataAsync("/old", new byte[50])).IsOk);
        Assert.Equal(ErrorCode.SystemError, (await session.SetDataAsync("/old", new byte[51])).Error);
        Assert.True((await session.SetDataAsync("/old", null)).IsOk);
        Assert.True((await session.SetAclAsync("/old", AclEntry.OpenUnsafe)).IsOk);
        Assert.True((await session.DeleteAsync("/old/deleted")).IsOk);

        // Other errors have the same precedence as in ZooKeeper.
        Assert.Equal(ErrorCode.NodeExists, (await session.CreateAsync("/old", null)).Error);
        Assert.Equal(ErrorCode.NoNode, (await session.CreateAsync("/none/child", null)).Error);

        var growing = await session.MultiAsync(MultiOperation.Delete("/old/in-multi"), MultiOperation.Create("/new", [1]));
        Assert.Equal(ErrorCode.SystemError, growing.Error);
        var shrinking = (await session.MultiAsync(
            MultiOperation.Check("/old", -1), MultiOperation.Delete("/old/in-multi"))).Value;
        Assert.All(shrinking, static result => Assert.Equal(ErrorCode.Ok, result.Error));
        Assert.Empty((await session.GetChildrenAsync("/old")).Value);
        Assert.Equal(3, (await session.ExistsAsync("/old")).Value.Version);
        await session.CloseSessionAsync();
        await full.ExpectOutputAsync("above the hard limit of 1 MB");
        Assert.Equal(0, await full.TerminateAsync(RunningSilo.Soon));
    }

    [SiloFact(Timeout = 300_000)]
    public async Task Writes_resume_after_enough_data_is_deleted()
    {
        byte[] data = new byte[100_000];
        int httpPort = FreePort.Take();
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{httpPort}") };
        await using var silo = await SiloProcess.StartAsync(new SiloOptions
        {
            NeedsNewProcess = true,
            Arguments = ["--memory-soft-limit", "160", "--memory-hard-limit", "220", "--http-port", $"{httpPort}"],
        });
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        int count = 0;
        while ((await client.CreateAsync($"/n{count}", data)).Error is var error && error != ErrorCode.SystemError)
        {
            Assert.Equal(ErrorCode.Ok, error);
            Assert.True(++count < 10_000, "the tree grows without bounds");
        }
        // The limit applies until the use is an eighth below it.
        const long Threshold = (220 << 20) / 8 * 7;
        Assert.Equal(160 << 20, await ReadMetricAsync("memory_soft_limit_bytes"));
        Assert.Equal(220 << 20, await ReadMetricAsync("memory_hard_limit_bytes"));
        Assert.InRange(await ReadMetricAsync("memory_use_bytes"), Threshold, long.MaxValue);

        // A tenth of this would exceed the limit if reads and failed writes counted.
        for (int i = 0; i < 5_000; i++)
        {
            Assert.True((await client.GetDataAsync($"/n{i % count}")).IsOk);
            if (i % 10 == 0)
                Assert.Equal(ErrorCode.SystemError, (await client.CreateAsync($"/n{count}", data)).Error);
        }

        for (int i = 0; i < count * 2 / 3; i++)
            Assert.True((await client.DeleteAsync($"/n{i}")).IsOk);
        await Wait.UntilAsync(
            async () => (await client.CreateAsync("/again", data)).IsOk, () => $"creates are still rejected:\n{silo.Output}");

        await silo.ExpectOutputAsync("accepting creates and growing sets again");
        string output = silo.Output;
        Assert.Equal(2, output.Split("above the hard limit of 220 MB").Length);
        Assert.Equal(2, output.Split("accepting creates and growing sets again").Length);
        Assert.Equal(2, output.Split("above the soft limit of 160 MB").Length);
        Assert.InRange(await ReadMetricAsync("memory_use_bytes"), count / 3L * data.Length, 220 << 20);
        await client.CloseSessionAsync();

        async Task<long> ReadMetricAsync(string name) =>
            long.Parse((await http.GetStringAsync("/metrics")).Split($"\n{name} ")[1].Split('\n')[0], CultureInfo.InvariantCulture);
    }

    [SiloFact(Timeout = 300_000)]
    public async Task Idle_sessions_retain_nothing_of_their_large_requests_and_responses()
    {
        byte[] data = new byte[900_000];
        await using var silo = await SiloProcess.StartAsync(new SiloOptions
        {
            NeedsNewProcess = true,
            Environment = new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = $"0x{256 << 20:x}" },
        });
        var clients = await Task.WhenAll(
            Enumerable.Range(0, 400).Select(_ => RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint)));
        await clients[0].CreateAsync("/large", null);

        await Task.WhenAll(clients.Select(async client =>
        {
            client.KeepAlive(TimeSpan.FromSeconds(2));
            Assert.True((await client.SetDataAsync("/large", data)).IsOk);
            Assert.True((await client.GetDataAsync("/large")).IsOk);
        }));

        Assert.True((await clients[0].CreateAsync("/after", data)).IsOk);
        Assert.DoesNotContain("Memory use", silo.Output);
        await Task.WhenAll(clients.Select(static client => client.DisposeAsync().AsTask()));
    }

    [SiloFact(Timeout = 300_000)]
    public async Task Close_of_the_largest_session_makes_no_create_fail()
    {
        await using var silo = await SiloProcess.StartAsync(new SiloOptions
        {
            NeedsNewProcess = true,
            Environment = new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = $"0x{384 << 20:x}" },
        });
        await using var owner = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        await using var other = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        other.KeepAlive(TimeSpan.FromSeconds(2));
        foreach (int[] part in Enumerable.Range(0, 64_000).Chunk(500))
        {
            var creates = part.Select(static i => MultiOperation.Create($"/{i:d1000}", null, mode: CreateMode.Ephemeral));
            Assert.True((await owner.MultiAsync([.. creates])).IsOk);
        }

        await owner.CloseSessionAsync();

        // The checkpoint reads the entry again during these seconds.
        for (int i = 0; i < 100; i++)
        {
            Assert.True((await other.CreateAsync($"/after-{i}", new byte[5000])).IsOk, silo.Output);
            await Task.Delay(100);
        }
        Assert.DoesNotContain("above the hard limit", silo.Output);
    }

    private static Task WaitUntilDegradedAsync(HttpClient http) => Wait.UntilAsync(
        async () =>
        {
            // The silo remains ready, since a load balancer must not keep away the clients that delete data.
            using var response = await http.GetAsync("/healthz/ready");
            Assert.Equal(HttpStatusCode.OK, response.StatusCode);
            return (await response.Content.ReadAsStringAsync()).StartsWith("degraded: memory", StringComparison.Ordinal);
        },
        "the silo reports its hard limit");
}
