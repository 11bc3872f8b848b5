using System.Globalization;
using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>Creates or upgrades the tables of a cluster.</summary>
/// <param name="connection">A connection without a transaction, whose search path is the schema.</param>
/// <param name="cluster">The name of the schema.</param>
/// <param name="firstRows">The content of new tables.</param>
internal sealed class SchemaPreparation(NpgsqlConnection connection, string cluster, FirstRows firstRows)
{
    /// <summary>The key of the advisory lock with which silos prepare schemas one after the other.</summary>
    public const long AdvisoryLock = 0x436f6f7264696e61; // "Coordina"

    // No other statement queues behind a wait for a shared lock, or for the advisory lock.
    private static readonly TimeSpan _sharedLockTimeout = TimeSpan.FromSeconds(5);

    /// <summary>A schema with only some of these tables belongs to another program.</summary>
    /// <remarks>The unused table silo_batch may be missing. A new schema has it, because 0.8.0 rejects one without it.</remarks>
    public static readonly IReadOnlyList<string> FirstTables =
        ["log", "log_state", "checkpoint_state", "znode", "session", "counter", "silo"];

    private static readonly SchemaPart[] _additions = [.. PostgresSchemaSteps.Additions, .. OrleansSchema.Tables];

    /// <summary>Creates everything that is missing, in one transaction.</summary>
    /// <param name="tableLockTimeout">The timeout for an exclusive lock on a table.</param>
    /// <param name="cancellationToken">Cancels the attempt.</param>
    /// <returns>The incarnation of the log.</returns>
    /// <exception cref="SchemaLockedException">Another process has a lock. Nothing was changed.</exception>
    /// <exception cref="DatabaseException">The schema belongs to another program or a newer version.</exception>
    public async Task<Guid> TryAsync(TimeSpan tableLockTimeout, CancellationToken cancellationToken)
    {
        // In a separate transaction: while the silo waits for the advisory lock, it must not block the silo that has it.
        await using (await BeginAsync(cancellationToken))
        {
            if (await FindMissingAsync(cancellationToken) is { Incarnation: { } incarnation, Missing.Count: 0 })
                return incarnation;
        }
        await using var transaction = await BeginAsync(cancellationToken);
        await DurableCommit.RequireAsync(connection, cancellationToken);
        await ExecuteAsync($"SELECT pg_advisory_xact_lock({AdvisoryLock})", table: null, cancellationToken);
        var (there, missing) = await FindMissingAsync(cancellationToken);
        await SetLockTimeoutAsync(tableLockTimeout, cancellationToken);
        try
        {
            foreach (var (table, text) in missing)
                await ExecuteAsync(text, table, cancellationToken);
        }
        catch (PostgresException failure) when (there is not null && failure.SqlState == PostgresErrorCodes.InsufficientPrivilege)
        {
            throw new DatabaseException(
                $"the user {connection.UserName} cannot upgrade the tables in the schema {cluster}: {failure.MessageText}. "
                + "It must own the tables, and needs the privilege CREATE on the schema", failure);
        }
        if (there is null)
            await firstRows.InsertAsync(connection, cancellationToken);
        var (_, made) = await ReadStateAsync(cancellationToken);
        await transaction.CommitAsync(cancellationToken);
        return made;
    }

    private async Task<NpgsqlTransaction> BeginAsync(CancellationToken cancellationToken)
    {
        var transaction = await connection.BeginTransactionAsync(cancellationToken);
        await SetLockTimeoutAsync(_sharedLockTimeout, cancellationToken);
        return transaction;
    }

