using Coordination.Client.ChangeStreams;
using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>Follows a tree or its first level with a stream of a silo, and publishes only states that the tree has had.</summary>
/// <remarks>The stream starts before the tree is read. The reads can show any part of the transactions that run meanwhile, but each
/// change has the whole znode, and arrives before the responses that show it. So the tree is exact once all changes are applied
/// that have arrived by the end of the last read. A znode that becomes readable has its descendants read in the same way.</remarks>
internal sealed class StreamSource(CoordinationClient client, string root, CacheScope scope, CacheState state)
{
    // The changes during a load wait here, too. Above this limit, the cache starts again.
    private const long MaxBufferedBytes = 64 << 20;

    private readonly CacheReader _reader = new(client, root, scope, readsPages: true);
    // The znodes that must be read with their descendants.
    private readonly SortedSet<string> _unread = new(StringComparer.Ordinal) { root };
    // Null while the published snapshot has all that was taken from the stream.
    private SnapshotBuilder? _tree = new(root, CacheSnapshot.Empty);
    // The zxid of the last change, or of the start. Nothing that the snapshot shows has changed since.
    private long _zxid;

    /// <summary>Follows the tree until the stream ends.</summary>
    /// <returns>False if the server has rejected the stream.</returns>
    internal async Task<bool> TryFollowAsync(CancellationToken cancellationToken)
    {
        var feed = client.Changes.OpenForCache(root, MaxBufferedBytes, state.Wake);
        try
        {
            if (!await TryStartAsync(feed, cancellationToken).ConfigureAwait(false))
                return false;
            while (await TryRunRoundAsync(feed, cancellationToken).ConfigureAwait(false))
                await state.Woken.WaitAsync(cancellationToken).ConfigureAwait(false);
            return true;
        }
        finally
        {
            client.Changes.Close(feed);
        }
    }

    private async Task<bool> TryStartAsync(ChangeFeed feed, CancellationToken cancellationToken)
    {
        try
        {
            await client.Changes.StartForCacheAsync(feed, root, scope, cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (CoordinationException failure) when (failure.Code == ErrorCode.LimitExceeded)
        {
            return false;
        }
    }

    /// <returns>False if the stream has ended.</returns>
    private async Task<bool> TryRunRoundAsync(ChangeFeed feed, CancellationToken cancellationToken)
    {
        do
        {
            await ReadAsync(cancellationToken).ConfigureAwait(false);
            state.BeginRound();
            var batches = feed.TakeAll();
            if (batches is null || batches.Exists(static batch => batch.Changes is [{ Kind: ZnodeChangeKind.HistoryLost }]))
                return false;
            batches.ForEach(Apply);
        }
        while (_unread.Count > 0);
        Publish();
        state.EndRound();
        return true;
    }

    private async Task ReadAsync(CancellationToken cancellationToken)
    {
        if (_unread.Count == 0)
            return;
        foreach (string path in _unread)
            _tree!.Remove(path);
        await _reader.ReadAsync(_tree!, _unread, cancellationToken).ConfigureAwait(false);
        _unread.Clear();
    }

    private void Apply(ChangeBatch batch)
    {
        bool wasExact = _tree is null;
        _tree ??= new SnapshotBuilder(root, state.Snapshot);
        _zxid = batch.Zxid;
        foreach (var change in batch.Changes)
            Apply(_tree, change);
        if (wasExact && _unread.Count == 0)
            Publish();
    }

    private void Apply(SnapshotBuilder tree, ZnodeChange change)
    {
        if (change.Kind == ZnodeChangeKind.Deleted)
        {
            tree.Remove(change.Path);
            return;
        }
        if (change.Kind == ChangeFeed.Unreadable)
        {
            tree.Put(change.Path, null);
            return;
        }
        // The stream has a new ACL only if that makes the znode readable. Earlier reads may have missed its descendants.
        bool isRevealed = change.Kind == ZnodeChangeKind.AclSet;
        if (isRevealed)
            tree.Remove(change.Path);
        bool lacksChildren = _reader.Put(tree, change.Path, new Znode(change.Data.GetValueOrDefault(), change.Stat!.Value));
        if ((isRevealed && lacksChildren) || !change.IsDataKnown)
            _unread.Add(change.Path);
    }

    private void Publish()
    {
        if (_tree is not null)
            state.Publish(_tree, _zxid);
        _tree = null;
    }
}
