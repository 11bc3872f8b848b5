using System.Buffers.Binary;
using Coordination.ZooKeeperFrontend.Tests.Ordering;
using Coordination.ZooKeeperFrontend.Tests.Wire;

namespace Coordination.ZooKeeperFrontend.Tests.Extensions;

/// <summary>The operation deleteTree.</summary>
[Collection(OrderingSiloCollection.Name)]
public sealed class DeleteTreeTests(OrderingSilo silo)
{
    private const int MaxZnodes = 10_000;
    private const int OperationsAtOnce = 2_000;

    [Fact(Timeout = 180_000)]
    public async Task DeleteTree_returns_the_count_and_keeps_request_order()
    {
        using var wire = await silo.ConnectWireAsync();
        await wire.SendAsync(
            Frames.Create(1, "/tree"), Frames.Create(2, "/tree/a"), Frames.Create(3, "/tree/a/b"), Frames.Create(4, "/tree/c"),
            ExtensionFrames.DeleteTree(5, "/tree", version: 1), ExtensionFrames.DeleteTree(6, "/tree", version: 0),
            Frames.Exists(7, "/tree"), ExtensionFrames.DeleteTree(8, "/tree"));
        for (int xid = 1; xid <= 4; xid++)
            Assert.Equal((xid, ErrorCode.Ok), await AnswerAsync(wire));
        Assert.Equal((5, ErrorCode.BadVersion), await AnswerAsync(wire));
        var deleted = await wire.ReadReplyAsync();
        Assert.Equal((6, ErrorCode.Ok), (deleted.Xid, deleted.Error));
        Assert.Equal(4, BinaryPrimitives.ReadInt32BigEndian(deleted.Body));
        Assert.Equal(4, deleted.Body.Length);
        Assert.Equal((7, ErrorCode.NoNode), await AnswerAsync(wire));
        Assert.Equal((8, ErrorCode.NoNode), await AnswerAsync(wire));
    }

    [Trait("Length", "long")]
    [Fact(Timeout = 120_000)]
    public async Task DeleteTree_is_atomic_up_to_its_limit()
    {
        await using var writer = await silo.ConnectAsync();
        await writer.CreateAsync("/deleted-tree", null);
        for (int first = 1; first <= MaxZnodes; first += OperationsAtOnce)
        {
            Assert.True((await writer.MultiAsync(
                [.. Enumerable.Range(first, OperationsAtOnce).Select(static i => MultiOperation.Create($"/deleted-tree/{i}", []))])).IsOk);
        }
        using var wire = await silo.ConnectWireAsync();
        await wire.SendAsync(ExtensionFrames.DeleteTree(1, "/deleted-tree"));
        Assert.Equal((1, ExtensionFrames.LimitExceeded), await AnswerAsync(wire));
        Assert.Equal(MaxZnodes, (await writer.GetChildrenAsync("/deleted-tree")).Value.Count);
        await writer.DeleteAsync("/deleted-tree/1");

        // The deletion is applied incrementally, which readers must not notice.
        using var stopping = new CancellationTokenSource();
        var reading = ReadAsync(stopping.Token);
        await wire.SendAsync(ExtensionFrames.DeleteTree(2, "/deleted-tree"));
        var reply = await wire.ReadReplyAsync();
        Assert.Equal((2, ErrorCode.Ok), (reply.Xid, reply.Error));
        Assert.Equal(MaxZnodes, BinaryPrimitives.ReadInt32BigEndian(reply.Body));
        await stopping.CancelAsync();
        await reading;
        Assert.Equal(ErrorCode.NoNode, (await writer.ExistsAsync("/deleted-tree")).Error);
        await writer.CloseSessionAsync();
    }

    private async Task ReadAsync(CancellationToken stopping)
    {
        await using var reader = await silo.ConnectAsync();
        while (!stopping.IsCancellationRequested)
        {
            var children = await reader.GetChildrenAsync("/deleted-tree");
            Assert.True(children.Error == ErrorCode.NoNode || children.Value.Count == MaxZnodes - 1, "a list of some");
        }
        await reader.CloseSessionAsync();
    }

    private static async Task<(int Xid, ErrorCode Error)> AnswerAsync(WireConnection wire)
    {
        var reply = await wire.ReadReplyAsync();
        return (reply.Xid, reply.Error);
    }
}
