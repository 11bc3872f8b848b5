using System.Text;
using Coordination.Engine.Checkpoint;

namespace Coordination.Storage.Sqlite;

/// <summary>Reads the checkpoint over one connection. It is not thread-safe. In a file with format 1, it reads only the
/// state.</summary>
internal sealed class CheckpointReader : IDisposable
{
    // A thread that builds the tree cannot keep up with more.
    private const int MaxThreads = 4;
    // Enough for the pages of a range of znodes, which are read twice.
    private const int LoadCacheKilobytes = 2048;

    private readonly SqliteDatabase _database;
    private readonly SqliteStatement _state;
    private readonly bool _isFormat1;

    public CheckpointReader(SqliteDatabase database)
    {
        _database = database;
        _isFormat1 = SqliteFormat.VersionOf(database) == CheckpointMigration.Format.Version;
        string others = _isFormat1 ? "" : ", znodes, sessions, answers, counters, silo_batches, row_checksum";
        _state = database.Prepare(
            $"SELECT position, zxid, checksum, epoch, format_level, incarnation{others} FROM state");
    }

    public CheckpointStateRow ReadState()
    {
        try
        {
            if (!_state.Step())
                throw new LogCorruptException($"{_database.Path}: the row of the table state is missing");
            var state = new CheckpointState(
                _state.Number(0), _state.Number(1), _state.Checksum(2), (int)_state.Number(3), (int)_state.Number(4));
            if (_isFormat1)
                return new CheckpointStateRow(state, _state.Identity(5), default);
            var counts = new CheckpointCounts(
                _state.Number(6), _state.Number(7), _state.Number(8), _state.Number(9), _state.Number(10));
            var row = new CheckpointStateRow(state, _state.Identity(5), counts);
            return _state.Number(11) == CheckpointChecksums.OfState(row) ? row : throw _state.Damaged("state");
        }
        finally
        {
            _state.Reset();
        }
    }

    /// <summary>Reads all rows in one transaction: sessions first, since znodes refer to them. Up to
    /// <paramref name="cores"/> threads read the znodes.</summary>
    /// <exception cref="LogCorruptException">A row is damaged or missing.</exception>
    public CheckpointState Load(ICheckpointReceiver receiver, int cores, CancellationToken cancellationToken)
    {
        List<SqliteDatabase> others = [];
        _database.Execute($"PRAGMA cache_size = -{LoadCacheKilobytes}; BEGIN");
        try
        {
            var row = ReadState();
            var (state, _, expected) = row;
            receiver.Begin(state);
            LoadAllButZnodes(receiver, expected);
            long threads = Math.Min(Math.Min(cores, MaxThreads), expected.Znodes / ZnodeReadAhead.RangeRows);
            while (others.Count + 1 < threads && TryOpenAt(row) is { } other)
                others.Add(other);
            CheckCount("znode", ZnodeReadAhead.Load([_database, .. others], receiver, cancellationToken), expected.Znodes);
            return state;
        }
        finally
        {
            others.ForEach(static other => other.Dispose());
            if (_database.IsInTransaction)
                _database.Execute("COMMIT");
        }
    }

    /// <summary>Reads the sessions and counters in the caller's transaction.</summary>
    public void LoadAllButZnodes(ICheckpointReceiver receiver, CheckpointCounts expected)
    {
        var (sessions, answers) = LoadSessions(receiver);
        CheckCount("session", sessions, expected.Sessions);
        CheckCount("session_answers", answers, expected.Answers);
        CheckCount("counter", LoadCounters(receiver), expected.Counters);
    }

    public void Dispose() => _database.Dispose();

    // Begins a transaction on another connection. Returns null if the checkpoint has advanced, so that it has other rows.
    private SqliteDatabase? TryOpenAt(CheckpointStateRow row)
    {
        var other = SqliteDatabase.Open(_database.Path, SqliteAccess.Read, LoadCacheKilobytes);
        bool isSame = false;
        try
        {
            other.Execute("BEGIN");
            isSame = new CheckpointReader(other).ReadState() == row;
            return isSame ? other : null;
        }
        finally
        {
            if (!isSame)
                other.Dispose();
        }
    }

    private (long Sessions, long Answers) LoadSessions(ICheckpointReceiver receiver)
    {
        using var rows = _database.Prepare(
            """
            SELECT id, password, timeout_ms, attach_zxid, silo, answers, password_checksum, attachment_checksum, answers_checksum
            FROM session LEFT JOIN session_answers USING (id) ORDER BY id
            """);
        long count = 0, answered = 0;
        for (; rows.Step(); count++)
        {
            var session = new SessionRecord(
                rows.Number(0), rows.Bytes(1).ToArray(), (int)rows.Number(2), rows.Number(3), rows.Identity(4))
            {
                Answers = rows.Bytes(5).ToArray(),
            };
            bool isValid = rows.Number(6) == CheckpointChecksums.OfPassword(session.Id, session.Password.Span)
                && rows.Number(7) == CheckpointChecksums.OfAttachment(session);
            if (!rows.IsNull(5))
            {
                answered++;
                isValid &= rows.Number(8) == CheckpointChecksums.OfAnswers(session.Id, session.Answers.Span);
            }
            if (!isValid)
                throw rows.Damaged($"session 0x{session.Id:x}");
            receiver.Session(session);
        }
        return (count, answered);
    }

    private long LoadCounters(ICheckpointReceiver receiver)
    {
        using var rows = _database.Prepare("SELECT name, next, row_checksum FROM counter ORDER BY name");
        long count = 0;
        for (; rows.Step(); count++)
        {
            string name = Encoding.UTF8.GetString(rows.Bytes(0));
            if (rows.Number(2) != CheckpointChecksums.OfCounter(rows.Bytes(0), rows.Number(1)))
                throw rows.Damaged($"counter {name}");
            receiver.Counter(name, rows.Number(1));
        }
        return count;
    }

    public void CheckCount(string table, long rows, long expected)
    {
        if (rows != expected)
        {
            throw new LogCorruptException(
                $"{_database.Path}: the table {table} is damaged: it has {rows} rows and should have {expected}");
        }
    }
}
