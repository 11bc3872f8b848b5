using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Storage;

namespace Coordination.Server.History;

/// <summary>A moment of the past: either a zxid or a time.</summary>
internal readonly record struct LogPoint(long? Zxid = null, DateTimeOffset? Time = null)
{
    /// <summary>The last moment before the time, or the same zxid.</summary>
    public LogPoint JustBeforeTime() => this with { Time = Time > DateTimeOffset.UnixEpoch ? Time?.AddMilliseconds(-1) : Time };

    public bool Includes(in EntryHeader entry) =>
        Zxid is { } zxid ? entry.Zxid <= zxid : entry.Time <= Time?.ToUnixTimeMilliseconds();
}

/// <summary>Where a <see cref="LogPoint"/> is in the log.</summary>
/// <param name="Zxid">All entries up to this zxid belong to the moment. It is not above the last one that the silo has
/// applied.</param>
/// <param name="Position">The last row with such an entry, or the row before the first one.</param>
/// <param name="IsInLog">Whether the log contains all later entries. Otherwise the place is just before its first one.</param>
internal readonly record struct LogPlace(long Zxid, long Position, bool IsInLog);

/// <summary>Finds times and zxids in the log by binary search.</summary>
/// <remarks>The times of entries come from the clocks of the silos. If these differ, the result is inexact by as much.</remarks>
internal sealed class LogPoints(ILog log, Replica replica)
{
    private const int MaxTrims = 8;

    /// <summary>Reads how far back the history reaches; null if the log is empty.</summary>
    /// <exception cref="LogUnavailableException">The log cannot be read now.</exception>
    public Task<HistoryReach?> ReadReachAsync(CancellationToken cancellationToken) => RepeatAfterTrimAsync(async () =>
    {
        long first = await log.ReadFirstPositionAsync(cancellationToken);
        if (await ReadRowAsync(first, cancellationToken) is not { } row || !new BatchReader(row.Body).TryRead(out var entry))
            return null;
        // The log of a restored or an imported service begins in a later epoch.
        bool isComplete = first == 1 && Zxid.EpochOf(entry.Header.Zxid) <= 1;
        return (HistoryReach?)new HistoryReach(
            entry.Header.Zxid, DateTimeOffset.FromUnixTimeMilliseconds(entry.Header.Time), isComplete);
    });

    /// <exception cref="LogUnavailableException">The log cannot be read now.</exception>
    public Task<LogPlace> FindAsync(LogPoint point, CancellationToken cancellationToken) => RepeatAfterTrimAsync(async () =>
    {
        long applied = replica.LastZxid;
        long low = await log.ReadFirstPositionAsync(cancellationToken);
        long high = (await log.ReadTailAsync(cancellationToken)).Position;
        if (await ReadRowAsync(low, cancellationToken) is not { } row)
            return new LogPlace(applied, low - 1, IsInLog: false);
        if (LastZxidIn(row, point) is not { } zxid)
            return new LogPlace(row.FirstZxid - 1, low - 1, IsInLog: point.Zxid == row.FirstZxid - 1);
        if (point is { Zxid: null, Time: { } time })
        {
            var search = new TimeSearch(time.ToUnixTimeMilliseconds(), position => ReadTimeAsync(position, cancellationToken));
            high = low = await search.FindAsync(low, high);
            zxid = await ReadRowAsync(low, cancellationToken) is { } found ? LastZxidIn(found, point) ?? zxid : zxid;
        }
        while (low < high)
        {
            long middle = low + ((high - low + 1) / 2);
            if (await ReadRowAsync(middle, cancellationToken) is { } probe && LastZxidIn(probe, point) is { } later)
                (low, zxid) = (middle, later);
            else
                high = middle - 1;
        }
        return new LogPlace(Math.Min(zxid, applied), low, IsInLog: true);
    });

    // Null if the row begins after the point.
    private static long? LastZxidIn(in LogRow row, LogPoint point)
    {
        long? last = null;
        var entries = new BatchReader(row.Body);
        while (entries.TryRead(out var entry) && point.Includes(entry.Header))
            last = entry.Header.Zxid;
        return last;
    }

    private static async Task<T> RepeatAfterTrimAsync<T>(Func<Task<T>> search)
    {
        for (int trims = 0; trims < MaxTrims; trims++)
        {
            try
            {
                return await search();
            }
            catch (LogHistoryChangedException)
            {
                // A row was trimmed meanwhile.
            }
        }
        throw new LogUnavailableException("cannot read the beginning of the log, which is being trimmed");
    }

    private async ValueTask<long> ReadTimeAsync(long position, CancellationToken cancellationToken) =>
        await ReadRowAsync(position, cancellationToken) is { } row && new BatchReader(row.Body).TryRead(out var entry)
            ? entry.Header.Time
            : long.MaxValue;

    private async ValueTask<LogRow?> ReadRowAsync(long position, CancellationToken cancellationToken)
    {
        var before = await log.ReadTailAtAsync(position - 1, cancellationToken)
            ?? throw new LogHistoryChangedException($"row {position} was trimmed");
        await foreach (var row in log.ReadAsync(before, cancellationToken))
            return row;
        return null;
    }
}
