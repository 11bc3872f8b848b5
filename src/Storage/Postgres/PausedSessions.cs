using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>Ends the database sessions of silos that are paused in the middle of a request, and block another silo.</summary>
/// <remarks>A request is several messages, and its transaction ends with the last one. No timeout of PostgreSQL runs between them:
/// the session is neither idle nor executing. So a silo that is paused there would keep its locks until it continues. The other
/// silos end that session instead. The paused silo finds a broken connection, which it can meet at any time.</remarks>
internal sealed class PausedSessions(PostgresConnections connections)
{
    // A role may end its own sessions. A COPY is an operator's import. The last condition leaves other programs of the role alone:
    // a silo has the same name as this one, or a lock on a table of the cluster.
    private const string Statement =
        """
        WITH stopped AS MATERIALIZED (
          SELECT pid, application_name FROM pg_stat_activity
          WHERE usename = session_user AND datname = current_database()
            AND state = 'active' AND wait_event IN ('ClientRead', 'ClientWrite')
            AND query_start < clock_timestamp() - interval '1 second'
            AND query !~* '^\s*copy\s')
        SELECT pg_terminate_backend(pid) FROM stopped
        WHERE pid IN (
            SELECT unnest(pg_blocking_pids(pid)) FROM pg_stat_activity WHERE usename = session_user AND wait_event_type = 'Lock')
          AND (application_name = current_setting('application_name') OR pid IN (
            SELECT pid FROM pg_locks JOIN pg_class ON pg_class.oid = relation JOIN pg_namespace ON pg_namespace.oid = relnamespace
            WHERE nspname = current_schema()))
        """;

    // Shorter than each lock timeout, so that a check meets the waiting statement.
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(1);

    public BackgroundTask Health { get; } = new("search for paused database sessions", TimeProvider.System);

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(_interval);
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            Health.Progressed(_interval);
            try
            {
                await EndAsync(cancellationToken);
                Health.Succeeded();
            }
            catch (LogUnavailableException failure)
            {
                Health.Failed(failure);
            }
        }
    }

    /// <summary>Returns whether there was such a session.</summary>
    /// <exception cref="LogUnavailableException">The statement failed.</exception>
    public ValueTask<bool> EndAsync(CancellationToken cancellationToken) => connections.Tail.RunAsync(
        "cannot end paused sessions",
        async connection =>
        {
            await using var command = new NpgsqlCommand(Statement, connection);
            command.CommandTimeout = PostgresConnections.QuickSeconds;
            return await command.ExecuteScalarAsync(cancellationToken) is true;
        },
        cancellationToken);
}
