using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>Finds the process whose exclusive lock keeps silos from the table of the log, such as a <c>VACUUM FULL</c>.</summary>
internal static class LogTableLock
{
    // A request that still waits blocks the silos too, because they queue behind it.
    private const string Query =
        """
        SELECT concat('process ', pid, CASE WHEN granted THEN ' holds' ELSE ' waits for' END, ' an exclusive lock on the table log')
        FROM pg_locks JOIN pg_database ON pg_database.oid = pg_locks.database
        WHERE datname = current_database() AND relation = 'log'::regclass AND mode = 'AccessExclusiveLock' AND pid IS NOT NULL
        ORDER BY granted DESC LIMIT 1
        """;

    /// <returns>Null if there is no such process, or the role may not see it.</returns>
    public static async Task<string?> DescribeAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        try
        {
            await using var command = new NpgsqlCommand(Query, connection);
            return await command.ExecuteScalarAsync(cancellationToken) as string;
        }
        catch (PostgresException failure) when (failure.SqlState == PostgresErrorCodes.InsufficientPrivilege)
        {
            return null;
        }
    }
}
