using System.Collections.Concurrent;
using Coordination.Client.Recipes;

namespace Coordination.Client.Tests.Recipes.Caches;

/// <summary>Asynchronous, failing and slow handlers of caches.</summary>
public sealed class CacheHandlerTests(Servers servers) : ClientTest(servers)
{
    private readonly string _path = NewPath();
    private readonly RecordedLog _log = new();

    [Fact]
    public async Task Exceptions_of_async_handlers_are_logged()
    {
        await using var client = await ConnectAsync(Options(ServerKind.Silo) with { LoggerFactory = _log });
        await using var cache = await ZnodeCache.StartAsync(
            client, _path, CacheScope.Tree, async _ => await FailAsync("of the start"));
        cache.Changed += async _ => await FailAsync("of the event");

        await client.CreateAsync(_path);
        await client.SetDataAsync(_path, "again");

        await Wait.UntilAsync(() => _log.Warnings.Count == 4);
        Assert.Equal(2, _log.Lines.Count(static line => line.Text.Contains("of the event")));

        static async Task FailAsync(string message)
        {
            await Task.Yield();
            throw new IOException(message);
        }
    }

    [Fact]
    public async Task Start_waits_for_a_synchronous_handler_only()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await client.EnsurePathAsync($"{_path}/a/b");
        var (paths, never) = (new List<string>(), new TaskCompletionSource());

        await using var cache = await ZnodeCache.StartAsync(client, _path, CacheScope.Tree, change =>
        {
            Thread.Sleep(Wait.Short);
            paths.Add(change.Path);
        });
        Assert.Equal([_path, $"{_path}/a", $"{_path}/a/b"], paths);

        var blocked = await Wait.ForAsync(ZnodeCache.StartAsync(client, _path, CacheScope.Tree, _ => never.Task));
        await Wait.ForAsync(blocked.DisposeAsync().AsTask());
        await Assert.ThrowsAsync<ObjectDisposedException>(() => blocked.WaitForOwnWritesAsync());
    }

    [Fact]
    public async Task Slow_handler_gets_merged_changes_and_reaches_the_latest_snapshot()
    {
        const int Writes = 60;
        await using var client = await ConnectAsync(ServerKind.Silo);
        var (changes, release) = (new ConcurrentQueue<CacheChange>(), new TaskCompletionSource());
        await client.EnsurePathAsync($"{_path}/gone");
        await client.CreateAsync($"{_path}/large");
        await using var cache = await ZnodeCache.StartAsync(client, _path, CacheScope.Children, async change =>
        {
            await release.Task;
            changes.Enqueue(change);
        });

        for (int i = 0; i < Writes; i++)
            await client.SetDataAsync($"{_path}/large", new byte[500_000]);
        await client.CreateAsync($"{_path}/brief");
        await client.BeginTransaction().Delete($"{_path}/brief").Delete($"{_path}/gone").Create($"{_path}/new").CommitAsync();
        var latest = await cache.WaitForOwnWritesAsync();
        Assert.Equal(Writes, latest.Znodes[$"{_path}/large"].Version);
        release.SetResult();

        await Wait.UntilAsync(() => changes.Any(change => change.Path == $"{_path}/new"));
        Assert.InRange(changes.Count, 10, Writes - 10);
        Assert.DoesNotContain(changes, change => change.Path == $"{_path}/brief");
        var copy = new Dictionary<string, Znode?>();
        foreach (var change in changes)
        {
            Assert.Equal(copy.GetValueOrDefault(change.Path), change.Before);
            copy[change.Path] = change.Now;
        }
        Assert.Equal(latest.Znodes.ToDictionary(), copy.Where(static pair => pair.Value is not null)
            .ToDictionary(static pair => pair.Key, static pair => pair.Value!.Value));
    }
}
