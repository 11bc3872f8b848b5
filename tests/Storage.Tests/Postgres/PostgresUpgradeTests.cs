using System.Security.Cryptography;
using System.Text;
using Coordination.Engine.Checkpoint;
using Coordination.Storage.Postgres;
using Npgsql;

namespace Coordination.Storage.Tests.Postgres;

[Collection("PostgreSQL")]
[Trait("Needs", "PostgreSQL")]
public sealed class PostgresUpgradeTests(PostgresFixture fixture) : IAsyncLifetime
{
    private readonly string _cluster = $"older {Guid.NewGuid():N}";
    private NpgsqlConnection _connection = null!;

    public async ValueTask InitializeAsync()
    {
        var settings = new NpgsqlConnectionStringBuilder(fixture.Server.ConnectionString) { SearchPath = $"\"{_cluster}\"" };
        _connection = new NpgsqlConnection(settings.ConnectionString);
        await _connection.OpenAsync();
    }

    public async ValueTask DisposeAsync() => await _connection.DisposeAsync();

    [Fact]
    public async Task Concurrent_starts_upgrade_the_schema_once()
    {
        await CreateAsync(1);
        await ExecuteAsync($"INSERT INTO silo VALUES ('{Guid.NewGuid()}', 7, 3, 'old:2181')");
        await ExecuteAsync("INSERT INTO log VALUES (1, 4294967297, 4294967297, decode(repeat('00', 16), 'hex'), 'a')");
        var opened = await Task.WhenAll(Enumerable.Range(0, 6).Select(_ => OpenAsync()));
        Assert.Single(opened.Select(database => database.Log.Incarnation).Distinct());
        Assert.Equal(PostgresSchema.Version, await ReadAsync("SELECT format FROM log_state"));
        Assert.Equal(1L, await ReadAsync("SELECT count(*) FROM log"));
        var old = Assert.Single(await opened[0].Silos.ReadAsync(default));
        Assert.Equal((7, 3L, "old:2181"), (old.Number, old.Heartbeat, old.Entry.ClientAddress));
        Assert.Equal((SiloRole.Participant, 1), (old.Entry.Role, old.Entry.FormatLevel));
        foreach (var database in opened)
            await database.DisposeAsync();
    }

    [Fact]
    public async Task Upgraded_schema_equals_a_new_one()
    {
        const string columns =
            """
            SELECT string_agg(concat_ws(' ', table_name, column_name, data_type, is_nullable, column_default), ', '
              ORDER BY table_name, column_name)
            FROM information_schema.columns WHERE table_schema = current_schema()
            """;
        await CreateAsync(1);
        await (await OpenAsync()).DisposeAsync();
        object? upgraded = await ReadAsync(columns);
        await ExecuteAsync($"DROP SCHEMA \"{_cluster}\" CASCADE");
        await (await OpenAsync()).DisposeAsync();
        Assert.Equal(await ReadAsync(columns), upgraded);
    }

    [Fact]
    public async Task Silo_of_the_previous_version_works_after_an_upgrade()
    {
        await CreateAsync(1);
        await using var database = await OpenAsync();
        var identity = Guid.NewGuid();
        await ExecuteAsync(
            $"INSERT INTO silo (identity, number, heartbeat, client_address) VALUES ('{identity}', 1, 0, 'old:2181')");
        Assert.Equal(2, await database.Silos.RegisterAsync(new SiloEntry(Guid.NewGuid(), "new:2181", SiloRole.Observer, 1), default));
        Assert.True(await database.Silos.SendHeartbeatAsync(identity, default));
        var silos = await database.Silos.ReadAsync(default);
        Assert.Equal(["old:2181", "new:2181"], silos.OrderBy(silo => silo.Order).Select(silo => silo.Entry.ClientAddress));
        Assert.Equal([SiloRole.Participant, SiloRole.Observer], silos.Select(silo => silo.Entry.Role));
    }

