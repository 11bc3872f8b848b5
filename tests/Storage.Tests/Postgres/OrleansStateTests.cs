using Coordination.Engine.Checkpoint;
using Coordination.Storage.Postgres;
using Npgsql;

namespace Coordination.Storage.Tests.Postgres;

/// <summary>The statements for grain state. One that returns the caller's version, or none, reports a conflict.</summary>
[Collection("PostgreSQL")]
[Trait("Needs", "PostgreSQL")]
public sealed class OrleansStateTests(PostgresFixture fixture)
{
    private const string Write = "WriteToStorageKey";
    private const string Delete = "DeleteStorageKey";

    [Fact]
    public async Task Version_of_a_deleted_record_never_matches_again()
    {
        await using var database = await PostgresDatabase.OpenAsync(
            fixture.Server.ConnectionString, $"state {Guid.NewGuid():N}", Genesis.State, Genesis.Znodes(), default);
        int? first = await RunAsync(database, Write, null);
        int? second = await RunAsync(database, Write, first);
        Assert.NotEqual(first, second);
        Assert.NotNull(await RunAsync(database, Delete, second));

        int? current = null;
        for (int write = 0; write < 3; write++)
        {
            current = await RunAsync(database, Write, current);
            Assert.Equal(first, await RunAsync(database, Write, first));
            Assert.Null(await RunAsync(database, Delete, second));
        }
        Assert.NotNull(await RunAsync(database, Delete, current));
    }

    private static async Task<int?> RunAsync(PostgresDatabase database, string key, int? version)
    {
        await using var connection = (NpgsqlConnection)await database.OrleansSource.OpenConnectionAsync();
        await using var command = new NpgsqlCommand(OrleansSchema.Statements.Single(one => one.Key == key).Text, connection);
        command.Parameters.AddWithValue("ServiceId", "service");
        command.Parameters.AddWithValue("GrainTypeString", "type");
        command.Parameters.AddWithValue("GrainIdN0", 0L);
        command.Parameters.AddWithValue("GrainIdN1", 0L);
        command.Parameters.AddWithValue("GrainIdExtensionString", "key");
        command.Parameters.AddWithValue("PayloadBinary", new byte[1]);
        command.Parameters.Add(new NpgsqlParameter<int?>("GrainStateVersion", version));
        return await command.ExecuteScalarAsync() as int?;
    }
}
