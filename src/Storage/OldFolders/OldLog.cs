using Coordination.Engine.Checkpoint;
using Coordination.Engine.Log;
using Coordination.Storage.Folders;
using Coordination.Storage.Reading;
using Coordination.Storage.Sqlite;

namespace Coordination.Storage.OldFolders;

/// <summary>Reads a log in the SQLite tables of <see cref="OldLogFormat"/>. An old silo may still write to it.</summary>
internal sealed class OldLog : IStoredLog
{
    // A read transaction prevents SQLite from overwriting the WAL, so each is short.
    private const int ChunkRows = 256;
    private const int ChunkBytes = 1 << 20;

    private readonly SqliteDatabase _database;
    private readonly ValueReader _values;
    private readonly SqliteStatement _rows;
    private readonly string? _version;

    public OldLog(string path)
    {
        _database = OldLogFormat.Format.OpenUnchanged(path);
        try
        {
            _version = ReadVersion();
            _values = new ValueReader(_database);
            _rows = _database.Prepare(
                "SELECT position, first_zxid, last_zxid, checksum, body FROM log WHERE position > ?1 ORDER BY position");
            Incarnation = ReadState(static state => state.Identity(0));
        }
        catch
        {
            _database.Dispose();
            throw;
        }
    }

    public string Path => _database.Path;

    public Guid Incarnation { get; }

    public bool AllowsFounding => _database.HasTable("founding_permit");

    public RaftRow? ReadRaft() => RaftTable.Read(_database);

    /// <returns>Null for the first versions, which had no tickets.</returns>
    public byte[]? ReadTicketKey()
    {
        if (!_database.HasTable("ticket_key"))
            return null;
        using var find = _database.Prepare("SELECT key FROM ticket_key");
        return find.Step() && find.Bytes(0).Length == IDataStore.TicketKeyLength ? find.Bytes(0).ToArray() : null;
    }

    public LogTail ReadLastTrimmed() => ReadState(static state => new LogTail(state.Number(1), state.Number(2), state.Checksum(3)));

    public LogTail ReadTail() => FindRow("ORDER BY position DESC LIMIT 1") ?? default;

    public LogTail? ReadTailAt(long position)
    {
        var here = FindRow($"WHERE position = {position}");
        var trimmed = ReadLastTrimmed();
        return position == trimmed.Position ? trimmed : position > trimmed.Position ? here : null;
    }

    /// <summary>Reads the positions and the lengths of the bodies, from the last row backwards.</summary>
    public IEnumerable<(long Position, long Length)> ReadLengths()
    {
        using var lengths = _database.Prepare("SELECT position, length(body) FROM log ORDER BY position DESC");
        while (lengths.Step())
        {
            long position = lengths.Number(0);
            yield return (position, lengths.Number(1) > 0 ? lengths.Number(1) : _values.Find(position)?.Length ?? 0);
        }
    }

    /// <summary>Reads the format level after the committed rows that follow a checkpoint.</summary>
    public int ReadFormatLevel(CheckpointState checkpoint)
    {
        int level = checkpoint.FormatLevel;
        var start = new LogTail(checkpoint.Position, checkpoint.Zxid, checkpoint.Checksum);
        long commit = ReadRaft() is { HasJoined: true } raft ? raft.Commit : long.MaxValue;
        foreach (var row in Read(start, commit, CancellationToken.None))
        {
            var entries = new BatchReader(row.Body);
            while (entries.TryRead(out var entry))
            {
                if (entry.Change.Kind == EntryKind.FormatLevel)
                    level = Math.Max(level, entry.Change.Number);
            }
        }
        return level;
    }

    public void CheckPrefix(LogTail prefix)
    {
        var here = ReadTailAt(prefix.Position);
        if (here?.Checksum == prefix.Checksum)
            return;
        LogErrors.CheckRange(Path, prefix, ReadLastTrimmed(), ReadTail());
        if (here is null)
            throw LogErrors.Missing(Path, prefix.Position);
        // The row is either damaged or part of another history. In the latter case it matches its predecessor.
        if (ReadTailAt(prefix.Position - 1) is { } before)
            _ = ReadUnchecked(before).First();
        throw LogErrors.OtherRow(Path, prefix.Position);
    }

