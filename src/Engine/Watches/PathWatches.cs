using Coordination.Engine.Tree;

namespace Coordination.Engine.Watches;

/// <summary>The watches of one kind, by path. Guarded by its <see cref="WatchTable"/>.</summary>
internal sealed class PathWatches(WatchKind kind, SharedEvents events)
{
    private const int ShardBits = 6;
    // The entry in the dictionary, and the header of the path's array.
    private const int BytesPerPath = 64;
    // What a path with several watchers needs in addition, and beyond that if their watches are persistent.
    private const int BytesPerSet = 144;
    private const int BytesPerFeed = 384;

    // Each value is a Watcher, or a WatcherSet if the path has or had several. Most paths have one, and a set would waste
    // memory. There are many dictionaries, because one grows in a single step, for which every client waits.
    private readonly Dictionary<byte[], object>.AlternateLookup<ReadOnlySpan<byte>>[] _shards =
        new Dictionary<byte[], object>.AlternateLookup<ReadOnlySpan<byte>>[1 << ShardBits];
    private readonly PathLengths _lengths = new();

    public int Count { get; private set; }

    /// <summary>How often a watch has fired.</summary>
    public long Fired { get; private set; }

    public void Add(ReadOnlySpan<byte> path, Watcher watcher)
    {
        var shard = ShardOf(path);
        if (!shard.TryGetValue(path, out byte[]? key, out object? watchers))
        {
            key = path.ToArray();
            shard.Dictionary.Add(key, watcher);
            _lengths.Add(key);
            watcher.PathBytes += BytesOf(key);
        }
        else if (watchers is WatcherSet several)
        {
            if (!several.Add(watcher))
                return;
            several.Feed?.Add(watcher);
        }
        else if (watchers == watcher)
        {
            return;
        }
        else
        {
            shard.Dictionary[key] = CreateSet((Watcher)watchers, watcher);
        }
        Count++;
        watcher.Watched.Add(new WatchedPath(kind, key));
    }

    public bool Contains(ReadOnlySpan<byte> path, Watcher watcher) =>
        Count > 0 && ShardOf(path).TryGetValue(path, out object? watchers) && Contains(watchers, watcher);

    /// <summary>The array that is the dictionary's key for a path; null if the path has no watch.</summary>
    public byte[]? KeyOf(ReadOnlySpan<byte> path) =>
        Count > 0 && ShardOf(path).TryGetValue(path, out byte[]? key, out _) ? key : null;

    /// <summary>Lists the watchers of a path, except those that <paramref name="others"/> contain.</summary>
    public void List(List<KeyValuePair<byte[], Watcher>> watches, byte[] path, params ReadOnlySpan<PathWatches> others)
    {
        if (Count == 0 || !ShardOf(path).TryGetValue(path, out object? watchers))
            return;
        if (watchers is not WatcherSet several)
        {
            if (!IsIn(others, path, (Watcher)watchers))
                watches.Add(new(path, (Watcher)watchers));
            return;
        }
        foreach (var watcher in several)
        {
            if (!IsIn(others, path, watcher))
                watches.Add(new(path, watcher));
        }
    }

    /// <summary>Removes a watch. Returns whether it was set.</summary>
    public bool Remove(ReadOnlySpan<byte> path, Watcher watcher)
    {
        if (!ShardOf(path).TryGetValue(path, out byte[]? key, out object? watchers) || !Contains(watchers, watcher))
            return false;
        watcher.Watched.Remove(new WatchedPath(kind, key));
        RemoveFromTable(key, watcher);
        return true;
    }

    /// <summary>Removes a watch from the table only, not from <see cref="Watcher.Watched"/>.</summary>
    public void RemoveFromTable(byte[] path, Watcher watcher)
    {
        var shard = ShardOf(path);
        if (!shard.TryGetValue(path, out object? watchers) || !Contains(watchers, watcher))
            return;
        Count--;
        if (watchers is WatcherSet several)
        {
            RemoveFromSet(several, path, watcher);
            if (several.Count > 0)
                return;
            watcher.PathBytes -= several.Bytes;
        }
        watcher.PathBytes -= BytesOf(path);
        shard.Remove(path);
        _lengths.Remove(path);
    }

