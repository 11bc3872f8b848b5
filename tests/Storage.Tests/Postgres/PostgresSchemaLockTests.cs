using System.Diagnostics;
using Coordination.Engine.Checkpoint;
using Coordination.Storage.Postgres;
using Npgsql;

namespace Coordination.Storage.Tests.Postgres;

/// <summary>Silos that start while another process has locked the tables, for example a backup.</summary>
[Collection("PostgreSQL")]
[Trait("Length", "long")]
public sealed class PostgresSchemaLockTests(PostgresFixture fixture) : IAsyncLifetime
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(60);

    private static readonly SchemaLimits s_longTimeouts = new(
        TimeSpan.FromMilliseconds(200), TimeSpan.FromMilliseconds(100), s_timeout);

    private static readonly SchemaLimits s_shortTimeouts = new(
        TimeSpan.FromMilliseconds(50), TimeSpan.FromMilliseconds(10), TimeSpan.FromMilliseconds(500));

    // One attempt to lock the table, with a margin for a busy machine.
    private static readonly TimeSpan s_maxReadTime = TimeSpan.FromSeconds(5);

    private readonly string _cluster = $"locked {Guid.NewGuid():N}";
    private NpgsqlConnection _holder = null!;
    private NpgsqlConnection _other = null!;

    public async ValueTask InitializeAsync()
    {
        await (await OpenAsync(s_longTimeouts)).DisposeAsync();
        _holder = await ConnectAsync("backup");
        _other = await ConnectAsync("other");
    }

    public async ValueTask DisposeAsync()
    {
        await _holder.DisposeAsync();
        await _other.DisposeAsync();
    }

    /// <summary>The lock in this test allows only reads.</summary>
    [Fact]
    public async Task Start_without_changes_locks_nothing()
    {
        string tables = (string)(await ReadAsync(
            "SELECT string_agg(quote_ident(tablename), ', ') FROM pg_tables WHERE schemaname = current_schema()"))!;
        Assert.Contains("checkpoint_state", tables, StringComparison.Ordinal);
        Assert.Contains("orleansquery", tables, StringComparison.Ordinal);
        await using var transaction = await _holder.BeginTransactionAsync();
        await ExecuteAsync(_holder, $"LOCK TABLE {tables} IN EXCLUSIVE MODE");
        await HoldAdvisoryLockAsync();
        await using var database = await OpenAsync(s_longTimeouts).WaitAsync(s_timeout);
        Assert.Equal(Genesis.State, await database.Checkpoint.ReadStateAsync(default));
    }

    [Theory]
    [InlineData("checkpoint_state", "ALTER TABLE checkpoint_state DROP COLUMN advanced", "advanced")]
    [InlineData("orleansquery", "ALTER TABLE orleansquery DROP COLUMN version", "version")]
    [InlineData("orleans_silo", "ALTER TABLE orleans_silo DROP COLUMN noted_silent", "noted_silent")]
    [InlineData(
        "silo",
        """
        UPDATE log_state SET format = 1;
        ALTER TABLE silo DROP COLUMN entry, DROP COLUMN is_observer, DROP COLUMN format_level
        """,
        "entry")]
    public Task Start_waits_for_a_table_without_blocking_others(string table, string removal, string column) =>
        Timing.RepeatOnceAsync(() => StartWhileTableIsLockedAsync(table, removal, column));

    [Fact]
    public async Task Start_reports_a_locked_table_and_changes_nothing()
    {
        await ExecuteAsync(_other, "ALTER TABLE checkpoint_state DROP COLUMN advanced; DROP TABLE session_answers");
        await using var transaction = await _holder.BeginTransactionAsync();
        await ExecuteAsync(_holder, "LOCK TABLE checkpoint_state IN ACCESS SHARE MODE");
        var rejected = await Assert.ThrowsAsync<DatabaseException>(() => OpenAsync(s_shortTimeouts).WaitAsync(s_timeout));
        Assert.Matches(
            $"^the schema {_cluster} cannot be prepared: the table checkpoint_state has been locked for [0-9.]+ s, "
            + $@"by process {_holder.ProcessID} \(backup\) in a transaction of [0-9]+ s$",
            rejected.Message);
        Assert.False(await HasAsync("session_answers", "id"));
    }

    [Fact]
    public async Task Start_reports_that_another_silo_prepares_the_schema()
    {
        await ExecuteAsync(_other, "DROP TABLE session_answers");
        await using var transaction = await _holder.BeginTransactionAsync();
        await HoldAdvisoryLockAsync();
        var rejected = await Assert.ThrowsAsync<DatabaseException>(() => OpenAsync(s_shortTimeouts).WaitAsync(s_timeout));
        Assert.Matches(
            $"^the schema {_cluster} cannot be prepared: other silos have been preparing it for [0-9.]+ s$", rejected.Message);
    }

    // The advisory lock of silos that change a schema.
    private Task HoldAdvisoryLockAsync() => ExecuteAsync(_holder, "SELECT pg_advisory_xact_lock(x'436f6f7264696e61'::bigint)");

    private async Task StartWhileTableIsLockedAsync(string table, string removal, string column)
    {
        await ExecuteAsync(_other, removal);
        await using var transaction = await _holder.BeginTransactionAsync();
        await ExecuteAsync(_holder, $"LOCK TABLE {table} IN ACCESS SHARE MODE");
        var opening = OpenAsync(s_longTimeouts);
        var tries = new HashSet<string>();
        var reads = new List<TimeSpan>();
        while (tries.Count < 3)
        {
            Assert.False(opening.IsCompleted, "the table was not waited for");
            long began = Stopwatch.GetTimestamp();
            await ReadAsync($"SELECT count(*) FROM {table}");
            reads.Add(Stopwatch.GetElapsedTime(began));
            if (await WaitingAsync() is { } waiting)
                tries.Add(waiting);
        }
        Assert.False(await HasAsync(table, column));
        await transaction.CommitAsync();
        await (await opening.WaitAsync(s_timeout)).DisposeAsync();
        Assert.True(await HasAsync(table, column));
        Assert.Equal(PostgresSchema.Version, await ReadAsync("SELECT format FROM log_state"));
        Timing.ExpectAtMost(reads.Max(), s_maxReadTime);
    }

    // Returns the transaction that waits for an exclusive lock. Each attempt has another.
    private async Task<string?> WaitingAsync() => (string?)await ReadAsync(
        """
        SELECT virtualtransaction FROM pg_locks JOIN pg_class AS class ON class.oid = relation
        WHERE NOT granted AND mode = 'AccessExclusiveLock' AND class.relnamespace = to_regnamespace(quote_ident(current_schema()))
        LIMIT 1
        """);

    private async Task<bool> HasAsync(string table, string column) => (long)(await ReadAsync(
        $"""
        SELECT count(*) FROM information_schema.columns
        WHERE table_schema = current_schema() AND table_name = '{table}' AND column_name = '{column}'
        """))! == 1;

    private Task<PostgresDatabase> OpenAsync(SchemaLimits limits) => PostgresDatabase.OpenUncheckedAsync(
        fixture.Server.ConnectionString, _cluster, Genesis.State, Genesis.Znodes(), limits, default);

    private async Task<NpgsqlConnection> ConnectAsync(string name)
    {
        var settings = new NpgsqlConnectionStringBuilder(fixture.Server.ConnectionString)
        {
            SearchPath = $"\"{_cluster}\"",
            ApplicationName = name,
            Pooling = false,
        };
        var connection = new NpgsqlConnection(settings.ConnectionString);
        await connection.OpenAsync();
        return connection;
    }

    private static async Task ExecuteAsync(NpgsqlConnection connection, string text)
    {
        await using var command = new NpgsqlCommand(text, connection);
        await command.ExecuteNonQueryAsync();
    }

    private async Task<object?> ReadAsync(string text)
    {
        await using var command = new NpgsqlCommand(text, _other);
        return await command.ExecuteScalarAsync();
    }
}
