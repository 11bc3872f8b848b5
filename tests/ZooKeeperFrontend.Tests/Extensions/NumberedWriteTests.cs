using System.Buffers.Binary;
using Coordination.ZooKeeperFrontend.Tests.Ordering;
using Coordination.ZooKeeperFrontend.Tests.Wire;

namespace Coordination.ZooKeeperFrontend.Tests.Extensions;

/// <summary>Numbered writes, which a client can repeat safely.</summary>
[Collection(OrderingSiloCollection.Name)]
public sealed class NumberedWriteTests(OrderingSilo silo)
{
    private const int MaxOpen = 1024;

    private static readonly MultiPart s_check = new(OperationCode.Check, static (writer, path) =>
    {
        writer.WriteString(path);
        writer.WriteInt(0);
    });

    [Fact(Timeout = 60_000)]
    public async Task Repeated_write_returns_its_first_result_on_any_connection()
    {
        await using var other = await silo.ConnectAsync();
        await other.CreateAsync("/numbered", null);
        await other.CreateAsync("/numbered/tree", null);
        await other.CreateAsync("/numbered/tree/leaf", null);
        byte[][] writes =
        [
            Frames.Create(1, "/numbered/plain"),
            Frames.Create(2, "/numbered/in-turn-", mode: CreateMode.PersistentSequential),
            Record(3, OperationCode.Create2, writer => Frames.WriteCreate(writer, "/numbered/with-stat", [1], CreateMode.Ephemeral)),
            Record(4, OperationCode.CreateContainer, writer => Frames.WriteCreate(writer, "/numbered/container", [], CreateMode.Container)),
            Record(5, OperationCode.CreateTtl, writer =>
            {
                Frames.WriteCreate(writer, "/numbered/vanishing", [], CreateMode.PersistentWithTtl);
                writer.WriteLong(600_000);
            }),
            Frames.SetData(6, "/numbered/plain", [1, 2, 3]),
            Record(7, OperationCode.SetAcl, writer =>
            {
                writer.WriteString("/numbered/plain");
                writer.WriteInt(1);
                writer.WriteInt((int)Permissions.All);
                writer.WriteString("world");
                writer.WriteString("anyone");
                writer.WriteInt(-1);
            }),
            Frames.Multi(
                8, (["/numbered/m", "/numbered/n"], MultiPart.Create), (["/numbered/m"], s_check), (["/numbered/n"], MultiPart.SetData),
                (["/numbered/m"], MultiPart.Delete)),
            Frames.Delete(9, "/numbered/n"),
            ExtensionFrames.DeleteTree(10, "/numbered/tree"),
        ];
        byte[][] numbered = [.. writes.Select((write, i) => ExtensionFrames.Once(i + 1, 1, write))];

        var (wire, session, password) = await OpenAsync();
        await wire.SendAsync(numbered);
        var first = await ReadAsync(wire, writes.Length);
        Assert.All(first, reply => Assert.Equal(ErrorCode.Ok, reply.Error));
        Assert.Equal(first.Select(reply => reply.Zxid).Order(), first.Select(reply => reply.Zxid));

        await other.SetDataAsync("/numbered/plain", null);
        await other.DeleteAsync("/numbered/with-stat");
        await other.CreateAsync("/numbered/tree", null);
        await wire.SendAsync(numbered);
        AssertSame(first, await ReadAsync(wire, writes.Length));
        wire.Reset();
        for (int connection = 0; connection < 3; connection++)
        {
            using var again = await silo.OpenWireAsync();
            await again.SendAsync([Frames.Connect(session, password), .. numbered]);
            await again.ReadFrameAsync();
            AssertSame(first, await ReadAsync(again, writes.Length));
        }
        Assert.Equal(
            ["container", "in-turn-0000000002", "plain", "tree", "vanishing"],
            (await other.GetChildrenAsync("/numbered")).Value.Order(StringComparer.Ordinal));
        Assert.Equal(2, (await other.ExistsAsync("/numbered/plain")).Value.Version);
        await other.CloseSessionAsync();
    }

    [Fact(Timeout = 60_000)]
    public async Task Failed_write_is_retried_until_a_later_one_succeeds()
    {
        await using var client = await silo.ConnectAsync();
        Assert.Equal(ErrorCode.NoNode, (await client.SetDataOnceAsync(1, 1, "/refused", null)).Error);
        Assert.Equal(ErrorCode.NoNode, (await client.SetDataOnceAsync(1, 1, "/refused", null)).Error);
        Assert.True((await client.CreateAsync("/refused", null)).IsOk);
        var done = await client.SetDataOnceAsync(1, 1, "/refused", null);
        Assert.Equal(1, done.Value.Version);
        Assert.Equal(ErrorCode.BadVersion, (await client.SetDataOnceAsync(2, 1, "/refused", null, version: 7)).Error);
        Assert.Equal(2, (await client.SetDataOnceAsync(3, 1, "/refused", null)).Value.Version);
        Assert.Equal(ExtensionFrames.WasRefused, (await client.SetDataOnceAsync(2, 1, "/refused", null, version: 7)).Error);
        Assert.Equal(ExtensionFrames.WasRefused, (await client.SetDataOnceAsync(2, 1, "/refused", null)).Error);
        Assert.Equal(done.Value, (await client.SetDataOnceAsync(1, 1, "/refused", null)).Value);
        Assert.Equal(2, (await client.ExistsAsync("/refused")).Value.Version);

        // Results below the first open number are dropped.
        Assert.True((await client.SetDataOnceAsync(4, 3, "/refused", null)).IsOk);
        Assert.Equal(ExtensionFrames.HistoryLost, (await client.SetDataOnceAsync(1, 1, "/refused", null)).Error);
        Assert.Equal(ErrorCode.BadArguments, (await client.CreateOnceAsync(4, 3, "/refused/not-a-set", null)).Error);
        await client.CloseSessionAsync();
    }

