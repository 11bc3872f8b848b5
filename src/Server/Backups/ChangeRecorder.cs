using System.Security.Cryptography;
using Coordination.Engine.Checkpoint;
using Coordination.Storage;
using Coordination.Storage.Backups.Changes;

namespace Coordination.Server.Backups;

/// <summary>Writes the rows that the leader has applied to a chain of change files, and decides when that needs a backup.</summary>
/// <remarks>It only reads the log, and holds back only an early trim: see <see cref="UnsavedRows"/>. A new backup costs time and
/// space. So it asks for one only if the log can no longer supply the rows that the chain lacks. The methods block their
/// thread.</remarks>
internal sealed class ChangeRecorder(
    ILog log, Replica replica, ChangeFolder folder, ChangeOptions options, UnsavedRows unsavedRows, TimeProvider time)
{
    private const long MinFileBytes = 64 << 10;
    private const long MaxFileBytes = 64 << 20;

    private readonly Lock _gate = new();
    private readonly ChangeSource _source = new(log, time);
    private readonly ChangeRetention _retention = new(folder, options.KeptBackups, options.Overlap);
    // Random, because a copy of the service, or the service after a recovery, has other rows at the same positions.
    private volatile uint _chain = (uint)RandomNumberGenerator.GetInt32(int.MaxValue);
    // Where the next file begins; null unless this silo leads.
    private LogTail? _end;
    private long _appliedBytesAtEnd;
    private long? _lastFile;
    // The rows up to this position get a file at once, even if no client has written them.
    private long _due;
    // The first write of a client after _end. If it is null, there is none up to _searched.
    private (long Position, DateTimeOffset Time)? _unsaved;
    private LogTail _searched;
    // Whether the last check has found no backup from which the files lead to _end.
    private bool _hasGap;
    // Whether the first change file of the folder waits for a backup, and begins there. An earlier file would look as if the files
    // after the previous backup were lost, although that backup never had any.
    private bool _awaitsBackup;
    // The last backup that was written for a gap, until it or a later file is copied.
    private (long Position, DateTimeOffset Name)? _uncopiedRepair;
    // Since the last file: whether the last check has found unreadable rows, and whether a backup has replaced such rows.
    private bool _hasUnreadableRows, _hasSkippedRows;
    // While another silo leads: a row, and the timestamp at which it was the last one.
    private (long Position, long Seen)? _followed;

    public uint Chain => _chain;

    /// <summary>The writes that a restore from the copies would lack. Reading them waits for no other method.</summary>
    public UncopiedWrites Uncopied { get; } = new(replica, time);

    /// <summary>Whether they are too old. A new leader begins with writes that its predecessor has probably copied.</summary>
    public bool IsOverdue => Uncopied.Age > options.Overlap && Uncopied.RecordingFor > options.Overlap;

    // From this many bytes on, a file is due before its time. Otherwise a heavy load would trim its rows first.
    private long FileBytes =>
        Math.Clamp(Math.Min(options.LogRetention() / 4, _retention.Budget / 8), MinFileBytes, MaxFileBytes);

    /// <param name="cancellationToken">Cancels the call.</param>
    /// <param name="urgentThrough">The writes up to this position do not wait for the interval.</param>
    /// <returns>Whether it has written a file.</returns>
    /// <exception cref="LogHistoryChangedException">The rows were trimmed. The next call continues after the gap.</exception>
    public bool WriteIfDue(CancellationToken cancellationToken, long urgentThrough = 0)
    {
        lock (_gate)
        {
            var end = _end ?? Begin(cancellationToken);
            if (_awaitsBackup)
                return false;
            try
            {
                FindUnsaved(cancellationToken);
                bool isDue = IsDue(end, urgentThrough);
                if (isDue)
                    Write(end, cancellationToken);
                _source.ForgetFailures();
                return isDue;
            }
            catch (LogHistoryChangedException)
            {
                SkipTo(replica.Tail);
                throw;
            }
        }
    }

    /// <summary>Writes a last file if the folder lacks writes up to a position, at which another silo had taken the lead.</summary>
    /// <returns>Whether it has written a file.</returns>
    public bool WriteAfterLead(long position, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (_end is null || ChainLink.FindEnd(Review(cancellationToken))?.To >= position)
                return false;
            return WriteIfDue(cancellationToken, urgentThrough: position);
        }
    }

    /// <summary>Whether all writes and all change files up to a position are copied.</summary>
    public bool IsCopiedThrough(long position, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            var links = Review(cancellationToken);
            return !Uncopied.HasAnyThrough(position)
                && !links.Exists(link => link is { IsBackup: false, IsCopied: false } && link.From < position);
        }
    }

    /// <summary>Updates <see cref="Uncopied"/> after the program has succeeded.</summary>
    public void NoteCopy(CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (_end is not null)
                Review(cancellationToken);
        }
    }

    /// <summary>Whether the chain needs a new backup. A backup that begins after this call fits the chain.</summary>
    public bool NeedsBackup(CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            _hasUnreadableRows = _source.StaysUnreadable;
            // Only once: if the rows after that backup are unreadable as well, further backups would not help.
            if (_hasUnreadableRows)
                return !_hasSkippedRows;
            if (_end is null)
                Begin(cancellationToken);
            var links = Review(cancellationToken);
            _hasGap = !(ChainLink.FindEnd(links)?.To >= _end!.Value.Position);
            // A folder or a program that loses or damages each file must not cause one backup after the other.
            if (_hasGap)
                return _uncopiedRepair is not { } repair || !folder.HasBackup(repair.Name);
            // Early, so that the backup exists before the budget deletes a file that the previous one needs.
            long start = links.Last(static link => link.IsBackup).To;
            return links.Where(link => link.To > start).Sum(_retention.WeightOf) > _retention.Budget / 2;
        }
    }

    /// <returns>Whether the chain continues after the backup, because the rows before it are unreadable.</returns>
    public bool AddBackup(DateTimeOffset name, CheckpointState state)
    {
        lock (_gate)
        {
            folder.AddBackup(_chain, name, state);
            if (_hasGap)
                _uncopiedRepair = (state.Position, name);
            // A restore cannot know that the rows between the last file and the backup have no writes, and would report a gap.
            // The last file can also be that of another leader.
            if (!_hasGap || log.IsShared)
                _due = Math.Max(_due, state.Position);
            if (_awaitsBackup || _hasUnreadableRows)
                SkipTo(new LogTail(state.Position, state.Zxid, state.Checksum));
            _awaitsBackup = false;
            if (!_hasUnreadableRows)
                return false;
            (_hasUnreadableRows, _hasSkippedRows) = (false, true);
            return true;
        }
    }

    /// <summary>Called while another silo leads, which may continue the chain in the same folder.</summary>
    public void Suspend()
    {
        lock (_gate)
        {
            Uncopied.Stop();
            _source.ForgetFailures();
            (_end, _uncopiedRepair, _hasUnreadableRows, _hasSkippedRows) = (null, null, false, false);
            _awaitsBackup = false;
            FollowLeader();
        }
    }

    private static long? FindCopiedEnd(List<ChainLink> links) => ChainLink.FindEnd(links.Where(static link => link.IsCopied))?.To;

    // This silo may have to continue the chain. It does not know the leader's files, but they usually have all older rows.
    private void FollowLeader()
    {
        long first = unsavedRows.First;
        if (_followed is { } old && time.GetElapsedTime(old.Seen) >= options.Overlap)
            (first, _followed) = (old.Position + 1, null);
        _followed ??= (replica.Tail.Position, time.GetTimestamp());
        unsavedRows.AssumeFrom(first);
    }

    private LogTail Begin(CancellationToken cancellationToken)
    {
        Uncopied.Start();
        folder.DeleteIncomplete();
        var (links, now) = (folder.List().FindAll(static link => !link.IsLost), time.GetUtcNow());
        _awaitsBackup = links.Count == 0 && folder.IsDestinationWithBackup(now);
        // A backup from a wrong clock must not hide the later ones.
        uint? latest = links.Where(static link => link.IsBackup).MaxBy(link => (link.Time <= now, link.Time))?.Chain;
        var last = ChainLink.FindEnd(links.Where(link => link.Chain == latest));
        var start = last is null ? null : _source.FindTail(last.To, cancellationToken);
        if (last is not null && (uint?)start?.Checksum == last.Checksum)
            _chain = last.Chain;
        else
            start = null;
        AddUncopiedFiles(_retention.Trim(_chain, now), cancellationToken);
        // The files of the previous leader can be in another folder. A first file that overlaps them lets a restore continue their
        // chain, also before this silo's backup is copied. So it begins after the last write that is old enough to be in them.
        start ??= log.IsShared
            ? _source.FindWriteBefore(replica.Tail, now - options.Overlap, 2 * FileBytes, cancellationToken)
            : replica.Tail;
        (_appliedBytesAtEnd, _lastFile, _due) = (replica.AppliedBytes, null, 0);
        ContinueAt(start.Value);
        return start.Value;
    }

    // Without a copied backup, no write is known to be copied.
    private void AddUncopiedFiles(List<ChainLink> links, CancellationToken cancellationToken)
    {
        long? copied = FindCopiedEnd(links);
        var waiting = links.FindAll(link => copied is null || (!link.IsBackup && link.To > copied));
        if (copied is not null && waiting.Count == 0)
            return;
        var lastCopied = copied is null ? null : _source.TryFindTail(copied.Value, cancellationToken);
        Uncopied.Add(
            first: (copied + 1) ?? 0, last: waiting.Select(static link => link.To).Append(0).Max(),
            zxid: (lastCopied?.LastZxid + 1) ?? 0, waiting.Select(static link => link.Time).Append(time.GetUtcNow()).Min());
    }

    private void ContinueAt(LogTail end)
    {
        (_end, _searched, _unsaved, _followed) = (end, end, null, null);
        unsavedRows.RecordFrom(end.Position + 1);
    }

    // The skipped rows count until a backup with them is copied.
    private void SkipTo(LogTail tail)
    {
        var end = _end.GetValueOrDefault();
        Uncopied.Add(end.Position + 1, tail.Position, end.LastZxid + 1, time.GetUtcNow());
        _source.ForgetFailures();
        _appliedBytesAtEnd = replica.AppliedBytes;
        ContinueAt(tail);
    }

    private void FindUnsaved(CancellationToken cancellationToken)
    {
        var tail = replica.Tail;
        bool isKnown = _unsaved is not null || _searched.Position >= tail.Position;
        foreach (var row in isKnown ? [] : _source.Read(_searched, tail, long.MaxValue, cancellationToken))
        {
            _searched = row.AsTail();
            if (ClientWrites.FindFirst(row) is not { } written)
                continue;
            _unsaved = (row.Position, written);
            if (!Uncopied.Contains(row.Position))
                Uncopied.Add(row.Position, tail.Position, row.FirstZxid, written);
            break;
        }
        Uncopied.CompleteEarlierWrites();
    }

    private bool IsDue(LogTail end, long urgentThrough)
    {
        if (replica.Tail.Position <= end.Position)
            return false;
        if (end.Position < _due || unsavedRows.AreRequested || replica.AppliedBytes - _appliedBytesAtEnd >= FileBytes)
            return true;
        return _unsaved is { } write
            && (write.Position <= urgentThrough || _lastFile is not { } last || time.GetElapsedTime(last) >= options.Interval);
    }

    private void Write(LogTail end, CancellationToken cancellationToken)
    {
        Uncopied.EndRange();
        var (appliedBytes, tail, started) = (replica.AppliedBytes, replica.Tail, time.GetTimestamp());
        var rows = _source.Read(end, tail, 2 * FileBytes, cancellationToken);
        var written = folder.Write(_chain, _unsaved?.Time ?? time.GetUtcNow(), end, rows);
        if (_unsaved is not null)
            _lastFile = started;
        // If the file was full, the next one is due at once.
        _due = Math.Max(_due, tail.Position);
        (_appliedBytesAtEnd, _hasUnreadableRows, _hasSkippedRows) = (appliedBytes, false, false);
        ContinueAt(written);
        Review(cancellationToken);
    }

    // Trims the folder, notes what was copied or lost, and returns the links of the chain.
    private List<ChainLink> Review(CancellationToken cancellationToken)
    {
        var links = _retention.Trim(_chain, time.GetUtcNow());
        if (FindCopiedEnd(links) is { } copied)
            Uncopied.RemoveThrough(copied);
        if (_uncopiedRepair is { } repair && links.Exists(link => link.IsCopied && link.From >= repair.Position))
            _uncopiedRepair = null;
        // The rows of a lost file go into the next one, unless the budget has no room for them.
        if (ChainLink.FindEnd(links) is { } reached && reached.To < _end?.Position
            && reached.To >= _retention.DroppedThrough(_chain)
            && _source.TryFindTail(reached.To, cancellationToken) is { } start && (uint)start.Checksum == reached.Checksum)
        {
            ContinueAt(start);
            _due = 0;
        }
        return links;
    }
}

/// <param name="Interval">The time between two change files.</param>
/// <param name="KeptBackups">How many backups are kept.</param>
/// <param name="LogRetention">Returns how many bytes the log keeps now.</param>
internal sealed record ChangeOptions(TimeSpan Interval, int KeptBackups, Func<long> LogRetention)
{
    /// <summary>The age at which a write is usually copied: an interval each to write and to copy it, and a failover.</summary>
    public TimeSpan Overlap => (2 * Interval) + TimeSpan.FromMinutes(1);
}
