using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Coordination.Client.Recipes;

/// <summary>Keeps a znode, its children or its tree in memory, and follows their changes.</summary>
/// <remarks>
/// <para>On silos, each <see cref="Snapshot"/> is the tree at one zxid, so it shows only whole transactions. While the connection
/// is lost, the cache keeps the last snapshot, and <see cref="IsStale"/> is true. After reconnecting, it reads everything again, so
/// it misses only intermediate states.</para>
/// <para>Apache ZooKeeper has no stream of changes, and a silo rejects one if its clients' memory is short. The cache then uses a
/// persistent watch, which requires ZooKeeper 3.6. It publishes a snapshot when the writes pause. If they never pause, a snapshot
/// can show a part of a transaction.</para>
/// <para>A watch reports neither a new ACL nor a znode that the client may not read, and a cache of one znode always uses a watch.
/// Such caches therefore read everything again every 10 seconds, or less often if all of them in the client would read more than 20
/// znodes or 80 kB per second.</para>
/// </remarks>
[SuppressMessage("ApiDesign", "RS0026", Justification = Overloads)]
[SuppressMessage("ApiDesign", "RS0027", Justification = Overloads)]
public sealed class ZnodeCache : IAsyncDisposable
{
    internal const string Overloads = "The priority decides between the synchronous and the asynchronous handler.";

    private readonly CacheFollower _follower;
    private readonly Func<CacheChange, Task>? _changed;

    private ZnodeCache(ICoordinationClient client, string path, CacheScope scope, Func<CacheChange, Task>? changed)
    {
        _follower = new CacheFollower(client, path, scope, new CacheOptions { Calls = CallsOf });
        _changed = changed;
        Znodes = new ZnodeView(() => Snapshot);
    }

    /// <summary>Raised for each change, after the handler of the start, and by the same rules.</summary>
    public event Action<CacheChange>? Changed;

    /// <summary>The root of the cached znodes.</summary>
    public string Path => _follower.Path;

    /// <summary>Whether the data may be outdated, because the connection was lost or not everything has been read again yet.
    /// </summary>
    public bool IsStale => _follower.IsStale;

    /// <summary>The latest content. Take it once for several lookups that must fit together.</summary>
    public CacheSnapshot Snapshot => _follower.Snapshot;

    /// <summary>The readable znodes by path, as a live view. Each call and each enumeration uses the latest snapshot.</summary>
    public IReadOnlyDictionary<string, Znode> Znodes { get; }

    /// <summary>Creates a cache, and waits until everything has been read.</summary>
    /// <remarks>Handlers run one at a time and in order, and their exceptions are logged. They do not delay the cache, so
    /// <see cref="Snapshot"/> can be later than their change. If they are about 8,000 changes or 16 MB behind, further changes are
    /// merged by path. A synchronous handler receives the initial data before this method returns.</remarks>
    /// <param name="client">The client.</param>
    /// <param name="path">The znode. It need not exist.</param>
    /// <param name="scope">What to cache.</param>
    /// <param name="changed">Called for each change, including the initial data; null for no handler.</param>
    /// <param name="cancellationToken">Cancels the wait, and disposes the cache.</param>
    public static Task<ZnodeCache> StartAsync(
        ICoordinationClient client, string path, CacheScope scope, Action<CacheChange>? changed = null,
        CancellationToken cancellationToken = default) =>
        StartAsync(client, path, scope, HandlerQueue.Wrap(changed), cancellationToken);

    /// <inheritdoc cref="StartAsync(ICoordinationClient, string, CacheScope, Action{CacheChange}, CancellationToken)"/>
    [OverloadResolutionPriority(1)]
    public static async Task<ZnodeCache> StartAsync(
        ICoordinationClient client, string path, CacheScope scope, Func<CacheChange, Task>? changed,
        CancellationToken cancellationToken = default)
    {
        var cache = new ZnodeCache(client, path, scope, changed);
        await cache._follower.StartAsync(cancellationToken).ConfigureAwait(false);
        return cache;
    }

    /// <inheritdoc cref="CacheSnapshot.TryGet"/>
    public bool TryGet(string path, out Znode znode) => Snapshot.TryGet(path, out znode);

    /// <summary>Returns the znode at <see cref="Path"/>.</summary>
    public bool TryGet([NotNullWhen(true)] out Znode znode) => Snapshot.TryGet(Path, out znode);

    /// <inheritdoc cref="CacheSnapshot.GetChildren"/>
    public IReadOnlyList<string> GetChildren(string path) => Snapshot.GetChildren(path);

    /// <summary>Waits until the cache contains all that its client has written or read before this call. Await those requests
    /// first. To include the writes of other clients, call <see cref="ICoordinationClient.SyncAsync"/> first.</summary>
    /// <param name="cancellationToken">Cancels the wait, which can last until a lost connection is back.</param>
    /// <returns>A snapshot with those writes. The handlers may not have received them yet.</returns>
    /// <exception cref="ObjectDisposedException">The cache or its client is disposed.</exception>
    public Task<CacheSnapshot> WaitForOwnWritesAsync(CancellationToken cancellationToken = default) =>
        _follower.WaitForOwnWritesAsync(cancellationToken);

    /// <summary>Stops following changes. The cached data remains available. No handler starts afterwards, but an asynchronous one
    /// may still be running.</summary>
    public ValueTask DisposeAsync() => _follower.DisposeAsync();

    private IEnumerable<HandlerCall> CallsOf(CacheUpdate update)
    {
        foreach (var change in update.Changes)
        {
            if (_changed is not null)
                yield return CallOf(_changed, change);
            foreach (var handler in Delegate.EnumerateInvocationList(Changed))
                yield return CallOf(HandlerQueue.Wrap(handler)!, change);
        }
    }

    private static HandlerCall CallOf(Func<CacheChange, Task> handler, CacheChange change) =>
        new(change.Path, () => handler(change));
}
