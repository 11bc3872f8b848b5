using Coordination.Storage.Backups.Changes;
using Coordination.Storage.Disks;
using Coordination.Storage.Folders;
using Coordination.Storage.Reading;
using Coordination.Storage.Segments;
using Coordination.Storage.Sqlite;

namespace Coordination.Storage.OldFolders;

/// <summary>Copies the log of an old folder into segments, and installs the copy like a received log.</summary>
/// <remarks>The old log stays unchanged until one rename accepts the copy. So after a crash at any step, the folder has one
/// complete log, and an earlier version either opens the old log or rejects the new one.</remarks>
internal sealed class LogConversion
{
    private readonly string _folder;
    private readonly string _copy;
    private readonly OldLog _log;
    private readonly LogOptions _options;
    private readonly LogFile _file;
    private readonly LogTail _tail;
    // The last row that the checkpoint contains; 0 if the checkpoint is unknown, so that all rows are needed.
    private readonly long _checkpoint;
    // The first row after those that are trimmed, or skipped because of damage.
    private long _firstIntact;

    private LogConversion(string folder, OldLog log, long checkpoint, LogOptions options)
    {
        (_folder, _log, _checkpoint, _options) = (folder, log, checkpoint, options);
        _copy = Path.Combine(folder, $"{IncomingFiles.TemporaryPrefix}conversion");
        _file = LogFile.New(log.Incarnation, log.ReadTicketKey());
        _tail = log.ReadTail();
        _firstIntact = log.ReadLastTrimmed().Position + 1;
    }

    /// <summary>Converts the log of a locked folder, if it has an old format.</summary>
    /// <param name="folder">The data folder.</param>
    /// <param name="usesCheckpoint">Whether the checkpoint can replace rows that are damaged or do not fit.</param>
    /// <param name="options">The options of the new log.</param>
    /// <exception cref="LogUnavailableException">The disk lacks room for the needed rows. Nothing was changed.</exception>
    /// <exception cref="LogCorruptException">Needed rows are damaged. Nothing was changed.</exception>
    public static void RunIfNeeded(string folder, bool usesCheckpoint, LogOptions options)
    {
        string path = Path.Combine(folder, LogFile.Name);
        if (LogFile.Read(path) is not null)
            return;
        LogConversion conversion;
        using (var log = new OldLog(path))
        {
            log.CheckAsStart();
            conversion = new LogConversion(folder, log, usesCheckpoint ? CheckCheckpoint(folder, log, options) : 0, options);
            conversion.Copy();
        }
        IncomingFiles.Accept(folder, conversion._copy);
        IncomingFiles.Complete(folder);
    }

    private static long CheckCheckpoint(string folder, OldLog log, LogOptions options)
    {
        string path = Path.Combine(folder, CheckpointFile.Name);
        var (state, incarnation, _) = CheckpointFile.ReadState(path);
        FolderChecks.CheckMatch(log, path, incarnation, new LogTail(state.Position, state.Zxid, state.Checksum));
        options.CheckOldFolder(log, state);
        return state.Position;
    }

    private void Copy()
    {
        long oldest = _firstIntact;
        // The old log has no segments, so any that exist are left from an interrupted attempt.
        SegmentFolder.DeleteAll(_folder);
        DeleteCopy();
        _options.Report($"converting the log in {_folder} to segment files");

        var space = DiskSpace.Measure(_folder);
        long room = space.IsKnown ? space.Available - space.Margin : long.MaxValue;
        var copy = new LogCopy(_log, FindFirstThatFits(room));
        // Each failure lowers the room or raises the first intact row, so the attempts end.
        while (TryWrite(copy) is { } failure)
        {
            // A full disk shows that the figures of the file system were wrong, as with a quota.
            if (FullVolume.IsCauseOf(failure))
                room = copy.CopiedBytes / 2;
            else
                SkipDamage(copy.Next, failure);
            copy = new LogCopy(_log, Math.Max(_firstIntact, FindFirstThatFits(room)));
        }

        long first = copy.First;
        if (first > oldest)
            FlushCheckpoint();
        if (first > _firstIntact)
        {
            _options.Report(
                $"warning: the disk has no room for a copy of the whole log, so its history now begins with row {first} instead of "
                + $"{_firstIntact}. History and undo reach no further back, and restore --log needs a later backup");
        }
    }

    // Returns the failure if a copy with less history can avoid it.
    private Exception? TryWrite(LogCopy copy)
    {
        try
        {
            copy.WriteTo(_copy, _file, _options);
            return null;
        }
        catch (Exception failure)
        {
            DeleteCopy();
            if (FullVolume.IsCauseOf(failure))
                return copy.First < FindFirstNeeded() ? failure : throw NoRoom(copy, failure);
            if (DiskDamage.IsCauseOf(failure) && CanSkip(copy.Next))
                return failure;
            throw;
        }
    }

