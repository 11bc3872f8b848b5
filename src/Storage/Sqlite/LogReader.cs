using Coordination.Engine;
using Coordination.Storage.Values;

namespace Coordination.Storage.Sqlite;

/// <summary>Reads the log over one connection. It is not thread-safe.</summary>
internal sealed class LogReader : IDisposable
{
    // A read transaction prevents SQLite from overwriting the WAL, so each is short.
    private const int ChunkRows = 256;
    private const int ChunkBytes = 1 << 20;
    // Trimming a reference costs almost nothing, but a step should not delete many files.
    private const int ReferencedBytesPerTrimmedByte = 8;

    private readonly SqliteDatabase _database;
    private readonly KnownRows? _known;
    private readonly SqliteStatement _begin;
    private readonly SqliteStatement _end;
    private readonly SqliteStatement _tail;
    private readonly SqliteStatement _state;
    private readonly SqliteStatement _row;
    private readonly SqliteStatement _rows;
    private readonly SqliteStatement _lengths;

    public LogReader(SqliteDatabase database, KnownRows? known = null)
    {
        _database = database;
        _known = known;
        Values = new ValueReader(database);
        _begin = database.Prepare("BEGIN");
        _end = database.Prepare("COMMIT");
        _tail = database.Prepare("SELECT position, last_zxid, checksum FROM log ORDER BY position DESC LIMIT 1");
        _state = database.Prepare(
            "SELECT incarnation, forgotten_position, forgotten_zxid, forgotten_checksum, confirmed_position FROM state");
        _row = database.Prepare("SELECT last_zxid, checksum FROM log WHERE position = ?1");
        _rows = database.Prepare(
            """
            SELECT position, first_zxid, last_zxid, checksum, body FROM log
            WHERE position > ?1 AND position <= ?2 ORDER BY position
            """);
        _lengths = database.Prepare(
            "SELECT position, length(body) FROM log WHERE position <= ?1 ORDER BY position DESC LIMIT ?2");
    }

    public string Path => _database.Path;

    public ValueReader Values { get; }

    /// <summary>Receives the damaged rows that this reader meets.</summary>
    public KnownDamage? Damage { get; init; }

    public LogTail ReadTail()
    {
        try
        {
            return _tail.Step() ? new LogTail(_tail.Number(0), _tail.Number(1), _tail.Checksum(2)) : default;
        }
        finally
        {
            _tail.Reset();
        }
    }

    public LogState ReadState()
    {
        try
        {
            return _state.Step()
                ? new LogState(
                    _state.Identity(0),
                    new LogTail(_state.Number(1), _state.Number(2), _state.Checksum(3)),
                    _state.Number(4))
                : throw new LogCorruptException($"{_database.Path}: the row of the table state is missing");
        }
        finally
        {
            _state.Reset();
        }
    }

    /// <summary>Reads the tail of the prefix that ends at a position; null if there is no row.</summary>
    public LogTail? TryReadAt(long position)
    {
        _row.Bind(1, position);
        try
        {
            return _row.Step() ? new LogTail(position, _row.Number(0), _row.Checksum(1)) : null;
        }
        finally
        {
            _row.Reset();
        }
    }

    /// <summary>Reads the tail of the prefix that ends at a position; null if it was trimmed, or is after the last row.</summary>
    public LogTail? FindTail(long position)
    {
        var here = TryReadAt(position);
        var trimmed = ReadState().Trimmed;
        return position == trimmed.Position ? trimmed : position > trimmed.Position ? here : null;
    }

    /// <summary>Checks that a prefix is part of this log, and that no row after it was trimmed.</summary>
    /// <returns>The log's tail.</returns>
    /// <exception cref="LogHistoryChangedException">The check failed.</exception>
    /// <exception cref="LogCorruptException">The last row of the prefix is corrupt.</exception>
    public LogTail CheckPrefix(LogTail prefix) => InReadTransaction(() =>
    {
        var tail = ReadTail();
        var trimmed = ReadState().Trimmed;
        if (prefix.Position > tail.Position)
        {
            throw new LogHistoryChangedException(
                $"{_database.Path}: the log ends at position {tail.Position}, but rows up to {prefix.Position} were applied");
        }
        if (prefix.Position < trimmed.Position)
            throw Trimmed(prefix.Position, trimmed);
        var here = prefix.Position == trimmed.Position ? trimmed : TryReadAt(prefix.Position);
        if (here is null)
            throw Missing(prefix.Position);
        if (here.Value.Checksum != prefix.Checksum)
        {
            // The row is either damaged or part of another history. In the latter case it matches its predecessor.
            if (prefix.Position > trimmed.Position)
                Verify(prefix.Position, trimmed);
            throw new LogHistoryChangedException(
                $"{_database.Path}: the row at position {prefix.Position} is not the one that was applied");
        }
        return tail;
    });

