using System.Runtime.CompilerServices;
using Coordination.Client.Recipes;
using Coordination.Client.Tests.Recipes.Errors;

namespace Coordination.Client.Tests.Recipes.Caches;

/// <summary>The memory and the requests of caches.</summary>
public sealed class CacheCostTests(Servers servers) : ClientTest(servers)
{
    private readonly string _path = NewPath();

    [Fact]
    public async Task Counting_children_copies_nothing()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await CreateAsync(client, 2000);
        await using var cache = await ZnodeCache.StartAsync(client, _path, CacheScope.Children);

        long before = GC.GetAllocatedBytesForCurrentThread();
        int count = cache.GetChildren(_path).Count;

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 1000);
        Assert.Equal(2000, count);
    }

    [Fact]
    public async Task Waiting_handler_keeps_no_snapshot()
    {
        await using var network = Network(ServerKind.Silo);
        await using var client = await ConnectAsync(Options(network));
        await CreateAsync(client, 1);
        var never = new TaskCompletionSource();
        await using var cache = await ZnodeCache.StartAsync(client, _path, CacheScope.Tree, _ => never.Task);
        var snapshots = new List<WeakReference>();

        for (int reconnect = 0; reconnect < 5; reconnect++)
        {
            await client.SetDataAsync(_path, $"{reconnect}");
            await cache.WaitForOwnWritesAsync();
            snapshots.Add(Weaken(cache));
            network.Cut();
            await client.SyncAsync();
        }

        GC.Collect();
        Assert.DoesNotContain(snapshots.Take(3), static snapshot => snapshot.IsAlive);
    }

    [Fact]
    public async Task Caches_of_a_client_share_their_limit_of_reads()
    {
        const int Caches = 20, Children = 128;
        await using var client = await ConnectAsync(Options(ServerKind.Silo) with { MaxInFlight = 16, MaxWaiting = 300 });
        await CreateAsync(client, Children);
        // A wrapper has no stream, so each znode costs a read.
        var wrapper = FaultyClient.Around(client);
        var log = new RecordedLog();
        RecipeLog.ByClient.AddOrUpdate(wrapper.Client, new RecipeLog(log));

        var caches = await Wait.ForAsync(Task.WhenAll(
            Enumerable.Range(0, Caches).Select(_ => ZnodeCache.StartAsync(wrapper.Client, _path, CacheScope.Children))));

        Assert.All(caches, cache => Assert.Equal(Children, cache.GetChildren(_path).Count));
        Assert.Empty(log.Warnings);
        await Task.WhenAll(caches.Select(static cache => cache.DisposeAsync().AsTask()));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference Weaken(ZnodeCache cache) => new(cache.Snapshot);

    private async Task CreateAsync(CoordinationClient client, int children) => await Enumerable.Range(0, children)
        .Aggregate(client.BeginTransaction().Create(_path), (all, i) => all.Create($"{_path}/{i}")).CommitAsync();
}
