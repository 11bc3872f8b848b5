using System.Text;
using Coordination.Storage.Sqlite;

namespace Coordination.Storage.Values;

/// <summary>Writes the version of the log file, and the two tables that it has at <see cref="LogFile.ReferenceVersion"/>.</summary>
/// <remarks>References have a table of their own, so that a start finds them without reading the whole log.</remarks>
internal sealed class ValueTables
{
    private const string Definitions = """
        CREATE TABLE log_value (
          position INTEGER PRIMARY KEY,
          file TEXT NOT NULL,
          offset INTEGER NOT NULL,
          length INTEGER NOT NULL
        );
        CREATE TABLE value_state (
          id INTEGER PRIMARY KEY CHECK (id = 1),
          prefix TEXT NOT NULL,
          plain_version INTEGER NOT NULL,
          size_at_shortage INTEGER NOT NULL
        )
        """;

    private readonly SqliteDatabase _database;
    private SqliteStatement? _insert;
    private SqliteStatement? _setBody;
    private volatile bool _exist;

    public ValueTables(SqliteDatabase database)
    {
        _database = database;
        var stored = ReadState(database);
        _exist = stored is not null;
        State = stored ?? new ValueState(ValueFileNames.NewPrefix(), SqliteFormat.VersionOf(database), SizeAtShortage: 0);
    }

    public bool Exist => _exist;

    public ValueState State { get; private set; }

    public static bool AreIn(SqliteDatabase database) =>
        database.QueryText("SELECT name FROM sqlite_schema WHERE name IN ('log_value', 'value_state')") is not null;

    /// <returns>Null if the log has an earlier format.</returns>
    /// <exception cref="LogCorruptException">The state is missing or damaged.</exception>
    public static ValueState? ReadState(SqliteDatabase database)
    {
        if (SqliteFormat.VersionOf(database) < LogFile.ReferenceVersion && !AreIn(database))
            return null;
        using var find = database.Prepare("SELECT prefix, plain_version, size_at_shortage FROM value_state");
        var state = find.Step() ? new ValueState(Encoding.UTF8.GetString(find.Bytes(0)), find.Number(1), find.Number(2)) : null;
        return state is { PlainVersion: 1 or LogFile.DigestVersion } && ValueFileNames.IsValid($"{state.Prefix}1")
            ? state
            : throw new LogCorruptException($"{database.Path}: the row of the table value_state is missing or damaged");
    }

    public void AllowDigests()
    {
        if (Exist)
            _database.Execute($"UPDATE value_state SET plain_version = {LogFile.DigestVersion}");
        else
            LogFile.AllowDigests(_database);
        State = State with { PlainVersion = LogFile.DigestVersion };
    }

    /// <summary>Raises the version. It writes and flushes a commit even if the log has that version already.</summary>
    public void AllowReferences()
    {
        InTransaction(() =>
        {
            if (!Exist)
                _database.Execute($"{Definitions}; INSERT INTO value_state VALUES (1, '{State.Prefix}', {State.PlainVersion}, 0)");
            _database.Execute($"PRAGMA user_version = {LogFile.ReferenceVersion}");
        });
        _exist = true;
    }

    /// <summary>Lowers the version of a log without references.</summary>
    public void Drop()
    {
        InTransaction(() => _database.Execute(
            $"DROP TABLE log_value; DROP TABLE value_state; PRAGMA user_version = {State.PlainVersion}"));
        _exist = false;
    }

    /// <summary>Returns the statement that inserts a reference.</summary>
    public SqliteStatement BindInsert(ValueReference reference)
    {
        _insert ??= _database.Prepare("INSERT INTO log_value VALUES (?1, ?2, ?3, ?4)");
        _insert.Bind(1, reference.Position);
        _insert.BindText(2, Encoding.UTF8.GetBytes(reference.File));
        _insert.Bind(3, reference.Offset);
        _insert.Bind(4, reference.Length);
        return _insert;
    }

    /// <summary>Deletes references in the caller's transaction.</summary>
    public void Delete(long first, long last)
    {
        if (Exist)
            _database.Execute($"DELETE FROM log_value WHERE position BETWEEN {first} AND {last}");
    }

    /// <summary>Stores <see cref="ValueState.SizeAtShortage"/> for the next start, in the caller's transaction.</summary>
    public void RecordShortage(long size)
    {
        if (Exist)
            _database.Execute($"UPDATE value_state SET size_at_shortage = {size}");
    }

    /// <summary>Replaces the references of rows by their bodies, in one transaction.</summary>
    public void StoreBodies(IReadOnlyList<LogRow> rows) => InTransaction(() =>
    {
        _setBody ??= _database.Prepare("UPDATE log SET body = ?2 WHERE position = ?1");
        foreach (var row in rows)
        {
            _setBody.Bind(1, row.Position);
            _setBody.Bind(2, row.Body.Span);
            _setBody.Run();
            Delete(row.Position, row.Position);
        }
        _setBody.ClearBindings();
    });

    // After a failure, the caller rolls back or closes the file.
    private void InTransaction(Action write)
    {
        _database.Execute("BEGIN IMMEDIATE");
        write();
        _database.Execute("COMMIT");
    }
}

/// <summary>The row of the table <c>value_state</c>.</summary>
/// <param name="Prefix">The beginning of the names of this log's files.</param>
/// <param name="PlainVersion">The version that the log would have without references.</param>
/// <param name="SizeAtShortage">The size of the log's files before an early trim; 0 if the disk has room.</param>
internal sealed record ValueState(string Prefix, long PlainVersion, long SizeAtShortage);
