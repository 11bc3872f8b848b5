using System.Diagnostics;
using Coordination.Client.Recipes;
using Coordination.Protocol;

namespace Coordination.Client.Watching;

/// <summary>The watchers of a client, by the server's watches that notify them.</summary>
/// <remarks>Thread-safe. Paths include the chroot; watchers receive their own paths. Watchers are called outside of the lock, by
/// the thread that calls a method of this type.</remarks>
internal sealed class WatchTable(string chroot, Action<Exception> watcherFailed)
{
    private const int KindCount = 5;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, HashSet<Action<WatchEvent>>>[] _watchers =
        [.. Enumerable.Range(0, KindCount).Select(static _ => new Dictionary<string, HashSet<Action<WatchEvent>>>(StringComparer.Ordinal))];

    // The number of requests in flight that may set a watch on the path. Until they are answered, the server's watches must not be
    // removed.
    private readonly Dictionary<string, int> _pending = new(StringComparer.Ordinal);

    /// <summary>Whether the application could miss an event between two connections.</summary>
    /// <remarks>The next server reports what has happened to an existing znode. It reports nothing to a persistent watch, and
    /// cannot know that a missing znode was created and deleted. Recipes only need the present state, and read it again.</remarks>
    internal bool CanMissEvents
    {
        get
        {
            WatchKind[] kinds = [WatchKind.Exists, WatchKind.Persistent, WatchKind.Recursive];
            lock (_gate)
                return kinds.SelectMany(kind => _watchers[(int)kind].Values).Any(static watchers => !watchers.All(IsOfRecipe));
        }
    }

    /// <summary>Called before a request that may set a watch is sent.</summary>
    internal void AddPending(string path)
    {
        lock (_gate)
            _pending[path] = _pending.GetValueOrDefault(path) + 1;
    }

    /// <summary>Called when such a request was answered or has failed.</summary>
    internal void RemovePending(string path)
    {
        lock (_gate)
        {
            if (--_pending[path] == 0)
                _pending.Remove(path);
        }
    }

    /// <summary>Adds a watcher, because the server has set its watch.</summary>
    internal void Add(WatchKind kind, string path, Action<WatchEvent> watcher)
    {
        lock (_gate)
        {
            var ofKind = _watchers[(int)kind];
            if (!ofKind.TryGetValue(path, out var watchers))
                ofKind.Add(path, watchers = []);
            watchers.Add(watcher);
        }
    }

    /// <summary>Removes a watcher.</summary>
    /// <returns>Whether it was there.</returns>
    internal bool Remove(WatchKind kind, string path, Action<WatchEvent> watcher)
    {
        lock (_gate)
        {
            var ofKind = _watchers[(int)kind];
            if (!ofKind.TryGetValue(path, out var watchers) || !watchers.Remove(watcher))
                return false;
            if (watchers.Count == 0)
                ofKind.Remove(path);
            return true;
        }
    }

    /// <summary>Whether no watcher needs the server's watches of a path, and none is about to.</summary>
    internal bool IsUnwatched(string path)
    {
        lock (_gate)
            return !_pending.ContainsKey(path) && Array.TrueForAll(_watchers, ofKind => !ofKind.ContainsKey(path));
    }

    /// <summary>Removes all watchers of a path, because the server has removed its watches.</summary>
    internal void RemoveAll(WatcherType type, string path)
    {
        lock (_gate)
        {
            foreach (var kind in KindsOf(type))
                _watchers[(int)kind].Remove(path);
        }
    }

    /// <summary>Notifies the watchers of a change.</summary>
    internal void Fire(WatchEventType type, string path, long zxid)
    {
        List<Action<WatchEvent>>? notified = null;
        lock (_gate)
        {
            if (type is WatchEventType.NodeCreated or WatchEventType.NodeDataChanged or WatchEventType.NodeDeleted)
            {
                Take(WatchKind.Data, path, ref notified);
                Take(WatchKind.Exists, path, ref notified);
            }
            if (type is WatchEventType.NodeChildrenChanged or WatchEventType.NodeDeleted)
                Take(WatchKind.Children, path, ref notified);
            Collect(WatchKind.Persistent, path, ref notified);
            if (type != WatchEventType.NodeChildrenChanged)
                CollectRecursive(path, ref notified);
        }
        Notify(notified, new WatchEvent(type, ToClient(path), zxid));
    }

    /// <summary>Notifies the persistent watchers that their watches were restored on a new connection.</summary>
    internal void NotifyRestored()
    {
        foreach (var (path, watchers) in PersistentWatchers())
            Notify(watchers, new WatchEvent(WatchEventType.None, ToClient(path), -1));
    }

    /// <summary>Notifies all watchers that the session has ended. One-shot watchers are removed; persistent ones are restored in
    /// the next session.</summary>
    internal void NotifyEnded(SessionState state)
    {
        List<(string Path, List<Action<WatchEvent>> Watchers)> notified = state == SessionState.Closed ? TakeAll() : TakeOneShot();
        if (state != SessionState.Closed)
            notified.AddRange(PersistentWatchers());
        foreach (var (path, watchers) in notified)
            Notify(watchers, new WatchEvent(WatchEventType.None, ToClient(path), -1, state));
    }

