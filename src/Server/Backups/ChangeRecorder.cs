using System.Security.Cryptography;
using Coordination.Engine.Checkpoint;
using Coordination.Server.History;
using Coordination.Storage;
using Coordination.Storage.Backups.Changes;

namespace Coordination.Server.Backups;

/// <summary>Writes the rows that the leader has applied to a chain of change files, and decides when that needs a backup.</summary>
/// <remarks>It only reads the log and never holds back its trimming, so no write waits for it. Whatever interrupts the chain shows
/// as a gap between the latest backup and the last file, and a new backup ends that. The methods block their thread.</remarks>
internal sealed class ChangeRecorder(ILog log, Replica replica, ChangeFolder folder, ChangeOptions options, TimeProvider time)
{
    private const long MinFileBytes = 64 << 10;
    private const long MaxFileBytes = 64 << 20;

    private readonly Lock _gate = new();
    private readonly ChangeRetention _retention = new(folder, options.KeptBackups, options.Overlap);
    // Random, because a copy of the service, or the service after a recovery, has other rows at the same positions.
    private volatile uint _chain = (uint)RandomNumberGenerator.GetInt32(int.MaxValue);
    // Where the next file begins; null unless this silo leads.
    private LogTail? _end;
    private long _appliedBytesAtEnd;
    private long? _lastFile;
    // The first write of a client after _end. If it is null, there is none up to _searched.
    private Write? _unsaved;
    private LogTail _searched;
    private volatile Write? _uncopied;

    public uint Chain => _chain;

    /// <summary>The age of the oldest write that a restore from the copies would lack. It does not wait for the folder.</summary>
    public TimeSpan UncopiedAge => time.GetUtcNow() - _uncopied?.Time is { Ticks: > 0 } age ? age : TimeSpan.Zero;

    // From this many bytes on, a file is due before its time. Otherwise a heavy load would trim its rows first.
    private long FileBytes =>
        Math.Clamp(Math.Min(options.LogRetention() / 4, _retention.Budget / 8), MinFileBytes, MaxFileBytes);

