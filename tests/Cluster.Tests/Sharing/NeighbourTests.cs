using System.Net;

namespace Coordination.Cluster.Tests.Sharing;

/// <summary>The loads of bench/neighbours.py in a short form, without timing.</summary>
[Trait("Length", "long")]
[Trait("Runs", "alone")]
public sealed class NeighbourTests
{
    private static readonly string s_longPath = $"/noisy/{new string('p', 2000)}";

    [Theory]
    [AllModes]
    public async Task Quiet_client_is_served_beside_each_kind_of_noise(ClusterMode mode)
    {
        await using var cluster = await TestCluster.StartAsync(mode, ClusterOptions.LongTimeouts with
        {
            Silos = mode switch { ClusterMode.Standalone => 1, ClusterMode.Ensemble => 3, _ => 2 },
            NeedsNewProcesses = true,
            Arguments = static _ => ["--connection-memory-limit", "8"],
        });
        await ServeBesideNoiseAsync(cluster, mode == ClusterMode.LogGrain ? await LogGrainTerms.FindWriterAsync(cluster.Silos) : 0);
    }

    [Fact]
    public async Task Quiet_client_is_served_by_a_silo_that_forwards_to_the_log_grain()
    {
        await using var cluster = await TestCluster.StartAsync(ClusterMode.LogGrain, ClusterOptions.LongTimeouts with
        {
            NeedsNewProcesses = true,
            Arguments = static _ => ["--connection-memory-limit", "8"],
        });
        await ServeBesideNoiseAsync(cluster, (await LogGrainTerms.FindWriterAsync(cluster.Silos) + 1) % 3);
    }

    private static async Task ServeBesideNoiseAsync(ITestCluster cluster, int index)
    {
        if (cluster.Mode != ClusterMode.LogGrain)
        {
            await ServeBesideEachNoiseAsync(cluster, index, static () => Task.CompletedTask);
            return;
        }

        // Silos stop forwarding if only one of them has writes.
        int writer = await LogGrainTerms.FindWriterAsync(cluster.Silos);
        await using var local = await cluster.ConnectAsync(index);
        await using var other = await cluster.ConnectAsync((index + 1) % cluster.Silos.Count);
        var serving = ServeBesideEachNoiseAsync(cluster, index, ExpectTermAsync);
        await Task.WhenAll(serving, Task.Run(() => WriteAsync(local)), Task.Run(() => WriteAsync(other)));

        // It waits, because one slow decision ends a term, and so does a pause of 200 ms in the writes of one silo.
        Task ExpectTermAsync() => Wait.UntilAsync(
            () => LogGrainTerms.WriterOf(cluster.Silos) == writer, () => $"silo {writer} writes no term{cluster.Output}");

        async Task WriteAsync(RawZooKeeperClient client)
        {
            while (!serving.IsCompleted)
                Assert.True((await Wait.ForAsync(client.SetDataAsync("/", null))).IsOk);
        }
    }

    private static async Task ServeBesideEachNoiseAsync(ITestCluster cluster, int index, Func<Task> expectTerm)
    {
        var silo = cluster.Silos[index];
        await using var quiet = await cluster.ConnectAsync(index);
        quiet.KeepAlive(TimeSpan.FromSeconds(2));
        foreach (string path in (string[])["/quiet", "/noisy", "/noisy/small", "/noisy/list", s_longPath])
            await quiet.CreateAsync(path, null);
        await quiet.CreateAsync("/noisy/large", new byte[500_000]);
        await quiet.MultiAsync([.. Enumerable.Range(0, 5000).Select(static i => MultiOperation.Create($"/noisy/list/{i}", null))]);
        await quiet.AddWatchAsync("/quiet", AddWatchMode.Persistent);
        int leaders = silo.Output.AsSpan().Count("leads the ensemble");

        foreach (byte[] requests in (byte[][])
        [
            Flood.Repeat(Flood.Get("/noisy/small"), 1000), Flood.Repeat(Flood.Set("/noisy/small", 100), 500),
            Flood.Repeat(Flood.Get("/noisy/large"), 100), Flood.Set("/noisy/large", 500_000),
            Flood.Repeat(Flood.List("/noisy/list"), 100), Flood.Repeat(Flood.Sync(), 100),
        ])
        {
            await BesideAsync(flood => flood.StartAsync(4, _ => requests));
        }

        byte[] events = Flood.Repeat(Flood.Set(s_longPath, 1), 50);
        // With an address of their own, no finding about an earlier noise counts for the watchers. They are stalled if the memory
        // lasts for a second, and otherwise behind.
        await using (var watchers = new Flood(silo.ClientEndPoint, IPAddress.Parse("127.0.0.2")))
        {
            await BesideAsync(
                async flood =>
                {
                    await watchers.StartAsync(20, static number => number == 0 ? Flood.WatchTree("/noisy") : null, reads: false);
                    await flood.StartAsync(1, _ => events);
                },
                "has disconnected ip:127.0.0.2: it held memory, and had stopped reading or sending",
                "has disconnected ip:127.0.0.2: it received more events than the silo could send");
        }

        byte[] unread = Flood.Repeat([.. Flood.Set("/noisy/small", 1), .. Flood.Get("/noisy/large")], 50);
        await BesideAsync(flood => flood.StartAsync(50, _ => unread, reads: false));
        await BesideAsync(
            static flood => flood.StartAsync(1, static number => Flood.WatchMissing($"{s_longPath}/{number}")),
            "delays ip:127.0.0.1: its connections hold the most memory");

        Assert.All(cluster.Silos, static each => Assert.False(each.HasExited));
        Assert.Equal(leaders, silo.Output.AsSpan().Count("leads the ensemble"));

        async Task BesideAsync(Func<Flood, Task> start, params string[] findings)
        {
            await expectTerm();
            await using var flood = new Flood(silo.ClientEndPoint);
            await start(flood);
            string diagnosis = "";
            await Wait.UntilAsync(
                async () =>
                {
                    diagnosis = await FourLetterWord.AskAsync(silo.ClientEndPoint, "diag", Wait.Timeout);
                    return findings is [] || findings.Any(diagnosis.Contains);
                },
                () => $"no finding '{string.Join("' or '", findings)}' in:\n{diagnosis}{cluster.Output}");
            for (int i = 0; i < 10; i++)
            {
                await expectTerm();
                Assert.True((await Wait.ForAsync(quiet.SetDataAsync("/quiet", [1]))).IsOk);
                Assert.Equal("/quiet", (await quiet.NextNotificationAsync(Wait.Timeout)).Path);
            }
            await using var added = await cluster.ConnectAsync(index);
            Assert.True((await added.CreateAsync("/lock-", [1], CreateMode.EphemeralSequential)).IsOk);
            await added.CloseSessionAsync();
            Assert.True(flood.SentBytes > 0);
        }
    }

