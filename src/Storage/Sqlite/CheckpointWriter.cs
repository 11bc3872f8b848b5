using System.Buffers;
using System.Text;
using Coordination.Engine.Checkpoint;

namespace Coordination.Storage.Sqlite;

/// <summary>Changes the checkpoint's rows in a transaction of the caller.</summary>
internal sealed class CheckpointWriter
{
    private const int RowsBetweenPauses = 512;

    private readonly SqliteDatabase _database;
    private readonly ZnodeRowWriter _znodes;
    private readonly ParkedData _parked;
    private readonly SqliteStatement _addSession;
    private readonly SqliteStatement _patchSession;
    private readonly SqliteStatement _deleteSession;
    private readonly SqliteStatement _addAnswers;
    private readonly SqliteStatement _deleteAnswers;
    private readonly SqliteStatement _addCounter;
    private readonly SqliteStatement _deleteCounter;
    private readonly SqliteStatement _moveState;
    private Guid _incarnation;
    private CheckpointCounts _counts;

    public CheckpointWriter(SqliteDatabase database)
    {
        _database = database;
        _znodes = new ZnodeRowWriter(database);
        _parked = new ParkedData(database);
        _addSession = database.Prepare(
            """
            INSERT INTO session (id, timeout_ms, attach_zxid, silo, attachment_checksum, password, password_checksum)
            VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)
            """);
        _patchSession = database.Prepare(
            "UPDATE session SET timeout_ms = ?2, attach_zxid = ?3, silo = ?4, attachment_checksum = ?5 WHERE id = ?1");
        _deleteSession = database.Prepare("DELETE FROM session WHERE id = ?1");
        _addAnswers = database.Prepare("INSERT INTO session_answers (id, answers, answers_checksum) VALUES (?1, ?2, ?3)");
        _deleteAnswers = database.Prepare("DELETE FROM session_answers WHERE id = ?1");
        _addCounter = database.Prepare("INSERT INTO counter (name, next, row_checksum) VALUES (?1, ?2, ?3)");
        _deleteCounter = database.Prepare("DELETE FROM counter WHERE name = ?1");
        _moveState = database.Prepare(
            """
            UPDATE state SET position = ?1, zxid = ?2, checksum = ?3, epoch = ?4, format_level = ?5, incarnation = ?6,
              znodes = ?7, sessions = ?8, answers = ?9, counters = ?10, silo_batches = ?11, row_checksum = ?12
            """);
    }

    /// <summary>Creates a writer for empty tables. The caller must call <see cref="Move"/> in the same transaction.</summary>
    public static CheckpointWriter ForNewTables(SqliteDatabase database, Guid incarnation)
    {
        database.Execute("INSERT INTO state VALUES (1, x'', 0, 0, x'', 0, 0, 0, 0, 0, 0, 0, 0, 0)");
        return new CheckpointWriter(database) { _incarnation = incarnation };
    }

    /// <summary>Starts a transaction's changes.</summary>
    /// <param name="row">The row of the table <c>state</c>, read in this transaction.</param>
    public void Begin(in CheckpointStateRow row)
    {
        _incarnation = row.Incarnation;
        _counts = row.Counts;
        // Discard the count of a transaction that was rolled back.
        _znodes.TakeRowChange();
    }

    /// <summary>Writes the new state and the row counts. This must be the last change of the transaction.</summary>
    public void Move(in CheckpointState target)
    {
        _counts.Znodes += _znodes.TakeRowChange();
        var row = new CheckpointStateRow(target, _incarnation, _counts);
        _moveState.Bind(1, target.Position);
        _moveState.Bind(2, target.Zxid);
        _moveState.Bind(3, target.Checksum);
        _moveState.Bind(4, target.Epoch);
        _moveState.Bind(5, target.FormatLevel);
        _moveState.Bind(6, _incarnation);
        _moveState.Bind(7, _counts.Znodes);
        _moveState.Bind(8, _counts.Sessions);
        _moveState.Bind(9, _counts.Answers);
        _moveState.Bind(10, _counts.Counters);
        _moveState.Bind(11, _counts.SiloBatches);
        _moveState.Bind(12, CheckpointChecksums.OfState(row));
        if (_moveState.RunAndCount() != 1)
            throw new LogCorruptException($"{_database.Path}: the row of the table state is missing");
    }

