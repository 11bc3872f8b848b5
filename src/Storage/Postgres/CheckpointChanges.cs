using System.Text;
using Coordination.Engine.Checkpoint;
using Coordination.Engine.Log;
using Npgsql;
using NpgsqlTypes;
using Columns = Coordination.Storage.Postgres.ZnodeStatement.Columns;

namespace Coordination.Storage.Postgres;

/// <summary>Changes the checkpoint's rows in a transaction of the caller, with one statement for all changes of a kind.</summary>
internal static class CheckpointChanges
{
    // Limits the parameters of a statement to some megabytes.
    private const int MaxRows = 1024;

    /// <exception cref="LogCorruptException">The row of a changed znode is missing.</exception>
    public static async Task WriteAsync(
        NpgsqlConnection connection, IReadOnlyCollection<ZnodeChange> changes, int formatLevel,
        CancellationToken cancellationToken)
    {
        bool hasLongTable = formatLevel >= LogFormat.UnindexableKeysLevel;
        foreach (var part in changes.ToLookup(change => ZnodeTable.Of(change.Path.Span, hasLongTable)).OrderBy(part => part.Key.Name))
            await WriteAsync(connection, part.Key, part, cancellationToken);
    }

    private static async Task WriteAsync(
        NpgsqlConnection connection, ZnodeTable table, IEnumerable<ZnodeChange> changes, CancellationToken cancellationToken)
    {
        // All silos lock the rows in the same order, so that they cannot deadlock.
        foreach (var group in changes.GroupBy(ColumnsOf).OrderBy(group => group.Key))
        {
            foreach (var piece in group.OrderBy(change => change.Path, PathOrder.Instance).Chunk(MaxRows))
                await WriteAsync(connection, table, group.Key, piece, cancellationToken);
        }
    }

    /// <summary>Writes sessions, their stored responses and counters.</summary>
    /// <exception cref="LogCorruptException">The row of a changed session is missing.</exception>
    public static async Task WriteOthersAsync(
        NpgsqlConnection connection, CheckpointDelta delta, CancellationToken cancellationToken)
    {
        if (delta.Sessions.Count + delta.Answers.Count + delta.Counters.Count == 0)
            return;
        await using var batch = new NpgsqlBatch(connection);
        List<long> closed = [];
        foreach (var (id, session) in delta.Sessions)
        {
            if (session is null)
                closed.Add(id);
            else
                batch.BatchCommands.Add(CommandFor(id, session));
        }
        if (closed.Count > 0)
        {
            batch.BatchCommands.Add(DeleteAll("session", closed));
            batch.BatchCommands.Add(DeleteAll("session_answers", closed));
        }
        foreach (var (id, answers) in delta.Answers)
            batch.BatchCommands.Add(CommandFor(id, answers));
        foreach (var (name, next) in delta.Counters)
            batch.BatchCommands.Add(CommandFor(name, next, delta.Target.FormatLevel));
        await batch.ExecuteNonQueryAsync(cancellationToken);
        foreach (var command in batch.BatchCommands)
        {
            if (command.RecordsAffected == 0 && command.CommandText.StartsWith("UPDATE session", StringComparison.Ordinal))
                throw new LogCorruptException($"the session 0x{command.Parameters[0].Value:x} cannot be updated: its row is missing");
        }
    }

    private static Columns ColumnsOf(ZnodeChange change) => change.Kind switch
    {
        ZnodeChangeKind.Add or ZnodeChangeKind.Put => Columns.All,
        ZnodeChangeKind.Delete => Columns.None,
        _ => (change.DataSet ? Columns.Data : 0) | (change.AclSet ? Columns.Acl : 0)
            | (change.PzxidSet ? Columns.Pzxid : 0) | (change.CreatedChildrenSet ? Columns.CreatedChildren : 0)
            | Columns.Patch,
    };