    [Theory]
    [ClusteredModes]
    public async Task Watchers_of_a_distant_writer_neither_delay_other_writes_nor_lose_events(ClusterMode mode)
    {
        const int Watchers = 300;
        const int Bursts = 200;
        const int Sets = 500;
        await using var cluster = await TestCluster.StartAsync(mode, ClusterOptions.LongTimeouts with { NeedsNewProcesses = true });
        int leader = mode == ClusterMode.Ensemble ? await cluster.FindLeaderAsync() : 0, watched = (leader + 1) % 3;
        await using var quiet = await cluster.ConnectAsync(watched);
        await quiet.CreateAsync("/noisy", null);
        await quiet.CreateAsync("/quiet", null);
        await quiet.AddWatchAsync("/quiet", AddWatchMode.Persistent);
        await using Flood watchers = new(cluster.EndPoints[watched]), writer = new(cluster.EndPoints[leader]);
        await watchers.StartAsync(Watchers, static number => number == 0 ? Flood.WatchTree("/noisy") : null, timeout: 40_000);
        // The lengths of a response to addWatch, and of an event.
        long beforeEvents = Watchers * 24;
        long allEvents = (long)Watchers * Bursts * Sets * (32 + "/noisy".Length);
        await Wait.UntilAsync(() => watchers.ReceivedBytes == beforeEvents);

        byte[] sets = Flood.Repeat(Flood.Set("/noisy", 1), Sets);
        await writer.StartAsync(1, number => number < Bursts ? sets : null);

        await Wait.UntilAsync(
            async () =>
            {
                Assert.True((await quiet.SetDataAsync("/quiet", [1])).IsOk);
                Assert.Equal("/quiet", (await quiet.NextNotificationAsync(Wait.Timeout)).Path);
                return watchers.ReceivedBytes == beforeEvents + allEvents;
            },
            () => $"{watchers.ReceivedBytes - beforeEvents} of {allEvents} bytes of events have arrived{cluster.Output}");
        Assert.DoesNotContain("Closing connection", cluster.Output);
    }

    [Fact]
    public async Task Watchers_that_fall_behind_without_end_are_disconnected()
    {
        await using var cluster = await TestCluster.StartAsync(ClusterMode.Ensemble, ClusterOptions.LongTimeouts with
        {
            NeedsNewProcesses = true,
            Arguments = static _ => ["--connection-memory-limit", "32"],
        });
        int leader = await cluster.FindLeaderAsync(), watched = (leader + 1) % 3;
        var address = cluster.EndPoints[watched];
        await using var quiet = await cluster.ConnectAsync(watched);
        foreach (string path in (string[])["/quiet", "/noisy", s_longPath])
            await quiet.CreateAsync(path, null);
        await quiet.AddWatchAsync("/quiet", AddWatchMode.Persistent);
        await using Flood watchers = new(address), writer = new(cluster.EndPoints[leader]);
        await watchers.StartAsync(300, static number => number == 0 ? Flood.WatchTree("/noisy") : null);
        byte[] sets = Flood.Repeat(Flood.Set(s_longPath, 1), 500);
        await writer.StartAsync(2, _ => sets);

        await Wait.UntilAsync(
            async () => (await FourLetterWord.AskAsync(address, "diag", Wait.Timeout)).Contains("more events than the silo could"),
            () => $"no watcher is disconnected{cluster.Output}");

        Assert.True((await Wait.ForAsync(quiet.SetDataAsync("/quiet", [1]))).IsOk);
        Assert.Equal("/quiet", (await quiet.NextNotificationAsync(Wait.Timeout)).Path);
    }

    [SiloFact]
    public async Task Delayed_writes_keep_their_order_and_their_session()
    {
        await using var silo = await SiloProcess.StartAsync(new SiloOptions { NeedsNewProcess = true });
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        await client.CreateAsync("/noisy", null);
        await client.CreateAsync("/counter", null);
        await using var flood = new Flood(silo.ClientEndPoint);
        byte[] noise = Flood.Set("/noisy", 100_000);
        await flood.StartAsync(10, _ => noise);

        var sets = Enumerable.Range(0, 3000).Select(version => client.SetDataAsync("/counter", new byte[1000], version)).ToList();
        var close = client.CloseSessionAsync();

        Assert.All(await Wait.ForAsync(Task.WhenAll(sets)), static set => Assert.Equal(ErrorCode.Ok, set.Error));
        Assert.True((await close).IsOk);
    }
}
