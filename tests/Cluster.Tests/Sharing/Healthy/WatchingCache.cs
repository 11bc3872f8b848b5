using System.Collections.Concurrent;

namespace Coordination.Cluster.Tests.Sharing.Healthy;

/// <summary>Follows znodes with one-shot watches, and reads one again only after its event. So a lost event leaves it out of date.
/// </summary>
internal sealed class WatchingCache
{
    // Later than any zxid.
    private const long Deleted = long.MaxValue;

    private readonly Lock _lock = new();
    private readonly LoadClient _client;
    private readonly string _root;
    private readonly CacheScope _scope;
    // The mzxid of each znode whose data is cached, and the pzxid of each whose children are.
    private readonly Dictionary<(string Path, bool IsList), long> _zxids = [];
    private readonly HashSet<string> _known = [];
    private readonly ConcurrentQueue<Exception> _failures = new();
    private int _reads;

    public WatchingCache(LoadClient client, string root, CacheScope scope)
    {
        _client = client;
        _root = root;
        _scope = scope;
        client.Notified += Update;
        Add(root);
    }

    public string Root => _root;

    public CacheScope Scope => _scope;

    /// <summary>Whether no read is in flight.</summary>
    public bool IsIdle => _failures.TryPeek(out var failure) ? throw failure : Volatile.Read(ref _reads) == 0;

    /// <summary>Returns an entry that differs from those of a cache that was loaded later; null if none does.</summary>
    public string? FindDifference(WatchingCache current)
    {
        lock (_lock)
        {
            lock (current._lock)
            {
                var existing = _zxids.Where(static entry => entry.Value != Deleted).ToList();
                return existing.Except(current._zxids).Concat(current._zxids.Except(existing))
                    .Select(static entry => $"{entry.Key} at 0x{entry.Value:x}").FirstOrDefault();
            }
        }
    }

    private void Update(Notification notification)
    {
        string path = notification.Path;
        lock (_lock)
        {
            if (!_known.Contains(path))
                return;
            if (notification.Type == WatchEventType.NodeDeleted)
                Remove(path);
            else
                Read(path, isList: notification.Type == WatchEventType.NodeChildrenChanged);
        }
    }

    private void Add(string path)
    {
        lock (_lock)
        {
            if (!_known.Add(path))
                return;
            if (_scope != CacheScope.List && (_scope != CacheScope.Children || path != _root))
                Read(path, isList: false);
            if (_scope == CacheScope.Tree || (_scope != CacheScope.Data && path == _root))
                Read(path, isList: true);
        }
    }

    // The loads create no path twice, so a znode that was deleted stays known.
    private void Remove(string path)
    {
        _zxids[(path, false)] = Deleted;
        _zxids[(path, true)] = Deleted;
    }

    private void Read(string path, bool isList)
    {
        Interlocked.Increment(ref _reads);
        _ = ReadAsync(path, isList);
    }

    private async Task ReadAsync(string path, bool isList)
    {
        try
        {
            var (zxid, children) = isList ? await ListAsync(path) : await GetAsync(path);
            lock (_lock)
                _zxids[(path, isList)] = Math.Max(zxid, _zxids.GetValueOrDefault((path, isList)));
            foreach (string child in _scope == CacheScope.List ? [] : children)
                Add($"{path}/{child}");
        }
        catch (Exception failure)
        {
            _failures.Enqueue(failure);
        }
        Interlocked.Decrement(ref _reads);
    }

    private async Task<(long Zxid, IReadOnlyList<string> Children)> GetAsync(string path) =>
        (await _client.WatchDataAsync(path) is { IsOk: true } reply ? reply.Value.Stat.Mzxid : Deleted, []);

    private async Task<(long Zxid, IReadOnlyList<string> Children)> ListAsync(string path) =>
        await _client.WatchChildrenAsync(path) is { IsOk: true } reply
            ? (reply.Value.Stat.Pzxid, reply.Value.Names)
            : (Deleted, []);
}

internal enum CacheScope
{
    /// <summary>The data of one znode.</summary>
    Data,

    /// <summary>The names of its children.</summary>
    List,

    /// <summary>The names and the data of its children.</summary>
    Children,

    /// <summary>The data and the children of the znode and of all its descendants.</summary>
    Tree,
}
