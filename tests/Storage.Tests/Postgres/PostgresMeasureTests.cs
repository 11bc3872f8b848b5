using Coordination.Engine.Checkpoint;
using Coordination.Storage.Postgres;
using Npgsql;

namespace Coordination.Storage.Tests.Postgres;

[Collection("PostgreSQL")]
[Trait("Needs", "PostgreSQL")]
public sealed class PostgresMeasureTests(PostgresFixture fixture)
{
    private const int Rows = 20_000;
    private const int RowBytes = 10;

    private readonly string _cluster = $"cluster {Guid.NewGuid():N}";

    [Fact]
    public async Task Measuring_reads_only_the_rows_that_are_kept()
    {
        await using var database = await PostgresDatabase.OpenAsync(
            fixture.Server.ConnectionString, _cluster, Genesis.State, Genesis.Znodes(), default);
        Assert.Equal(1, await database.Log.FindFirstOfLastAsync(100, default));
        // Counts the rows that are read.
        await ExecuteAsync(
            $"""
            INSERT INTO log SELECT position, position, position, decode(repeat('00', 16), 'hex'), decode(repeat('00', {RowBytes}), 'hex')
              FROM generate_series(1, {Rows}) AS position;
            ALTER TABLE log RENAME TO rows;
            CREATE SEQUENCE reads;
            CREATE VIEW log AS SELECT * FROM rows WHERE nextval('reads') > 0;
            UPDATE log_state SET server = ''
            """);
        foreach (int kept in (int[])[1, 100, 4095, 4096, 4097, 9000])
        {
            long before = await ReadCountAsync();
            Assert.Equal(Rows - kept + 1, await database.Log.FindFirstOfLastAsync((kept * RowBytes) + 1, default));
            Assert.InRange(await ReadCountAsync() - before, kept, kept + 5000);
        }
        Assert.Equal(Rows, await database.Log.FindFirstOfLastAsync(RowBytes - 1, default));
        Assert.Equal(1, await database.Log.FindFirstOfLastAsync(long.MaxValue, default));
    }

    private async Task<long> ReadCountAsync() => (long)(await ExecuteAsync("SELECT last_value FROM reads"))!;

    private async Task<object?> ExecuteAsync(string text)
    {
        var settings = new NpgsqlConnectionStringBuilder(fixture.Server.ConnectionString) { SearchPath = $"\"{_cluster}\"" };
        await using var connection = new NpgsqlConnection(settings.ConnectionString);
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(text, connection);
        return await command.ExecuteScalarAsync();
    }
}
