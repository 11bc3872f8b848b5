using System.Runtime.CompilerServices;
using System.Text;
using Coordination.Client;
using Coordination.Engine.ChangeStreams;
using Coordination.Server;
using Coordination.Server.History;
using Coordination.Server.Memory;
using Coordination.Storage;

namespace Coordination.Hosting.Http.ConsoleHosting;

/// <summary>The changes of one event stream: those of the past from the log, then each entry as it is applied.</summary>
/// <remarks>The console's client would keep a copy of each whole transaction for each stream, in the heap of the silo.</remarks>
internal sealed class SiloChangeStream(
    Replica replica, LogTailReader tail, UpdateHistory history, MemoryBudget budget, ResponseMemory response, PastScope scope,
    long after)
{
    // A chunk, and the output buffer of the HTTP server.
    private const int BufferBytes = 120 << 10;

    private static readonly TimeSpan _retryDelay = TimeSpan.FromMilliseconds(100);

    // Every change up to this zxid was returned.
    private long _through = after;
    private bool _isInEntry;

    /// <summary>Ends if the log fails within a transaction. The client then resumes from its last id.</summary>
    public async IAsyncEnumerable<ZnodeChange> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        response.Hold(BufferBytes);
        while (!_isInEntry)
        {
            await using var changes = ReadUntilBehindAsync(cancellationToken).GetAsyncEnumerator(cancellationToken);
            while (await TryMoveNextAsync(changes, cancellationToken))
            {
                _isInEntry = !changes.Current.IsLastOfZxid;
                _through = _isInEntry ? _through : changes.Current.Zxid;
                // The stream has its own copies of the path, as a string and in UTF-8.
                long pathBytes = 3L * changes.Current.Path.Length;
                response.Hold(pathBytes);
                yield return changes.Current;
                response.Hold(-pathBytes);
            }
        }
    }

    private static async ValueTask<bool> TryMoveNextAsync(
        IAsyncEnumerator<ZnodeChange> changes, CancellationToken cancellationToken)
    {
        try
        {
            return await changes.MoveNextAsync();
        }
        catch (Exception e) when (e is LogUnavailableException or LogHistoryChangedException)
        {
            await Task.Delay(_retryDelay, cancellationToken);
            return false;
        }
    }

    // Both kinds have the numbers of the extension watch-from.
    private static ZnodeChange ChangeOf(ZnodeUpdate update, bool isLast) =>
        new((ZnodeChangeKind)update.Kind, Encoding.UTF8.GetString(update.Path), update.Zxid)
        {
            IsLastOfZxid = isLast,
            Time = DateTimeOffset.FromUnixTimeMilliseconds(update.Time),
            IsDataKnown = update.Data.IsKnown,
            Data = update.Data.Bytes,
            Stat = update.Stat,
        };

    private ZnodeChange GapAt(long zxid) => new(ZnodeChangeKind.HistoryLost, Encoding.UTF8.GetString(scope.Top), zxid);

    private async IAsyncEnumerable<ZnodeChange> ReadUntilBehindAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        // The zxid may be from another silo.
        if (_through > replica.LastZxid)
            await tail.SyncAsync(cancellationToken);
        var buffer = new UpdateBuffer(budget);
        response.Updates = buffer;
        long now = await SubscribeAsync(buffer, cancellationToken);
        try
        {
            await foreach (var change in ReplayAsync(now, cancellationToken))
                yield return change;
            while (await buffer.PeekAsync(cancellationToken) is { } batch)
            {
                foreach (var change in ChangesOf(batch))
                    yield return change;
                // The loop's variable would keep the batch alive during the next wait.
                batch = null;
                buffer.RemoveFirst();
            }
            _through = buffer.FirstMissed - 1 ?? _through;
        }
        finally
        {
            using (replica.Lock.EnterRead())
                replica.State.UpdateSubscribers.Remove(scope.Top, scope.IsRecursive ? UpdateScope.Tree : UpdateScope.Znode, buffer);
            buffer.Clear();
        }
    }

    private IEnumerable<ZnodeChange> ChangesOf(UpdateBatch batch)
    {
        int last = batch.FindLast(scope.Allows);
        for (int i = 0; i <= last; i++)
        {
            if (scope.Allows(batch[i].Acl))
                yield return ChangeOf(batch[i], isLast: i == last);
        }
    }

    // Returns the zxid after which the buffer receives the updates.
    private async Task<long> SubscribeAsync(UpdateBuffer buffer, CancellationToken cancellationToken)
    {
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            await replica.WhenSettledAsync(cancellationToken);
            using (replica.Lock.EnterRead())
            {
                if (replica.State.HasPartialEntry)
                    continue;
                replica.State.UpdateSubscribers.Add(scope.Top, scope.IsRecursive ? UpdateScope.Tree : UpdateScope.Znode, buffer);
                return replica.State.LastZxid;
            }
        }
    }

    private async IAsyncEnumerable<ZnodeChange> ReplayAsync(long now, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (_through == now)
            yield break;
        if (_through > now || !await history.ReachesBackAsync(_through, cancellationToken))
        {
            yield return GapAt(now);
            yield break;
        }
        using var lease = budget.LogReads.Open(response.Account.Principal);
        budget.Checking += AbortIfInTheWay;
        try
        {
            await foreach (var part in history.ReadAsync(scope, _through, now, lease, cancellationToken))
            {
                for (int i = 0; i < part.Updates.Count; i++)
                    yield return ChangeOf(part.Updates[i], part.IsLastOfZxid(i));
                if (part.HasGap)
                    yield return GapAt(part.Through);
                _through = Math.Max(_through, part.Through);
            }
        }
        finally
        {
            budget.Checking -= AbortIfInTheWay;
        }
    }

    private void AbortIfInTheWay()
    {
        if (budget.LogReads.HasWaiters && DisconnectRules.HasStoppedReading(response.Account))
            budget.Disconnect(response.Account, DisconnectCause.Stalled, response.Account.Bytes);
    }
}