    public void Write(params ReadOnlySpan<ZnodeChange> changes) => _znodes.Write(changes);

    /// <summary>Writes the changes of a delta.</summary>
    /// <param name="changes">At most one for each path.</param>
    /// <param name="pause">Called after every few hundred changes.</param>
    public void WriteAll(IReadOnlyCollection<ZnodeChange> changes, Action? pause = null)
    {
        // Pooled, since the allocation of large arrays causes full garbage collections.
        var pooled = ArrayPool<ZnodeChange>.Shared.Rent(changes.Count);
        try
        {
            int count = 0;
            foreach (var change in changes)
                pooled[count++] = change;
            // In the order of the primary key, each page changes once.
            var sorted = pooled.AsSpan(0, count);
            sorted.Sort(static (one, other) => one.Path.Span.SequenceCompareTo(other.Path.Span));
            _parked.WriteAround(sorted, part =>
            {
                for (int i = 0; i < part.Length; i += RowsBetweenPauses)
                {
                    if (i > 0)
                        pause?.Invoke();
                    _znodes.Write(part.Slice(i, Math.Min(RowsBetweenPauses, part.Length - i)));
                }
            });
        }
        finally
        {
            ArrayPool<ZnodeChange>.Shared.Return(pooled, clearArray: true);
        }
    }

    public void Write(long id, SessionRecord? session)
    {
        // The change of a session that was only attached again has no password, and the row keeps its own.
        if (session is { Password.IsEmpty: true })
        {
            BindAttachment(_patchSession, session);
            if (_patchSession.RunAndCount() != 1)
                throw new LogCorruptException($"{_database.Path}: the session 0x{id:x} cannot be updated: its row is missing");
            return;
        }
        _deleteSession.Bind(1, id);
        _counts.Sessions -= _deleteSession.RunAndCount();
        if (session is null)
        {
            WriteAnswers(id, null);
            return;
        }
        BindAttachment(_addSession, session);
        _addSession.Bind(6, session.Password.Span);
        _addSession.Bind(7, CheckpointChecksums.OfPassword(id, session.Password.Span));
        _counts.Sessions += _addSession.RunAndCount();
    }

    public void WriteAnswers(long session, byte[]? answers)
    {
        _deleteAnswers.Bind(1, session);
        _counts.Answers -= _deleteAnswers.RunAndCount();
        if (answers is null)
            return;
        _addAnswers.Bind(1, session);
        _addAnswers.Bind(2, answers);
        _addAnswers.Bind(3, CheckpointChecksums.OfAnswers(session, answers));
        _counts.Answers += _addAnswers.RunAndCount();
    }

    public void WriteCounter(string name, long next)
    {
        byte[] key = Encoding.UTF8.GetBytes(name);
        _deleteCounter.BindText(1, key);
        _counts.Counters -= _deleteCounter.RunAndCount();
        _addCounter.BindText(1, key);
        _addCounter.Bind(2, next);
        _addCounter.Bind(3, CheckpointChecksums.OfCounter(key, next));
        _counts.Counters += _addCounter.RunAndCount();
    }

    private static void BindAttachment(SqliteStatement statement, SessionRecord session)
    {
        statement.Bind(1, session.Id);
        statement.Bind(2, session.TimeoutMilliseconds);
        statement.Bind(3, session.AttachZxid);
        statement.Bind(4, session.Silo);
        statement.Bind(5, CheckpointChecksums.OfAttachment(session));
    }
}
