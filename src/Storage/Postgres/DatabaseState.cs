using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>What an administrator or another application can change in the database while silos run.</summary>
internal sealed record DatabaseState
{
    private const string Query =
        $"""
        SELECT {DatabaseCheck.LossySettings},
          concat_ws(', ', 'track_activities=' || nullif(current_setting('track_activities'), 'on'),
            'zero_damaged_pages=' || nullif(current_setting('zero_damaged_pages'), 'off'),
            'ignore_checksum_failure=' || nullif(current_setting('ignore_checksum_failure'), 'off'),
            (SELECT string_agg('the unlogged table ' || relname, ', ' ORDER BY relname) FROM pg_class
              WHERE relnamespace = log.relnamespace AND relpersistence = 'u' AND relname = ANY($1::name[]))),
          concat_ws(', ', 'autovacuum=' || nullif(current_setting('autovacuum'), 'on'),
            'track_counts=' || nullif(current_setting('track_counts'), 'on'),
            (SELECT 'autovacuum_enabled=off for the table log' FROM pg_options_to_table(log.reloptions)
              WHERE CASE WHEN option_name = 'autovacuum_enabled' THEN NOT option_value::boolean END)),
          current_setting('transaction_read_only')::boolean, pg_total_relation_size(log.oid),
          txid_snapshot_xmax(txid_current_snapshot()), pg_stat_get_dead_tuples(log.oid) > pg_stat_get_live_tuples(log.oid)
        FROM pg_class AS log WHERE log.oid = 'log'::regclass
        """;

    // The senders of logical replication are connected to a database.
    private const string StandbyQuery =
        """
        SELECT count(*) FROM pg_stat_replication AS sender JOIN pg_stat_activity AS activity USING (pid)
        WHERE activity.datid IS NULL
          AND sender.application_name NOT IN ('pg_basebackup', 'pg_receivewal', 'barman_receive_wal', 'barman_streaming_backup')
          AND current_setting('synchronous_standby_names') = ''
        """;

    private static readonly string[] _durableTables =
        [.. SchemaPreparation.FirstTables, .. PostgresSchemaSteps.Additions.Select(static part => part.Table)];

    /// <summary>The settings that prevent a start without <c>--database-assume-durable</c>; empty if there are none.</summary>
    public string LossySettings { get; init; } = "";

    /// <summary>Other settings that break a guarantee; empty if there are none.</summary>
    public string UnsafeSettings { get; init; } = "";

    /// <summary>The settings that keep autovacuum from the log; empty if there are none.</summary>
    public string VacuumSettings { get; init; } = "";

    public bool IsReadOnly { get; init; }

    /// <summary>The size of the table, with the rows that vacuum has not freed.</summary>
    public long LogBytes { get; init; }

    /// <summary>About the id of the server's next transaction. It has 64 bits, so it does not wrap.</summary>
    public long NextTransaction { get; init; }

    /// <summary>Whether most rows in the table of the log are deleted, and wait for vacuum.</summary>
    public bool IsLogMostlyDead { get; init; }

    /// <summary>The number of connected standbys if none of them is synchronous, and otherwise 0.</summary>
    public long OnlyAsynchronousStandbys { get; init; }

    public VacuumHolders Holders { get; init; }

    public static async ValueTask<DatabaseState> ReadAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        try
        {
            return await QueryAsync(connection, cancellationToken);
        }
        catch (PostgresException failure) when (failure.SqlState == PostgresErrorCodes.LockNotAvailable)
        {
            if (await LogTableLock.DescribeAsync(connection, cancellationToken) is { } cause)
                throw new LogUnavailableException($"in PostgreSQL, {cause}, which blocks all silos", failure);
            throw;
        }
    }

    private static async ValueTask<DatabaseState> QueryAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        var holders = await VacuumHolders.ReadAsync(connection, cancellationToken);
        long standbys = await CountStandbysAsync(connection, cancellationToken);
        await using var command = new NpgsqlCommand(Query, connection);
        command.Parameters.Add(new NpgsqlParameter<string[]> { TypedValue = _durableTables });
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        await reader.ReadAsync(cancellationToken);
        return new DatabaseState
        {
            LossySettings = reader.GetString(0),
            UnsafeSettings = reader.GetString(1),
            VacuumSettings = reader.GetString(2),
            IsReadOnly = reader.GetBoolean(3),
            LogBytes = reader.GetInt64(4),
            NextTransaction = reader.GetInt64(5),
            IsLogMostlyDead = reader.GetBoolean(6),
            OnlyAsynchronousStandbys = standbys,
            Holders = holders,
        };
    }

    private static async ValueTask<long> CountStandbysAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        try
        {
            await using var command = new NpgsqlCommand(StandbyQuery, connection);
            return (long)(await command.ExecuteScalarAsync(cancellationToken))!;
        }
        catch (PostgresException failure) when (failure.SqlState == PostgresErrorCodes.InsufficientPrivilege)
        {
            // Each role may read these lists by default, but an administrator can revoke that.
            return 0;
        }
    }
}