    /// <summary>The watched paths by kind, for restoring them on a new connection.</summary>
    internal IReadOnlyList<string>[] Paths()
    {
        lock (_gate)
            return [.. _watchers.Select(static ofKind => (IReadOnlyList<string>)[.. ofKind.Keys])];
    }

    // Recipes set their watches through the public interface, so only the code of a watcher shows its owner.
    private static bool IsOfRecipe(Action<WatchEvent> watcher) => watcher.Target is PersistentWatch persistent
        ? IsOfRecipe(persistent.Watcher)
        : watcher.Target?.GetType().Namespace == typeof(ChangeSignal).Namespace;

    private static WatchKind[] KindsOf(WatcherType type) => type switch
    {
        WatcherType.Children => [WatchKind.Children],
        WatcherType.Data => [WatchKind.Data, WatchKind.Exists],
        WatcherType.Any => [WatchKind.Data, WatchKind.Exists, WatchKind.Children, WatchKind.Persistent, WatchKind.Recursive],
        WatcherType.Persistent => [WatchKind.Persistent],
        WatcherType.PersistentRecursive => [WatchKind.Recursive],
        _ => throw new UnreachableException(),
    };

    private void Take(WatchKind kind, string path, ref List<Action<WatchEvent>>? notified)
    {
        if (_watchers[(int)kind].Remove(path, out var watchers))
            Append(watchers, ref notified);
    }

    private void Collect(WatchKind kind, string path, ref List<Action<WatchEvent>>? notified)
    {
        if (_watchers[(int)kind].TryGetValue(path, out var watchers))
            Append(watchers, ref notified);
    }

    private void CollectRecursive(string path, ref List<Action<WatchEvent>>? notified)
    {
        if (_watchers[(int)WatchKind.Recursive].Count == 0)
            return;
        Collect(WatchKind.Recursive, path, ref notified);
        for (int slash = path.LastIndexOf('/'); slash > 0; slash = path.LastIndexOf('/', slash - 1))
            Collect(WatchKind.Recursive, path[..slash], ref notified);
        if (path.Length > 1)
            Collect(WatchKind.Recursive, "/", ref notified);
    }

    // A watcher that is registered in several ways is notified once.
    private static void Append(HashSet<Action<WatchEvent>> watchers, ref List<Action<WatchEvent>>? notified)
    {
        if (notified is null)
            notified = [.. watchers];
        else
            notified.AddRange(watchers.Except(notified).ToArray());
    }

    private List<(string Path, List<Action<WatchEvent>> Watchers)> PersistentWatchers()
    {
        lock (_gate)
            return [.. Copy(WatchKind.Persistent), .. Copy(WatchKind.Recursive)];
    }

    private List<(string Path, List<Action<WatchEvent>> Watchers)> TakeOneShot()
    {
        lock (_gate)
        {
            List<(string, List<Action<WatchEvent>>)> taken =
                [.. Copy(WatchKind.Data), .. Copy(WatchKind.Exists), .. Copy(WatchKind.Children)];
            for (var kind = WatchKind.Data; kind <= WatchKind.Children; kind++)
                _watchers[(int)kind].Clear();
            return taken;
        }
    }

    private List<(string Path, List<Action<WatchEvent>> Watchers)> TakeAll()
    {
        lock (_gate)
        {
            List<(string, List<Action<WatchEvent>>)> taken = [];
            for (var kind = WatchKind.Data; kind <= WatchKind.Recursive; kind++)
            {
                taken.AddRange(Copy(kind));
                _watchers[(int)kind].Clear();
            }
            return taken;
        }
    }

    private IEnumerable<(string Path, List<Action<WatchEvent>> Watchers)> Copy(WatchKind kind) =>
        _watchers[(int)kind].Select(static pair => (pair.Key, pair.Value.ToList()));

    private void Notify(List<Action<WatchEvent>>? watchers, WatchEvent watchEvent)
    {
        foreach (var watcher in watchers ?? [])
        {
            try
            {
                watcher(watchEvent);
            }
            catch (Exception exception)
            {
                // An exception in user code must not close the connection.
                watcherFailed(exception);
            }
        }
    }

    private string ToClient(string path) => ChrootPath.ToClient(chroot, path);
}

/// <summary>The kinds of watches, in the order of the lists in a setWatches2 request.</summary>
internal enum WatchKind
{
    /// <summary>The data of an existing znode.</summary>
    Data,

    /// <summary>The creation of a missing znode.</summary>
    Exists,

    /// <summary>The children of a znode.</summary>
    Children,

    /// <summary>A znode and its children, persistently.</summary>
    Persistent,

    /// <summary>A znode and its descendants, persistently.</summary>
    Recursive,
}