    /// <summary>Reads the rows after a prefix in chunks, up to the tail or an earlier position.</summary>
    /// <inheritdoc cref="ILogSource.ReadAsync" path="/exception"/>
    /// <remarks>With <paramref name="lendsBodies"/>, each body is valid only until the next row is read.</remarks>
    public IEnumerable<LogRow> Read(LogTail after, long through, CancellationToken cancellationToken, bool lendsBodies = false)
    {
        through = Math.Min(through, CheckPrefix(after).Position);
        var chunk = new List<LogRow>();
        var lent = lendsBodies ? new List<Payload>() : null;
        while (after.Position < through)
        {
            cancellationToken.ThrowIfCancellationRequested();
            chunk.Clear();
            ReadChunk(after, through, chunk, lent);
            foreach (var row in chunk)
                yield return row;
            lent?.ForEach(static body => Payload.Release(ref body));
            lent?.Clear();
            after = chunk[^1].AsTail();
        }
    }

    /// <summary>Reads and verifies a row that must exist.</summary>
    public LogRow ReadAt(long position)
    {
        var rows = new List<LogRow>();
        ReadChunk(FindTail(position - 1) ?? throw Missing(position - 1), position, rows, lent: null);
        return rows[0];
    }

    /// <summary>Reads the rows after a prefix, up to the first one that is damaged or missing.</summary>
    public IEnumerable<LogRow> ReadIntact(LogTail after, CancellationToken cancellationToken)
    {
        var chunk = new List<LogRow>();
        for (bool hasMore = true; hasMore; chunk.Clear())
        {
            cancellationToken.ThrowIfCancellationRequested();
            try
            {
                ReadChunk(after, long.MaxValue, chunk, lent: null);
                after = chunk[^1].AsTail();
            }
            catch (LogCorruptException failure) when (DiskDamage.IsCauseOf(failure))
            {
                hasMore = false;
            }
            foreach (var row in chunk)
                yield return row;
        }
    }

    /// <summary>Reads at least one row after a prefix, and checks each against the chain.</summary>
    /// <param name="after">The last row of the prefix.</param>
    /// <param name="through">The last position to read. The log must reach it.</param>
    /// <param name="rows">Receives the rows.</param>
    /// <param name="lent">Receives their pooled bodies; null to allocate them.</param>
    private void ReadChunk(LogTail after, long through, List<LogRow> rows, List<Payload>? lent) => InReadTransaction(() =>
    {
        var trimmed = ReadState().Trimmed;
        if (after.Position < trimmed.Position)
            throw Trimmed(after.Position, trimmed);
        _rows.Bind(1, after.Position);
        _rows.Bind(2, through);
        long bytes = 0;
        try
        {
            while (after.Position < through && rows.Count < ChunkRows && bytes < ChunkBytes)
            {
                if (!Step(after.Position + 1) || _rows.Number(0) != after.Position + 1)
                    throw Missing(after.Position + 1);
                var row = ReadCurrent(after, lent);
                rows.Add(row);
                bytes += row.Body.Length;
                after = row.AsTail();
            }
        }
        catch (LogCorruptException failure) when (DiskDamage.IsCauseOf(failure))
        {
            Damage?.Add(after.Position + 1, failure.Message);
            throw;
        }
        finally
        {
            _rows.Reset();
            Values.CloseFile();
        }
        return 0;
    });

    /// <summary>Checks the first and the last rows against the chain, and that the end of the log is not lost.</summary>
    public LogTail CheckFirstAndLastRows(int rows, long bytes)
    {
        var tail = ReadTail();
        var (_, trimmed, confirmed) = ReadState();
        if (tail.Position < confirmed)
        {
            throw new LogCorruptException(
                $"{_database.Path}: the rows from position {tail.Position + 1} to {confirmed} are lost");
        }
        if (tail.Position <= trimmed.Position)
            return tail.Position == 0 && trimmed.Position == 0 ? tail : throw Missing(trimmed.Position);

        Verify(trimmed.Position + 1, trimmed);
        for (long position = FirstOfLast(tail.Position, rows, bytes); position <= tail.Position; position++)
        {
            if (position > trimmed.Position)
                Verify(position, trimmed);
        }
        return tail;
    }

    /// <inheritdoc cref="ILog.FindFirstOfLastAsync"/>
    public long FirstOfLast(long bytes) => Math.Max(1, FirstOfLast(ReadTail().Position, int.MaxValue, bytes));

    /// <summary>Adds up the lengths of the bodies after a position.</summary>
    public long CountBytesAfter(long position)
    {
        long bytes = 0;
        _lengths.Bind(1, long.MaxValue);
        _lengths.Bind(2, long.MaxValue);
        try
        {
            while (_lengths.Step() && _lengths.Number(0) > position)
                bytes += LengthOfCurrentBody();
        }
        finally
        {
            _lengths.Reset();
        }
        return bytes;
    }

    /// <summary>Adds up the bodies in log.db from a position to the one before another, until they reach a limit.</summary>
    public long CountStoredBytes(long first, long end, long limit)
    {
        long bytes = 0;
        _lengths.Bind(1, end - 1);
        _lengths.Bind(2, long.MaxValue);
        try
        {
            while (bytes < limit && _lengths.Step() && _lengths.Number(0) >= first)
                bytes += _lengths.Number(1);
        }
        finally
        {
            _lengths.Reset();
        }
        return bytes;
    }