    // Applies until the end of the transaction.
    private async Task SetLockTimeoutAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand("SELECT set_config('lock_timeout', $1, true)", connection);
        command.Parameters.Add(new NpgsqlParameter<string>
        {
            TypedValue = ((int)timeout.TotalMilliseconds).ToString(CultureInfo.InvariantCulture),
        });
        await command.ExecuteNonQueryAsync(cancellationToken);
    }

    // Returns the incarnation of an existing log, and the missing statements, each with the table that it locks.
    private async Task<(Guid? Incarnation, List<(string Table, string Text)> Missing)> FindMissingAsync(
        CancellationToken cancellationToken)
    {
        Guid? incarnation = null;
        var missing = new List<(string Table, string Text)>();
        var content = await SchemaContent.ReadAsync(connection, cluster, cancellationToken);
        if (IsCluster(content))
        {
            await SchemaAccess.ExpectWritableAsync(connection, cluster, cancellationToken);
            (int format, incarnation) = await ReadStateAsync(cancellationToken);
            missing.AddRange(PostgresSchemaSteps.All.Skip(format));
            if (format < PostgresSchema.Version)
                missing.Add(("log_state", $"UPDATE log_state SET format = {PostgresSchema.Version}"));
        }
        else
        {
            if (!await HasSchemaAsync(cancellationToken))
                missing.Add(("log", $"CREATE SCHEMA IF NOT EXISTS {PostgresSchema.Quote(cluster)}"));
            missing.AddRange(PostgresSchemaSteps.All);
        }
        missing.AddRange(_additions.Where(part => !content.Has(part)).Select(part => (part.Table, part.Text)));
        if (!await HasStatementsAsync(content, cancellationToken))
            missing.Add((OrleansSchema.StatementTable, OrleansSchema.WriteStatements));
        return (incarnation, missing);
    }

    // CREATE SCHEMA IF NOT EXISTS requires the privilege CREATE on the database even if the schema exists.
    private async Task<bool> HasSchemaAsync(CancellationToken cancellationToken)
    {
        const string text =
            """
            SELECT namespace.oid IS NOT NULL, current_user::text,
              coalesce(has_schema_privilege(namespace.oid, 'USAGE') AND has_schema_privilege(namespace.oid, 'CREATE'),
                has_database_privilege(current_database(), 'CREATE'))
            FROM (VALUES ($1)) AS wanted (name) LEFT JOIN pg_namespace AS namespace ON nspname = wanted.name
            """;
        await using var command = new NpgsqlCommand(text, connection);
        command.Parameters.Add(new NpgsqlParameter<string> { TypedValue = cluster });
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        await reader.ReadAsync(cancellationToken);
        bool isThere = reader.GetBoolean(0);
        if (reader.GetBoolean(2))
            return isThere;
        string user = reader.GetString(1);
        throw new DatabaseException(isThere
            ? $"the user {user} cannot create tables in the schema {cluster}: it needs the privileges USAGE and CREATE on it"
            : $"there is no schema {cluster}, and the user {user} cannot create it: create it, with the privileges USAGE and CREATE "
                + "on it for this user, or name an existing schema with --cluster, in the same upper and lower case");
    }

    private bool IsCluster(SchemaContent content)
    {
        if (FirstTables.FirstOrDefault(content.Has) is not { } found)
            return false;
        return FirstTables.FirstOrDefault(table => !content.Has(table)) is { } missing
            ? throw new DatabaseException(
                $"the schema {cluster} is not one of a coordination service: it has a table {found}, but no table {missing}")
            : true;
    }

    private async Task<(int Format, Guid Incarnation)> ReadStateAsync(CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand("SELECT format, incarnation FROM log_state", connection);
        await using var reader = await ReadLogStateAsync(command, cancellationToken);
        if (!await reader.ReadAsync(cancellationToken))
            throw new DatabaseException($"the schema {cluster} is not one of a coordination service");
        int format = reader.GetInt32(0);
        if (format > PostgresSchema.Version)
        {
            throw new DatabaseException(
                $"the schema {cluster} has format {format} of a newer version; this version supports formats up to {PostgresSchema.Version}");
        }
        if (format < 1)
            throw new DatabaseException($"the schema {cluster} has the unknown format {format}");
        return (format, reader.GetGuid(1));
    }

    private async Task<NpgsqlDataReader> ReadLogStateAsync(NpgsqlCommand command, CancellationToken cancellationToken)
    {
        try
        {
            return await WaitForAsync(() => command.ExecuteReaderAsync(cancellationToken), "log_state");
        }
        catch (PostgresException failure) when (failure.SqlState == PostgresErrorCodes.UndefinedColumn)
        {
            throw new DatabaseException(
                $"the schema {cluster} is not one of a coordination service: {failure.MessageText}", failure);
        }
    }

    private async Task<bool> HasStatementsAsync(SchemaContent content, CancellationToken cancellationToken)
    {
        if (!content.Has(OrleansSchema.VersionOfStatement))
            return false;
        var there = new Dictionary<string, (string Text, int Version)>();
        await using var command = new NpgsqlCommand(OrleansSchema.ReadStatements, connection);
        await using var reader = await WaitForAsync(
            () => command.ExecuteReaderAsync(cancellationToken), OrleansSchema.StatementTable);
        while (await reader.ReadAsync(cancellationToken))
            there.Add(reader.GetString(0), (reader.GetString(1), reader.GetInt32(2)));
        return OrleansSchema.AreCurrent(there);
    }

    private async Task ExecuteAsync(string text, string? table, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand(text, connection);
        await WaitForAsync(() => command.ExecuteNonQueryAsync(cancellationToken), table);
    }

    private static async Task<T> WaitForAsync<T>(Func<Task<T>> run, string? table)
    {
        try
        {
            return await run();
        }
        catch (PostgresException failure) when (failure.SqlState == PostgresErrorCodes.LockNotAvailable)
        {
            throw new SchemaLockedException(table, failure);
        }
    }
}