    private static async Task WriteAsync(
        NpgsqlConnection connection, ZnodeTable table, Columns columns, ZnodeChange[] changes,
        CancellationToken cancellationToken)
    {
        if (columns == Columns.Patch)
            return;
        var statement = new ZnodeStatement(table, changes);
        string text = columns switch
        {
            Columns.None => statement.Delete(),
            Columns.All => statement.Put(),
            _ => statement.Patch(columns),
        };
        await using var command = new NpgsqlCommand(text, connection);
        foreach (var parameter in statement.Parameters)
            command.Parameters.Add(parameter);
        int written = await command.ExecuteNonQueryAsync(cancellationToken);
        if (columns.HasFlag(Columns.Patch) && written != changes.Length)
            throw new LogCorruptException($"{changes.Length - written} znodes cannot be updated: their rows are missing");
    }

    private static NpgsqlBatchCommand DeleteAll(string table, List<long> ids) =>
        Command($"DELETE FROM {table} WHERE id = ANY($1)", new NpgsqlParameter<long[]> { TypedValue = [.. ids] });

    private static NpgsqlBatchCommand CommandFor(long id, SessionRecord session)
    {
        NpgsqlParameter[] parameters =
        [
            PostgresValues.Number(id),
            new NpgsqlParameter<int> { TypedValue = session.TimeoutMilliseconds },
            PostgresValues.Number(session.AttachZxid),
            new NpgsqlParameter<Guid> { TypedValue = session.Silo },
        ];
        // The change of a session that was only attached again has no password, and the row keeps its own.
        if (session.Password.IsEmpty)
        {
            return Command("UPDATE session SET timeout_ms = $2, attach_zxid = $3, silo = $4 WHERE id = $1", parameters);
        }
        return Command(
            """
            INSERT INTO session (id, timeout_ms, attach_zxid, silo, password) VALUES ($1, $2, $3, $4, $5)
            ON CONFLICT (id) DO UPDATE SET timeout_ms = excluded.timeout_ms, attach_zxid = excluded.attach_zxid,
              silo = excluded.silo, password = excluded.password
            """,
            [.. parameters, new NpgsqlParameter { Value = session.Password.ToArray(), NpgsqlDbType = NpgsqlDbType.Bytea }]);
    }

    private static NpgsqlBatchCommand CommandFor(long session, byte[]? answers) => answers is null
        ? Command("DELETE FROM session_answers WHERE id = $1", PostgresValues.Number(session))
        : Command(
            "INSERT INTO session_answers VALUES ($1, $2) ON CONFLICT (id) DO UPDATE SET answers = excluded.answers",
            PostgresValues.Number(session),
            new NpgsqlParameter { Value = answers, NpgsqlDbType = NpgsqlDbType.Bytea });

    private static NpgsqlBatchCommand CommandFor(string counter, long next, int formatLevel)
    {
        bool isBinary = formatLevel >= LogFormat.UnindexableKeysLevel && UnindexableKeys.Contains(counter);
        return Command(
            $"INSERT INTO {(isBinary ? "binary_counter" : "counter")} VALUES ($1, $2) "
            + "ON CONFLICT (name) DO UPDATE SET next = excluded.next",
            isBinary
                ? new NpgsqlParameter<byte[]> { TypedValue = Encoding.UTF8.GetBytes(counter) }
                : new NpgsqlParameter<string> { TypedValue = counter },
            PostgresValues.Number(next));
    }

    private static NpgsqlBatchCommand Command(string text, params NpgsqlParameter[] parameters)
    {
        var command = new NpgsqlBatchCommand(text);
        foreach (var parameter in parameters)
            command.Parameters.Add(parameter);
        return command;
    }

    private sealed class PathOrder : IComparer<ReadOnlyMemory<byte>>
    {
        public static PathOrder Instance { get; } = new();

        public int Compare(ReadOnlyMemory<byte> one, ReadOnlyMemory<byte> other) => one.Span.SequenceCompareTo(other.Span);
    }
}
