using System.Text.Json.Serialization;
using Coordination.Client.Recipes;
using Coordination.Client.Tests.Sessions;

namespace Coordination.Client.Tests.Recipes;

/// <summary>Barriers, groups, registries and persistent znodes.</summary>
public sealed partial class BarrierAndGroupTests(Servers servers) : ClientTest(servers)
{
    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    [InlineData(ServerKind.Grains)]
    public async Task Barrier_blocks_until_it_is_removed(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        await using var other = await ConnectAsync(kind);
        string path = NewPath() + "/barrier";
        var barrier = new DistributedBarrier(client, path);
        await barrier.WaitAsync();
        await barrier.SetAsync();
        var waiting = new DistributedBarrier(other, path).WaitAsync().AsTask();
        using var cancellation = new CancellationTokenSource();
        var cancelled = barrier.WaitAsync(cancellation.Token).AsTask();
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        Assert.False(waiting.IsCompleted);
        await barrier.LiftAsync();
        await waiting.WaitAsync(Soon);
        await barrier.LiftAsync();
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    [InlineData(ServerKind.Grains)]
    public async Task Double_barrier_waits_for_all_members(ServerKind kind)
    {
        string path = NewPath();
        for (int round = 0; round < 3; round++)
        {
            int entered = 0;
            int left = 0;
            await Task.WhenAll(Enumerable.Range(0, 4).Select(async _ =>
            {
                await using var client = await ConnectAsync(kind);
                var barrier = new DoubleBarrier(client, path, 4);
                Interlocked.Increment(ref entered);
                await barrier.EnterAsync().WaitAsync(Soon);
                Assert.Equal(4, Volatile.Read(ref entered));
                Interlocked.Increment(ref left);
                await barrier.LeaveAsync().WaitAsync(Soon);
                Assert.Equal(4, Volatile.Read(ref left));
            }));
        }
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    [InlineData(ServerKind.Grains)]
    public async Task Cancelled_member_leaves_double_barrier(ServerKind kind)
    {
        await using var proxy = Network(kind);
        await using var victim = await ConnectAsync(Options(proxy));
        await using var client = await ConnectAsync(kind);
        string path = NewPath();
        using var entering = new CancellationTokenSource();
        var cancelled = new DoubleBarrier(client, path, 2).EnterAsync(entering.Token);
        await Wait.UntilAsync(async () => await MembersAsync(client, path) == 1, "the member has entered");
        await entering.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        await Wait.UntilAsync(async () => await MembersAsync(client, path) == 0, "the member has left");

        // The session of a member ends while it waits.
        var lost = new DoubleBarrier(victim, path, 2).EnterAsync();
        await Wait.UntilAsync(async () => await MembersAsync(client, path) == 1, "the member has entered");
        await SessionEnder.EndAsync(proxy, victim.Session!);
        await Assert.ThrowsAsync<SessionExpiredException>(() => lost.WaitAsync(Soon));
        await Wait.UntilAsync(async () => await MembersAsync(client, path) == 0, "the member has left");

        // A member that cancels its wait has left nevertheless.
        await victim.ConnectedAsync().WaitAsync(Soon);
        var first = new DoubleBarrier(client, path, 2);
        var second = new DoubleBarrier(victim, path, 2);
        await Task.WhenAll(first.EnterAsync(), second.EnterAsync()).WaitAsync(Soon);
        using var leaving = new CancellationTokenSource();
        var hurried = first.LeaveAsync(leaving.Token);
        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => hurried);
        await second.LeaveAsync().WaitAsync(Soon);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    [InlineData(ServerKind.Grains)]
    public async Task Group_reflects_its_members(ServerKind kind)
    {
        await using var proxy = Network(kind);
        await using var client = await ConnectAsync(kind);
        await using var other = await ConnectAsync(Options(proxy));
        string path = NewPath();
        await using var first = await GroupMember.JoinAsync(client, path, "first", "load=1"u8.ToArray());
        var second = await GroupMember.JoinAsync(other, path, "second");
        await Wait.UntilAsync(() => first.Members.Count == 2 && second.Members.Count == 2, "both members know each other");
        first.SetData("load=2"u8.ToArray());
        await Wait.UntilAsync(() => second.Members["first"].Span.SequenceEqual("load=2"u8), "the new data is known");

        // While the connection is lost, the last known members are returned.
        proxy.Refuse();
        await ReachAsync(other, SessionState.Disconnected);
        Assert.True(second.IsStale);
        Assert.Equal(2, second.Members.Count);
        await SessionEnder.EndAsync(proxy, other.Session!);
        await Wait.UntilAsync(() => !second.IsStale && first.Members.Count == 2, "the member joins again in its next session");
        await second.DisposeAsync();
        await Wait.UntilAsync(() => first.Members.Keys.SequenceEqual(["first"]), "the second member has left");
    }

    [Trait("Length", "long")]
    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    [InlineData(ServerKind.Grains)]
    public async Task Persistent_node_is_recreated(ServerKind kind)
    {
        await using var proxy = Network(kind);
        await using var client = await ConnectAsync(Options(proxy));
        await using var other = await ConnectAsync(kind);
        string path = NewPath() + "/nodes/worker";
        var node = new PersistentNode(client, path, "x"u8.ToArray());
        await node.CreatedAsync().WaitAsync(Soon);
        var created = (await other.ExistsAsync(path))!.Value;
        await other.DeleteAsync(path);
        await Wait.UntilAsync(
            async () => await other.ExistsAsync(path) is { } stat && stat.Czxid > created.Czxid, "the znode is created again");
        var session = client.Session!;
        await SessionEnder.EndAsync(proxy, session);
        await Wait.UntilAsync(
            async () => await other.ExistsAsync(path) is { } stat && stat.EphemeralOwner != session.Id,
            "it is created in the next session");
        node.SetData("y"u8.ToArray());
        await Wait.UntilAsync(async () => (await other.GetDataAsync(path)).Text == "y", "the data is set");
        await node.DisposeAsync();
        Assert.Null(await other.ExistsAsync(path));

        await using var lasting = new PersistentNode(
            client, path, "x"u8.ToArray(), CreateOptions.WithTimeToLive(TimeSpan.FromMilliseconds(300)));
        await Wait.UntilAsync(
            async () => await other.ExistsAsync(path) is { Version: >= 2 }, "one with a time to live is set again");
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    [InlineData(ServerKind.Grains)]
    public async Task Registry_lists_service_instances(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        await using var other = await ConnectAsync(kind);
        string path = NewPath();
        var registry = new ServiceRegistry<Instance>(client, path, InstanceJson.Default.Instance);
        await using var known = await new ServiceRegistry<Instance>(other, path, InstanceJson.Default.Instance).FollowAsync("worker");
        var first = await registry.RegisterAsync("worker", "7", new Instance("10.0.0.7", 5000));
        await using var second = await registry.RegisterAsync("worker", "8", new Instance("10.0.0.8", 5000));
        await Wait.UntilAsync(() => known.Known.Count == 2, "both instances are known");
        first.Update(new Instance("10.0.0.7", 5001));
        await Wait.UntilAsync(() => known.Known["7"] == new Instance("10.0.0.7", 5001), "the new data is known");
        await other.CreateAsync(path + "/worker/garbage", "no JSON");
        await first.DisposeAsync();
        await Wait.UntilAsync(() => known.Known.Keys.SequenceEqual(["8"]), "the first instance is removed");
        Assert.False(known.IsStale);
    }

    private static async ValueTask<int> MembersAsync(CoordinationClient client, string path) =>
        await client.ExistsAsync(path) is null ? 0 : (await client.GetChildrenAsync(path)).Names.Count(static name => name != "ready");

    internal sealed record Instance(string Address, int Port);

    [JsonSerializable(typeof(Instance))]
    internal sealed partial class InstanceJson : JsonSerializerContext;
}
