using System.Runtime.CompilerServices;
using Coordination.Engine;
using Coordination.Engine.ChangeStreams;
using Coordination.Engine.Log;
using Coordination.Server.History;
using Coordination.Server.Memory;
using Coordination.Storage;

namespace Coordination.Server;

/// <summary>Reads past updates of znodes from the log, as far back as it is kept.</summary>
/// <remarks>Also reads some rows before the requested ones, to find the previous values.</remarks>
internal sealed class UpdateHistory(ILog log, Replica replica) : IDisposable
{
    private const int PrecedingRows = 1024;
    private const int MaxSearches = 3;
    private const int MaxReads = 4;

    private static readonly HistoryLimits _limits = new();

    private readonly SemaphoreSlim _reads = new(MaxReads);

    /// <summary>Reads the updates that <see cref="PastAccess"/> allows a client to see, row by row.</summary>
    /// <param name="scope">The client and the znodes.</param>
    /// <param name="after">Only updates after this zxid are returned.</param>
    /// <param name="through">The last zxid to return; this silo has applied it.</param>
    /// <param name="lease">Reserves the memory of the replay.</param>
    /// <returns>Parts of the stream. The list of a part is emptied for the next one. The first gap is reported in its place, and
    /// all others together at the end, because clients read their znodes again after each report.</returns>
    /// <exception cref="LogHistoryChangedException">The log does not go back that far or never had the zxid, or rows that are only
    /// read for previous values were trimmed meanwhile. <see cref="ReachesBackAsync"/> is true only in the last case.</exception>
    /// <exception cref="LogUnavailableException">The log cannot be read now.</exception>
    public async IAsyncEnumerable<ReplayPart> ReadAsync(
        PastScope scope, long after, long through, LogReadRoom.Lease lease,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        // The search takes a turn like a chunk, because thousands of streams can resume together.
        await lease.ReserveAsync(ReplayRows.ReadBytes, cancellationToken);
        var (start, preceding) = await FindAsync(after, cancellationToken);
        lease.Release(ReplayRows.ReadBytes);
        var replay = new UpdateReplay(scope.Top, scope.IsRecursive);
        var chunk = new ReplayRows(log, preceding, replay, after, through, lease, _reads);
        // Most streams that start or resume have missed nothing, and so need no earlier rows.
        bool hasUpdates = await chunk.FindUpdateAsync(cancellationToken);
        if (!hasUpdates)
        {
            yield return new ReplayPart(through, [], HasGap: false);
            yield break;
        }
        chunk.RestartAfter(start);
        var access = AccessAfter(start);
        while (await chunk.ReadNextAsync(cancellationToken))
        {
            await foreach (var part in ReadChunkAsync(chunk.Rows, replay, access, after, through, cancellationToken))
                yield return part;
            var laterStart = await chunk.SkipLargeRowsAsync(preceding.Position, cancellationToken);
            if (laterStart is not null)
                access = AccessAfter(laterStart.Value);
        }
        if (access.LastGap > access.FirstGap)
            yield return new ReplayPart(through, [], HasGap: true);

        // The search for later ACLs needs no limit of its own: it reads the rows that the replay reads.
        ReplayAccess AccessAfter(LogTail row) => new(
            new PastAccess(log, replica, scope, long.MaxValue, lease), scope,
            new EarlierAcls(log, scope, HistoryCursor.EndOf(row.Position), _limits.PageCost, lease), replay);
    }

    public void Dispose() => _reads.Dispose();

    /// <summary>Whether a zxid belongs to this log, and the log contains all updates after it.</summary>
    /// <exception cref="LogUnavailableException">The log cannot be read now.</exception>
    public async ValueTask<bool> ReachesBackAsync(long after, CancellationToken cancellationToken)
    {
        for (int searches = 0; searches < MaxSearches; searches++)
        {
            if (await ReadBeginningAsync(cancellationToken) is not { } kept)
                continue;
            if (kept.LastZxid > after)
                return false;
            if (IsInLastEpoch(after))
                return true;
            if (await FindAsync(kept, after, cancellationToken) is { } last
                && await IsSkippedAsync(last, after, cancellationToken) is { } isSkipped)
            {
                return !isSkipped;
            }
        }
        throw new LogUnavailableException("cannot find the beginning of the log, which is being trimmed");
    }

