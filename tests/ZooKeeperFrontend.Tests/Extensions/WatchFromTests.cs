using System.Globalization;
using System.Text;
using Coordination.ZooKeeperFrontend.Tests.Ordering;
using Coordination.ZooKeeperFrontend.Tests.Wire;

namespace Coordination.ZooKeeperFrontend.Tests.Extensions;

/// <summary>Update watches, which send all updates after a zxid.</summary>
[Trait("Length", "long")]
[Collection(OrderingSiloCollection.Name)]
public sealed class WatchFromTests(OrderingSilo silo)
{
    private const int ThisZnode = 0;
    private const int AllBelow = 1;
    private const int CachedChildren = 2;
    private const int CachedTree = 3;
    private const int End = -1;
    private const long FromNow = -1;

    [Fact(Timeout = 180_000)]
    public async Task Updates_contain_new_and_previous_data()
    {
        await using var writer = await silo.ConnectAsync();
        using var wire = await silo.ConnectWireAsync();
        await wire.SendAsync(ExtensionFrames.WatchFrom(1, 7, "/live", AllBelow, FromNow));
        Assert.Equal((1, ErrorCode.Ok), await AnswerAsync(wire));
        long begun = (await ReadProgressAsync(wire)).Zxid;
        await WriteAsync(writer, "/live");
        var received = await ReadUpdatesAsync(wire, 9);
        Assert.Equal(s_expected.Select(line => line.Replace("TOP", "/live", StringComparison.Ordinal)), received.Select(Describe));
        Assert.All(received, update => Assert.True(update.Zxid > begun && update.Watch == 7 && update.Version is not null));

        // The log has the same updates, from any zxid.
        foreach (long after in new[] { begun, received[3].Zxid, received[^1].Zxid })
        {
            using var again = await silo.ConnectWireAsync();
            await again.SendAsync(ExtensionFrames.WatchFrom(1, 3, "/live", AllBelow, after));
            Assert.Equal((1, ErrorCode.Ok), await AnswerAsync(again));
            var expected = received.Where(update => update.Zxid > after).ToArray();
            Assert.Equal(expected.Select(Describe), (await ReadUpdatesAsync(again, expected.Length)).Select(Describe));
            Assert.True((await ReadProgressAsync(again)).Zxid >= received[^1].Zxid);
        }
        await writer.CloseSessionAsync();
    }

    [Fact(Timeout = 180_000)]
    public async Task Non_recursive_watch_sends_updates_until_it_is_removed()
    {
        await using var writer = await silo.ConnectAsync();
        using var wire = await silo.ConnectWireAsync();
        await wire.SendAsync(ExtensionFrames.WatchFrom(1, 7, "/alone", ThisZnode, FromNow));
        Assert.Equal((1, ErrorCode.Ok), await AnswerAsync(wire));
        await ReadProgressAsync(wire);
        await writer.CreateAsync("/alone", [(byte)'a']);
        await writer.CreateAsync("/alone/not", null);
        await writer.SetDataAsync("/alone/not", [1]);
        await writer.SetDataAsync("/alone", [(byte)'b']);
        Assert.Equal(["1 /alone a -", "3 /alone b a"], (await ReadUpdatesAsync(wire, 2)).Select(Describe));
        await wire.SendAsync(ExtensionFrames.WatchFrom(2, 7, "", End, 0), ExtensionFrames.WatchFrom(3, 7, "", End, 0));
        Assert.Equal((2, ErrorCode.Ok), await AnswerAsync(wire));
        Assert.Equal((3, ErrorCode.NoWatcher), await AnswerAsync(wire));
        await writer.SetDataAsync("/alone", [(byte)'c']);
        await wire.SendAsync(Frames.Sync(4, "/"), Frames.Ping());
        Assert.Equal((4, ErrorCode.Ok), await AnswerAsync(wire));
        Assert.Equal((Frames.PingXid, ErrorCode.Ok), await AnswerAsync(wire));
        await writer.CloseSessionAsync();
    }

