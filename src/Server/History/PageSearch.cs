using Coordination.Server.Memory;
using Coordination.Storage;

namespace Coordination.Server.History;

/// <summary>Searches the log backwards for one page of the history.</summary>
/// <remarks>Only an earlier change may show that a filter excludes a change, and a group can have any number of changes. So such a
/// page takes several rounds, each with a <see cref="PageBuilder"/>.</remarks>
/// <param name="maxCost">How much of the log one round reads.</param>
internal sealed class PageSearch(
    ILog log, Replica replica, PastScope scope, HistoryQuery query, HistoryLimits limits, long maxCost, LogReadRoom.Lease lease)
{
    private const int MaxRounds = 32;
    private const int MaxChangesPerRound = 4096;

    // In multiples of the cost of a round; by default, the whole log.
    private const int MaxTotalCost = 4;

    private readonly List<PastChange> _changes = [];
    private readonly ChangeGroups? _groups = query.IsGrouped ? new ChangeGroups() : null;
    private long _cost;
    private long _bytes;

    /// <returns>The changes, and where the next page begins.</returns>
    /// <exception cref="LogUnavailableException">The log cannot be read now.</exception>
    public async Task<(List<PastChange> Changes, HistoryCursor? Next)> RunAsync(CancellationToken cancellationToken)
    {
        // The changes so far, and those of a round with their earlier data.
        await lease.GrowAsync(3 * limits.PageBytes, cancellationToken);
        long reserved = lease.Bytes;
        var (selector, before) = await ResolveAsync(cancellationToken);
        int rounds = _groups is null && query.Filter == HistoryFilter.None ? 1 : MaxRounds;
        var deletions = query.FindsDeletionStarts ? new DeletionSearch(log, replica, MaxTotalCost * maxCost) : null;
        HistoryCursor? lastAdded = null;
        int limit = _groups is null ? query.Limit : MaxChangesPerRound;
        do
        {
            var page = new PageBuilder(log, replica, scope, selector, _groups, limit, limits, lease);
            var end = await FillAsync(page, before, cancellationToken);
            var changes = await page.EndAsync(end, cancellationToken);
            // Each round searches for its own ACLs.
            lease.Release(lease.Bytes - reserved);
            if (deletions is not null)
                await deletions.AddStartsAsync(changes, one => _groups?.FindDeletion(one, _changes) is null, cancellationToken);
            foreach (var change in changes)
            {
                if (!TryAdd(change, mayExceedBytes: rounds == 1))
                    return (_changes, lastAdded);
                lastAdded = change.Cursor;
            }
            before = page.HasPassedFilter ? null : page.Last ?? end;
            limit = Math.Min(8 * limit, MaxChangesPerRound);
        }
        while (before is not null && --rounds > 0 && _cost < MaxTotalCost * maxCost
            && (_groups is not null || _changes.Count < query.Limit));
        return (_changes, before);
    }

    private bool TryAdd(PastChange change, bool mayExceedBytes)
    {
        if (_groups?.TryCount(change, _changes) == true)
            return true;
        if (_changes.Count == query.Limit || (_bytes >= limits.PageBytes && !mayExceedBytes))
            return false;
        _bytes += change.Path.Length + (change.Before.Bytes?.Length ?? 0) + (change.After.Bytes?.Length ?? 0);
        if (_groups is null)
            _changes.Add(change);
        else
            _groups.Add(change, _changes);
        return true;
    }

    // Converts the times of the filter to zxids, so that the search neither begins too late nor continues too far.
    private async Task<(ChangeSelector Selector, HistoryCursor? Before)> ResolveAsync(CancellationToken cancellationToken)
    {
        var points = new LogPoints(log, replica);
        long after = query.Filter.Since switch
        {
            { Zxid: { } zxid } => zxid,
            { } since => (await points.FindAsync(since.JustBeforeTime(), cancellationToken)).Zxid,
            null => long.MinValue,
        };
        if (query.Filter.Until is not { } until)
            return (new ChangeSelector(replica, scope, query.Filter, after, long.MaxValue), query.Before);
        var place = await points.FindAsync(until, cancellationToken);
        return (
            new ChangeSelector(replica, scope, query.Filter, after, place.Zxid),
            query.Before?.Position <= place.Position ? query.Before : HistoryCursor.EndOf(place.Position));
    }

    // Returns where the search has ended; null at the beginning of the log.
    private async Task<HistoryCursor?> FillAsync(PageBuilder page, HistoryCursor? before, CancellationToken cancellationToken)
    {
        // Not the replica's tail, which does not include a row until all of its writes are answered.
        var rowChanges = new RowChanges(replica.LastZxid, page.Needs);
        long tail = (await log.ReadTailAsync(cancellationToken)).Position;
        var cursor = before is { } given && given.Position <= tail ? given : HistoryCursor.EndOf(tail);
        var rows = new BackwardLogReader(log, cursor.Position);
        long repeatedBytes = 0;
        try
        {
            while (await rows.ReadAsync(cancellationToken) is { } row)
            {
                bool hasMore;
                do
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    var changes = rowChanges.Read(row, cursor.Index, out hasMore);
                    foreach (var change in changes)
                    {
                        page.Add(change);
                        if (page.IsComplete)
                            return change.Cursor;
                    }
                    cursor = hasMore ? changes[^1].Cursor : HistoryCursor.EndOf(row.Position - 1);
                    repeatedBytes += hasMore ? row.Body.Length : 0;
                    if (!hasMore)
                        page.Reach(row.FirstZxid - 1);
                    if (page.IsComplete || rows.Cost + repeatedBytes >= maxCost)
                        return cursor;
                }
                while (hasMore);
            }
            return null;
        }
        finally
        {
            _cost += rows.Cost + repeatedBytes;
        }
    }
}
