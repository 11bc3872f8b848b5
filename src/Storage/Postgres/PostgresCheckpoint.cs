using System.Text;
using Coordination.Engine.Checkpoint;
using Coordination.Engine.Log;
using Npgsql;
using System.Data;

namespace Coordination.Storage.Postgres;

/// <summary>The checkpoint in a PostgreSQL database. Any silo of the cluster can update it.</summary>
/// <remarks>An update does not wait for the disk until <see cref="FlushAsync"/>.</remarks>
internal sealed class PostgresCheckpoint(PostgresConnections connections) : ICheckpoint
{
    private static readonly TimeSpan _maxLoadWait = TimeSpan.FromMinutes(10);

    // A load keeps its connection for as long as a backup takes. The pool's other one stays free for updates and for the log.
    private readonly SemaphoreSlim _loading = new(1);

    public ValueTask<CheckpointState> ReadStateAsync(CancellationToken cancellationToken) => connections.Pool.RunAsync(
        "cannot read the state of the checkpoint",
        connection => ReadStateAsync(connection, cancellationToken),
        cancellationToken);

    public async ValueTask<CheckpointState> LoadAsync(ICheckpointReceiver receiver, CancellationToken cancellationToken)
    {
        if (!await _loading.WaitAsync(_maxLoadWait, cancellationToken))
            throw new LogUnavailableException($"another backup has read the checkpoint for {_maxLoadWait.TotalMinutes:0} minutes");
        try
        {
            await using var connection = await connections.Pool.OpenConnectionAsync(cancellationToken);
            await using var transaction = await connection.BeginTransactionAsync(
                IsolationLevel.RepeatableRead, cancellationToken);
            await PrepareLoadAsync(connection, cancellationToken);
            var state = await ReadStateAsync(connection, cancellationToken);
            receiver.Begin(state);
            await LoadSessionsAsync(connection, receiver, cancellationToken);
            await LoadCountersAsync(connection, receiver, cancellationToken);
            await ExpectSystemZnodesAsync(connection, cancellationToken);
            foreach (var table in ZnodeTable.All)
                await LoadZnodesAsync(connection, table, receiver, cancellationToken);
            return state;
        }
        catch (Exception failure) when (PostgresFailures.IsUnavailable(failure))
        {
            throw PostgresFailures.Of(failure, "cannot load the checkpoint");
        }
        finally
        {
            _loading.Release();
        }
    }

    public ValueTask<bool> AdvanceAsync(CheckpointDelta delta, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        // A retry is safe even if the first attempt was committed: the checkpoint is then no longer at the delta's base.
        return connections.Pool.RunAsync(
            "cannot update the checkpoint",
            async connection =>
            {
                await using var transaction = await connection.BeginTransactionAsync(CancellationToken.None);
                if (!await TryMoveAsync(connection, delta))
                    return false;
                if (delta.Base.FormatLevel < LogFormat.UnindexableKeysLevel
                    && delta.Target.FormatLevel >= LogFormat.UnindexableKeysLevel)
                {
                    await MoveLongRowsAsync(connection);
                }
                await WriteAsync(connection, delta);
                await transaction.CommitAsync(CancellationToken.None);
                return true;
            },
            CancellationToken.None);
    }