    [Fact(Timeout = 180_000)]
    public async Task Ping_sends_the_progress_of_watches()
    {
        await using var writer = await silo.ConnectAsync();
        using var wire = await silo.ConnectWireAsync();
        await wire.SendAsync(ExtensionFrames.WatchFrom(1, 7, "/quiet", AllBelow, FromNow));
        Assert.Equal((1, ErrorCode.Ok), await AnswerAsync(wire));
        await ReadProgressAsync(wire);
        long zxid = (await writer.CreateAsync("/other", null)).Zxid;
        await wire.SendAsync(Frames.Sync(2, "/"), Frames.Ping());
        Assert.Equal((2, ErrorCode.Ok), await AnswerAsync(wire));
        Assert.True((await ReadProgressAsync(wire)).Zxid >= zxid);
        Assert.Equal((Frames.PingXid, ErrorCode.Ok), await AnswerAsync(wire));
        await writer.CloseSessionAsync();
    }

    [Fact(Timeout = 180_000)]
    public async Task Invalid_watches_are_rejected()
    {
        using var wire = await silo.ConnectWireAsync();
        await wire.SendAsync(
            ExtensionFrames.WatchFrom(1, 1, "no path", AllBelow, FromNow), ExtensionFrames.WatchFrom(2, 1, "/a", 4, FromNow),
            ExtensionFrames.WatchFrom(3, 1, "/a", AllBelow, FromNow), ExtensionFrames.WatchFrom(4, 1, "/b", AllBelow, FromNow));
        Assert.Equal((1, ErrorCode.BadArguments), await AnswerAsync(wire));
        Assert.Equal((2, ErrorCode.BadArguments), await AnswerAsync(wire));
        Assert.Equal((3, ErrorCode.Ok), await AnswerAsync(wire));
        await ReadProgressAsync(wire);
        Assert.Equal((4, ErrorCode.BadArguments), await AnswerAsync(wire));
        // A zxid that is not in the log.
        await wire.SendAsync(ExtensionFrames.WatchFrom(5, 2, "/c", AllBelow, long.MaxValue));
        Assert.Equal((5, ErrorCode.Ok), await AnswerAsync(wire));
        var lost = WireUpdate.Read(await wire.ReadReplyAsync());
        Assert.Equal((2, WireUpdate.HistoryLost), (lost.Watch, lost.Kind));
        Assert.True(lost.Zxid < long.MaxValue);
    }

    [Fact(Timeout = 180_000)]
    public async Task Updates_need_read_permission()
    {
        await using var writer = await silo.ConnectAsync();
        await writer.AuthenticateAsync("digest", "writer:secret");
        using var wire = await silo.ConnectWireAsync();
        await wire.SendAsync(ExtensionFrames.WatchFrom(1, 1, "/guarded-past", AllBelow, FromNow));
        Assert.Equal((1, ErrorCode.Ok), await AnswerAsync(wire));
        long begun = (await ReadProgressAsync(wire)).Zxid;
        await writer.CreateAsync("/guarded-past", null);
        await writer.CreateAsync("/guarded-past/mine", [1], acl: [new AclEntry(Permissions.All, "auth", "")]);
        await writer.SetDataAsync("/guarded-past/mine", [2]);
        await writer.CreateAsync("/guarded-past/gone", [1], acl: [new AclEntry(Permissions.All, "auth", "")]);
        await writer.DeleteAsync("/guarded-past/gone");
        await writer.CreateAsync("/guarded-past/all", null);
        string[] expected = ["1 /guarded-past - -", "1 /guarded-past/all - -"];
        Assert.Equal(expected, (await ReadUpdatesAsync(wire, 2)).Select(Describe));
        await wire.SendAsync(ExtensionFrames.WatchFrom(2, 2, "/guarded-past", AllBelow, begun));
        Assert.Equal((2, ErrorCode.Ok), await AnswerAsync(wire));
        Assert.Equal(expected, (await ReadUpdatesAsync(wire, 2)).Select(Describe));
        await writer.CloseSessionAsync();
    }

