using Coordination.Client;
using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Coordination.Cluster.Tests.Gateways;
using Microsoft.Extensions.Configuration;
using Scope = Coordination.Client.Recipes.CacheScope;

namespace Coordination.Cluster.Tests.Sharing.Healthy;

/// <summary>The number and a checksum of changes, in any order. 200 lists of the changes would take gigabytes.</summary>
internal sealed record ChangeDigest(int Count = 0, long Sum = 0)
{
    public ChangeDigest With(ZnodeChangeKind kind, string path, ReadOnlySpan<byte> data)
    {
        var hash = new HashCode();
        hash.Add(kind);
        hash.Add(path);
        hash.AddBytes(data);
        return new ChangeDigest(Count + 1, Sum + hash.ToHashCode());
    }
}

/// <summary>An instance of a <see cref="DotNetApplication"/>, with its own TCP client or Orleans client.</summary>
internal sealed class DotNetInstance : IAsyncDisposable
{
    // That of the other loads. All instances share the garbage collections of one process.
    private static readonly TimeSpan s_sessionTimeout = TimeSpan.FromSeconds(30);

    private readonly Scheduler? _host;
    private readonly ClientSession _session;
    private readonly CancellationTokenSource _stop = new();
    private readonly ConfigurationManager _configuration = new();
    private ZnodeCache? _cache;
    private Task _following = Task.CompletedTask;
    private volatile ChangeDigest _received = new();

    private DotNetInstance(ICoordinationClient client, ClientSession session, Scheduler? host)
    {
        Client = client;
        _session = session;
        _host = host;
        client.StateChanged += change => HasLostConnection |= change.State == SessionState.Disconnected;
    }

    public ICoordinationClient Client { get; }

    public bool HasLostConnection { get; private set; }

    public static async Task<DotNetInstance> ConnectAsync(ITestCluster cluster, Transport transport)
    {
        var host = transport == Transport.Tcp ? null : await Scheduler.StartAsync(
            $"{string.Join(',', cluster.Gateways)};Cluster={cluster.Options.Name}",
            $"Coordination:Client:SessionTimeout={s_sessionTimeout}");
        var client = host?.Session.Client ?? new CoordinationClient(new CoordinationClientOptions
        {
            ConnectionString = string.Join(',', cluster.EndPoints),
            SessionTimeout = s_sessionTimeout,
        });
        return new DotNetInstance(client, await Wait.ForAsync(client.ConnectedAsync()), host);
    }

    /// <summary>Starts the change stream, the configuration, and a cache of a subtree.</summary>
    public async Task StartAsync(long fromZxid, string cached)
    {
        var changes = _host?.Session.WatchAsync([DotNetApplication.Root], fromZxid, ChangeScope.Tree, _stop.Token)
            ?? Client.WatchChangesAsync(DotNetApplication.Root, fromZxid, ChangeScope.Tree, _stop.Token);
        _following = Task.Run(() => FollowAsync(changes, fromZxid));
        _configuration.AddCoordination(Client, DotNetApplication.Settings, loadTimeout: TimeSpan.Zero);
        _cache = await Wait.ForAsync(ZnodeCache.StartAsync(Client, cached, Scope.Tree));
    }

    /// <summary>Waits until the stream has at least so many changes.</summary>
    public async Task ExpectChangesAsync(int count)
    {
        await Wait.UntilAsync(
            () => _received.Count >= count || _following.IsCompleted, 4 * Wait.Timeout,
            () => $"a stream has {_received.Count} of {count} changes");
        if (_following.IsCompleted)
            await _following;
    }

    public async Task VerifyAsync(ChangeDigest written, IReadOnlyDictionary<string, byte[]> znodes, string round)
    {
        await ExpectChangesAsync(written.Count);
        Assert.Equal(written, _received);
        var cache = _cache!;
        var expected = znodes.Where(znode => znode.Key.StartsWith(cache.Path, StringComparison.Ordinal)).ToList();
        await Wait.UntilAsync(
            () => !cache.IsStale && cache.Znodes.Count == expected.Count
                && expected.All(znode => cache.TryGet(znode.Key, out var known) && known.Data.Span.SequenceEqual(znode.Value)),
            () => $"a cache of {cache.Path} is out of date: it has {cache.Znodes.Count} of {expected.Count} znodes");
        await Wait.UntilAsync(() => _configuration["round"] == round);
        Assert.Equal(SessionEnd.None, _session.End);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _configuration.Dispose();
        await (_cache?.DisposeAsync() ?? default);
        await (_host?.DisposeAsync() ?? Client.DisposeAsync());
    }

    private async Task FollowAsync(IAsyncEnumerable<ZnodeChange> changes, long complete)
    {
        await foreach (var change in changes)
        {
            bool hasPrevious = change.Kind != ZnodeChangeKind.Deleted
                || change.Previous.GetValueOrDefault().Span.SequenceEqual(DotNetApplication.Plan);
            if (change.Kind == ZnodeChangeKind.HistoryLost || change.Zxid <= complete || !hasPrevious)
                Assert.Fail($"after zxid {complete}, a stream has {change}");
            if (change.IsLastOfZxid)
                complete = change.Zxid;
            _received = _received.With(change.Kind, change.Path, change.Data.GetValueOrDefault().Span);
        }
        Assert.Fail("a stream has ended");
    }
}
