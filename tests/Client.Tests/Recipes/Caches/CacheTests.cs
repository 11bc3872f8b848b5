using System.Collections.Concurrent;
using Coordination.Client.Recipes;
using Coordination.Protocol;

namespace Coordination.Client.Tests.Recipes.Caches;

/// <summary>Caches follow changes, also after lost connections.</summary>
public sealed class CacheTests(Servers servers) : ClientTest(servers)
{
    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    [InlineData(ServerKind.Grains)]
    public async Task Cache_follows_znodes_in_its_scope(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        await using var other = await ConnectAsync(kind);
        string path = NewPath();
        await other.EnsurePathAsync(path + "/a/b");
        var changes = new ConcurrentQueue<CacheChange>();
        await using var node = await ZnodeCache.StartAsync(client, path, CacheScope.Node);
        await using var children = await ZnodeCache.StartAsync(client, path, CacheScope.Children);
        await using var tree = await ZnodeCache.StartAsync(client, path, CacheScope.Tree, changes.Enqueue);
        Assert.Equal([path], node.Znodes.Keys);
        Assert.Equal([path, path + "/a"], children.Znodes.Keys.Order(StringComparer.Ordinal));
        Assert.Equal([path, path + "/a", path + "/a/b"], tree.Znodes.Keys.Order(StringComparer.Ordinal));

        await other.SetDataAsync(path, "root");
        await other.CreateAsync(path + "/a/c", "deep");
        await other.DeleteAsync(path + "/a/b");
        await Wait.UntilAsync(
            () => tree.TryGet(path + "/a/c", out var deep) && deep.Text == "deep"
                && !tree.TryGet(path + "/a/b", out _) && tree.TryGet(out var root) && root.Text == "root",
            "the tree follows");
        Assert.Equal(["a"], tree.GetChildren(path));
        Assert.Equal(["c"], tree.GetChildren(path + "/a"));
        await Wait.UntilAsync(
            () => node.TryGet(out var root) && root.Text == "root"
                && children.TryGet(out root) && root.Text == "root",
            "the smaller caches are up to date");
        Assert.Single(node.Znodes);
        Assert.Equal(2, children.Znodes.Count);
        await Wait.UntilAsync(
            () => changes.Any(change => change.Path == path + "/a/b" && change.Now is null), "changes are reported");
        Assert.False(tree.IsStale);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    [InlineData(ServerKind.Grains)]
    public async Task Cache_is_stale_while_disconnected_and_catches_up(ServerKind kind)
    {
        await using var proxy = Network(kind);
        await using var client = await ConnectAsync(Options(proxy));
        await using var other = await ConnectAsync(kind);
        string path = NewPath();
        await other.EnsurePathAsync(path + "/gone");
        await using var cache = await ZnodeCache.StartAsync(client, path, CacheScope.Tree);
        proxy.Refuse();
        await ReachAsync(client, SessionState.Disconnected);
        Assert.True(cache.IsStale);
        Assert.True(cache.TryGet(path + "/gone", out _));
        await other.DeleteAsync(path + "/gone");
        await other.CreateAsync(path + "/new", "x");
        await other.SetDataAsync(path, "changed");
        proxy.Restore();
        await Wait.UntilAsync(() => !cache.IsStale && cache.TryGet(path + "/new", out _), "the value is up to date");
        Assert.False(cache.TryGet(path + "/gone", out _));
        Assert.True(cache.TryGet(out var root));
        Assert.Equal("changed", root.Text);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    [InlineData(ServerKind.Grains)]
    public async Task Cache_contains_own_writes_after_the_wait(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        string path = NewPath();
        await client.CreateAsync(path);
        foreach (var scope in Enum.GetValues<CacheScope>())
        {
            await using var cache = await ZnodeCache.StartAsync(client, path, scope);
            var (first, view) = (cache.Snapshot, cache.Znodes);
            int firstVersion = view[path].Version;
            for (int i = 0; i < 30; i++)
            {
                var written = await client.SetDataAsync(path, $"{i}");
                Assert.Equal(written.Version, (await cache.WaitForOwnWritesAsync()).Znodes[path].Version);
            }
            Assert.Equal((firstVersion, firstVersion + 30), (first.Znodes[path].Version, view[path].Version));
        }
    }

    [Fact]
    public async Task Caches_set_no_watch_that_reports_znodes_outside_their_scope()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        string path = NewPath();
        await client.EnsurePathAsync($"{path}/a");
        await using var node = await ZnodeCache.StartAsync(client, path, CacheScope.Node);
        await using var children = await ZnodeCache.StartAsync(client, path, CacheScope.Children);
        var before = children.Snapshot;

        await client.CreateAsync($"{path}/a/deep");

        Assert.Same(before, await children.WaitForOwnWritesAsync());
        foreach (var type in (WatcherType[])[WatcherType.Children, WatcherType.Persistent, WatcherType.PersistentRecursive])
            Assert.False(await client.CheckWatchesAsync(path, type));
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Cache_that_falls_behind_its_stream_loads_again()
    {
        const int Writes = 100;
        await using var network = Network(ServerKind.Silo);
        await using var client = await ConnectAsync(Options(network));
        await using var writer = await ConnectAsync(ServerKind.Silo);
        string path = NewPath();
        await writer.CreateAsync(path);
        await using var cache = await ZnodeCache.StartAsync(client, path, CacheScope.Tree);

        network.SilenceAnswers();
        for (int i = 0; i < Writes; i++)
            await writer.SetDataAsync(path, new byte[500_000]);
        network.Restore();

        await client.SyncAsync();
        Assert.Equal(Writes, (await Wait.ForAsync(cache.WaitForOwnWritesAsync())).Znodes[path].Version);
    }

    [Fact]
    public async Task Start_fails_like_a_request_without_a_server()
    {
        var options = Options($"127.0.0.1:{FreePort.Take()}") with { RequestTimeout = TimeSpan.FromMilliseconds(100) };
        await using var client = new CoordinationClient(options);
        await Assert.ThrowsAsync<ConnectionLossException>(
            () => Wait.ForAsync(ZnodeCache.StartAsync(client, "/a", CacheScope.Tree)));
    }

    [Fact]
    public void Change_and_lookup_cost_about_the_same_in_a_large_cache()
    {
        Assert.InRange(Allocated(50_000), 1, 3 * Allocated(500));

        static long Allocated(int count)
        {
            var (state, load) = (new CacheState(static _ => { }), new SnapshotBuilder("/", CacheSnapshot.Empty));
            load.Put("/", default(Znode));
            for (int i = 0; i < count; i++)
                load.Put($"/{i}", default(Znode));
            state.Publish(load, 1);

            long before = GC.GetAllocatedBytesForCurrentThread();
            var change = new SnapshotBuilder("/", state.Snapshot);
            change.Put("/new", default(Znode));
            change.Put("/new/child", default(Znode));
            change.Remove("/7");
            state.Publish(change, 2);
            var children = state.Snapshot.GetChildren("/new");
            long allocated = GC.GetAllocatedBytesForCurrentThread() - before;
            Assert.Equal(["child"], children);
            return allocated;
        }
    }
}