    public ValueTask<CheckpointState> FlushAsync(CancellationToken cancellationToken) => connections.Pool.RunAsync(
        "cannot flush the checkpoint",
        async connection =>
        {
            var state = await ReadStateAsync(connection, cancellationToken);
            // The flush of this commit includes all earlier commits in the WAL.
            await using var command = new NpgsqlCommand(
                $"UPDATE checkpoint_state SET flushes = flushes + 1 WHERE {DurableCommit.Condition}", connection);
            await command.ExecuteNonQueryAsync(cancellationToken);
            return state;
        },
        cancellationToken);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    // A load reads whole tables, and its receiver can be slow: that of a backup waits for its client.
    // A table that is rewritten after a snapshot was taken looks empty in that snapshot. None of these statements takes one, so the
    // locks precede it.
    private static async Task PrepareLoadAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        await using var batch = new NpgsqlBatch(connection)
        {
            BatchCommands =
            {
                new NpgsqlBatchCommand("SET LOCAL enable_seqscan = on"),
                new NpgsqlBatchCommand("SET LOCAL tcp_user_timeout = 0"),
                new NpgsqlBatchCommand("SET LOCAL idle_in_transaction_session_timeout = 0"),
                new NpgsqlBatchCommand(
                    $"""
                    LOCK TABLE checkpoint_state, session, session_answers, counter, binary_counter,
                      {string.Join(", ", ZnodeTable.All.Select(static table => table.Name))} IN ACCESS SHARE MODE
                    """),
            },
        };
        await batch.ExecuteNonQueryAsync(cancellationToken);
    }

    // No client can delete them, so a table without them has lost rows.
    private static async Task ExpectSystemZnodesAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand("SELECT count(*) FROM znode WHERE path IN ('/', '/zookeeper')", connection);
        if (await command.ExecuteScalarAsync(cancellationToken) is not 2L)
            throw new LogCorruptException("the table znode has lost rows: it lacks the znode / or /zookeeper");
    }

    private static async ValueTask<CheckpointState> ReadStateAsync(
        NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand(
            "SELECT position, zxid, checksum, epoch, format_level FROM checkpoint_state", connection);
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        return await reader.ReadAsync(cancellationToken)
            ? new CheckpointState(
                reader.GetInt64(0), reader.GetInt64(1), PostgresValues.ReadChecksum(reader, 2), reader.GetInt32(3),
                reader.GetInt32(4))
            : throw new LogCorruptException("the row of the table checkpoint_state is missing");
    }

    // The database may have been restored since the delta was created. So the log must contain the last row of the delta, and also
    // the row up to which the replica had applied the log when it provided the stored responses.
    private static async Task<bool> TryMoveAsync(NpgsqlConnection connection, CheckpointDelta delta)
    {
        const string text =
            """
            UPDATE checkpoint_state SET position = $1, zxid = $2, checksum = $3, epoch = $4, format_level = $5, advanced = now()
            WHERE position = $6 AND zxid = $7 AND checksum = $8 AND format_level = $11
              AND EXISTS (SELECT FROM log WHERE log.position = $1 AND log.checksum = $3)
              AND EXISTS (SELECT FROM log WHERE log.position = $9 AND log.checksum = $10)
            """;
        await using (var asynchronous = new NpgsqlCommand("SET LOCAL synchronous_commit = off", connection))
            await asynchronous.ExecuteNonQueryAsync();
        await using var command = new NpgsqlCommand(text, connection);
        PostgresValues.Add(command.Parameters, delta.Target);
        command.Parameters.Add(PostgresValues.Number(delta.Base.Position));
        command.Parameters.Add(PostgresValues.Number(delta.Base.Zxid));
        command.Parameters.Add(PostgresValues.Checksum(delta.Base.Checksum));
        var applied = delta.Applied ?? new AppliedRow(delta.Target.Position, delta.Target.Checksum);
        command.Parameters.Add(PostgresValues.Number(applied.Position));
        command.Parameters.Add(PostgresValues.Checksum(applied.Checksum));
        command.Parameters.Add(new NpgsqlParameter<int> { TypedValue = delta.Base.FormatLevel });
        return await command.ExecuteNonQueryAsync() == 1;
    }

    // Without a timeout, since it reads the whole table.
    private static async Task MoveLongRowsAsync(NpgsqlConnection connection)
    {
        await using var command = new NpgsqlCommand(ZnodeTable.MoveLongRows, connection) { CommandTimeout = 0 };
        await command.ExecuteNonQueryAsync();
    }

    private static async Task WriteAsync(NpgsqlConnection connection, CheckpointDelta delta)
    {
        try
        {
            await CheckpointChanges.WriteAsync(connection, delta.Znodes, delta.Target.FormatLevel, CancellationToken.None);
            await CheckpointChanges.WriteOthersAsync(connection, delta, CancellationToken.None);
        }
        catch (PostgresException failure)
            when (delta.Target.FormatLevel < LogFormat.UnindexableKeysLevel && IsUnindexable(failure.SqlState))
        {
            throw new LogUnavailableException(
                "cannot update the checkpoint: PostgreSQL cannot index a path, or a counter's name "
                + $"({PostgresFailures.TextOf(failure)}). It continues when all silos of the cluster support, and allow, the "
                + $"format level {LogFormat.UnindexableKeysLevel}",
                failure);
        }
    }

    private static bool IsUnindexable(string state) =>
        state is PostgresErrorCodes.ProgramLimitExceeded or PostgresErrorCodes.CharacterNotInRepertoire;

    private static async Task LoadSessionsAsync(
        NpgsqlConnection connection, ICheckpointReceiver receiver, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand(
            """
            SELECT id, password, timeout_ms, attach_zxid, silo, answers
            FROM session LEFT JOIN session_answers USING (id) ORDER BY id
            """,
            connection);
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        while (await reader.ReadAsync(cancellationToken))
        {
            receiver.Session(new SessionRecord(
                reader.GetInt64(0), reader.GetFieldValue<byte[]>(1), reader.GetInt32(2), reader.GetInt64(3),
                reader.GetGuid(4))
            {
                Answers = reader.IsDBNull(5) ? default : reader.GetFieldValue<byte[]>(5),
            });
        }
    }

    private static async Task LoadCountersAsync(
        NpgsqlConnection connection, ICheckpointReceiver receiver, CancellationToken cancellationToken)
    {
        await using (var command = new NpgsqlCommand("SELECT name, next FROM counter ORDER BY name", connection))
        await using (var reader = await command.ExecuteReaderAsync(cancellationToken))
        {
            while (await reader.ReadAsync(cancellationToken))
                receiver.Counter(reader.GetString(0), reader.GetInt64(1));
        }
        await using (var command = new NpgsqlCommand("SELECT name, next FROM binary_counter ORDER BY name", connection))
        await using (var reader = await command.ExecuteReaderAsync(cancellationToken))
        {
            while (await reader.ReadAsync(cancellationToken))
                receiver.Counter(Encoding.UTF8.GetString(reader.GetFieldValue<byte[]>(0)), reader.GetInt64(1));
        }
    }

    private static async Task LoadZnodesAsync(
        NpgsqlConnection connection, ZnodeTable table, ICheckpointReceiver receiver, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand(
            $"""
            SELECT path, data, acl, czxid, mzxid, pzxid, ctime, mtime, version, aversion, created_children, ephemeral_owner
            FROM {table.Name} ORDER BY path
            """,
            connection)
        {
            CommandTimeout = 0,
        };
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        while (await reader.ReadAsync(cancellationToken))
            Receive(reader, receiver);
    }

    private static void Receive(NpgsqlDataReader reader, ICheckpointReceiver receiver)
    {
        bool hasData = !reader.IsDBNull(1);
        receiver.Znode(new ZnodeRecord
        {
            Path = Encoding.UTF8.GetBytes(reader.GetString(0)),
            Data = hasData ? reader.GetFieldValue<byte[]>(1) : default,
            HasData = hasData,
            Acl = reader.GetFieldValue<byte[]>(2),
            Czxid = reader.GetInt64(3),
            Mzxid = reader.GetInt64(4),
            Pzxid = reader.GetInt64(5),
            Ctime = reader.GetInt64(6),
            Mtime = reader.GetInt64(7),
            Version = reader.GetInt32(8),
            Aversion = reader.GetInt32(9),
            CreatedChildren = reader.GetInt32(10),
            EphemeralOwner = reader.GetInt64(11),
        });
    }
}
