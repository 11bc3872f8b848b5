using System.Runtime.InteropServices;
using Coordination.Storage.Values;
using static Coordination.Storage.Sqlite.Native.SqliteApi;

namespace Coordination.Storage.Sqlite;

/// <summary>Writes the log over its only write connection. It is not thread-safe: the caller must hold the lock for
/// appends.</summary>
internal sealed class LogAppender : IDisposable
{
    private const int CacheKilobytes = 2048;
    // More than a full append. If SQLite writes a page before the commit and changes it again, it rewrites the WAL's checksums.
    private const int MaxUnwrittenPages = 2048;
    private const int WalCheckpointerCacheKilobytes = 64;
    private const int CopyAttempts = 8;

    private readonly SqliteDatabase _database;
    private readonly FailureLatch _latch;
    private readonly LogReader _reader;
    private readonly SqliteStatement _appendFirst;
    private readonly SqliteStatement _appendNext;
    private readonly SqliteStatement _begin;
    private readonly SqliteStatement _commit;
    private readonly SqliteStatement _rollBack;
    private readonly SqliteStatement _recordTrim;
    private readonly SqliteStatement _delete;
    private readonly SqliteStatement _confirm;
    private readonly WalCheckpointer _walCheckpointer;
    private readonly GatheredWrites _gathered;
    private readonly WalIndexRoom _indexRoom;
    private SqliteStatement? _writeRaft;

    public LogAppender(string path, FailureLatch latch, int walLimitPages, ValueFileOptions values)
    {
        _latch = latch;
        _database = SqliteDatabase.Open(path, SqliteAccess.WriteSynced, CacheKilobytes);
        try
        {
            LogFile.Format.Check(_database);
            _gathered = new GatheredWrites(_database);
            _indexRoom = new WalIndexRoom(_database);
            _database.Execute($"PRAGMA cache_spill = {MaxUnwrittenPages}");
            _reader = new LogReader(_database);
            // Without the predecessor the checksum is null, so the row is ignored, as it is at a position that is taken. With
            // INSERT ... SELECT, SQLite would copy the body through a temporary table.
            const string append = "INSERT OR IGNORE INTO log VALUES (?1, ?2, ?3, (SELECT ?4 WHERE";
            _appendFirst = _database.Prepare($"{append} NOT EXISTS (SELECT 1 FROM log)), ?5)");
            _appendNext = _database.Prepare($"{append} EXISTS (SELECT 1 FROM log WHERE position = ?1 - 1 AND checksum = ?6)), ?5)");
            _begin = _database.Prepare("BEGIN IMMEDIATE");
            _commit = _database.Prepare("COMMIT");
            _rollBack = _database.Prepare("ROLLBACK");
            _recordTrim = _database.Prepare(
                """
                UPDATE state SET forgotten_position = ?1, forgotten_zxid = ?2, forgotten_checksum = ?3
                WHERE forgotten_position < ?1
                """);
            _delete = _database.Prepare("DELETE FROM log WHERE position <= ?1");
            _confirm = _database.Prepare(
                "UPDATE state SET confirmed_position = coalesce((SELECT max(position) FROM log), 0)");

            FolderChecks.CheckEnds(_reader);
            FolderChecks.CheckValueFiles(_reader);
            Values = new LogValues(_database, _reader, latch, values);
            Incarnation = _reader.ReadState().Incarnation;
            AllowsFounding = FoundingPermit.IsIn(_database);
            _walCheckpointer = new WalCheckpointer(
                SqliteDatabase.Open(path, SqliteAccess.WriteSynced, WalCheckpointerCacheKilobytes), latch, CopyRemainder, walLimitPages);
        }
        catch
        {
            _database.KeepWalOnClose();
            _database.Dispose();
            throw;
        }
    }

    public Guid Incarnation { get; }

    public LogValues Values { get; }

    /// <summary>Whether the log has a <see cref="FoundingPermit"/>.</summary>
    public bool AllowsFounding { get; private set; }

    /// <inheritdoc cref="ILog.AppendAsync"/>
    public bool Append(IReadOnlyList<LogRow> rows, LogTail expected)
    {
        Values.Stage(rows, expected);
        bool isInserted = false;
        Values.WithRoom(() => isInserted = TryInsert(rows, expected));
        if (isInserted)
            Values.Appended(rows);
        return isInserted || IsCommitted(rows, expected);
    }

