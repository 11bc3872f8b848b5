using Coordination.Engine.Checkpoint;
using Coordination.Storage.Addresses;
using Coordination.Storage.Backups;
using Coordination.Storage.Postgres;

namespace Coordination.Storage.Tests.Postgres;

/// <summary>Mistakes in the setup of a role or a schema. NAME stands for the role and its schema.</summary>
[Collection("PostgreSQL")]
[Trait("Needs", "PostgreSQL")]
public sealed class PostgresRoleTests(PostgresFixture fixture) : IAsyncLifetime
{
    // As after a restore of a dump by the administrator.
    private const string Disown = "REASSIGN OWNED BY NAME TO coordination;";
    private const string Usage = Disown + "GRANT USAGE ON SCHEMA NAME TO NAME;";
    private const string Tables = Usage + "GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA NAME TO NAME;";
    private const string Granted = Tables + "GRANT USAGE ON ALL SEQUENCES IN SCHEMA NAME TO NAME;";
    private const string RowSecurity = "ALTER TABLE NAME.znode ENABLE ROW LEVEL SECURITY;";

    private readonly string _name = $"role_{Guid.NewGuid():N}";

    private string Address => ConnectionStringCheck.ExpectValid(
        $"postgresql://{_name}:a%2Fb%3B%40@127.0.0.1:{fixture.Server.Port}/postgres?sslmode=disable");

    public async ValueTask InitializeAsync() =>
        await RunAsync("CREATE ROLE NAME LOGIN PASSWORD 'a/b;@'; CREATE SCHEMA NAME AUTHORIZATION NAME");

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Theory]
    [InlineData("DROP SCHEMA NAME; DROP ROLE NAME", "role \"NAME\" does not exist")]
    [InlineData("ALTER ROLE NAME NOLOGIN", "is not permitted to log in")]
    [InlineData("ALTER ROLE NAME CONNECTION LIMIT 0", "CONNECTION LIMIT must allow 9 connections")]
    [InlineData("ALTER ROLE NAME SET default_transaction_read_only = on", "default_transaction_read_only is on")]
    [InlineData("DROP SCHEMA NAME", "name an existing schema with --cluster")]
    [InlineData(Disown + "GRANT CREATE ON SCHEMA NAME TO NAME", "needs the privileges USAGE and CREATE")]
    [InlineData("CREATE VIEW NAME.znode AS SELECT 1", "relation \"znode\" already exists")]
    public async Task Mistake_before_the_first_start_is_named(string mistake, string cause)
    {
        await RunAsync(mistake);

        await ExpectFailureAsync(cause);
    }

    [Theory]
    [InlineData(Disown, "the user NAME cannot use the schema NAME: it needs the privilege USAGE")]
    [InlineData(Usage, "lacks SELECT, INSERT, UPDATE, DELETE on binary_counter, checkpoint_state, counter and")]
    [InlineData(Granted + "REVOKE DELETE ON NAME.log FROM NAME",
        "lacks DELETE on log in the schema NAME. The owner is coordination")]
    [InlineData(Tables, "lacks USAGE on orleans_state_version")]
    [InlineData("REVOKE INSERT ON NAME.silo FROM NAME", "lacks INSERT on silo in the schema NAME. Grant")]
    [InlineData(Granted + RowSecurity, "row-level security hides rows of znode")]
    [InlineData(RowSecurity + "ALTER TABLE NAME.znode FORCE ROW LEVEL SECURITY", "row-level security hides rows of znode")]
    [InlineData(Granted + "ALTER TABLE NAME.silo DROP secure_address",
        "cannot upgrade the tables in the schema NAME: must be owner")]
    [InlineData(Granted + "DROP TABLE NAME.binary_counter", "cannot upgrade the tables in the schema NAME: permission denied")]
    public async Task Mistake_with_existing_tables_is_named(string mistake, string cause)
    {
        await (await OpenAsync()).DisposeAsync();
        await RunAsync(mistake);

        await ExpectFailureAsync(cause);
    }

    [Theory]
    [InlineData(Granted)]
    [InlineData(RowSecurity)]
    [InlineData(Granted + RowSecurity + "CREATE POLICY everything ON NAME.znode USING (true)")]
    [InlineData("CREATE TABLE NAME.unrelated ()")]
    [InlineData("CREATE ROLE owner_NAME ROLE NAME; REASSIGN OWNED BY NAME TO owner_NAME")]
    public async Task Unusual_setup_that_works_is_accepted(string setup)
    {
        await (await OpenAsync()).DisposeAsync();
        await RunAsync(setup);

        await using var database = await OpenAsync();

        await database.Log.AppendAsync(default, "one");
    }

    [Fact]
    public async Task Backup_needs_only_to_read_but_must_see_all_rows()
    {
        await (await OpenAsync()).DisposeAsync();
        await RunAsync(Usage + "GRANT SELECT ON ALL TABLES IN SCHEMA NAME TO NAME");
        await using (var reader = await StoreReader.OpenDatabaseAsync(Address, _name, default))
            Assert.Equal(Genesis.State, await reader.OpenCheckpoint().ReadStateAsync(default));
        await RunAsync(RowSecurity);

        var failure = await Assert.ThrowsAsync<DatabaseException>(() => StoreReader.OpenDatabaseAsync(Address, _name, default));

        Assert.Contains("row-level security hides rows of znode", failure.Message);
    }

    [Fact]
    public async Task Expired_password_is_named_as_a_cause()
    {
        await fixture.Server.RequirePasswordAsync(_name);
        await Wait.UntilAsync(async () => await Record.ExceptionAsync(
            () => PostgresDatabase.ExistsAsync($"{Address};Password=wrong", _name, default)) is DatabaseException);
        await (await OpenAsync()).DisposeAsync();
        await RunAsync("ALTER ROLE NAME VALID UNTIL '2000-01-01'");

        await ExpectFailureAsync("the password is wrong or has expired");
    }

    [Fact]
    public async Task Missing_or_closed_database_is_named()
    {
        await ExpectFailureAsync("database \"NAME\" does not exist", $";Database={_name}");
        await RunAsync("CREATE DATABASE NAME");
        await RunAsync("REVOKE CONNECT ON DATABASE NAME FROM PUBLIC");

        await ExpectFailureAsync("the role needs CONNECT", $";Database={_name}");
    }

    private async Task ExpectFailureAsync(string cause, string settings = "")
    {
        var failure = await Assert.ThrowsAsync<DatabaseException>(() => OpenAsync(settings));
        Assert.True(failure.Message.Replace(_name, "NAME").Contains(cause, StringComparison.Ordinal), failure.Message);
    }

    private Task<string> RunAsync(string statements) => fixture.Server.QueryAsync(statements.Replace("NAME", _name));

    private Task<PostgresDatabase> OpenAsync(string settings = "") =>
        PostgresDatabase.OpenAsync(Address + settings, _name, Genesis.State, Genesis.Znodes(), default);
}
