using System.Buffers.Binary;
using Coordination.ZooKeeperFrontend.Tests.Extensions;
using Coordination.ZooKeeperFrontend.Tests.Wire;
using static Coordination.ZooKeeperFrontend.Tests.QueuedReading.ReadFrames;

namespace Coordination.ZooKeeperFrontend.Tests.QueuedReading;

/// <summary>Reads between writes, which arrive in one packet.</summary>
public sealed class QueuedReadTests(SlowDiskSilo silo) : IClassFixture<SlowDiskSilo>
{
    private static readonly Dictionary<string, Func<string, byte[]>> s_reads = new()
    {
        ["exists"] = static path => Frames.Exists(2, path),
        ["getData"] = static path => Frames.GetData(2, path),
        ["getChildren"] = static path => Frames.GetChildren(2, path),
        ["getChildren2"] = static path => GetChildren2(2, path),
        ["getAcl"] = static path => OfPath(2, OperationCode.GetAcl, path),
        ["getEphemerals"] = static path => OfPath(2, OperationCode.GetEphemerals, path),
        ["getAllChildrenNumber"] = static path => OfPath(2, OperationCode.GetAllChildrenNumber, path),
        ["addWatch"] = static path => Frames.AddWatch(2, $"{path}/a", 0),
        ["checkWatches"] = static path => CheckWatches(2, path, WatcherType.Any),
        ["removeWatches"] = static path => Frames.RemoveWatches(2, path, (int)WatcherType.Any),
        ["multiRead"] = static path => MultiRead(2, [path], path),
        ["childrenPage"] = static path => ExtensionFrames.ChildrenPage(2, path, "", 10, 3, -1),
        ["watchFrom"] = static path => ExtensionFrames.WatchFrom(2, 1, $"{path}/a", 0, -1),
        ["rejected multi"] = static path => Frames.Multi(2, [path], MultiPart.GetData),
        ["whoAmI"] = static _ => Frames.Request(2, OperationCode.WhoAmI),
        ["ping"] = static _ => Frames.Ping(),
    };

    private static readonly Dictionary<string, Func<string, byte[]>> s_barriers = new()
    {
        ["sync"] = static path => Frames.Sync(2, path),
        ["auth"] = static _ => Frames.Auth("digest", "user:password"),
        ["setWatches"] = static _ => Frames.SetWatches(0, [], [], []),
        ["large multiRead"] = static _ => MultiRead(2, [.. Enumerable.Repeat("/", 65)]),
        ["backup"] = static _ => ExtensionFrames.Backup(2, 0),
        ["reconfig"] = static _ => Frames.Request(2, OperationCode.Reconfigure),
        ["too many snapshots"] = static _ => [.. Enumerable.Repeat(Frames.GetData(2, "/"), 129).SelectMany(static frame => frame)],
    };

    private readonly string _path = $"/{Guid.NewGuid():n}";

    public static TheoryData<string> Reads => [.. s_reads.Keys];

    public static TheoryData<string> ReadsWithRecords => [.. s_reads.Keys.Except(["rejected multi", "whoAmI", "ping"])];

    public static TheoryData<string> Barriers => [.. s_barriers.Keys];

    [SiloTheory(Timeout = 180_000)]
    [MemberData(nameof(Reads))]
    public async Task Write_after_a_read_does_not_wait(string read)
    {
        using var wire = await ConnectAsync();
        // Writes that are submitted together have the same time.
        Assert.Equal(0, await MeasureDelayAsync(wire, s_reads[read](_path)));
    }