    /// <summary>Finds the last row to trim in one step.</summary>
    /// <param name="firstKept">The first position to keep.</param>
    /// <param name="maxRows">The maximum number of rows to trim.</param>
    /// <param name="maxBytes">The step ends with the row whose body exceeds this total.</param>
    /// <returns>Null if there is nothing to trim.</returns>
    /// <remarks>It reads the bodies in log.db, so that the deletion, which blocks appends, finds its pages in the cache.</remarks>
    public LogTail? LastToTrim(long firstKept, int maxRows, long maxBytes)
    {
        LogTail? last = null;
        _rows.Bind(1, 0L);
        _rows.Bind(2, firstKept - 1);
        try
        {
            for (long bytes = 0; maxRows > 0 && bytes < maxBytes && _rows.Step(); maxRows--)
            {
                last = new LogTail(_rows.Number(0), _rows.Number(2), _rows.Checksum(3));
                int length = _rows.Bytes(4).Length;
                bytes += length > 0 ? length : ReferencedLength(_rows.Number(0)) / ReferencedBytesPerTrimmedByte;
            }
        }
        finally
        {
            _rows.Reset();
        }
        return last;
    }

    public void Dispose() => _database.Dispose();

    private T InReadTransaction<T>(Func<T> read)
    {
        _begin.Run();
        try
        {
            return read();
        }
        finally
        {
            if (_database.IsInTransaction)
                _end.Run();
        }
    }

    private LogRow ReadCurrent(LogTail previous, List<Payload>? lent)
    {
        var row = new LogRow(previous.Position + 1, _rows.Number(1), _rows.Number(2), default, _rows.Checksum(3));
        if (_rows.Bytes(4).IsEmpty)
        {
            var reference = Values.Find(row.Position) ?? throw Damaged(row.Position);
            bool isRead = Values.TryRead(reference, lent, out var body);
            row = row with { Body = body };
            if (isRead && IsIntact(row, previous))
                return row;
            byte[] moved = StaleReference.FindMovedBody(Path, reference, row.Checksum) ?? throw Values.Damaged(reference);
            row = row with { Body = moved };
        }
        else
        {
            lent?.Add(Payload.Copy(_rows.Bytes(4)));
            row = row with { Body = lent is null ? _rows.Bytes(4).ToArray() : lent[^1].Memory };
        }
        return IsIntact(row, previous) ? row : throw Damaged(row.Position);
    }

    private bool IsIntact(in LogRow row, in LogTail previous) =>
        _known?.Contains(row, previous) == true || previous.Next(row.FirstZxid, row.LastZxid, row.Body).Checksum == row.Checksum;

    // A damaged reference must not prevent the trim that removes it.
    private long ReferencedLength(long position) => Values.Find(position)?.Length ?? 0;

    /// <summary>Checks a row against its predecessor.</summary>
    private void Verify(long position, LogTail trimmed)
    {
        var before = position - 1 == trimmed.Position ? trimmed : TryReadAt(position - 1);
        if (before is null)
            throw Missing(position - 1);
        _rows.Bind(1, position - 1);
        _rows.Bind(2, position);
        try
        {
            if (!Step(position))
                throw Missing(position);
            var checksum = _rows.Bytes(4).IsEmpty
                ? ReadCurrent(before.Value, lent: null).Checksum
                : LogChecksum.Compute(before.Value.Checksum, position, _rows.Number(1), _rows.Number(2), _rows.Bytes(4));
            if (checksum != _rows.Checksum(3))
                throw Damaged(position);
        }
        finally
        {
            _rows.Reset();
            Values.CloseFile();
        }
    }

    private long FirstOfLast(long tail, int rows, long bytes)
    {
        long first = tail;
        _lengths.Bind(1, tail);
        _lengths.Bind(2, rows);
        try
        {
            while (_lengths.Step())
            {
                bytes -= LengthOfCurrentBody();
                if (bytes < 0)
                    break;
                first = _lengths.Number(0);
            }
        }
        finally
        {
            _lengths.Reset();
        }
        return first;
    }

    private long LengthOfCurrentBody() => _lengths.Number(1) is > 0 and var length ? length : ReferencedLength(_lengths.Number(0));

    private bool Step(long position)
    {
        try
        {
            return _rows.Step();
        }
        catch (LogCorruptException failure)
        {
            throw new LogCorruptException($"the row at position {position} cannot be read: {failure.Message}", failure);
        }
    }

    private LogCorruptException Missing(long position) =>
        new($"{_database.Path}: the row at position {position} is missing");

    private LogCorruptException Damaged(long position) =>
        new($"{_database.Path}: the row at position {position} is corrupt: it does not match its checksum");

    private LogHistoryChangedException Trimmed(long position, LogTail trimmed) =>
        new($"{_database.Path}: the rows up to position {trimmed.Position} were trimmed, but only rows up to {position} were applied");
}
