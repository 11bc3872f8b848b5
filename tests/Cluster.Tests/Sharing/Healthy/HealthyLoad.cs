using System.Collections.Concurrent;

namespace Coordination.Cluster.Tests.Sharing.Healthy;

/// <summary>Heavy but proper use of a service by one application. Its instances register as ephemeral znodes, and are all connected
/// to one server at first. Its writers use another.</summary>
internal abstract class HealthyLoad : IAsyncDisposable
{
    protected const string Members = "/members";

    private readonly ConcurrentQueue<LoadClient> _clients = new();
    private readonly ConcurrentQueue<WatchingCache> _caches = new();
    private int _watchedServer;
    private int _writersServer;
    private int _members;

    /// <summary>Why clients have lost connections.</summary>
    public virtual IEnumerable<string> Losses => _clients.SelectMany(static client => client.Losses);

    /// <summary>The least time of a round.</summary>
    public virtual TimeSpan Pace => TimeSpan.FromSeconds(1);

    protected ITestCluster Servers { get; private set; } = null!;

    protected LoadClient Writer { get; private set; } = null!;

    /// <summary>Creates the znodes and starts the instances. It returns while their caches load.</summary>
    public async Task StartAsync(ITestCluster servers, int watchedServer, int writersServer)
    {
        Servers = servers;
        _watchedServer = watchedServer;
        _writersServer = writersServer;
        Writer = await ConnectAsync(writersServer);
        await Writer.CreateAsync(Members);
        await SetUpAsync();
    }

    /// <summary>Makes the changes of one round.</summary>
    public abstract Task RunRoundAsync(int round);

    /// <summary>Starts further instances at once, and then stops them at once.</summary>
    public async Task ComeAndGoAsync(int count)
    {
        var crowd = await JoinAsync(count);
        var caches = crowd.Select(static client => new WatchingCache(client, Members, CacheScope.List)).ToList();
        await Wait.UntilAsync(() => caches.All(static cache => cache.IsIdle));
        await Task.WhenAll(crowd.Select(static client => client.DisposeAsync().AsTask()));
    }

    /// <summary>Waits until each cache has reached the state of the service.</summary>
    public virtual async Task VerifyAsync()
    {
        var reader = await ConnectAsync(_writersServer);
        await reader.CallAsync(static connection => connection.SyncAsync("/"));
        foreach (var caches in _caches.GroupBy(static cache => (cache.Root, cache.Scope)))
        {
            var current = new WatchingCache(reader, caches.Key.Root, caches.Key.Scope);
            await Wait.UntilAsync(() => current.IsIdle);
            foreach (var cache in caches)
            {
                await Wait.UntilAsync(
                    () => cache.IsIdle && cache.FindDifference(current) is null,
                    () => $"a cache is out of date: {cache.FindDifference(current)}");
            }
        }
    }

    /// <summary>Closes the sessions, and fails if one has expired.</summary>
    public virtual async ValueTask DisposeAsync() =>
        await Task.WhenAll(_clients.Select(static client => client.DisposeAsync().AsTask()));

    protected static byte[] RandomBytes(int length)
    {
        byte[] bytes = new byte[length];
        Random.Shared.NextBytes(bytes);
        return bytes;
    }

    protected static Task ForEachAsync(int count, Func<int, Task> action) =>
        Task.WhenAll(Enumerable.Range(0, count).Select(action));

    protected abstract Task SetUpAsync();

    /// <summary>Starts instances at once.</summary>
    protected Task<LoadClient[]> JoinAsync(int count) => Task.WhenAll(Enumerable.Range(0, count).Select(async _ =>
    {
        var client = await ConnectAsync(_watchedServer);
        await client.CreateAsync($"{Members}/host-{Interlocked.Increment(ref _members):0000}:8983", null, CreateMode.Ephemeral);
        return client;
    }));

    protected void Cache(IEnumerable<LoadClient> clients, string root, CacheScope scope)
    {
        foreach (var client in clients)
            _caches.Enqueue(new WatchingCache(client, root, scope));
    }

    protected async Task<LoadClient> ConnectAsync(int server)
    {
        var client = new LoadClient(Servers.EndPoints, server);
        _clients.Enqueue(client);
        await client.StartAsync();
        return client;
    }
}
