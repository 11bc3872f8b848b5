using System.Runtime.CompilerServices;
using Coordination.Client.Connecting;
using Coordination.Client.Recipes;
using Coordination.Client.Requests;
using Coordination.Protocol;

namespace Coordination.Client.ChangeStreams;

/// <summary>Implements <see cref="ICoordinationClient.WatchChangesAsync"/>: with the extension <c>watchFrom</c>, or else with a
/// persistent watch and a read at each event.</summary>
internal sealed class ChangeWatcher(
    CoordinationClient client, SessionManager sessions, RequestQueue requests, ChangeFeeds feeds, string chroot)
{
    private const long MaxBufferedBytes = 8 << 20;

    internal async IAsyncEnumerable<ZnodeChange> WatchAsync(
        string path, long fromZxid, ChangeScope scope, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (!await sessions.HasAsync(Extension.WatchFrom, cancellationToken).ConfigureAwait(false))
        {
            await foreach (var change in WatchByReadingAsync(path, scope, cancellationToken).ConfigureAwait(false))
                yield return change;
            yield break;
        }
        var batches = ReadBatchesAsync(path, fromZxid, scope, MaxBufferedBytes, cancellationToken);
        await foreach (var batch in batches.ConfigureAwait(false))
        {
            foreach (var change in batch.Changes)
                yield return change;
        }
    }

    /// <summary>Makes the server report how far each watch has come.</summary>
    internal void RequestProgress() => requests.Connection?.Heartbeat.Ping();

    /// <summary>Returns the changes and the progress of a watch, across connections. The servers must have the extension.</summary>
    internal async IAsyncEnumerable<ChangeBatch> ReadBatchesAsync(
        string path, long fromZxid, ChangeScope scope, long maxBytes, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        int failures = 0;
        while (true)
        {
            await Retry.DelayAsync(client, failures, cancellationToken).ConfigureAwait(false);
            var feed = feeds.Open(chroot, path, maxBytes);
            try
            {
                if (!await TryStartAsync(feed, path, scope, fromZxid, cancellationToken).ConfigureAwait(false))
                {
                    failures++;
                    continue;
                }
                failures = 0;
                await foreach (var batch in feed.ReadAsync(cancellationToken).ConfigureAwait(false))
                {
                    yield return batch;
                    fromZxid = batch.Zxid;
                }
            }
            finally
            {
                Close(feed);
            }
        }
    }

    internal ChangeFeed OpenForCache(string path, long maxBytes, Action received) => feeds.Open(chroot, path, maxBytes, received);

    /// <summary>Starts the stream of a cache, which begins now and ends with the connection.</summary>
    internal ValueTask StartForCacheAsync(ChangeFeed feed, string path, CacheScope scope, CancellationToken cancellationToken)
    {
        var mode = scope == CacheScope.Tree ? WatchFromMode.CachedTree : WatchFromMode.CachedChildren;
        return requests.SendVoidAsync(
            new WatchFromRequest(feed.Number, chroot, path, mode, ICoordinationClient.FromNow), cancellationToken);
    }

    internal void Close(ChangeFeed feed)
    {
        feeds.Close(feed);
        requests.SendUnobserved(WatchFromRequest.End(feed.Number));
    }

    /// <summary>Starts a watch on the current connection.</summary>
    /// <returns>False if the connection to a read-write server was lost first.</returns>
    private async ValueTask<bool> TryStartAsync(
        ChangeFeed feed, string path, ChangeScope scope, long fromZxid, CancellationToken cancellationToken)
    {
        try
        {
            await sessions.WaitForSessionAsync(cancellationToken).ConfigureAwait(false);
            var mode = scope == ChangeScope.Tree ? WatchFromMode.Tree : WatchFromMode.Znode;
            await requests.SendVoidAsync(
                new WatchFromRequest(feed.Number, chroot, path, mode, fromZxid), cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (Exception exception) when (exception is ConnectionLossException or SessionExpiredException or ReadOnlyServerException)
        {
            return false;
        }
        catch (CoordinationException exception) when (exception.Code == ErrorCode.LimitExceeded)
        {
            throw new CoordinationException(
                exception.Code, exception.Operation, path, "at most 256 change streams while the server's memory is short",
                "more: watch a tree", exception);
        }
    }

    private async IAsyncEnumerable<ZnodeChange> WatchByReadingAsync(
        string path, ChangeScope scope, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var mode = scope == ChangeScope.Tree ? AddWatchMode.PersistentRecursive : AddWatchMode.Persistent;
        var watch = await client.WatchAsync(path, mode, cancellationToken).ConfigureAwait(false);
        await using var disposal = ((IAsyncDisposable)watch).ConfigureAwait(false);
        yield return new ZnodeChange(ZnodeChangeKind.HistoryLost, path, client.LastZxidSeen);
        await foreach (var watchEvent in watch.WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            switch (watchEvent.Type)
            {
                case WatchEventType.None when watchEvent.State == SessionState.Connected:
                    yield return new ZnodeChange(ZnodeChangeKind.HistoryLost, path, client.LastZxidSeen);
                    break;
                case WatchEventType.NodeDeleted:
                    yield return new ZnodeChange(ZnodeChangeKind.Deleted, watchEvent.Path, watchEvent.Zxid) { IsDataKnown = true };
                    break;
                case WatchEventType.NodeCreated or WatchEventType.NodeDataChanged:
                    yield return await ReadChangeAsync(watchEvent, cancellationToken).ConfigureAwait(false);
                    break;
            }
        }
    }

    private async ValueTask<ZnodeChange> ReadChangeAsync(WatchEvent watchEvent, CancellationToken cancellationToken)
    {
        var kind = watchEvent.Type == WatchEventType.NodeCreated ? ZnodeChangeKind.Created : ZnodeChangeKind.DataSet;
        var change = new ZnodeChange(kind, watchEvent.Path, watchEvent.Zxid) { IsPreviousKnown = kind == ZnodeChangeKind.Created };
        try
        {
            var znode = await client.GetDataAsync(watchEvent.Path, cancellationToken).ConfigureAwait(false);
            return change with { IsDataKnown = true, Data = znode.Data, Stat = znode.Stat };
        }
        catch (Exception exception) when (exception is NoNodeException or AccessDeniedException)
        {
            return change;
        }
    }
}