    /// <returns>Whether it has written a file.</returns>
    /// <exception cref="LogHistoryChangedException">The rows were trimmed. The next call continues after the gap.</exception>
    public bool WriteIfDue(CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            var end = _end ?? Begin(cancellationToken);
            var (appliedBytes, tail, started) = (replica.AppliedBytes, replica.Tail, time.GetTimestamp());
            try
            {
                FindUnsaved(tail, cancellationToken);
                bool isTime = _unsaved is not null && (_lastFile is not { } last || time.GetElapsedTime(last) >= options.Interval);
                if (tail.Position <= end.Position || !(isTime || appliedBytes - _appliedBytesAtEnd >= FileBytes))
                    return false;
                var rows = Read(end, tail, 2 * FileBytes, cancellationToken);
                ContinueAt(folder.Write(_chain, _unsaved?.Time ?? time.GetUtcNow(), end, rows));
            }
            catch (LogHistoryChangedException)
            {
                // The known write may have been copied meanwhile. The trimmed ones count until a backup with them is copied.
                Review();
                _uncopied = new Write(tail.Position, _uncopied?.Time ?? time.GetUtcNow());
                _appliedBytesAtEnd = appliedBytes;
                ContinueAt(tail);
                throw;
            }
            // Otherwise the file was full, and the next one is due at once.
            if (_searched.Position == tail.Position)
                (_appliedBytesAtEnd, _lastFile) = (appliedBytes, started);
            Review();
            return true;
        }
    }

    /// <summary>Whether the chain needs a new backup. A backup that begins after this call fits the chain.</summary>
    public bool NeedsBackup(CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            var end = _end ?? Begin(cancellationToken);
            var links = Review();
            if (ChainLink.FindEnd(links) is not { } reached || reached.To < end.Position)
                return true;
            // Early, so that the backup exists before the budget deletes a file that the previous one needs.
            long start = links.Last(static link => link.IsBackup).To;
            return links.Where(link => link.To > start).Sum(_retention.WeightOf) > _retention.Budget / 2;
        }
    }

    public void AddBackup(DateTimeOffset name, CheckpointState state) => folder.AddBackup(_chain, name, state);

    /// <summary>Called while another silo leads, which may continue the chain in the same folder.</summary>
    public void Suspend()
    {
        lock (_gate)
            (_end, _uncopied) = (null, null);
    }

    private static T Wait<T>(ValueTask<T> task) => task.AsTask().GetAwaiter().GetResult();

    private LogTail Begin(CancellationToken cancellationToken)
    {
        // While the folder fails, no write is known to be copied.
        _uncopied ??= new Write(0, time.GetUtcNow());
        folder.DeleteIncomplete();
        var links = folder.List().FindAll(static link => !link.IsLost);
        uint? latest = links.Where(static link => link.IsBackup).MaxBy(static link => link.Time)?.Chain;
        var last = ChainLink.FindEnd(links.Where(link => link.Chain == latest));
        var start = last is null ? null : Wait(log.ReadTailAtAsync(last.To, cancellationToken));
        if (last is not null && (uint?)start?.Checksum == last.Checksum)
            _chain = last.Chain;
        else
            start = null;
        _retention.Trim(_chain, time.GetUtcNow());
        start ??= log.IsShared ? FindOverlap(cancellationToken) : replica.Tail;
        (_appliedBytesAtEnd, _lastFile, _uncopied) = (replica.AppliedBytes, null, null);
        ContinueAt(start.Value);
        return start.Value;
    }

    // The files of the previous leader can be in another folder. A first file that overlaps them lets a restore continue their
    // chain, also before this silo's backup is copied. So it begins after the last write that is old enough to be in them.
    private LogTail FindOverlap(CancellationToken cancellationToken)
    {
        var start = replica.Tail;
        var limit = time.GetUtcNow() - options.Overlap;
        var rows = new BackwardLogReader(log, start.Position);
        while (rows.Cost < 2 * FileBytes && Wait(rows.ReadAsync(cancellationToken)) is { } row)
        {
            start = row.AsTail();
            if (ClientWrites.FindFirst(row) < limit)
                break;
        }
        return start;
    }

    private void ContinueAt(LogTail end) => (_end, _searched, _unsaved) = (end, end, null);

    private void FindUnsaved(LogTail tail, CancellationToken cancellationToken)
    {
        if (_unsaved is not null || _searched.Position >= tail.Position)
            return;
        foreach (var row in Read(_searched, tail, long.MaxValue, cancellationToken))
        {
            _searched = row.AsTail();
            if (ClientWrites.FindFirst(row) is not { } written)
                continue;
            _unsaved = new Write(row.Position, written);
            _uncopied ??= _unsaved;
            return;
        }
    }

    private IEnumerable<LogRow> Read(LogTail after, LogTail through, long maxBytes, CancellationToken cancellationToken)
    {
        foreach (var row in log.ScanAsync(after, cancellationToken).ToBlockingEnumerable(cancellationToken))
        {
            maxBytes -= row.Body.Length;
            yield return row;
            if (row.Position == through.Position || maxBytes <= 0)
                yield break;
        }
        throw new LogUnavailableException($"the log does not reach row {through.Position}, which this silo has applied");
    }

    // Trims the folder, updates the oldest write that is not copied, and returns the links of the chain.
    private List<ChainLink> Review()
    {
        var links = _retention.Trim(_chain, time.GetUtcNow());
        long? copied = ChainLink.FindEnd(links.Where(static link => link.IsCopied))?.To;
        // The previous one stays a candidate, because its file may have been dropped.
        _uncopied = links.Where(link => !link.IsBackup || copied is null).Select(static link => new Write(link.To, link.Time))
            .Concat([_uncopied, _unsaved]).OfType<Write>().Where(write => !(write.Position <= copied))
            .MinBy(static write => write.Time);
        return links;
    }

    private sealed record Write(long Position, DateTimeOffset Time);
}

/// <param name="Interval">The time between two change files.</param>
/// <param name="KeptBackups">How many backups are kept.</param>
/// <param name="LogRetention">Returns how many bytes the log keeps now.</param>
internal sealed record ChangeOptions(TimeSpan Interval, int KeptBackups, Func<long> LogRetention)
{
    /// <summary>The age at which a write is usually copied: an interval each to write and to copy it, and a failover.</summary>
    public TimeSpan Overlap => (2 * Interval) + TimeSpan.FromMinutes(1);
}
