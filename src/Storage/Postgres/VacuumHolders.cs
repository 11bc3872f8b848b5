using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>Something that still needs an old transaction.</summary>
/// <param name="Name">Its description, for the operator.</param>
/// <param name="Age">The number of transactions since that one.</param>
internal sealed record VacuumHolder(string Name, int Age);

/// <summary>What keeps vacuum from freeing deleted rows, as far as the silo's role may see it.</summary>
/// <param name="Oldest">The oldest transaction, snapshot, standby or slot; null if there is none.</param>
/// <param name="IsIncomplete">Whether the role may not read one of their lists.</param>
/// <param name="OldestDatabase">The database of the server that is nearest to a wraparound; null if that is unknown.</param>
internal readonly record struct VacuumHolders(VacuumHolder? Oldest, bool IsIncomplete, VacuumHolder? OldestDatabase)
{
    private const string Prepared =
        "SELECT 'the prepared transaction ' || quote_literal(gid), age(transaction) FROM pg_prepared_xacts";

    // A snapshot counts in its own database, and a standby's feedback has none. A transaction that has written counts everywhere:
    // each later snapshot is as old, so it comes before those. Vacuum ignores the snapshots of other vacuums. Without
    // pg_read_all_stats, the times of another role's session are null. Its statement is never shown.
    private const string Sessions =
        """
        SELECT concat(
            CASE WHEN datname IS NULL THEN 'the hot_standby_feedback' ELSE 'a transaction' END, ' of process ', pid, ' (',
            concat_ws(', ', 'application ' || nullif(application_name, ''), 'role ' || usename, 'database ' || datname,
              'begun at ' || to_char(xact_start AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS "UTC"')), ')'),
          greatest(age(backend_xid), CASE WHEN coalesce(datname = current_database(), true) THEN age(backend_xmin) END)
        FROM pg_stat_activity WHERE pid <> pg_backend_pid() AND pid NOT IN (SELECT pid FROM pg_stat_progress_vacuum)
        ORDER BY 2 DESC NULLS LAST, age(backend_xid) DESC NULLS LAST
        """;

    private const string Slots = "SELECT 'the replication slot ' || slot_name, age(xmin) FROM pg_replication_slots";
    private const string Databases = "SELECT datname::text, greatest(age(datfrozenxid), mxid_age(datminmxid)) FROM pg_database";
    private const string OldestFirst = " ORDER BY 2 DESC NULLS LAST";

    public static async Task<VacuumHolders> ReadAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        // All ages in one transaction count from the same id, so they can be compared.
        await using var transaction = await connection.BeginTransactionAsync(cancellationToken);
        await transaction.SaveAsync(nameof(VacuumHolders), cancellationToken);
        (VacuumHolder? Oldest, bool IsDenied)[] lists =
        [
            await ReadFirstAsync(Prepared + OldestFirst), await ReadFirstAsync(Sessions), await ReadFirstAsync(Slots + OldestFirst),
        ];
        var (database, _) = await ReadFirstAsync(Databases + OldestFirst);
        await transaction.CommitAsync(cancellationToken);
        var oldest = lists.Select(static list => list.Oldest).OfType<VacuumHolder>().MaxBy(static holder => holder.Age);
        return new VacuumHolders(oldest, lists.Any(static list => list.IsDenied), database);

        // Each role may read these lists by default, but an administrator can revoke that.
        async Task<(VacuumHolder? Oldest, bool IsDenied)> ReadFirstAsync(string query)
        {
            try
            {
                await using var command = new NpgsqlCommand($"{query} LIMIT 1", connection);
                await using var reader = await command.ExecuteReaderAsync(cancellationToken);
                bool hasRow = await reader.ReadAsync(cancellationToken);
                return (hasRow && !reader.IsDBNull(1) ? new VacuumHolder(reader.GetString(0), reader.GetInt32(1)) : null, false);
            }
            catch (PostgresException failure) when (failure.SqlState == PostgresErrorCodes.InsufficientPrivilege)
            {
                await transaction.RollbackAsync(nameof(VacuumHolders), cancellationToken);
                return (null, true);
            }
        }
    }
}
