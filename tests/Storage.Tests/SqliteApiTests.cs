using Coordination.Storage.Sqlite;

namespace Coordination.Storage.Tests;

public sealed class SqliteApiTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly SqliteDatabase _database;

    public SqliteApiTests()
    {
        _database = SqliteDatabase.Open(_folder.File("é 中文.db"), SqliteAccess.Create, cacheKilobytes: 64);
        _database.Execute("CREATE TABLE one (value)");
    }

    public void Dispose()
    {
        _database.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public void Empty_values_are_not_null()
    {
        var statement = _database.Prepare("SELECT quote(?1) || quote(?2)");
        statement.Bind(1, ReadOnlySpan<byte>.Empty);
        statement.BindText(2, []);

        Assert.True(statement.Step());
        Assert.Equal("X''''"u8, statement.Bytes(0));
        Assert.Equal("", _database.QueryText("SELECT ''"));
        Assert.Null(_database.QueryText("SELECT NULL"));
    }

    [Fact]
    public void Paths_and_statements_are_UTF8()
    {
        Assert.True(File.Exists($"{_database.Path}-wal"));
        Assert.Equal("中", _database.QueryText("SELECT substr('é中文', 2, 1)"));
    }
}