    /// <summary>Writes the rows of an ensemble's member in one transaction. A full disk changes nothing. After any other failure,
    /// the file cannot be used.</summary>
    /// <param name="rows">Consecutive rows. They replace all rows from the first position on.</param>
    /// <param name="previous">The row before the first one.</param>
    /// <param name="raft">The new row of the table <c>raft</c>; null to keep it.</param>
    public void Replace(IReadOnlyList<LogRow> rows, LogTail previous, RaftRow? raft)
    {
        try
        {
            Values.Stage(rows, previous);
            Values.WithRoom(() => Commit(rows, previous, raft));
            Values.Appended(rows);
        }
        catch (Exception failure) when (failure is not LogUnavailableException { IsDiskFull: true })
        {
            _latch.Set(failure);
            throw;
        }
    }

    /// <inheritdoc cref="RaftTable.Read"/>
    public RaftRow? ReadRaft() => RaftTable.Read(_database);

    public void RevokeFounding()
    {
        if (AllowsFounding)
            FoundingPermit.Revoke(_database);
        AllowsFounding = false;
    }

    /// <summary>Appends rows, and makes the file that of a standalone silo in the same transaction. After any failure the file
    /// cannot be used.</summary>
    public void LeaveEnsemble(IReadOnlyList<LogRow> rows, LogTail previous, bool allowsFounding)
    {
        _begin.Run();
        _database.Execute("DROP TABLE raft");
        // An earlier version keeps the permit when it founds an ensemble.
        RevokeFounding();
        if (allowsFounding)
            FoundingPermit.Grant(_database);
        AllowsFounding = allowsFounding;
        foreach (var row in rows)
        {
            if (!TryInsert(row, previous))
                throw new DataFolderException($"{_database.Path} has changed since it was verified: stop its server");
            previous = row.AsTail();
        }
        _commit.Run();
    }

    /// <summary>Commits a change that adds no row to the log.</summary>
    /// <returns>False if the disk is full.</returns>
    public bool TryWrite()
    {
        try
        {
            _confirm.Run();
        }
        catch (LogUnavailableException)
        {
            return false;
        }
        catch (Exception failure)
        {
            _latch.Fail(failure);
        }
        _walCheckpointer.Committed(_database.TakePagesWritten());
        return true;
    }

    /// <summary>Deletes all rows up to <paramref name="last"/>.</summary>
    public void Trim(LogTail last)
    {
        Values.Write(() =>
        {
            _indexRoom.Require(bytes: 0);
            _begin.Run();
            _recordTrim.Bind(1, last.Position);
            _recordTrim.Bind(2, last.LastZxid);
            _recordTrim.Bind(3, last.Checksum);
            // Another connection may have trimmed more rows in the meantime.
            if (_recordTrim.RunAndCount() != 0)
            {
                _delete.Bind(1, last.Position);
                _delete.Run();
                Values.Trim(last.Position);
            }
            _commit.Run();
        });
        Values.Release(last.Position);
        _walCheckpointer.Committed(_database.TakePagesWritten());
    }

    /// <summary>Returns the space of spare value files, of trimmed rows and of the WAL to the file system.</summary>
    /// <param name="maxCopied">The file shrinks only if its rows have at most this many bytes.</param>
    /// <param name="minUnused">It must also have this many unused bytes.</param>
    /// <param name="canGrow">Returns whether the disk has room for so many further bytes; null if that is unknown.</param>
    /// <exception cref="LogUnavailableException">The disk has no room for that.</exception>
    public void Shrink(long maxCopied, long minUnused, Func<long, bool>? canGrow)
    {
        Values.DeleteSpares();
        // The rows are copied first, since the WAL can contain trimmed ones for which the file has no room.
        try
        {
            Values.Write(() =>
            {
                long unused = FileSpace.ReadUnusedBytes(_database);
                long used = FileSpace.ReadAllBytes(_database) - unused;
                if (used > maxCopied || unused < minUnused)
                    return;
                _indexRoom.Require(used);
                FileSpace.Compact(_database);
            });
        }
        catch (LogUnavailableException)
        {
            // The next call finds an empty WAL.
        }
        // A copy of the WAL that fails halfway keeps the space that it has taken. That can be the last room in which the
        // checkpoint could advance. No further row could then be trimmed, and the disk would stay full.
        Values.Write(() =>
        {
            long growth = FileSpace.ReadGrowth(_database);
            if (growth == 0 || canGrow?.Invoke(growth) != false)
                FileSpace.TruncateWal(_database);
        });
    }