    [Theory(Timeout = 180_000)]
    [InlineData(CachedChildren, "1 TOP - ?,5 TOP/mine ? ?,1 TOP/all 1 ?,5 TOP/all ? ?,4 TOP/all 1 ?,"
        + "2 TOP/mine ? ?,5 TOP ? ?,2 TOP/all - ?")]
    [InlineData(CachedTree, "1 TOP - ?,5 TOP/mine ? ?,1 TOP/all 1 ?,1 TOP/all/deep - ?,2 TOP/all/deep - ?,"
        + "5 TOP/all ? ?,4 TOP/all 1 ?,2 TOP/mine ? ?,5 TOP ? ?,2 TOP/all - ?")]
    public async Task Cache_learns_only_the_paths_of_unreadable_znodes_that_it_may_list(int mode, string updates)
    {
        string top = $"/cached{mode}";
        AclEntry[] mine = [new(Permissions.All, "auth", "")], all = [new(Permissions.All, "world", "anyone")];
        await using var writer = await silo.ConnectAsync();
        await writer.AuthenticateAsync("digest", "writer:secret");
        using var wire = await silo.ConnectWireAsync();
        await wire.SendAsync(ExtensionFrames.WatchFrom(1, 1, top, mode, 1), ExtensionFrames.WatchFrom(2, 1, top, mode, FromNow));
        Assert.Equal((1, ErrorCode.BadArguments), await AnswerAsync(wire));
        Assert.Equal((2, ErrorCode.Ok), await AnswerAsync(wire));

        await writer.CreateAsync(top, null);
        await writer.CreateAsync($"{top}/mine", [1], acl: mine);
        await writer.SetDataAsync($"{top}/mine", [2]);
        await writer.SetAclAsync($"{top}/mine", mine);
        await writer.CreateAsync($"{top}/mine/unlisted", [1], acl: mine);
        await writer.DeleteAsync($"{top}/mine/unlisted");
        await writer.CreateAsync($"{top}/all", "1"u8.ToArray());
        await writer.CreateAsync($"{top}/all/deep", null);
        await writer.DeleteAsync($"{top}/all/deep");
        await writer.SetAclAsync($"{top}/all", mine);
        await writer.SetAclAsync($"{top}/all", all);
        await writer.DeleteAsync($"{top}/mine");
        await writer.SetAclAsync(top, mine);
        await writer.CreateAsync($"{top}/unlisted", [1], acl: mine);
        await writer.DeleteAsync($"{top}/all");

        string[] expected = updates.Replace("TOP", top, StringComparison.Ordinal).Split(',');
        var received = await ReadUpdatesAsync(wire, expected.Length);
        Assert.Equal(expected, received.Select(Describe));
        Assert.All(received, static update => Assert.Equal(update.Data == "?", update.Version is null));
        await writer.CloseSessionAsync();
    }

    [Fact(Timeout = 60_000)]
    public async Task Watch_of_a_slow_cache_ends_before_later_responses()
    {
        await using var writer = await silo.ConnectAsync();
        await writer.CreateAsync("/behind", null);
        using var wire = await silo.ConnectWireAsync();
        await wire.SendAsync(ExtensionFrames.WatchFrom(1, 7, "/behind", CachedTree, FromNow));
        Assert.Equal((1, ErrorCode.Ok), await AnswerAsync(wire));
        await ReadProgressAsync(wire);
        for (int i = 0; i < 80; i++)
            await writer.SetDataAsync("/behind", new byte[500_000]);
        await wire.SendAsync(Frames.Sync(2, "/"));

        var update = WireUpdate.Read(await wire.ReadReplyAsync());
        for (int version = 1; update.Kind != WireUpdate.HistoryLost; version++)
        {
            Assert.Equal(version, update.Version);
            update = WireUpdate.Read(await wire.ReadReplyAsync());
        }
        Assert.Equal((2, ErrorCode.Ok), await AnswerAsync(wire));
        await writer.CloseSessionAsync();
    }

