using System.Net;
using Coordination.ZooKeeperFrontend.Tests.Wire;

namespace Coordination.ZooKeeperFrontend.Tests.QueuedReading;

/// <summary>Sessions that send random requests without waiting, compared with a sequential model.</summary>
/// <remarks>COORDINATION_FUZZ_SEED repeats the requests of a run, but not its timing.</remarks>
public sealed class ModelTests(ITestOutputHelper output)
{
    [SiloFact(Timeout = 180_000)]
    public async Task Pipelined_requests_match_a_sequential_model()
    {
        await using var silo = await SiloProcess.StartAsync(new SiloOptions { TickTime = TimeSpan.FromSeconds(2) });
        await RunAsync([silo.ClientEndPoint, silo.ClientEndPoint], requests: 1500);
    }

    [Trait("Length", "long")]
    [SiloTheory(Timeout = 300_000)]
    [AllModes]
    public async Task Reads_keep_their_place_and_locks_share_flushes(ClusterMode mode)
    {
        const int Locks = 50;
        await using var cluster = await TestCluster.StartAsync(
            mode, ClusterOptions.LongTimeouts with { FlushDelay = TimeSpan.FromMilliseconds(2) });
        await RunAsync([.. Enumerable.Range(0, 3).Select(i => cluster.EndPoints[i % cluster.Silos.Count])], requests: 2000);
        foreach (var silo in cluster.EndPoints)
        {
            using var wire = await ConnectAsync(silo);
            string path = $"/lock-{silo.Port}";
            byte[] oneLock =
                [.. Frames.Create(1, path), .. Frames.GetChildren(2, "/"), .. Frames.Exists(3, path), .. Frames.Delete(4, path)];
            await wire.SendAsync([.. Enumerable.Repeat(oneLock, Locks)]);
            var times = new HashSet<long>();
            for (int i = 0; i < Locks; i++)
            {
                await wire.ExpectAsync(1);
                Assert.Contains(path[1..], new JuteReader((await wire.ExpectAsync(2)).Body).ReadStrings());
                times.Add(ReadFrames.StatOf(await wire.ExpectAsync(3)).Ctime);
                await wire.ExpectAsync(4);
            }
            // A create that waits for the flush of the one before it has a later time.
            Assert.InRange(times.Count, 1, Locks / 2);
        }
    }

    private static async Task<WireConnection> ConnectAsync(IPEndPoint silo)
    {
        var wire = await WireConnection.OpenAsync(silo);
        await wire.SendAsync(Frames.Connect(timeout: 40_000));
        await wire.ReadFrameAsync();
        return wire;
    }

    private static async Task SendAsync(WireConnection wire, List<byte[]> requests, Random random)
    {
        for (int sent = 0, count; sent < requests.Count; sent += count)
        {
            count = Math.Min(requests.Count - sent, 1 << random.Next(9));
            await wire.SendAsync([.. requests.Slice(sent, count)]);
            await Task.Delay(random.Next(3));
        }
    }

    private static async Task CompareAsync(WireConnection wire, ModelScript script, bool isSlow)
    {
        long lastResponse = 0;
        foreach (var (index, expected) in script.Expected.Index())
        {
            // Long enough for the buffers of the sockets to fill.
            if (isSlow && expected.Xid % 500 == 1)
                await Task.Delay(300);
            var frame = await wire.ReadReplyAsync();
            Assert.Equal((index, expected.Xid, expected.Error), (index, frame.Xid, frame.Error));
            var record = new JuteReader(frame.Body);
            Assert.Equal((frame.Xid, expected.Record), (frame.Xid, expected.Read?.Invoke(ref record)));
            bool isEvent = frame.Xid == Frames.NotificationXid;
            Assert.InRange(frame.Zxid, isEvent ? lastResponse + 1 : lastResponse, long.MaxValue);
            if (!isEvent)
                lastResponse = frame.Zxid;
        }
    }

    // The sessions use separate subtrees, but their writes share rows. The first one reads slowly.
    private Task RunAsync(IPEndPoint[] silos, int requests)
    {
        int seed = int.TryParse(Environment.GetEnvironmentVariable("COORDINATION_FUZZ_SEED"), out int given)
            ? given : Random.Shared.Next(1 << 30);
        output.WriteLine($"COORDINATION_FUZZ_SEED={seed}");
        return Task.WhenAll(silos.Select((silo, index) => Task.Run(async () =>
        {
            var script = new ModelScript($"/model-{index}", seed + index, requests);
            using var wire = await ConnectAsync(silo);
            var sending = SendAsync(wire, script.Requests, new Random(seed + index));
            await CompareAsync(wire, script, isSlow: index == 0);
            await sending;
        })));
    }
}
