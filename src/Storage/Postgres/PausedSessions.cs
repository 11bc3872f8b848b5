using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>Ends the database sessions of silos that are paused in the middle of a request.</summary>
/// <remarks>A request is several messages, and its transaction ends with the last one. No timeout of PostgreSQL runs between them:
/// the session is neither idle nor executing. So a silo that is paused there would keep its locks until it continues. The silo that
/// waits for such a lock ends that session instead. The paused silo finds a broken connection, which it can meet at any time.
/// </remarks>
internal static class PausedSessions
{
    // A role may end its own sessions. The last condition leaves those of other clusters alone, and the one before it an operator's
    // import.
    private const string Statement =
        """
        SELECT pg_terminate_backend(pid) FROM pg_stat_activity
        WHERE usename = session_user AND datname = current_database() AND backend_xid IS NOT NULL
          AND state = 'active' AND wait_event IN ('ClientRead', 'ClientWrite')
          AND query_start < clock_timestamp() - interval '1 second'
          AND query !~* '^\s*copy\s'
          AND pid IN (
            SELECT pid FROM pg_locks JOIN pg_class ON pg_class.oid = relation JOIN pg_namespace ON pg_namespace.oid = relnamespace
            WHERE nspname = current_schema())
        """;

    /// <summary>Ends the sessions, if a statement has failed because it has waited for a lock. The caller's next attempt finds out
    /// whether that has helped.</summary>
    /// <param name="failure">The failure of the statement.</param>
    /// <param name="source">Opens a connection, whose timeouts limit the wait.</param>
    public static async Task EndAfterAsync(Exception failure, PostgresSource source)
    {
        if (failure is not PostgresException { SqlState: PostgresErrorCodes.LockNotAvailable })
            return;
        try
        {
            await using var connection = await source.OpenConnectionAsync(CancellationToken.None);
            await using var command = new NpgsqlCommand(Statement, connection);
            await command.ExecuteNonQueryAsync(CancellationToken.None);
        }
        catch (Exception next) when (PostgresFailures.IsUnavailable(next))
        {
            // The caller reports the first failure.
        }
    }
}