    [Fact(Timeout = 180_000)]
    public async Task Thousands_of_watches_report_their_progress_in_turns()
    {
        const int watches = 2000;
        await using var writer = await silo.ConnectAsync();
        using var wire = await silo.ConnectWireAsync();
        for (int watch = 1; watch <= watches; watch++)
        {
            await wire.SendAsync(ExtensionFrames.WatchFrom(watch, watch, "/many", AllBelow, FromNow));
            Assert.Equal((watch, ErrorCode.Ok), await AnswerAsync(wire));
            await ReadProgressAsync(wire);
        }
        await writer.CreateAsync("/beside-many", null);
        await wire.SendAsync(Frames.Ping(), Frames.Ping());

        for (int watch = 1; watch <= watches; watch++)
        {
            Assert.Equal(watch, (await ReadProgressAsync(wire)).Watch);
            if (watch == 1024)
                Assert.Equal((Frames.PingXid, ErrorCode.Ok), await AnswerAsync(wire));
        }
        await writer.CloseSessionAsync();
    }

    [Fact(Timeout = 60_000)]
    public async Task Slow_client_receives_all_updates_later()
    {
        const int writes = 60;
        await using var writer = await silo.ConnectAsync();
        await writer.CreateAsync("/late", null);
        using var wire = await silo.ConnectWireAsync();
        await wire.SendAsync(ExtensionFrames.WatchFrom(1, 7, "/late", ThisZnode, FromNow));
        Assert.Equal((1, ErrorCode.Ok), await AnswerAsync(wire));
        await ReadProgressAsync(wire);
        // More than the buffers of the sockets and the silo can hold.
        var zxids = new List<long>();
        for (int i = 0; i < writes; i++)
            zxids.Add(await ZxidOfAsync(writer.SetDataAsync("/late", Enumerable.Repeat((byte)('0' + i), 500_000).ToArray())));
        var received = await ReadUpdatesAsync(wire, writes);
        Assert.Equal(zxids, received.Select(static update => update.Zxid));
        for (int i = 0; i < writes; i++)
        {
            Assert.Equal((500_000, (char)('0' + i)), (received[i].Data.Length, received[i].Data[0]));
            Assert.True(i == 0 || received[i].Previous is "?" || received[i].Previous == received[i - 1].Data);
        }
        // Later updates are live again, and have the previous data.
        await writer.SetDataAsync("/late", [(byte)'a']);
        Assert.Equal(received[^1].Data, Assert.Single(await ReadUpdatesAsync(wire, 1)).Previous);
        await writer.CloseSessionAsync();
    }

    [Fact(Timeout = 120_000)]
    public async Task Resumed_watch_neither_misses_nor_repeats_updates()
    {
        const int writes = 3000;
        await using var writer = await silo.ConnectAsync();
        // The watcher can need longer than the session timeout after the last write.
        writer.KeepAlive(TimeSpan.FromSeconds(1));
        await writer.CreateAsync("/load", null);
        long through = (await writer.SyncAsync("/")).Zxid;
        long first = through;
        var writing = WriteManyAsync(writer, writes);
        var random = new Random(1);
        var received = new List<WireUpdate>();
        while (received.Count < writes)
        {
            using var wire = await silo.ConnectWireAsync();
            await wire.SendAsync(ExtensionFrames.WatchFrom(1, 1, "/load", AllBelow, through));
            Assert.Equal((1, ErrorCode.Ok), await AnswerAsync(wire));
            for (int most = random.Next(1, 300); most > 0 && received.Count < writes; most--)
            {
                var update = WireUpdate.Read(await wire.ReadReplyAsync());
                through = update.Zxid;
                if (update.Kind != WireUpdate.Progress)
                    received.Add(update);
            }
            wire.Reset();
        }
        var zxids = await writing;
        Assert.Equal(zxids, received.Select(static update => update.Zxid));
        Assert.True(first < zxids[0]);
        var values = new Dictionary<string, string>();
        foreach (var update in received)
        {
            string before = values.GetValueOrDefault(update.Path, "-");
            Assert.True(update.Previous == before || update.Previous == "?", $"{update} where {before} was before");
            values[update.Path] = update.Data;
        }
        await writer.CloseSessionAsync();
    }