    // A log has no gaps, so it also loses the intact rows before a damaged one.
    private void SkipDamage(long damaged, Exception failure)
    {
        long intact = FindIntactHistory(damaged);
        SaveUnsavedRows(before: intact);
        _firstIntact = intact;
        _options.Report($"warning: skipping the history before row {intact}, which the checkpoint contains: {failure.Message}");
    }

    // The chain of a continuous backup gets its rows up to the damage. The silo then begins a new chain with a full backup.
    private void SaveUnsavedRows(long before)
    {
        if (FindEndOfBackup() is not var (changes, end) || end.To + 1 >= before)
            return;
        if (TryReadTailAt(end.To) is not { } saved || (uint)saved.Checksum != end.Checksum)
            return;
        var rows = _log.ReadIntact(saved, CancellationToken.None).TakeWhile(row => row.Position < before);
        if (rows.Any())
            changes.Write(end.Chain, end.Time, saved, rows);
    }

    private LogTail? TryReadTailAt(long position)
    {
        try
        {
            return _log.ReadTailAt(position);
        }
        catch (LogCorruptException failure) when (DiskDamage.IsCauseOf(failure))
        {
            return null;
        }
    }

    private bool CanSkip(long position) => position <= _checkpoint && position < _tail.Position;

    // Returns the row after the last damaged one that can be skipped. It reads each row once, however many are damaged.
    private long FindIntactHistory(long damaged)
    {
        while (true)
        {
            long next = damaged + 1;
            try
            {
                if (_log.ReadTailAt(damaged) is { } previous)
                {
                    foreach (var row in _log.Read(previous, _checkpoint, CancellationToken.None))
                        next = row.Position + 1;
                    return damaged + 1;
                }
            }
            catch (LogCorruptException failure) when (DiskDamage.IsCauseOf(failure))
            {
                // The search continues after this row.
            }
            if (!CanSkip(next))
                return damaged + 1;
            damaged = next;
        }
    }

    private long FindFirstThatFits(long room)
    {
        // A copy is hardly larger than the old files, so a large disk needs no count of the rows.
        if (2 * new DirectoryInfo(_folder).EnumerateFiles($"{LogFile.Name}*").Sum(static file => file.Length) < room)
            return _firstIntact;
        long first = _tail.Position + 1;
        try
        {
            foreach (var (position, length) in _log.ReadLengths())
            {
                room -= LogCopy.MeasureRow(length);
                if (room < 0)
                    return Math.Min(first, FindFirstNeeded());
                first = position;
            }
        }
        catch (LogCorruptException failure) when (DiskDamage.IsCauseOf(failure))
        {
            // The copy meets the damage too, and decides about it.
            return Math.Min(first, FindFirstNeeded());
        }
        return _firstIntact;
    }

    private long FindFirstNeeded()
    {
        long firstUnsaved = FindEndOfBackup() is var (_, end) ? end.To + 1 : long.MaxValue;
        return Math.Max(_firstIntact, Math.Min(_checkpoint, firstUnsaved));
    }

    // Returns null if no continuous backup can be continued from the intact rows.
    private (ChangeFolder Changes, ChainLink End)? FindEndOfBackup()
    {
        var changes = _options.FindChanges(_file.TicketKey);
        return changes?.FindLastLink() is { } end && end.To + 1 >= _firstIntact ? (changes, end) : null;
    }

    private LogUnavailableException NoRoom(LogCopy copy, Exception failure)
    {
        long needed = _log.ReadLengths().TakeWhile(row => row.Position >= copy.First)
            .Sum(static row => LogCopy.MeasureRow(row.Length));
        long missing = Math.Max(0, needed - copy.CopiedBytes) + (4L * _options.MinSegmentLength);
        return new LogUnavailableException(
            $"the log in {_folder} cannot be converted to segment files, and is unchanged: the disk lacks about {missing} bytes "
            + $"for the rows that neither the checkpoint nor a backup can replace ({failure.Message})", failure)
        {
            IsDiskFull = true,
        };
    }

    // A power failure could otherwise return the checkpoint to a state before the first row of the copy.
    private void FlushCheckpoint()
    {
        try
        {
            SqliteCheckpoint.Flush(Path.Combine(_folder, CheckpointFile.Name));
        }
        catch
        {
            DeleteCopy();
            throw;
        }
    }

    private void DeleteCopy()
    {
        if (Directory.Exists(_copy))
            Directory.Delete(_copy, recursive: true);
    }
}
