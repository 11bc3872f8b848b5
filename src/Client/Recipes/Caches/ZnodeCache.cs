using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Coordination.Client.Diagnostics;
using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>Keeps a znode, its children or its tree in memory, and follows their changes.</summary>
/// <remarks>While the connection is lost, the cache returns the last known data, and <see cref="IsStale"/> is true. After
/// reconnecting, it reads everything again, so it misses only intermediate states. It omits znodes that the client must not read.
/// The cache needs persistent watches, which require ZooKeeper 3.6; on an older server, only <see cref="IsStale"/> shows that they
/// are missing.</remarks>
public sealed class ZnodeCache : IAsyncDisposable
{
    // Above this number of changes, reading everything again is cheaper.
    private const int MaxDirty = 10_000;
    private const int MaxConcurrentReads = 128;

    private readonly ICoordinationClient _client;
    private readonly CacheScope _scope;
    private readonly ConcurrentDictionary<string, Znode> _known = new(StringComparer.Ordinal);
    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _closing = new();
    private readonly SemaphoreSlim _wake = new(0, 1);
    private HashSet<string> _dirty = new(StringComparer.Ordinal);
    private bool _mustReload = true;
    private volatile bool _isStale = true;
    private IAsyncDisposable? _watch;
    private Task _following = Task.CompletedTask;

    private ZnodeCache(ICoordinationClient client, string path, CacheScope scope)
    {
        _client = client;
        Path = ChrootPath.ToServer(string.Empty, path);
        _scope = scope;
    }

    /// <summary>Raised for each change, in the order in which the cache notices them. Handlers must return quickly, since they
    /// delay the cache; their exceptions are only logged.</summary>
    public event Action<CacheChange>? Changed;

    /// <summary>Raised before the cache reads everything again.</summary>
    internal event Action? Reloading;

    /// <summary>Raised when the cache has read everything again, before <see cref="IsStale"/> becomes false.</summary>
    internal event Action? Reloaded;

    /// <summary>The root of the cached znodes.</summary>
    public string Path { get; }

    /// <summary>Whether the data may be outdated, because the connection was lost or not everything has been read yet.</summary>
    public bool IsStale => _isStale || _client.State != SessionState.Connected;

    /// <summary>All cached znodes, by path.</summary>
    public IReadOnlyDictionary<string, Znode> Znodes => _known;

