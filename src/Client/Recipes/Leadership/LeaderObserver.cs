namespace Coordination.Client.Recipes;

/// <summary>Follows an election without taking part in it.</summary>
/// <remarks>Works for candidates with <see cref="LeaderLatch"/>, <see cref="LeaderSelector"/>, and their equivalents in Curator.
/// While the connection is lost, it returns the last known leader, and <see cref="IsStale"/> is true.</remarks>
public sealed class LeaderObserver : IAsyncDisposable
{
    private readonly Action<string?>? _changed;
    private readonly Lock _gate = new();
    private ZnodeCache? _cache;
    private (string Name, string Id)? _leader;

    private LeaderObserver(Action<string?>? changed) => _changed = changed;

    /// <summary>The id of the leader; null if there is none.</summary>
    public string? Leader
    {
        get
        {
            lock (_gate)
                return _leader?.Id;
        }
    }

    /// <summary>Whether the leader may have changed, because the connection was lost.</summary>
    public bool IsStale => _cache?.IsStale ?? true;

    /// <summary>Creates an observer, and waits until the leader is known.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The znode of the election.</param>
    /// <param name="changed">Called with the id of each new leader, or null if there is none. It must return quickly.</param>
    /// <param name="cancellationToken">Cancels the wait, and disposes the observer.</param>
    public static async Task<LeaderObserver> StartAsync(
        ICoordinationClient client, string path, Action<string?>? changed = null, CancellationToken cancellationToken = default)
    {
        var observer = new LeaderObserver(changed);
        var known = new SortedDictionary<(long Czxid, string Name), string>();
        observer._cache = await ZnodeCache.StartAsync(
            client, path, CacheScope.Children, change => observer.OnChange(known, path, change), cancellationToken).ConfigureAwait(false);
        return observer;
    }

    /// <summary>Stops following the election.</summary>
    public ValueTask DisposeAsync() => _cache?.DisposeAsync() ?? ValueTask.CompletedTask;

    // The cache raises one event at a time.
    private void OnChange(SortedDictionary<(long Czxid, string Name), string> known, string path, CacheChange change)
    {
        string name = change.Path[Math.Min(change.Path.Length, path.Length + 1)..];
        if (!SequentialName.TryGetNumber(name, out _))
            return;
        if (change.Before is { } before)
            known.Remove((before.Stat.Czxid, name));
        if (change.Now is { } znode)
            known[(znode.Stat.Czxid, name)] = znode.Text;
        (string Name, string Id)? leader = known.Count == 0 ? null : (known.First().Key.Name, known.First().Value);
        lock (_gate)
        {
            if (leader?.Name == _leader?.Name)
                return;
            _leader = leader;
        }
        _changed?.Invoke(leader?.Id);
    }
}