    /// <inheritdoc cref="IValueFileStore.MoveValuesBack"/>
    public bool MoveValuesBack()
    {
        // Earlier versions look for the format in the database file first.
        if (!Values.AllowsReferences)
            return _walCheckpointer.TryCopyAll();
        _indexRoom.Require(MarginRules.RoomForAppend);
        Values.MoveBack();
        _walCheckpointer.Committed(_database.TakePagesWritten());
        return false;
    }

    /// <summary>Makes the rows durable that a killed process has written, and checks that no durable rows are lost. No other
    /// connection may write.</summary>
    /// <exception cref="LogCorruptException">Durable rows are lost.</exception>
    public void TakeOver()
    {
        // Rows that a killed process wrote but did not sync are in the kernel's page cache, where they look durable.
        int walLength;
        try
        {
            walLength = _database.CheckpointWal().Length;
        }
        catch (LogUnavailableException)
        {
            // The disk is full. The silo can still serve reads, so the WAL stays as it is.
            walLength = WalRecovery.SyncAndCountFrames(_database.Path);
        }
        FolderChecks.CheckWal(_reader, walLength);
        Values.TakeOver();
    }

    /// <inheritdoc cref="SqliteDatabase.AllocateWalIndex"/>
    public void AllocateWalIndex() => _database.AllocateWalIndex();

    /// <inheritdoc cref="LogFile.ReadTicketKey"/>
    public byte[] ReadTicketKey() => LogFile.ReadTicketKey(_database);

    /// <summary>Limits the size of the file, with the same effect as a full disk. For tests.</summary>
    public void LimitPages(int pages) => _database.Execute($"PRAGMA max_page_count = {pages}");

    /// <summary>Stops the thread that copies the WAL. The caller need not hold the lock.</summary>
    public void StopWalCheckpointer() => _walCheckpointer.Dispose();

    /// <summary>Closes the file. After a failure, the file and its WAL stay unchanged.</summary>
    public void Dispose()
    {
        Values.Dispose();
        try
        {
            if (!_latch.IsSet)
                _confirm.Run();
        }
        catch (Exception failure) when (failure is LogUnavailableException or LogCorruptException)
        {
            _latch.Set(failure);
        }
        if (_latch.IsSet)
            _database.KeepWalOnClose();
        _database.Dispose();
    }

    // It runs again after a rollback, so it changes fields only after the commit.
    private void Commit(IReadOnlyList<LogRow> rows, LogTail previous, RaftRow? raft)
    {
        if (raft is null && rows.Count == 1 && TryInsert(rows, previous))
            return;
        _indexRoom.Require(rows);
        _begin.Run();
        foreach (var row in rows)
        {
            if (!TryInsert(row, previous))
                Overwrite(row, previous);
            previous = row.AsTail();
        }
        var writeRaft = _writeRaft;
        if (raft is not null)
            RaftTable.Write(writeRaft ??= RaftTable.Prepare(_database), raft);
        bool revokes = AllowsFounding && raft is { HasJoined: true };
        if (revokes)
            FoundingPermit.Revoke(_database);
        _commit.Finish(_gathered.Commit(_commit));
        _writeRaft = writeRaft;
        AllowsFounding &= !revokes;
        _walCheckpointer.Committed(_database.TakePagesWritten());
    }

    private bool TryInsert(IReadOnlyList<LogRow> rows, LogTail expected)
    {
        _indexRoom.Require(rows);
        // A single statement is a transaction, and a faster one.
        if (rows is [var only] && !Values.HasStaged)
            return TryInsert(only, expected);
        Run(_begin, rows[^1]);
        for (int i = 0; i < rows.Count; i++)
        {
            if (!TryInsert(rows[i], i == 0 ? expected : rows[i - 1].AsTail()))
            {
                Run(_rollBack, rows[^1]);
                return false;
            }
        }
        Run(_commit, rows[^1]);
        _walCheckpointer.Committed(_database.TakePagesWritten());
        return true;
    }

