using Coordination.ZooKeeperFrontend.Tests.Ordering;
using Coordination.ZooKeeperFrontend.Tests.Wire;

namespace Coordination.ZooKeeperFrontend.Tests.Extensions;

/// <summary>What a client without a login receives from the extensions that read the past.</summary>
[Collection(OrderingSiloCollection.Name)]
public sealed class PastAccessTests(OrderingSilo silo)
{
    private static readonly AclEntry[] s_open = [new(Permissions.All, "world", "anyone")];
    private static readonly AclEntry[] s_closed = [new(Permissions.All & ~Permissions.Read, "world", "anyone")];

    [Fact(Timeout = 180_000)]
    public async Task Replay_hides_protected_data_and_reports_a_gap()
    {
        await using var writer = await silo.ConnectAsync();
        long start = (await writer.CreateAsync("/past", null)).Zxid;
        await writer.CreateAsync("/past/a", "secret"u8.ToArray(), acl: s_closed);
        await writer.DeleteAsync("/past/a");
        await writer.CreateAsync("/past/a", "1"u8.ToArray());
        long gap = (await writer.MultiAsync(
            [MultiOperation.Create("/past/b", "secret"u8.ToArray()), MultiOperation.SetData("/past/a", "2"u8.ToArray())])).Zxid;
        await writer.SetAclAsync("/past/b", s_closed);
        await writer.DeleteAsync("/past/a");

        using var wire = await silo.ConnectWireAsync();
        await wire.SendAsync(ExtensionFrames.WatchFrom(1, 1, "/past", 1, start));
        Assert.Equal(ErrorCode.Ok, (await wire.ReadReplyAsync()).Error);
        var received = new List<WireUpdate>();
        while (WireUpdate.Read(await wire.ReadReplyAsync()) is { Kind: not WireUpdate.Progress } update)
            received.Add(update);
        Assert.Equal(
            [
                (WireUpdate.Created, "1", true), (WireUpdate.DataSet, "2", false), (WireUpdate.HistoryLost, "", false),
                (WireUpdate.Deleted, "-", true),
            ],
            received.Select(static update => (update.Kind, update.Data, update.IsLast)));
        Assert.Equal(gap, received[2].Zxid);
        await writer.CloseSessionAsync();
    }

    [Fact(Timeout = 180_000)]
    public async Task Kept_list_of_children_needs_the_acl_of_its_time()
    {
        await using var owner = await silo.ConnectAsync();
        await owner.AuthenticateAsync("digest", "owner:secret");
        await owner.CreateAsync("/listed", null, acl: [.. s_closed, new(Permissions.Read, "auth", "")]);
        await owner.CreateAsync("/listed/a", null);
        long zxid = (await owner.CreateAsync("/listed/token", null)).Zxid;
        using var lister = await silo.ConnectWireAsync();
        await lister.SendAsync(Frames.Request(-4, (OperationCode)100, static writer =>
        {
            writer.WriteInt(0);
            writer.WriteString("digest");
            writer.WriteString("owner:secret");
        }));
        Assert.Equal(ErrorCode.Ok, (await lister.ReadReplyAsync()).Error);
        Assert.Equal(ErrorCode.Ok, await ListAsync(lister, ""));
        await owner.DeleteAsync("/listed/token");
        await owner.SetAclAsync("/listed", s_open);

        using var other = await silo.ConnectWireAsync();
        Assert.Equal(ExtensionFrames.HistoryLost, await ListAsync(other, "a"));
        Assert.Equal(ErrorCode.Ok, await ListAsync(lister, "a"));
        await owner.CloseSessionAsync();

        async Task<ErrorCode> ListAsync(WireConnection wire, string after)
        {
            await wire.SendAsync(ExtensionFrames.ChildrenPage(1, "/listed", after, 1, 0, zxid));
            return (await wire.ReadReplyAsync()).Error;
        }
    }
}