    public void CheckAsStart()
    {
        var tail = ReadTail();
        if (WalRecovery.HasLostCommits(Path))
            throw new LogCorruptException($"{Path}-wal is damaged: rows after position {tail.Position} are lost");
        long confirmed = ReadState(static state => state.Number(4));
        if (tail.Position < confirmed)
            throw new LogCorruptException($"{Path}: the rows from position {tail.Position + 1} to {confirmed} are lost");
        // A trim never deletes the last row.
        if (ReadLastTrimmed().Position is > 0 and var trimmed && tail.Position <= trimmed)
            throw LogErrors.Missing(Path, trimmed + 1);
        _values.CheckFiles();
    }

    public IEnumerable<LogRow> Read(LogTail after, long through, CancellationToken cancellationToken)
    {
        CheckPrefix(after);
        through = Math.Min(through, ReadTail().Position);
        using var rows = ReadUnchecked(after).GetEnumerator();
        for (long position = after.Position; position < through && rows.MoveNext(); position++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            yield return rows.Current;
        }
    }

    public IEnumerable<LogRow> ReadUnchecked(LogTail after)
    {
        while (true)
        {
            // A running silo can recycle a value file during a read. The next transaction shows whether it has trimmed the row.
            var chunk = ReadChunk(after, out _);
            LogCorruptException? damage = null;
            if (chunk.Count == 0)
                chunk = ReadChunk(after, out damage);
            foreach (var row in chunk)
                yield return row;
            after = chunk.Count > 0 ? chunk[^1].AsTail() : throw damage!;
        }
    }

    public bool HasChanged() => ReadVersion() != _version || Segments.LogFile.Read(Path) is not null;

    public void Dispose() => _database.Dispose();

    // It changes with each commit of another connection.
    private string? ReadVersion() => _database.QueryText("PRAGMA data_version");

    private T ReadState<T>(Func<SqliteStatement, T> read)
    {
        using var state = _database.Prepare(
            "SELECT incarnation, forgotten_position, forgotten_zxid, forgotten_checksum, confirmed_position FROM state");
        return state.Step() ? read(state) : throw new LogCorruptException($"{Path}: the row of the table state is missing");
    }

    private LogTail? FindRow(string clause)
    {
        using var row = _database.Prepare($"SELECT position, last_zxid, checksum FROM log {clause}");
        return row.Step() ? new LogTail(row.Number(0), row.Number(1), row.Checksum(2)) : null;
    }

    // Returns the rows up to a limit, or up to the first one that is damaged or missing.
    private List<LogRow> ReadChunk(LogTail after, out LogCorruptException? damage)
    {
        var chunk = new List<LogRow>();
        damage = null;
        _database.Execute("BEGIN");
        try
        {
            LogErrors.CheckKept(Path, after, ReadLastTrimmed());
            _rows.Bind(1, after.Position);
            for (long bytes = 0; chunk.Count < ChunkRows && bytes < ChunkBytes; bytes += chunk[^1].Body.Length)
            {
                chunk.Add(ReadNext(after));
                after = chunk[^1].AsTail();
            }
        }
        catch (LogCorruptException failure) when (DiskDamage.IsCauseOf(failure))
        {
            damage = failure;
        }
        finally
        {
            _rows.Reset();
            _values.CloseFile();
            if (_database.IsInTransaction)
                _database.Execute("COMMIT");
        }
        return chunk;
    }

    private LogRow ReadNext(LogTail previous)
    {
        long position = previous.Position + 1;
        if (!_rows.Step() || _rows.Number(0) != position)
            throw LogErrors.Missing(Path, position);
        var row = new LogRow(position, _rows.Number(1), _rows.Number(2), _rows.Bytes(4).ToArray(), _rows.Checksum(3));
        if (!row.Body.IsEmpty)
            return previous.Precedes(row) ? row : throw LogErrors.Damaged(Path, position);

        var reference = _values.Find(position) ?? throw LogErrors.Damaged(Path, position);
        row = row with { Body = _values.TryRead(reference) };
        return !row.Body.IsEmpty && previous.Precedes(row) ? row : throw _values.Damaged(reference);
    }
}