    [Fact]
    public async Task Failed_upgrade_changes_nothing()
    {
        await CreateAsync(1);
        await ExecuteAsync("ALTER TABLE silo ADD COLUMN format_level integer");
        await Assert.ThrowsAsync<DatabaseException>(OpenAsync);
        Assert.Equal(1, await ReadAsync("SELECT format FROM log_state"));
        Assert.Equal(0L, await ReadAsync(
            "SELECT count(*) FROM information_schema.columns WHERE table_schema = current_schema() AND column_name = 'is_observer'"));
        await ExecuteAsync("ALTER TABLE silo DROP COLUMN format_level");
        await (await OpenAsync()).DisposeAsync();
    }

    [Fact]
    public async Task Newer_Orleans_statements_are_kept()
    {
        await (await OpenAsync()).DisposeAsync();
        await ExecuteAsync(
            $"UPDATE orleansquery SET querytext = 'newer', version = {OrleansSchema.Version + 1} WHERE querykey = 'MembershipReadAllKey'");
        await ExecuteAsync("UPDATE orleansquery SET querytext = 'older', version = 0 WHERE querykey = 'GatewaysQueryKey'");
        // As written by a silo without versioned statements.
        await ExecuteAsync("UPDATE orleansquery SET querytext = 'older' WHERE querykey = 'DeleteMembershipTableEntriesKey'");
        await (await OpenAsync()).DisposeAsync();
        await ExpectStatementsAsync(("MembershipReadAllKey", "newer"));
    }

    [Fact]
    public async Task Orleans_statements_without_a_version_are_replaced()
    {
        await (await OpenAsync()).DisposeAsync();
        await ExecuteAsync("ALTER TABLE orleansquery DROP COLUMN version");
        await ExecuteAsync("UPDATE orleansquery SET querytext = 'older'");
        await (await OpenAsync()).DisposeAsync();
        await ExpectStatementsAsync();
    }

    [Fact]
    public void Changed_Orleans_statement_needs_a_new_version()
    {
        string all = string.Join('\n', OrleansSchema.Statements.Select(statement => $"{statement.Key}\n{statement.Text}"));
        string hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(all)))[..16];
        Assert.Equal((4, "dde2607f205f6372"), (OrleansSchema.Version, hash));
    }

    private async Task ExpectStatementsAsync(params (string Key, string Text)[] others)
    {
        var expected = OrleansSchema.Statements.ToDictionary(statement => statement.Key, statement => statement.Text);
        foreach (var (key, text) in others)
            expected[key] = text;
        foreach (var (key, text) in expected)
            Assert.Equal(text, await ReadAsync($"SELECT querytext FROM orleansquery WHERE querykey = '{key}'"));
    }

    // Creates a schema as an earlier version does.
    private async Task CreateAsync(int version)
    {
        await ExecuteAsync($"CREATE SCHEMA \"{_cluster}\"");
        foreach (var (_, step) in PostgresSchemaSteps.All.Take(version))
            await ExecuteAsync(step);
        await ExecuteAsync(
            $"INSERT INTO log_state VALUES (true, {version}, '{Guid.NewGuid()}', 0, 0, decode(repeat('00', 16), 'hex'))");
        await ExecuteAsync("INSERT INTO checkpoint_state VALUES (true, 0, 0, decode(repeat('00', 16), 'hex'), 0, 1, 0)");
    }

    private Task<PostgresDatabase> OpenAsync() => PostgresDatabase.OpenAsync(
        fixture.Server.ConnectionString, _cluster, Genesis.State, Genesis.Znodes(), default);

    private async Task ExecuteAsync(string text)
    {
        await using var command = new NpgsqlCommand(text, _connection);
        await command.ExecuteNonQueryAsync();
    }

    private async Task<object?> ReadAsync(string text)
    {
        await using var command = new NpgsqlCommand(text, _connection);
        return await command.ExecuteScalarAsync();
    }
}
