using System.Globalization;
using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>Sets the session parameters that the statements depend on, instead of the defaults of the role, the database or the
/// server.</summary>
/// <remarks>It uses statements, since PgBouncer rejects or ignores these parameters in the startup message.</remarks>
/// <param name="cluster">The schema of the cluster's tables.</param>
/// <param name="options">The server options in the operator's connection string. They take precedence over the limits.</param>
/// <param name="maxLockWait">The lock timeout. It must be shorter than the command timeout, since PostgreSQL does not notice that
/// the client of a waiting statement has disconnected.</param>
/// <param name="waitsForStandby">Whether a commit waits for synchronous standbys, if the server has any.</param>
internal sealed class SessionSettings(string cluster, string? options, TimeSpan maxLockWait, bool waitsForStandby = true)
{
    // The first PostgreSQL versions with these parameters.
    private const int ConnectionCheck = 14;
    private const int IdleSessionTimeout = 14;
    private const int TransactionTimeout = 17;

    // Pgpool-II sends a statement with a volatile function, such as the first one, to the primary.
    private const string CauseQuery =
        $"SELECT CASE WHEN pg_is_in_recovery() THEN 'standby' WHEN {OwnSession.IsWritable} THEN 'balanced' ELSE 'default' END";

    private readonly StartupOptions _options = new(options);

    /// <summary>The parameters that the operator cannot change, besides the search path.</summary>
    public static IReadOnlyList<(string Name, string Value)> Required { get; } =
    [
        // CommitWarnings needs the warnings.
        ("client_min_messages", "warning"),
        ("default_transaction_isolation", "read committed"),
        ("default_transaction_deferrable", "off"),
        // PausedSessions has backslashes in a literal.
        ("standard_conforming_strings", "on"),
    ];

    /// <summary>Whether a session that begins read-only fails to open.</summary>
    /// <remarks>Such a session stays read-only when the default of its database or role is reset. The silo replaces a connection
    /// whose write was rejected, but it does not see the errors of Orleans' statements.</remarks>
    public bool MustBeWritable { get; init; }

    /// <summary>Whether the connection belongs to a command that changes nothing, and may therefore also read a standby.</summary>
    public bool OnlyReads { get; init; }

    /// <summary>Sets up and checks a new session.</summary>
    /// <exception cref="NpgsqlException">The connection must not be used.</exception>
    public async Task ApplyAsync(NpgsqlConnection connection, UsedTimelines timelines, bool blocks)
    {
        using (var batch = CreateBatch(connection))
        {
            object? earlierMark = blocks ? batch.ExecuteScalar() : await batch.ExecuteScalarAsync();
            // A pooler in session mode resets a session before it gives it to another client.
            if (earlierMark is string { Length: > 0 })
                throw new WrongServerException(OwnSession.SharedSessions);
        }
        if (OnlyReads)
            return;
        if (await LoginStatement.ReadAsync(connection, $"SELECT {OwnSession.IsWritable}", blocks) is false)
            await ExplainReadOnlyAsync(connection, blocks);
        await timelines.AdmitAsync(connection, blocks);
    }

    // A read-only primary is accepted, so that the silo can report that finding. It cannot pass for the end of the log.
    private async Task ExplainReadOnlyAsync(NpgsqlConnection connection, bool blocks)
    {
        switch (await LoginStatement.ReadAsync(connection, CauseQuery, blocks))
        {
            case "standby":
                throw new WrongServerException("the server is a read-only standby");
            case "balanced":
                throw new BalancedSessionException();
            case "default" when MustBeWritable:
                throw new NpgsqlException("the database is read-only");
        }
    }

    private NpgsqlBatch CreateBatch(NpgsqlConnection connection)
    {
        var batch = new NpgsqlBatch(connection);
        // The first statement, so that the timeout does not apply to the others.
        AddLimit("statement_timeout", "0");
        Add($"SELECT current_setting('{OwnSession.Mark}', true)");
        Add($"SET {OwnSession.Mark} = '{OwnSession.MarkOf(connection, OnlyReads)}'");
        Add($"SET search_path = {PostgresSchema.Quote(cluster)}");
        foreach (var (name, value) in Required)
            Add($"SET {name} = '{value}'");
        if (!waitsForStandby)
            Add("SET synchronous_commit = local");
        AddLimit("lock_timeout", string.Create(CultureInfo.InvariantCulture, $"{(int)maxLockWait.TotalMilliseconds}"));
        // A prepared statement keeps its plan until the next ANALYZE, and the best plan for a table of one page is to scan it.
        AddLimit("enable_seqscan", "off");
        AddLimit("enable_indexscan", "on");
        // Before PostgreSQL 18, a scan that cannot be avoided then seems so costly that each execution would be compiled.
        AddLimit("jit", "off");
        // A silo that is disconnected or paused must not block the others for long.
        AddLimit("idle_in_transaction_session_timeout", "10s");
        AddLimit("tcp_keepalives_idle", "5");
        AddLimit("tcp_keepalives_interval", "2");
        AddLimit("tcp_keepalives_count", "5");
        AddLimit("tcp_user_timeout", "15s");
        // Cancels statements whose client has disconnected, except for a commit that waits for a standby.
        if (connection.PostgreSqlVersion.Major >= ConnectionCheck && !IsSetByOperator("client_connection_check_interval"))
            Add("SELECT set_config('client_connection_check_interval', '2s', false) WHERE version() LIKE '%linux%'");
        if (connection.PostgreSqlVersion.Major >= IdleSessionTimeout)
            AddLimit("idle_session_timeout", "0");
        if (connection.PostgreSqlVersion.Major >= TransactionTimeout)
            AddLimit("transaction_timeout", "0");
        return batch;

        void Add(string text) => batch.BatchCommands.Add(new NpgsqlBatchCommand(text));

        void AddLimit(string name, string value)
        {
            if (!IsSetByOperator(name))
                Add($"SET {name} = '{value}'");
        }
    }

    private bool IsSetByOperator(string name) => _options[name] is not null;
}

/// <summary>A load balancer has chosen a standby for the reads of a session. It chooses again at the next login.</summary>
internal sealed class BalancedSessionException() : NpgsqlException(OwnSession.BalancedReads);