    /// <summary>Notifies the watchers of the event's path, and removes their watches.</summary>
    public void FireOnce(scoped in WatchDispatcher dispatcher)
    {
        var path = dispatcher.Event.Path;
        if (Count == 0 || !ShardOf(path).Remove(path, out byte[]? key, out object? watchers))
            return;
        _lengths.Remove(key);
        Fired += (watchers as WatcherSet)?.Count ?? 1;
        var watched = new WatchedPath(kind, key);
        if (watchers is WatcherSet several)
        {
            Count -= several.Count;
            several.Owner.PathBytes -= BytesOf(key) + several.Bytes;
            dispatcher.Dispatch(several, watched);
        }
        else
        {
            Count--;
            var watcher = (Watcher)watchers;
            watcher.Watched.Remove(watched);
            watcher.PathBytes -= BytesOf(key);
            dispatcher.Dispatch(watcher);
        }
    }

    /// <summary>Notifies the watchers of a path, whose watches stay set.</summary>
    public void Fire(ReadOnlySpan<byte> path, scoped in WatchDispatcher dispatcher)
    {
        if (Count == 0 || !_lengths.MayContain(path) || !ShardOf(path).TryGetValue(path, out object? watchers))
            return;
        Fired += (watchers as WatcherSet)?.Count ?? 1;
        if (watchers is WatcherSet several)
            dispatcher.Dispatch(several.Feed!);
        else
            dispatcher.Dispatch((Watcher)watchers);
    }

    private static int BytesOf(byte[] path) => BytesPerPath + path.Length;

    private static void RemoveFromSet(WatcherSet set, byte[] path, Watcher watcher)
    {
        set.Remove(watcher);
        set.Feed?.Remove(watcher);
        if (set.Owner != watcher || set.Count == 0)
            return;
        watcher.PathBytes -= BytesOf(path) + set.Bytes;
        set.Owner = set.First();
        set.Owner.PathBytes += BytesOf(path) + set.Bytes;
    }

    private WatcherSet CreateSet(Watcher first, Watcher second)
    {
        var feed = kind is WatchKind.Persistent or WatchKind.Recursive ? new EventFeed(events) : null;
        feed?.Add(first);
        feed?.Add(second);
        var set = new WatcherSet(first, feed) { first, second };
        first.PathBytes += set.Bytes;
        return set;
    }

    private Dictionary<byte[], object>.AlternateLookup<ReadOnlySpan<byte>> ShardOf(ReadOnlySpan<byte> path)
    {
        ref var shard = ref _shards[PathHash.Of(path) >> (32 - ShardBits)];
        if (shard.Dictionary is null)
            shard = new Dictionary<byte[], object>(ByteSequenceComparer.Instance).GetAlternateLookup<ReadOnlySpan<byte>>();
        return shard;
    }

    private static bool IsIn(ReadOnlySpan<PathWatches> others, byte[] path, Watcher watcher)
    {
        foreach (var other in others)
        {
            if (other.Contains(path, watcher))
                return true;
        }
        return false;
    }

    private static bool Contains(object watchers, Watcher watcher) =>
        watchers is WatcherSet several ? several.Contains(watcher) : watchers == watcher;

    private sealed class WatcherSet(Watcher owner, EventFeed? feed) : HashSet<Watcher>
    {
        /// <summary>The member in whose <see cref="Watcher.PathBytes"/> the path counts.</summary>
        public Watcher Owner { get; set; } = owner;

        /// <summary>Has a cursor for each member; null for one-shot watches.</summary>
        public EventFeed? Feed => feed;

        public int Bytes => BytesPerSet + (feed is null ? 0 : BytesPerFeed);
    }
}
