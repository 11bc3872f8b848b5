using System.Net;
using Coordination.ZooKeeperFrontend.Tests.Extensions;
using Coordination.ZooKeeperFrontend.Tests.QueuedReading;
using Coordination.ZooKeeperFrontend.Tests.Wire;

namespace Coordination.ZooKeeperFrontend.Tests.Memory;

/// <summary>Loads of the extensions that would exceed the heap if each client had its own copy.</summary>
[Trait("Length", "long")]
public sealed class ExtensionLoadTests(HeapSilo silo) : IClassFixture<HeapSilo>
{
    [SiloTheory(Timeout = 300_000)]
    [InlineData(2000, 10_000, 30, true)]
    [InlineData(2500, 30_000, 1, true)]
    [InlineData(300, 1_000_000, 1, false)]
    public async Task Streams_receive_a_large_deletion_before_later_responses(int count, int size, int clients, bool knowsAll)
    {
        await using var load = await MemoryLoad.StartAsync(silo, new LoadShape(count, size, NameLength: 8, clients));
        await load.CreateAllAsync();
        var streams = await load.ConnectEachAsync((client, _) => client.CallAsync(WatchFrom(load, -1)));

        await load.Writer.CallAsync(ExtensionFrames.DeleteTree(0, load.Root));

        await Task.WhenAll(streams.Select(async stream =>
        {
            await stream.SendAsync(Frames.Exists(1, load.Root));
            var updates = await ReadAsync(stream, count + 1);
            Assert.Equal(load.Paths.Append(load.Root).Order(), updates.Select(static update => update.Path).Order());
            Assert.Equal(count, updates.FindIndex(static update => update.IsLast));
            Assert.Equal(knowsAll, updates.All(static update => update.Previous != "?"));
            await stream.ExpectAsync(1, ErrorCode.NoNode);
        }));
    }

    [SiloFact(Timeout = 300_000)]
    public async Task Ping_overtakes_a_large_deletion_and_has_no_zxid()
    {
        await using var load = await MemoryLoad.StartAsync(silo, new(Count: 1000, Size: 20_000, NameLength: 8, Clients: 1));
        await load.CreateAllAsync();
        var stream = (await load.ConnectEachAsync((client, _) => client.CallAsync(WatchFrom(load, -1))))[0];
        await load.Writer.CallAsync(ExtensionFrames.DeleteTree(0, load.Root));

        await stream.SendAsync(Frames.Exists(1, load.Root), Frames.Ping(), Frames.Create(2, load.Root));
        await using var observer = await silo.ConnectAsync();
        await Wait.UntilAsync(async () => (await observer.ExistsAsync(load.Root)).IsOk);

        WireReply reply;
        while ((reply = await stream.ReadReplyAsync()).Xid == ExtensionFrames.UpdateXid)
            Assert.False(WireUpdate.Read(reply).IsLast);
        Assert.Equal((Frames.PingXid, 0), (reply.Xid, reply.Zxid));
    }

    [SiloFact(Timeout = 300_000)]
    public async Task Stalled_replays_delay_no_other_application_and_then_complete()
    {
        await using var load = await MemoryLoad.StartAsync(silo, new(Count: 100, Size: 30_000, NameLength: 8, Clients: 120));
        // Each replay also reads some earlier rows, but not all of these.
        long start = await MemoryLoad.CallAsync(load.Writer, Enumerable.Repeat(Frames.SetData(0, "/", new byte[1_000_000]), 200));
        long created = await load.CreateAllAsync();
        var streams = await load.ConnectEachAsync((client, _) => client.CallAsync(WatchFrom(load, start)));

        await load.Writer.CallAsync(WatchFrom(load, created - 1));
        Assert.Equal(created, (await ReadAsync(load.Writer, 1))[0].Zxid);
        await MemoryLoad.CallAsync(load.Writer, [ExtensionFrames.WatchFrom(0, 1, "", -1, 0)]);

        // The last replay gets its memory only when the stalled ones before it give theirs up.
        Assert.Equal(load.Paths, (await ReadAsync(streams[^1], load.Shape.Count)).Select(static update => update.Path));
        foreach (var updates in await Task.WhenAll(streams[..^1].Select(stream => ReadAsync(stream, load.Shape.Count))))
            Assert.Equal(load.Paths, updates.Select(static update => update.Path));
    }

    [SiloFact(Timeout = 300_000), Trait("Length", "release"), Trait("Part", "memory")]
    public async Task Replay_completes_after_stalled_ones_of_many_applications()
    {
        await using var load = await MemoryLoad.StartAsync(silo, new(Count: 3000, Size: 2000, NameLength: 100, Clients: 150));
        long created = await load.CreateAllAsync();
        await load.Writer.CallAsync(ExtensionFrames.DeleteTree(0, load.Root));
        var stalled = new List<WireConnection>();
        for (byte host = 1; host <= load.Shape.Clients; host++)
        {
            stalled.Add(await load.ConnectAsync(socket =>
            {
                MemoryLoad.ShrinkBuffers(socket);
                socket.Bind(new IPEndPoint(new IPAddress([127, 0, 1, host]), 0));
            }));
        }
        await Task.WhenAll(stalled.Select(client => client.CallAsync(WatchFrom(load, created))));

        var healthy = await load.ConnectAsync();
        await healthy.CallAsync(WatchFrom(load, created));

        Assert.Equal(load.Root, (await ReadAsync(healthy, load.Shape.Count + 1))[^1].Path);
    }

    [SiloFact(Timeout = 300_000)]
    public async Task Entry_beyond_the_memory_of_clients_is_replayed_in_parts()
    {
        await using var small = await SiloProcess.StartAsync(new SiloOptions { Arguments = ["--connection-memory-limit", "8"] });
        using var owner = await WireConnection.OpenAsync(small.ClientEndPoint);
        using var stream = await WireConnection.OpenAsync(small.ClientEndPoint);
        foreach (var wire in (WireConnection[])[owner, stream])
        {
            await wire.SendAsync(Frames.Connect(timeout: 40_000));
            await wire.ReadFrameAsync();
        }
        string[] paths = [.. Enumerable.Range(0, 40_000).Select(static index => $"/{index:d100}")];
        foreach (string[] part in paths.Chunk(4000))
            await owner.CallAsync(Frames.Multi(0, part, MultiPart.CreateEphemeral));
        await stream.CallAsync(ExtensionFrames.WatchFrom(0, 1, "/", 1, -1));

        await owner.CallAsync(Frames.CloseSession(0));

        var updates = await ReadAsync(stream, paths.Length);
        Assert.Equal(paths, updates.Select(static update => update.Path).Order());
        Assert.Equal(updates.Count - 1, updates.FindIndex(static update => update.IsLast));
    }

    private static byte[] WatchFrom(MemoryLoad load, long zxid) => ExtensionFrames.WatchFrom(0, 1, load.Root, 1, zxid);

    // The values are cut, so that the test does not hold a copy for each stream.
    private static async Task<List<WireUpdate>> ReadAsync(WireConnection stream, int count)
    {
        var updates = new List<WireUpdate>();
        while (updates.Count < count)
        {
            var update = WireUpdate.Read(await stream.ReadReplyAsync());
            Assert.NotEqual(WireUpdate.HistoryLost, update.Kind);
            if (update.Kind != WireUpdate.Progress)
                updates.Add(update with { Data = "", Previous = update.Previous[..1] });
        }
        return updates;
    }
}