    [SiloTheory(Timeout = 180_000)]
    [MemberData(nameof(Barriers))]
    public async Task Write_after_a_barrier_waits_for_earlier_writes(string barrier)
    {
        SkipException.ThrowIf(!OperatingSystem.IsLinux(), "needs LD_PRELOAD of Linux");
        using var wire = await ConnectAsync();
        Assert.InRange(await MeasureDelayAsync(wire, s_barriers[barrier](_path)), SlowDiskSilo.FlushMilliseconds, long.MaxValue);
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Count_of_a_large_subtree_excludes_later_writes()
    {
        using var wire = await ConnectAsync();
        await wire.CallAsync(Frames.Multi(0, PathsBelow(_path, 5000), MultiPart.Create));
        await wire.SendAsync(
            Frames.Create(1, $"{_path}/4999/a"), OfPath(2, OperationCode.GetAllChildrenNumber, _path),
            Frames.Create(3, $"{_path}/4999/b"));
        await wire.ExpectAsync(1);
        Assert.Equal(5001, BinaryPrimitives.ReadInt32BigEndian((await wire.ExpectAsync(2)).Body));
        await wire.ExpectAsync(3);
    }

    [SiloTheory(Timeout = 180_000)]
    [MemberData(nameof(ReadsWithRecords))]
    public async Task Write_after_a_malformed_read_is_not_carried_out(string read)
    {
        using var wire = await ConnectAsync();
        byte[] truncated = s_reads[read](_path)[..^1];
        BinaryPrimitives.WriteInt32BigEndian(truncated, truncated.Length - sizeof(int));
        await wire.SendAsync(Frames.SetData(1, _path, [1]), truncated, Frames.SetData(3, _path, [3]));
        await wire.ExpectAsync(1);
        await wire.ExpectCloseAsync();
        using var other = await silo.ConnectWireAsync();
        Assert.Equal([1], DataOf(await other.CallAsync(Frames.GetData(0, _path))));
    }

    [Fact(Timeout = 180_000)]
    public async Task Watches_of_queued_reads_fire_for_the_next_write()
    {
        using var wire = await ConnectAsync();
        string child = $"{_path}/a";
        await wire.SendAsync(
            Frames.Create(1, child), Frames.GetChildren(2, _path, watch: true), Frames.GetData(3, child, watch: true),
            Frames.Delete(4, child), Frames.GetChildren(5, _path));
        await wire.ExpectAsync(1);
        Assert.Equal(["a"], new JuteReader((await wire.ExpectAsync(2)).Body).ReadStrings());
        await wire.ExpectAsync(3);
        await ExpectEventAsync(wire, WatchEventType.NodeDeleted);
        await ExpectEventAsync(wire, WatchEventType.NodeChildrenChanged);
        await wire.ExpectAsync(4);
        Assert.Empty(new JuteReader((await wire.ExpectAsync(5)).Body).ReadStrings());
    }

    [Fact(Timeout = 180_000)]
    public async Task Acl_is_checked_at_the_place_of_the_read()
    {
        using var wire = await ConnectAsync();
        await wire.SendAsync(
            SetAcl(1, _path, isReadable: false), Frames.GetChildren(2, _path), SetAcl(3, _path, isReadable: true),
            Frames.GetChildren(4, _path), SetAcl(5, _path, isReadable: false));
        for (int xid = 1; xid <= 5; xid++)
            await wire.ExpectAsync(xid, xid == 2 ? ErrorCode.NoAuth : ErrorCode.Ok);
    }

    [Fact(Timeout = 180_000)]
    public async Task Large_responses_show_their_place_and_precede_later_events()
    {
        using var wire = await ConnectAsync();
        string[] children = PathsBelow(_path, 2000);
        await wire.CallAsync(Frames.Multi(0, children, MultiPart.Create));
        // Data of the same length is otherwise overwritten in place.
        byte[] before = [.. Enumerable.Repeat((byte)1, 20_000)];
        await wire.SendAsync(
            Frames.SetData(1, _path, before), Frames.GetData(2, _path, watch: true), Frames.SetData(3, _path, new byte[20_000]),
            Frames.GetChildren(4, _path, watch: true), Frames.Delete(5, children[0]), Frames.GetChildren(6, _path),
            Frames.Delete(7, children[1]));
        await wire.ExpectAsync(1);
        Assert.Equal(before, DataOf(await wire.ExpectAsync(2)));
        await ExpectEventAsync(wire, WatchEventType.NodeDataChanged);
        await wire.ExpectAsync(3);
        Assert.Equal(2000, new JuteReader((await wire.ExpectAsync(4)).Body).ReadStrings().Count);
        await ExpectEventAsync(wire, WatchEventType.NodeChildrenChanged);
        await wire.ExpectAsync(5);
        Assert.Equal(1999, new JuteReader((await wire.ExpectAsync(6)).Body).ReadStrings().Count);
        await wire.ExpectAsync(7);
    }

    [SiloTheory(Timeout = 180_000)]
    [InlineData(15_000)]
    [InlineData(100_000)]
    public async Task Updates_precede_responses_while_queued_reads_fill_the_outbox(int length)
    {
        const int Pairs = 30;
        using var wire = await ConnectAsync();
        await wire.CallAsync(Frames.Create(0, $"/data-{length}", new byte[length]));
        await wire.CallAsync(ExtensionFrames.WatchFrom(0, 1, _path, 0, -1));
        await wire.ExpectAsync(ExtensionFrames.UpdateXid);
        byte[] pair = [.. Frames.SetData(1, _path, null), .. Frames.GetData(2, $"/data-{length}")];
        await wire.SendAsync([.. Enumerable.Repeat(pair, Pairs)]);
        for (int version = 1; version <= Pairs; version++)
        {
            Assert.Equal(version, WireUpdate.Read(await wire.ReadReplyAsync()).Version);
            await wire.ExpectAsync(1);
            await wire.ExpectAsync(2);
        }
    }

    [Fact(Timeout = 180_000)]
    public async Task Auth_applies_only_to_later_reads()
    {
        await using var owner = await silo.ConnectAsync();
        await owner.AuthenticateAsync("digest", "owner:password");
        using var wire = await ConnectAsync();
        Assert.True((await owner.CreateAsync($"{_path}/secret", null, acl: AclEntry.CreatorAll)).IsOk);
        await wire.SendAsync(
            Frames.SetData(1, _path, null), Frames.GetChildren(2, $"{_path}/secret"), Frames.Auth("digest", "owner:password"),
            Frames.SetData(3, _path, null), Frames.GetChildren(4, $"{_path}/secret"), Frames.CloseSession(5));
        foreach (int xid in (int[])[1, 2, Frames.AuthXid, 3, 4, 5])
            await wire.ExpectAsync(xid, xid == 2 ? ErrorCode.NoAuth : ErrorCode.Ok);
    }

    private static async Task ExpectEventAsync(WireConnection wire, WatchEventType type) =>
        Assert.Equal((int)type, BinaryPrimitives.ReadInt32BigEndian((await wire.ExpectAsync(Frames.NotificationXid)).Body));

    private async Task<WireConnection> ConnectAsync()
    {
        var wire = await silo.ConnectWireAsync();
        await wire.CallAsync(Frames.Create(0, _path));
        return wire;
    }

    // Returns the milliseconds between the validations of two writes around other requests.
    private async Task<long> MeasureDelayAsync(WireConnection wire, byte[] between)
    {
        await wire.SendAsync(Frames.SetData(1, _path, null), between, Frames.SetData(3, _path, null));
        long first = StatOf(await wire.ExpectAsync(1)).Mtime;
        var reply = await wire.ReadReplyAsync();
        Assert.NotEqual(3, reply.Xid);
        while (reply.Xid != 3)
            reply = await wire.ReadReplyAsync();
        return StatOf(reply).Mtime - first;
    }
}