    [Fact(Timeout = 60_000)]
    public async Task Repeat_of_failed_multi_has_its_error_in_the_header()
    {
        using var wire = await silo.ConnectWireAsync();
        byte[] refused = ExtensionFrames.Once(1, 1, Frames.Multi(1, ["/missing-for-a-multi"], MultiPart.SetData));
        await wire.SendAsync(
            refused, ExtensionFrames.Once(2, 1, Frames.Create(2, "/overtaking-a-multi")), refused,
            ExtensionFrames.Once(3, 1, Frames.Multi(3, ["/overtaking-a-multi"], MultiPart.GetData)), Frames.Exists(4, "/"));
        var replies = await ReadAsync(wire, 5);
        Assert.Equal(ErrorCode.Ok, replies[0].Error);
        Assert.Equal((ExtensionFrames.WasRefused, 0), (replies[2].Error, replies[2].Body.Length));
        Assert.Equal((3, ErrorCode.MarshallingError), (replies[3].Xid, replies[3].Error));
        Assert.Equal(4, replies[4].Xid);
    }

    [Fact(Timeout = 60_000)]
    public async Task Write_numbers_are_separate_per_session()
    {
        await using var one = await silo.ConnectAsync();
        await using var another = await silo.ConnectAsync();
        var mine = await one.CreateOnceAsync(1, 1, "/whose-", [1], CreateMode.PersistentSequential);
        var theirs = await another.CreateOnceAsync(1, 1, "/whose-", [2], CreateMode.PersistentSequential);
        Assert.NotEqual(mine.Value.Path, theirs.Value.Path);
        Assert.Equal(mine.Value, (await one.CreateOnceAsync(1, 1, "/whose-", [1], CreateMode.PersistentSequential)).Value);
        Assert.Equal(theirs.Value, (await another.CreateOnceAsync(1, 1, "/whose-", [2], CreateMode.PersistentSequential)).Value);
        await one.CloseSessionAsync();
        await another.CloseSessionAsync();
    }

    [Fact(Timeout = 60_000)]
    public async Task Number_of_stored_results_is_limited()
    {
        await using var client = await silo.ConnectAsync();
        await client.CreateAsync("/open", null);
        var sent = Enumerable.Range(1, MaxOpen).Select(i => client.SetDataOnceAsync(i, 1, "/open", [])).ToArray();
        var first = await Task.WhenAll(sent);
        Assert.All(first, reply => Assert.True(reply.IsOk));
        Assert.Equal(ExtensionFrames.LimitExceeded, (await client.SetDataOnceAsync(MaxOpen + 1, 1, "/open", [])).Error);
        Assert.Equal(MaxOpen, (await client.ExistsAsync("/open")).Value.Version);
        var again = await Task.WhenAll(Enumerable.Range(1, MaxOpen).Select(i => client.SetDataOnceAsync(i, 1, "/open", [])));
        Assert.Equal(first.Select(reply => reply.Value), again.Select(reply => reply.Value));
        Assert.True((await client.SetDataOnceAsync(MaxOpen + 1, 2, "/open", [])).IsOk);
        await client.CloseSessionAsync();
    }

    [Trait("Length", "long")]
    [Fact(Timeout = 120_000)]
    public async Task Size_of_stored_results_is_limited()
    {
        const int Operations = 2000;
        await using var client = await silo.ConnectAsync();
        await client.CreateAsync("/bytes", null);
        int done = 0;
        WireReply reply;
        var (wire, _, _) = await OpenAsync();
        string[] paths = [.. Enumerable.Repeat("/bytes", Operations)];
        do
        {
            await wire.SendAsync(ExtensionFrames.Once(done + 1, 1, Frames.Multi(done + 1, paths, MultiPart.SetData)));
            reply = await wire.ReadReplyAsync();
        }
        while (reply.Error == ErrorCode.Ok && ++done < MaxOpen);
        Assert.Equal((ExtensionFrames.LimitExceeded, 0), (reply.Error, reply.Body.Length));
        Assert.InRange(done, 10, 100);
        Assert.Equal(done * Operations, (await client.ExistsAsync("/bytes")).Value.Version);
        await wire.SendAsync(ExtensionFrames.Once(done + 1, 2, Frames.Multi(done + 1, paths, MultiPart.SetData)));
        Assert.Equal(ErrorCode.Ok, (await wire.ReadReplyAsync()).Error);
        wire.Dispose();
        await client.CloseSessionAsync();
    }

    private static byte[] Record(int xid, OperationCode operation, Action<JuteWriter> record) =>
        Frames.Request(xid, operation, record);

    private static async Task<WireReply[]> ReadAsync(WireConnection wire, int count)
    {
        var replies = new WireReply[count];
        for (int i = 0; i < count; i++)
            replies[i] = await wire.ReadReplyAsync();
        return replies;
    }

    private static void AssertSame(WireReply[] expected, WireReply[] replies)
    {
        for (int i = 0; i < expected.Length; i++)
        {
            Assert.Equal((expected[i].Xid, expected[i].Error), (replies[i].Xid, replies[i].Error));
            // The header has the current zxid, not that of the write.
            Assert.True(replies[i].Zxid >= expected[^1].Zxid);
            Assert.Equal(expected[i].Body, replies[i].Body);
        }
    }

    private async Task<(WireConnection Wire, long Session, byte[] Password)> OpenAsync()
    {
        var wire = await silo.OpenWireAsync();
        await wire.SendAsync(Frames.Connect());
        byte[] response = await wire.ReadFrameAsync();
        return (wire, BinaryPrimitives.ReadInt64BigEndian(response.AsSpan(8)), response[20..36]);
    }
}
