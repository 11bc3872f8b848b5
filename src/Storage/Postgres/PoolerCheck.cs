using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>Detects a pooler or a load balancer that does not give each connection one session. Behind it, one connection would run
/// the prepared statements of another, with the settings of a third.</summary>
/// <remarks>It changes only a parameter of its own, because the sessions behind such a pooler also serve other programs.
/// <see cref="OwnSession"/> finds a pooler with more instances than this check has connections.</remarks>
internal static class PoolerCheck
{
    private const int BalancedStatements = 16;
    private const int Rounds = 2;
    private const int FurtherConnectionSeconds = 1;

    private const string Parameter = "coordination.probe";
    // Processes of two servers behind one address can have the same id.
    private const string SessionQuery =
        $"""
        SELECT pg_backend_pid(), extract(epoch FROM pg_postmaster_start_time())::text,
          coalesce(current_setting('{Parameter}', true), '')
        """;

    /// <param name="source">Opens connections without settings and prepared statements.</param>
    /// <param name="cancellationToken">Cancels the check.</param>
    /// <exception cref="NpgsqlException">The connections share their sessions, or cannot be opened.</exception>
    public static async Task RunAsync(PostgresSource source, CancellationToken cancellationToken)
    {
        List<NpgsqlConnection> connections = [await source.OpenConnectionAsync(cancellationToken)];
        try
        {
            var sessions = await ReadSessionsAsync(connections[0], BalancedStatements, cancellationToken);
            if (sessions.Distinct().Count() > 1)
                throw new NpgsqlException(OwnSession.BalancedReads);
            // A pooler that has no fixed session for a client has to invent the process id that it announces at the login.
            if (sessions[0].Process == connections[0].ProcessID)
                return;
            List<string> marks = [await MarkAsync(connections[0], cancellationToken)];
            await AddConnectionsAsync(source, connections, marks, cancellationToken);
            await ExpectMarksAsync(connections, marks, cancellationToken);
        }
        finally
        {
            foreach (var connection in connections)
                await connection.DisposeAsync();
        }
    }

    // An idle pooler always gives its only client the same session. So the check needs two connections to one of the instances
    // behind the address, and opens as many as a silo does.
    private static async Task AddConnectionsAsync(
        PostgresSource source, List<NpgsqlConnection> connections, List<string> marks, CancellationToken cancellationToken)
    {
        try
        {
            while (connections.Count < PostgresConnections.Max)
            {
                connections.Add(await source.OpenConnectionAsync(cancellationToken));
                int? timeout = marks.Count > 1 ? FurtherConnectionSeconds : null;
                marks.Add(await MarkAsync(connections[^1], cancellationToken, timeout));
            }
        }
        catch (NpgsqlException) when (marks.Count > 1)
        {
            // A pool in session mode can be exhausted, for example by the silos while the tool runs this check.
        }
        catch (NpgsqlException failure) when (failure.InnerException is TimeoutException)
        {
            throw new NpgsqlException(
                $"its connection pooler does not serve a second connection. The pool needs {PostgresConnections.Max} for each silo",
                failure);
        }
    }

    // A proxy that shares only unchanged sessions, such as RDS Proxy, pins the session at this statement. It does the same at the
    // first statement of a silo's other connections.
    private static async Task<string> MarkAsync(
        NpgsqlConnection connection, CancellationToken cancellationToken, int? timeout = null)
    {
        string mark = Guid.NewGuid().ToString("N");
        await using var command = new NpgsqlCommand($"SET {Parameter} = '{mark}'", connection);
        command.CommandTimeout = timeout ?? connection.CommandTimeout;
        await command.ExecuteNonQueryAsync(cancellationToken);
        return mark;
    }

    // A pooler that reuses the last session shows the mark of another connection. One that rotates its sessions could keep step
    // with the connections, but not if each asks twice.
    private static async Task ExpectMarksAsync(
        List<NpgsqlConnection> connections, List<string> marks, CancellationToken cancellationToken)
    {
        foreach (var (connection, mark) in connections.Zip(marks))
        {
            for (int round = 0; round < Rounds; round++)
            {
                var sessions = await ReadSessionsAsync(connection, statements: 1, cancellationToken);
                if (sessions[0].Mark != mark)
                    throw new NpgsqlException(OwnSession.SharedSessions);
            }
        }
    }

    // One round trip, and one transaction.
    private static async Task<List<(int Process, string Server, string Mark)>> ReadSessionsAsync(
        NpgsqlConnection connection, int statements, CancellationToken cancellationToken)
    {
        await using var batch = new NpgsqlBatch(connection);
        for (int i = 0; i < statements; i++)
            batch.BatchCommands.Add(new NpgsqlBatchCommand(SessionQuery));
        await using var reader = await batch.ExecuteReaderAsync(cancellationToken);
        List<(int, string, string)> sessions = [];
        do
        {
            await reader.ReadAsync(cancellationToken);
            sessions.Add((reader.GetInt32(0), reader.GetString(1), reader.GetString(2)));
        }
        while (await reader.NextResultAsync(cancellationToken));
        return sessions;
    }
}
