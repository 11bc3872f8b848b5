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

    [Theory]
    [InlineData("PRAGMA synchronous = 1", "synchronous = 1")]
    [InlineData("PRAGMA journal_mode = DELETE", "no open WAL")]
    public void Writes_are_gathered_only_for_a_synced_WAL(string change, string finding)
    {
        _ = new GatheredWrites(_database);
        _database.Execute(change);

        AssertNotGathered(finding);
    }

    [Fact]
    public void Writes_are_not_gathered_without_powersafe_overwrite()
    {
        const int SetPowersafeOverwrite = 13;
        int isOn = 0;
        Sqlite.Native.SqliteApi.sqlite3_file_control(_database.Handle, schema: 0, SetPowersafeOverwrite, ref isOn);

        AssertNotGathered("no powersafe overwrite");
    }

    private void AssertNotGathered(string finding) =>
        Assert.Contains(finding, Assert.Throws<PlatformNotSupportedException>(() => new GatheredWrites(_database)).Message);
}
