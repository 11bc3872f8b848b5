namespace Coordination.Client.Recipes;

/// <summary>The current snapshot of a cache, and the callers that wait for a later one.</summary>
/// <remarks>One source at a time works on it in rounds. A round begins, takes all that the connection has received by then,
/// publishes it, and ends. Servers report a change before any response that shows it. So at the end of a round, the snapshot
/// contains all that the client had seen before its beginning.</remarks>
/// <param name="published">Receives the first snapshot, and each later one that has changes.</param>
internal sealed class CacheState(Action<CacheUpdate> published)
{
    private readonly Lock _gate = new();
    private readonly ChangeSignal _signal = new();
    // The known znodes below unreadable ones. They have left the snapshot, but were not reported as deleted.
    private readonly HashSet<string> _hidden = new(StringComparer.Ordinal);
    // The waits that began before the current round, and those that began during it.
    private readonly List<TaskCompletionSource<CacheSnapshot>> _served = [];
    private TaskCompletionSource<CacheSnapshot>? _waiting;
    private Exception? _end;
    private volatile CacheSnapshot _snapshot = CacheSnapshot.Empty;
    private volatile bool _isStale = true;
    private CancellationToken _epoch;

    internal CacheSnapshot Snapshot => _snapshot;

    internal bool IsStale => _epoch.IsCancellationRequested || _isStale;

    /// <summary>Completes when there is something to do that the current round may have missed.</summary>
    internal Task Woken => _signal.Changed;

    internal long Rounds { get; private set; }

    /// <summary>The last epoch in which the snapshot was current, unless it became stale before the end of that epoch.</summary>
    internal CancellationToken CurrentIn { get; private set; }

    internal void Wake() => _signal.Notify(default);

    internal void MarkStale()
    {
        _isStale = true;
        if (!_epoch.IsCancellationRequested)
            CurrentIn = default;
    }

    /// <summary>Called before a source starts. Nothing is published once the token is cancelled.</summary>
    internal void Begin(CancellationToken epoch)
    {
        _isStale = true;
        _epoch = epoch;
    }

    internal void BeginRound()
    {
        lock (_gate)
        {
            _signal.Reset();
            if (_waiting is not null)
                _served.Add(_waiting);
            _waiting = null;
        }
    }

    internal void Publish(SnapshotBuilder tree, long zxid)
    {
        _epoch.ThrowIfCancellationRequested();
        var (before, now) = (_snapshot, tree.Build(zxid));
        IEnumerable<string> paths = tree.Touched;
        if (tree.Origin != before)
        {
            var removed = before.Entries.Keys.Where(path => !now.Entries.ContainsKey(path));
            paths = paths.Concat(removed.OrderDescending(StringComparer.Ordinal));
        }
        if (now.UnreadablePaths != before.UnreadablePaths)
            paths = paths.Concat([.. _hidden]);
        // A first load has a change for each znode, so these collections begin with that size.
        var compared = new HashSet<string>(tree.Touched.Count, StringComparer.Ordinal);
        var changes = new List<CacheChange>(before == CacheSnapshot.Empty ? tree.Touched.Count : 1);
        foreach (string path in paths)
        {
            if (compared.Add(path) && Compare(path, before, now) is { IsEmpty: false } change)
                changes.Add(change);
        }
        _snapshot = now;
        if (changes.Count > 0 || before == CacheSnapshot.Empty)
            published(new CacheUpdate(now.Unreadable, changes));
    }

    internal void EndRound()
    {
        _epoch.ThrowIfCancellationRequested();
        _isStale = false;
        CurrentIn = _epoch;
        Rounds++;
        _served.ForEach(wait => wait.SetResult(_snapshot));
        _served.Clear();
    }

    /// <summary>Returns the snapshot at the end of the next round that begins.</summary>
    internal Task<CacheSnapshot> NextRoundAsync()
    {
        lock (_gate)
        {
            if (_end is not null)
                return Task.FromException<CacheSnapshot>(_end);
            _waiting ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            Wake();
            return _waiting.Task;
        }
    }

    /// <summary>Fails all present and later waits.</summary>
    internal void End(Exception cause)
    {
        _isStale = true;
        CurrentIn = default;
        lock (_gate)
            _end = cause;
        BeginRound();
        foreach (var wait in _served)
        {
            wait.SetException(cause);
            // Marks the exception as observed, since the callers may have cancelled their waits.
            _ = wait.Task.Exception;
        }
    }

    private CacheChange Compare(string path, CacheSnapshot before, CacheSnapshot now)
    {
        var (old, entry) = (before.Entries.GetValueOrDefault(path), now.Entries.GetValueOrDefault(path));
        bool wasHidden = _hidden.Remove(path);
        bool isHidden = entry is null && (wasHidden || old is not null) && now.IsUnreadable(path);
        if (isHidden)
            _hidden.Add(path);
        return new CacheChange(path, old?.Znode, entry?.Znode)
        {
            WasUnreadable = wasHidden || old is { Znode: null },
            IsUnreadable = isHidden || entry is { Znode: null },
        };
    }
}
