using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>Detects a connection pooler in transaction or statement mode. Behind it, one connection would run the prepared
/// statements of another, with the settings of a third.</summary>
/// <remarks>It only reads, and changes no setting, because the sessions behind such a pooler also serve other programs.</remarks>
internal static class PoolerCheck
{
    private const int Rounds = 4;

    // Processes of two servers behind one address can have the same id.
    private const string SessionQuery = "SELECT pg_backend_pid(), extract(epoch FROM pg_postmaster_start_time())::text";

    /// <param name="source">Opens connections without settings and prepared statements.</param>
    /// <param name="cancellationToken">Cancels the check.</param>
    /// <exception cref="NpgsqlException">The connections share their sessions, or cannot be opened.</exception>
    public static async Task RunAsync(PostgresSource source, CancellationToken cancellationToken)
    {
        await using var first = await source.OpenConnectionAsync(cancellationToken);
        var firstSession = await ReadSessionAsync(first, cancellationToken);
        // A pooler that has no fixed session for a client has to invent the process id that it announces at the login.
        if (firstSession.Process == first.ProcessID)
            return;
        await using var second = await source.OpenConnectionAsync(cancellationToken);
        var secondSession = await ReadSecondSessionAsync(second, cancellationToken);
        // In session mode, two open connections never share a session, and neither changes its own. In the other modes, a pooler
        // that reuses the last session gives it to both. One that rotates changes the session of a connection that asks twice.
        if (firstSession == secondSession)
            throw SharedSessions();
        for (int round = 0; round < Rounds; round++)
        {
            if (await ReadSessionAsync(second, cancellationToken) != secondSession
                || await ReadSessionAsync(first, cancellationToken) != firstSession)
            {
                throw SharedSessions();
            }
        }
    }

    private static NpgsqlException SharedSessions() => new(
        "it is a connection pooler in transaction or statement mode, such as PgBouncer, and a silo needs sessions of its own. "
        + "Use the port of PostgreSQL itself, or a pooler in session mode");

    private static async Task<(int Process, string Server)> ReadSecondSessionAsync(
        NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        try
        {
            return await ReadSessionAsync(connection, cancellationToken);
        }
        catch (NpgsqlException failure) when (failure.InnerException is TimeoutException)
        {
            throw new NpgsqlException(
                $"its connection pooler does not serve a second connection. The pool needs {PostgresConnections.Max} for each silo",
                failure);
        }
    }

    private static async Task<(int Process, string Server)> ReadSessionAsync(
        NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand(SessionQuery, connection);
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        await reader.ReadAsync(cancellationToken);
        return (reader.GetInt32(0), reader.GetString(1));
    }
}