    private bool TryInsert(in LogRow row, in LogTail expected)
    {
        var reference = Values.BindReference(row.Position);
        var statement = expected.Position == 0 ? _appendFirst : _appendNext;
        statement.Bind(1, row.Position);
        statement.Bind(2, row.FirstZxid);
        statement.Bind(3, row.LastZxid);
        statement.Bind(4, row.Checksum);
        // SQLite would copy the body into new memory. It reads it only while the statement runs.
        var body = MemoryMarshal.TryGetArray(row.Body, out var segment) ? segment : row.Body.ToArray();
        using var pin = body.AsMemory().Pin();
        int length = reference is null ? body.Count : 0;
        new UncheckedStatement(statement).BindPinned(5, body.Array!, body.Offset, length, isText: false);
        if (expected.Position > 0)
            statement.Bind(6, expected.Checksum);

        Run(statement, row);
        if (sqlite3_changes(_database.Handle) == 0)
            return false;
        if (reference is not null)
            Run(reference, row);
        if (!_database.IsInTransaction)
            _walCheckpointer.Committed(_database.TakePagesWritten());
        return true;
    }

    private void Run(SqliteStatement statement, in LogRow appended)
    {
        bool commits = statement == _commit || (statement != _begin && !_database.IsInTransaction);
        int result = commits ? _gathered.Commit(statement) : sqlite3_step(statement.Handle);
        if (result != SQLITE_DONE)
            throw AppendFailure(result, statement, appended);
        statement.Reset();
    }

    private void Overwrite(in LogRow row, in LogTail previous)
    {
        _database.Execute($"DELETE FROM log WHERE position >= {row.Position}");
        Values.Truncate(row.Position);
        if (!TryInsert(row, previous))
        {
            throw new LogCorruptException(
                $"{_database.Path}: the row before position {row.Position} is not the expected one", new LostRowsException());
        }
        _confirm.Run();
    }

    /// <summary>Whether rows that were not inserted are already in the log, from an earlier call.</summary>
    private bool IsCommitted(IReadOnlyList<LogRow> rows, in LogTail expected)
    {
        // Its checksum covers the others.
        var row = rows[^1];
        if (_reader.TryReadAt(row.Position) is { } there)
            return there.Checksum == row.Checksum;
        if (_reader.ReadState().Trimmed.Position >= row.Position)
        {
            throw new LogHistoryChangedException(
                $"{_database.Path}: the row at position {row.Position} was trimmed, so the outcome of its append is unknown");
        }
        if (_reader.ReadTail().Checksum != expected.Checksum)
            return false;

        // The tail matches, but the insert did not find the predecessor. Another writer may have appended it just now; otherwise
        // the file is damaged.
        if (TryInsert(rows, expected) || _reader.TryReadAt(row.Position)?.Checksum == row.Checksum)
            return true;
        if (_reader.ReadTail().Checksum == expected.Checksum)
        {
            _latch.Fail(new LogCorruptException(
                $"{_database.Path}: the index of the table log is damaged: it does not contain the row at position {expected.Position}"));
        }
        return false;
    }

    private Exception AppendFailure(int result, SqliteStatement statement, in LogRow row)
    {
        var failure = _database.Failure(result, $"appending the row at position {row.Position}");
        statement.Reset();
        try
        {
            // A full disk can end the transaction, or only its statement.
            if (failure is LogUnavailableException && _database.IsInTransaction)
                _rollBack.Run();
            // Only after a full disk or a busy file is it certain that no commit was written.
            if (failure is LogUnavailableException && _reader.TryReadAt(row.Position)?.Checksum != row.Checksum)
                return failure;
        }
        catch (Exception second) when (second is LogCorruptException or LogUnavailableException)
        {
            failure = second;
        }
        _latch.Set(failure);
        return new LogCorruptException($"the log can no longer be written: {failure.Message}", failure);
    }

    /// <summary>Copies the remainder of the WAL into the database, on the thread that commits, so that no commit can
    /// interfere.</summary>
    /// <returns>Whether all of it was copied, so that the next commit overwrites the WAL from its start.</returns>
    private bool CopyRemainder()
    {
        _confirm.Run();
        for (int attempt = 0; attempt < CopyAttempts; attempt++)
        {
            // A reader that began before the last commit prevents this for as long as it takes to read a row.
            var (length, copied) = _database.CheckpointWal();
            if (length == copied)
                return true;
        }
        return false;
    }
}