    private static async IAsyncEnumerable<ReplayPart> ReadChunkAsync(
        IReadOnlyList<LogRow> rows, UpdateReplay replay, ReplayAccess access, long after, long through,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        List<ZnodeUpdate> visible = [];
        foreach (var row in rows)
        {
            // The zxid of the previous update of this row.
            long zxid = -1;
            foreach (var update in replay.Read(row.Body, after, through))
            {
                if (zxid == access.FirstGap && update.Zxid != zxid)
                {
                    yield return new ReplayPart(zxid, visible, HasGap: true);
                    visible.Clear();
                }
                zxid = update.Zxid;
                await access.AddAsync(update, row.Position, visible, cancellationToken);
                if (visible.Count < ReplayRows.MaxUpdates)
                    continue;
                // One update stays, because it may turn out to be the last of its entry.
                var kept = visible[^1];
                visible.RemoveAt(visible.Count - 1);
                yield return new ReplayPart(zxid - 1, visible, HasGap: false);
                visible.Clear();
                visible.Add(kept);
            }
            if (zxid == access.FirstGap)
            {
                yield return new ReplayPart(zxid, visible, HasGap: true);
                visible.Clear();
            }
            if (row.LastZxid > after)
                yield return new ReplayPart(Math.Min(row.LastZxid, through), visible, HasGap: false);
            visible.Clear();
        }
    }

    private async ValueTask<LogTail?> ReadBeginningAsync(CancellationToken cancellationToken) =>
        await log.ReadTailAtAsync(await log.ReadFirstPositionAsync(cancellationToken) - 1, cancellationToken);

    private async ValueTask<(LogTail Start, LogTail LastPreceding)> FindAsync(long after, CancellationToken cancellationToken)
    {
        // Rows that are trimmed during a search make another one necessary.
        for (int searches = 0; searches < MaxSearches; searches++)
        {
            if (await ReadBeginningAsync(cancellationToken) is not { } kept)
                continue;
            if (kept.LastZxid > after)
                throw new LogHistoryChangedException($"the log no longer contains all changes after zxid 0x{after:x}");
            if (await FindAsync(kept, after, cancellationToken) is not { } last)
                continue;
            if (await IsSkippedAsync(last, after, cancellationToken) is not { } isSkipped)
                continue;
            if (isSkipped)
                throw new LogHistoryChangedException($"the log has never had zxid 0x{after:x}");
            long before = Math.Max(kept.Position, last.Position - PrecedingRows);
            return (await log.ReadTailAtAsync(before, cancellationToken) ?? last, last);
        }
        throw new LogUnavailableException($"cannot find zxid 0x{after:x} in the log, which is being trimmed");
    }

    private bool IsInLastEpoch(long zxid) => Zxid.EpochOf(zxid) == Zxid.EpochOf(replica.LastZxid);

    // Whether a zxid lies between the end of one epoch and the start of the next, so that it comes from a history that was lost.
    // Null if the rows were trimmed meanwhile. The epoch 0, and the zxid just before an entry, only name a place in the log.
    private async ValueTask<bool?> IsSkippedAsync(LogTail preceding, long zxid, CancellationToken cancellationToken)
    {
        if (preceding.LastZxid == zxid || Zxid.EpochOf(zxid) == 0 || IsInLastEpoch(zxid))
            return false;
        try
        {
            await foreach (var row in log.ReadAsync(preceding, cancellationToken))
                return IsSkipped(row, zxid);
            return false;
        }
        catch (LogHistoryChangedException)
        {
            return null;
        }
    }

    private static bool IsSkipped(in LogRow row, long zxid)
    {
        var entries = new BatchReader(row.Body);
        while (entries.TryRead(out var entry))
        {
            long next = entry.Header.Zxid;
            if (next >= zxid)
                return next > zxid + 1 && Zxid.EpochOf(next) > Zxid.EpochOf(zxid);
        }
        return false;
    }

    // Returns the last row that ends at the zxid or before it.
    private async ValueTask<LogTail?> FindAsync(LogTail low, long after, CancellationToken cancellationToken)
    {
        var tail = replica.Tail;
        if (tail.LastZxid <= after)
            return tail;
        long high = tail.Position - 1;
        while (low.Position < high)
        {
            if (await log.ReadTailAtAsync(low.Position + ((high - low.Position + 1) / 2), cancellationToken) is not { } middle)
                return null;
            if (middle.LastZxid <= after)
                low = middle;
            else
                high = middle.Position - 1;
        }
        return low;
    }
}

/// <summary>A part of a replay.</summary>
/// <param name="Through">The last zxid that is complete with this part. The next part continues any later one.</param>
/// <param name="HasGap">Whether updates up to that zxid are missing that the client may have been allowed to see then.</param>
internal readonly record struct ReplayPart(long Through, IReadOnlyList<ZnodeUpdate> Updates, bool HasGap)
{
    /// <summary>Whether a client can resume after an update.</summary>
    /// <remarks>The report of a gap ends its zxid, so that a client cannot resume between the updates and the report.</remarks>
    public bool IsLastOfZxid(int index)
    {
        long zxid = Updates[index].Zxid;
        bool isComplete = HasGap ? zxid < Through : zxid <= Through;
        return isComplete && (index + 1 == Updates.Count || Updates[index + 1].Zxid != zxid);
    }
}
