using System.Globalization;

namespace Coordination.Cluster.Tests;

/// <summary>The extensions of ZooKeeper's protocol, with sessions that move between silos.</summary>
[Collection(SharedClusterCollection.Name)]
public sealed class ExtensionTests(SharedCluster shared)
{
    private const int Children = 300;
    private const int PageSize = 100;

    [Theory]
    [ClusteredModes]
    public async Task Child_pages_continue_at_another_silo_from_the_same_zxid(ClusterMode mode)
    {
        var cluster = await shared.OfAsync(mode);
        await using var writer = await cluster.ConnectAsync(2);
        string[] names = await CreateChildrenAsync(writer, "/walk");
        var walker = await cluster.ConnectAsync(0);
        await walker.SyncAsync("/");
        var page = (await walker.GetChildrenPageAsync("/walk", "", PageSize, -1)).Value;
        Assert.Equal((Children, false), (page.Total, page.IsLast));
        var children = new List<ListedChild>(page.Children);
        var set = (await writer.SetDataAsync($"/walk/{names[^1]}", [2])).Value;
        foreach (int silo in (int[])[1, 2])
        {
            var moved = await cluster.MoveAsync(walker, silo);
            await walker.DisposeAsync();
            walker = moved;
            await walker.SyncAsync("/");
            page = (await walker.GetChildrenPageAsync("/walk", children[^1].Name, PageSize, page.Zxid)).Value;
            Assert.Equal(Children, page.Total);
            children.AddRange(page.Children);
        }
        Assert.True(page.IsLast);
        Assert.Equal(names, children.Select(static child => child.Name));
        Assert.All(children.SkipLast(1), static child => Assert.True(child is { State: 0, Data: [1] }));
        Assert.True(children[^1] is { State: 1, Data: [2] });
        Assert.Equal(set.Mzxid, children[^1].Stat!.Value.Mzxid);
        await walker.DisposeAsync();
    }

    [Theory]
    [ClusteredModes]
    public async Task Child_pages_with_lost_history_continue_only_at_their_silo(ClusterMode mode)
    {
        var cluster = await shared.OfAsync(mode);
        await using var writer = await cluster.ConnectAsync(2);
        string[] names = await CreateChildrenAsync(writer, "/gone");
        await using var walker = await cluster.ConnectAsync(0);
        await walker.SyncAsync("/");
        var page = (await walker.GetChildrenPageAsync("/gone", "", PageSize, -1)).Value;
        await writer.DeleteAsync($"/gone/{names[150]}");
        await writer.CreateAsync("/gone/0150a", null);
        await using var other = await cluster.ConnectAsync(1);
        await other.SyncAsync("/");
        Assert.Equal(
            ErrorCode.HistoryLost, (await other.GetChildrenPageAsync("/gone", page.Children[^1].Name, PageSize, page.Zxid)).Error);
        await walker.SyncAsync("/");
        var next = (await walker.GetChildrenPageAsync("/gone", page.Children[^1].Name, PageSize, page.Zxid)).Value;
        Assert.Equal(names[PageSize..(2 * PageSize)], next.Children.Select(static child => child.Name));
        Assert.Equal(2, next.Children[150 - PageSize].State);
    }

    [Theory]
    [ClusteredModes]
    public async Task Tree_is_deleted_atomically_while_its_session_moves(ClusterMode mode)
    {
        var cluster = await shared.OfAsync(mode);
        var client = await cluster.ConnectAsync(0);
        for (int round = 1; round <= 6; round++)
        {
            string top = $"/tree-{round}";
            await CreateChildrenAsync(client, top);
            var deleting = client.DeleteTreeAsync(top);
            var moved = await cluster.MoveAsync(client, round % 3);
            bool isAcknowledged = await IsAcknowledgedAsync(deleting);
            await client.DisposeAsync();
            client = moved;
            int[] there = await Task.WhenAll(cluster.EndPoints.Select(endPoint => CountAsync(endPoint, top)));
            Assert.Single(there.Distinct());
            Assert.True(there[0] == -1 || (there[0] == Children && !isAcknowledged), $"{there[0]} of {Children} children are there");
            // After another delete, the tree is gone in any case.
            var again = await client.DeleteTreeAsync(top);
            Assert.Equal(there[0] == -1 ? ErrorCode.NoNode : ErrorCode.Ok, again.Error);
            if (again.IsOk)
                Assert.Equal(Children + 1, again.Value);
        }
        await client.DisposeAsync();
    }

    [Theory]
    [ClusteredModes]
    public async Task Fencing_token_is_valid_at_every_silo_until_release(ClusterMode mode)
    {
        var cluster = await shared.OfAsync(mode);
        await using var client = await cluster.ConnectAsync(0);
        long token = (await client.Create2Async("/lock", null, CreateMode.Ephemeral)).Value.Stat.Czxid;
        await client.CreateAsync("/protected", null);
        await using var moved = await cluster.MoveAsync(client, 1);
        await using var other = await cluster.ConnectAsync(2);
        Assert.True(await WriteHeldAsync(moved, token));
        Assert.True(await WriteHeldAsync(other, token));
        Assert.False(await WriteHeldAsync(other, token - 1));
        // The lock has a new owner before the late write arrives at another silo.
        await moved.DeleteAsync("/lock");
        await moved.CreateAsync("/lock", null, CreateMode.Ephemeral);
        Assert.False(await WriteHeldAsync(other, token));
        Assert.Equal(2, (await moved.ExistsAsync("/protected")).Value.Version);
    }

    private static async Task<bool> WriteHeldAsync(RawZooKeeperClient client, long token)
    {
        var results = (await client.MultiAsync(
            MultiOperation.CheckHeld("/lock", token), MultiOperation.SetData("/protected", [1]))).Value;
        Assert.Contains(results[0].Error, (ErrorCode[])[ErrorCode.Ok, ErrorCode.NoNode]);
        return results[0].Error == ErrorCode.Ok;
    }

    private static async Task<string[]> CreateChildrenAsync(RawZooKeeperClient client, string path)
    {
        string[] names = [.. Enumerable.Range(0, Children).Select(static i => i.ToString("d4", CultureInfo.InvariantCulture))];
        Assert.True((await client.CreateAsync(path, null)).IsOk);
        Assert.True((await client.MultiAsync([.. names.Select(name => MultiOperation.Create($"{path}/{name}", [1]))])).IsOk);
        return names;
    }

    // Returns -1 if the parent is missing.
    private static async Task<int> CountAsync(System.Net.IPEndPoint silo, string path)
    {
        await using var client = await RawZooKeeperClient.ConnectAsync(silo);
        await client.SyncAsync("/");
        var stat = await client.ExistsAsync(path);
        return stat.IsOk ? stat.Value.NumChildren : -1;
    }

    private static async Task<bool> IsAcknowledgedAsync(Task<Reply<int>> deleting)
    {
        try
        {
            return (await deleting).IsOk;
        }
        catch (ConnectionLostException)
        {
            return false;
        }
    }
}
