using Coordination.Engine.Log;
using Coordination.Storage.Backups;
using Coordination.Storage.Sqlite;

namespace Coordination.Storage.Tests;

public sealed class LargeRowTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly string _path;

    public LargeRowTests()
    {
        _path = _folder.File("log.db");
        SqliteLog.Create(_path, Guid.NewGuid());
    }

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task First_row_with_a_digest_raises_the_format_of_the_file(bool isOfMember)
    {
        await using var log = SqliteLog.Open(_path);
        var tail = await log.AppendAsync(default, "plain");
        Assert.Equal(1, ReadVersion(_path));

        if (isOfMember)
            log.Replace([RowAfter(tail, 10_000)], tail, raft: null);
        else
            Assert.True(await log.AppendAsync(RowAfter(tail, 10_000), tail));

        Assert.Equal(2, ReadVersion(_path));
    }

    [Fact]
    public void File_that_begins_with_a_digest_has_the_raised_format()
    {
        LogFile.Create(_folder.File("received.db"), Guid.NewGuid(), new LogStart(default, RowAfter(default, 10_000)));

        Assert.Equal(2, ReadVersion(_folder.File("received.db")));
    }

    // The longest row exceeds SQLite's cache, so that the statement reads and rewrites its own frames.
    [Theory]
    [InlineData(1, 126_000)]
    [InlineData(20, 70_000)]
    [InlineData(1, 10_000_000)]
    public async Task Gathered_commit_is_in_the_files_when_the_append_returns(int count, int length)
    {
        await using var log = SqliteLog.Open(_path, walLimitPages: int.MaxValue);
        List<LogRow> rows = [];
        while (rows.Count < count)
            rows.Add(RowAfter(rows.LastOrDefault().AsTail(), length));

        Assert.True(await log.AppendAsync(rows, default));

        string killed = _folder.File("killed.db");
        File.Copy(_path, killed);
        File.Copy($"{_path}-wal", $"{killed}-wal");
        await using var recovered = SqliteLog.Open(killed);
        recovered.TakeOver();
        Assert.Equal(rows[^1].AsTail(), (await recovered.ReadAllAsync())[^1].AsTail());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(99_999)]
    public async Task Changed_byte_is_detected_by_the_writer_and_by_the_next_start(int offset)
    {
        await using var log = SqliteLog.Open(_path);
        var row = RowAfter(default, 100_000);
        Assert.True(await log.AppendAsync(row, default));
        byte[] changed = row.Body.ToArray();
        changed[offset] ^= 1;

        LogRows.ExecuteOnFile(_path, $"UPDATE log SET body = x'{Convert.ToHexString(changed)}'");

        await Assert.ThrowsAsync<LogCorruptException>(async () => await log.ScanAsync(default, default).CountAsync());
        Assert.Throws<LogCorruptException>(() => SqliteLog.Open(_path));
    }

    [Fact]
    public async Task Scan_lends_each_body_until_the_next_row()
    {
        await using var log = SqliteLog.Open(_path);
        var tail = await log.AppendRowsAsync(default, 12, bodyLength: 300_000);
        LogTail scanned = default;

        await foreach (var row in log.ScanAsync(default, default))
            scanned = LogRows.After(scanned, row.Body).AsTail();

        Assert.Equal(tail, scanned);
    }

    private static LogRow RowAfter(LogTail tail, int length)
    {
        byte[] body = new byte[length];
        new Random((int)tail.Position).NextBytes(body);
        body[0] = LogFormat.DigestLevel;
        return LogRows.After(tail, body);
    }

    private static int ReadVersion(string path)
    {
        using var database = SqliteDatabase.Open(path, SqliteAccess.Read, cacheKilobytes: 64);
        return SqliteFormat.VersionOf(database);
    }
}
