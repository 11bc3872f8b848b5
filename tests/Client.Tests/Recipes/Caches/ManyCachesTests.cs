using Coordination.Client.Recipes;

namespace Coordination.Client.Tests.Recipes.Caches;

/// <summary>Thousands of caches in one client.</summary>
[Trait("Length", "long")]
public sealed class ManyCachesTests
{
    private const int ZnodesPerTransaction = 2500;

    [Theory]
    [InlineData(ServerKind.Silo, CacheScope.Node)]
    [InlineData(ServerKind.Silo, CacheScope.Children)]
    [InlineData(ServerKind.ZooKeeper, CacheScope.Tree)]
    public async Task Ten_thousand_caches_follow_changes_and_a_reconnect(ServerKind kind, CacheScope scope)
    {
        await using var server = await Servers.StartAsync(kind);
        var snapshots = await FollowAsync(server, 10_000, scope);
        Assert.All(snapshots, snapshot => Assert.Equal(kind == ServerKind.Silo, snapshot.Zxid > 0));
    }

    [Fact]
    public async Task Caches_use_watches_when_the_silo_has_no_memory_for_their_streams()
    {
        await using var server = await Servers.StartAsync(ServerKind.Silo, null, "--connection-memory-limit", "20");
        var snapshots = await FollowAsync(server, 4500, CacheScope.Children);
        Assert.InRange(snapshots.Count(static snapshot => snapshot.Zxid > 0), 256, 4499);
    }

    private static async Task<CacheSnapshot[]> FollowAsync(SiloProcess server, int count, CacheScope scope)
    {
        await using var network = new TcpProxy(server.ClientEndPoint);
        await using var client = await ConnectAsync($"{network.EndPoint}");
        await using var writer = await ConnectAsync(server.HostAndPort);
        string[] paths = [.. Enumerable.Range(0, count).Select(static i => $"/c{i}")];
        var caches = await Wait.ForAsync(Task.WhenAll(paths.Select(path => ZnodeCache.StartAsync(client, path, scope))));

        await WriteAsync(static (transaction, path) => transaction.Create(path, "1"u8.ToArray()));
        await ExpectAsync("1");
        network.Refuse();
        await WriteAsync(static (transaction, path) => transaction.SetData(path, "2"u8.ToArray()));
        network.Restore();
        await ExpectAsync("2");
        await WriteAsync(static (transaction, path) => transaction.SetData(path, "3"u8.ToArray()));
        await ExpectAsync("3");

        await Wait.ForAsync(Task.WhenAll(caches.Select(static cache => cache.DisposeAsync().AsTask())));
        return [.. caches.Select(static cache => cache.Snapshot)];

        Task ExpectAsync(string text) => Wait.UntilAsync(
            () => caches.All(cache => !cache.IsStale && cache.TryGet(out var znode) && znode.Text == text),
            () => $"{caches.Count(cache => cache.TryGet(out var znode) && znode.Text == text)} caches have {text}");

        async Task WriteAsync(Func<Transaction, string, Transaction> add)
        {
            foreach (string[] some in paths.Chunk(ZnodesPerTransaction))
                await some.Aggregate(writer.BeginTransaction(), add).CommitAsync();
        }
    }

    private static Task<CoordinationClient> ConnectAsync(string server) =>
        CoordinationClient.ConnectAsync(new CoordinationClientOptions { ConnectionString = server, SessionTimeout = Wait.Timeout });
}