    private static async Task<long[]> WriteManyAsync(RawZooKeeperClient writer, int writes)
    {
        var zxids = new List<long>();
        var pending = new Queue<Task<long>>();
        for (int i = 0; i < writes; i++)
        {
            byte[] data = Encoding.ASCII.GetBytes(i.ToString(CultureInfo.InvariantCulture));
            string path = $"/load/{i % 50}";
            pending.Enqueue(i < 50 ? ZxidOfAsync(writer.CreateAsync(path, data)) : ZxidOfAsync(writer.SetDataAsync(path, data)));
            if (pending.Count > 20)
                zxids.Add(await pending.Dequeue());
        }
        foreach (var write in pending)
            zxids.Add(await write);
        return [.. zxids];
    }

    private static async Task<long> ZxidOfAsync<T>(Task<Reply<T>> write)
    {
        var reply = await write;
        Assert.True(reply.IsOk);
        return reply.Zxid;
    }

    private static readonly string[] s_expected =
    [
        "1 TOP - -", "1 TOP/a 1 -", "3 TOP/a 2 1", "4 TOP/a 2 2", "3 TOP - -", "1 TOP/b x -", "2 TOP/b - x", "2 TOP/a - 2",
        "1 TOP/a 3 -",
    ];

    private static async Task WriteAsync(RawZooKeeperClient writer, string top)
    {
        await writer.CreateAsync(top, null);
        await writer.CreateAsync($"{top}/a", "1"u8.ToArray());
        await writer.SetDataAsync($"{top}/a", "2"u8.ToArray());
        await writer.SetAclAsync($"{top}/a", [new AclEntry(Permissions.All, "world", "anyone")]);
        Assert.True((await writer.MultiAsync(
            [
                MultiOperation.SetData(top, null), MultiOperation.Create($"{top}/b", "x"u8.ToArray()),
            ])).IsOk);
        Assert.True((await writer.MultiAsync([MultiOperation.Delete($"{top}/b"), MultiOperation.Delete($"{top}/a")])).IsOk);
        await writer.CreateAsync($"{top}/a", "3"u8.ToArray());
    }

    private static string Describe(WireUpdate update) => $"{update.Kind} {update.Path} {update.Data} {update.Previous}";

    private static async Task<(int Xid, ErrorCode Error)> AnswerAsync(WireConnection wire)
    {
        var reply = await wire.ReadReplyAsync();
        return (reply.Xid, reply.Error);
    }

    private static async Task<WireUpdate> ReadProgressAsync(WireConnection wire)
    {
        var update = WireUpdate.Read(await wire.ReadReplyAsync());
        Assert.Equal(WireUpdate.Progress, update.Kind);
        return update;
    }

    private static async Task<List<WireUpdate>> ReadUpdatesAsync(WireConnection wire, int count)
    {
        var updates = new List<WireUpdate>();
        while (updates.Count < count)
        {
            var update = WireUpdate.Read(await wire.ReadReplyAsync());
            if (update.Kind != WireUpdate.Progress)
                updates.Add(update);
        }
        for (int i = 0; i < count - 1; i++)
            Assert.Equal(updates[i].Zxid != updates[i + 1].Zxid, updates[i].IsLast);
        return updates;
    }
}
