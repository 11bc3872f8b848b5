namespace Coordination.Storage.Tests.Postgres;

[Trait("Length", "long")]
public sealed class ColumnCompressionTests : AdministeredDatabaseTest
{
    private const string Dump = "BEGIN; LOCK TABLE cluster.log, cluster.znode IN ACCESS SHARE MODE";

    [Fact]
    public async Task Rows_are_compressed_from_the_first_start_without_a_dump()
    {
        string body = string.Concat(Enumerable.Range(0, 2000).Select(static id => $$"""{"id":{{id}},"state":"active"}"""));
        await using (await HoldAsync(Dump))
            Assert.False(await Database.TryEnableCompressionAsync(default));
        var tail = await Database.Log.AppendAsync(default, body);

        await Wait.UntilAsync(async () => await Database.TryEnableCompressionAsync(default));
        await Database.Log.AppendAsync(tail, body, body);

        Assert.Equal("1|\n2|lz4\n3|lz4", await Server.QueryAsync("SELECT position, pg_column_compression(body) FROM cluster.log"));
        Assert.Equal([body, body, body], (await Database.Log.ReadAllAsync()).Texts());
        // The retention counts the bytes before compression.
        Assert.Equal(3, await Database.Log.FindFirstOfLastAsync(body.Length, default));
        await using (await HoldAsync(Dump))
            Assert.True(await Database.TryEnableCompressionAsync(default));
    }

    [Fact]
    public async Task Method_of_the_administrator_stays()
    {
        await Server.QueryAsync("ALTER TABLE cluster.log ALTER body SET COMPRESSION pglz");
        Assert.True(await Database.TryEnableCompressionAsync(default));
        Assert.Equal(
            "body|p\ndata|l",
            await Server.QueryAsync("SELECT attname, attcompression FROM pg_attribute WHERE attcompression <> '' ORDER BY 1"));
    }
}