    /// <summary>Creates a cache, and waits until everything has been read.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The znode. It need not exist.</param>
    /// <param name="scope">What to cache.</param>
    /// <param name="changed">Called for each change, including the initial data; null for no handler.</param>
    /// <param name="cancellationToken">Cancels the wait, and disposes the cache.</param>
    public static async Task<ZnodeCache> StartAsync(
        ICoordinationClient client, string path, CacheScope scope, Action<CacheChange>? changed = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        var cache = new ZnodeCache(client, path, scope);
        cache.Changed += changed;
        try
        {
            cache._watch = await client.WatchAsync(cache.Path, AddWatchMode.PersistentRecursive, cache.OnWatchEvent, cancellationToken)
                .ConfigureAwait(false);
            var loaded = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            cache._following = Task.Run(() => cache.FollowAsync(loaded), CancellationToken.None);
            await loaded.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
            return cache;
        }
        catch
        {
            await cache.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Returns a cached znode.</summary>
    public bool TryGet(string path, out Znode znode) => _known.TryGetValue(path, out znode);

    /// <summary>Returns the znode at <see cref="Path"/>.</summary>
    public bool TryGet([NotNullWhen(true)] out Znode znode) => _known.TryGetValue(Path, out znode);

    /// <summary>Returns the names of a znode's cached children, in byte order.</summary>
    public IReadOnlyList<string> GetChildren(string path)
    {
        string prefix = Prefix(path);
        return [.. _known.Keys
            .Where(known => known.Length > prefix.Length && known.StartsWith(prefix, StringComparison.Ordinal)
                && known.IndexOf('/', prefix.Length) < 0)
            .Select(known => known[prefix.Length..])
            .Order(StringComparer.Ordinal)];
    }

    /// <summary>Stops following changes. The cached data remains available.</summary>
    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        _isStale = true;
        if (_watch is not null)
            await _watch.DisposeAsync().ConfigureAwait(false);
        await _following.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Whether two reads show the same write. A server on a copy of its files can issue a zxid again.</summary>
    internal static bool AreSame(Znode? one, Znode? other) => one is { } first && other is { } second
        ? first.Stat.Mzxid == second.Stat.Mzxid && first.Stat.Czxid == second.Stat.Czxid
            && first.Data.Span.SequenceEqual(second.Data.Span)
        : one is null && other is null;

    private static string Prefix(string path) => path == "/" ? path : path + "/";

    private void OnWatchEvent(WatchEvent watchEvent)
    {
        lock (_gate)
        {
            if (watchEvent.Type == WatchEventType.None)
            {
                _isStale = true;
                _mustReload |= watchEvent.State == SessionState.Connected;
            }
            else if (IsInScope(watchEvent.Path))
            {
                _dirty.Add(watchEvent.Path);
                if (_dirty.Count > MaxDirty)
                {
                    _mustReload = true;
                    _dirty.Clear();
                }
            }
            Wake();
        }
    }

    private void Wake()
    {
        if (_wake.CurrentCount == 0)
            _wake.Release();
    }

    private bool IsInScope(string path) => _scope switch
    {
        CacheScope.Node => path == Path,
        CacheScope.Children => path == Path || path.IndexOf('/', Prefix(Path).Length) < 0,
        _ => true,
    };

    private async Task FollowAsync(TaskCompletionSource loaded)
    {
        BackgroundRequests.Begin();
        int failures = 0;
        while (!_closing.IsCancellationRequested)
        {
            try
            {
                await CatchUpAsync().ConfigureAwait(false);
                loaded.TrySetResult();
                failures = 0;
                await _wake.WaitAsync(_closing.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                break;
            }
            catch (ObjectDisposedException)
            {
                break;
            }
            catch (CoordinationException exception)
            {
                lock (_gate)
                    _isStale = _mustReload = true;
                if (!Retry.IsTransient(exception) && !loaded.TrySetException(exception) && failures == 0)
                    RecipeLog.Of(_client).NotUpdated(Path, exception.Message);
                await Retry.DelayAsync(_client, ++failures, _closing.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
        loaded.TrySetCanceled();
    }

    private async Task CatchUpAsync()
    {
        while (true)
        {
            bool mustReload;
            HashSet<string> dirty;
            lock (_gate)
            {
                (mustReload, _mustReload) = (_mustReload, false);
                (dirty, _dirty) = (_dirty, new HashSet<string>(StringComparer.Ordinal));
                if (!mustReload && dirty.Count == 0)
                    return;
            }
            if (mustReload)
                await ReloadAsync().ConfigureAwait(false);
            else
                await RefreshAsync(dirty).ConfigureAwait(false);
        }
    }

    private async Task ReloadAsync()
    {
        Reloading?.Invoke();
        var found = new HashSet<string>(StringComparer.Ordinal);
        List<string> level = [Path];
        for (int depth = 0; level.Count > 0; depth++)
        {
            found.UnionWith(await RefreshAsync(level).ConfigureAwait(false));
            bool goesDeeper = _scope == CacheScope.Tree || (_scope == CacheScope.Children && depth == 0);
            level = goesDeeper ? await ListAsync(level.Where(found.Contains)).ConfigureAwait(false) : [];
        }
        foreach (string known in _known.Keys)
        {
            if (!found.Contains(known))
                Update(known, null);
        }
        Notify(Path, Reloaded, static handler => handler());
        lock (_gate)
            _isStale = _mustReload;
    }

    private async Task<List<string>> ListAsync(IEnumerable<string> parents)
    {
        var paths = new List<string>();
        var unread = parents.Where(parent => !_known.TryGetValue(parent, out var znode) || znode.Stat.NumChildren > 0);
        foreach (string[] some in unread.Chunk(MaxConcurrentReads))
        {
            var listing = some.Select(parent => ListAsync(parent)).ToArray();
            for (int i = 0; i < some.Length; i++)
                paths.AddRange((await listing[i].ConfigureAwait(false)).Select(name => Prefix(some[i]) + name));
        }
        return paths;
    }

    /// <returns>The paths that exist.</returns>
    private async Task<List<string>> RefreshAsync(IEnumerable<string> paths)
    {
        var found = new List<string>();
        foreach (string[] some in paths.Chunk(MaxConcurrentReads))
        {
            var reading = some.Select(path => ReadAsync(path)).ToArray();
            for (int i = 0; i < some.Length; i++)
            {
                var znode = await reading[i].ConfigureAwait(false);
                Update(some[i], znode);
                if (znode is not null)
                    found.Add(some[i]);
            }
        }
        return found;
    }

    private async Task<Znode?> ReadAsync(string path)
    {
        try
        {
            return await OptionalRead.DataAsync(_client, path, _closing.Token).ConfigureAwait(false);
        }
        catch (AccessDeniedException)
        {
            return null;
        }
    }

    private async Task<IReadOnlyList<string>> ListAsync(string parent)
    {
        try
        {
            return await OptionalRead.ChildrenAsync(_client, parent, _closing.Token).ConfigureAwait(false);
        }
        catch (AccessDeniedException)
        {
            return [];
        }
    }

    private void Update(string path, Znode? now)
    {
        Znode? before = _known.TryGetValue(path, out var known) ? known : null;
        if (now is { } znode)
            _known[path] = znode;
        else
            _known.TryRemove(path, out _);
        if (AreSame(before, now))
            return;
        Notify(path, Changed, handler => handler(new CacheChange(path, before, now)));
    }

    private void Notify<T>(string path, T? handlers, Action<T> call)
        where T : Delegate
    {
        foreach (var handler in Delegate.EnumerateInvocationList(handlers))
        {
            try
            {
                call(handler);
            }
            catch (Exception exception)
            {
                RecipeLog.Of(_client).CacheHandlerFailed(path, exception);
            }
        }
    }
}

/// <summary>The znodes that a <see cref="ZnodeCache"/> contains.</summary>
public enum CacheScope
{
    /// <summary>A single znode.</summary>
    Node,

    /// <summary>A znode and its children.</summary>
    Children,

    /// <summary>A znode and all its descendants.</summary>
    Tree,
}

/// <summary>A change of a cached znode.</summary>
/// <param name="Path">The path of the znode.</param>
/// <param name="Before">The znode before the change; null if it did not exist.</param>
/// <param name="Now">The znode after the change; null if it was deleted.</param>
public readonly record struct CacheChange(string Path, Znode? Before, Znode? Now);
