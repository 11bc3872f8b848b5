using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>Follows znodes with a persistent watch and a read for each event, where the client has no stream.</summary>
/// <remarks>An event precedes each response that shows its change. So the znodes belong together if no event has arrived during
/// their reads. A writer that never pauses would delay them for ever, so they are also published after some passes. The watch is
/// recursive for each scope, because ZooKeeper before 3.9 keeps only one kind of watch for a path.</remarks>
internal sealed class WatchSource(ICoordinationClient client, string root, CacheScope scope, CacheState state, CacheOptions options)
{
    private const int MaxPasses = 10;
    // Above this number of changes, reading everything again is cheaper.
    private const int MaxDirty = 10_000;

    private readonly CacheReader _reader = new(client, root, scope, readsPages: false);
    private readonly Lock _gate = new();
    // Null if everything must be read.
    private HashSet<string>? _dirty;

    private bool HasEvents
    {
        get
        {
            lock (_gate)
                return _dirty is not { Count: 0 };
        }
    }

    internal async Task FollowAsync(CancellationToken cancellationToken)
    {
        var watch = await client.WatchAsync(root, AddWatchMode.PersistentRecursive, OnEvent, cancellationToken)
            .ConfigureAwait(false);
        await using var disposal = watch.ConfigureAwait(false);
        using var check = new CacheCheck(client);
        while (true)
        {
            state.BeginRound();
            var tree = new SnapshotBuilder(root, state.Snapshot);
            for (int pass = 0; pass < MaxPasses && HasEvents; pass++)
                tree = await ReadAsync(tree, cancellationToken).ConfigureAwait(false);
            state.Publish(tree, CacheSnapshot.NoZxid);
            if (tree.Origin == CacheSnapshot.Empty)
                check.OnRead(state.Snapshot);
            EndRound();
            if (!await check.WaitAsync(state.Woken, cancellationToken).ConfigureAwait(false))
                continue;
            lock (_gate)
                _dirty = null;
        }
    }

    private void EndRound()
    {
        lock (_gate)
        {
            state.EndRound();
            if (_dirty is null)
                state.MarkStale();
        }
    }

    private async Task<SnapshotBuilder> ReadAsync(SnapshotBuilder tree, CancellationToken cancellationToken)
    {
        HashSet<string>? dirty;
        lock (_gate)
            (dirty, _dirty) = (_dirty, []);
        if (dirty is null)
            (tree, dirty) = (new SnapshotBuilder(root, CacheSnapshot.Empty), [root]);
        foreach (string path in dirty.Where(path => path != root && options.RereadsSiblingsOf(path)))
            tree.Remove(RecipeCreate.ParentOf(path));
        List<string> paths = [.. dirty.Select(path => FirstUnknown(tree, path)).Distinct().Order(StringComparer.Ordinal)];
        await _reader.ReadAsync(tree, paths, cancellationToken).ConfigureAwait(false);
        return tree;
    }

    // An ancestor can be new, or can have become readable without an event. It is then read with all its descendants.
    private string FirstUnknown(SnapshotBuilder tree, string path)
    {
        while (path != root && !tree.IsReadable(RecipeCreate.ParentOf(path)))
            path = RecipeCreate.ParentOf(path);
        return path;
    }

    private void OnEvent(WatchEvent watchEvent)
    {
        bool isGap = watchEvent.Type == WatchEventType.None;
        if (!isGap && !IsInScope(watchEvent.Path))
            return;
        lock (_gate)
        {
            if (isGap)
                state.MarkStale();
            if (isGap || _dirty?.Count >= MaxDirty)
                _dirty = null;
            _dirty?.Add(watchEvent.Path);
        }
        state.Wake();
    }

    private bool IsInScope(string path) =>
        scope == CacheScope.Tree || path == root || (scope == CacheScope.Children && RecipeCreate.ParentOf(path) == root);
}
