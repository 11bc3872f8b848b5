using Coordination.Storage.Sqlite;

namespace Coordination.Storage.Tests;

[Trait("Length", "long")]
public class LogDamageTests
{
    [Fact]
    public async Task Flipped_bit_never_changes_the_read_log()
    {
        using var folder = new TempFolder();
        byte[] original = await SmallLogAsync(folder.File("log.db"));
        string expected = await ReadAsync(original, folder.File("original.db"));
        int found = 0;

        var positions = Enumerable.Range(0, original.Length).Where(at => original[at] != 0 || at % 64 == 0);
        await Parallel.ForEachAsync(positions, new ParallelOptions { MaxDegreeOfParallelism = 2 }, async (at, _) =>
        {
            byte[] flipped = [.. original];
            flipped[at] ^= (byte)(1 << (at % 8));
            try
            {
                string read = await ReadAsync(flipped, folder.File($"{at}.db"));
                Assert.True(expected == read, $"byte {at}: {read}");
            }
            catch (Exception failure) when (failure is LogCorruptException or DataFolderException)
            {
                Interlocked.Increment(ref found);
            }
        });
        Assert.True(found > 500, $"{found} found");
    }

    [Fact]
    public async Task Truncated_file_is_never_read_as_a_log()
    {
        using var folder = new TempFolder();
        byte[] original = await SmallLogAsync(folder.File("log.db"));
        for (int length = 0; length < original.Length; length += 512)
        {
            var failure = await Record.ExceptionAsync(() => ReadAsync(original[..length], folder.File($"{length}.db")));
            Assert.True(failure is LogCorruptException or DataFolderException, $"{length} bytes: {failure}");
        }
    }

    [Theory]
    [InlineData("body = CAST(substr(body, 1, 9999) || 'x' AS BLOB)")]
    [InlineData("checksum = zeroblob(16)")]
    [InlineData("first_zxid = 1")]
    [InlineData("last_zxid = 1000")]
    public async Task Large_row_that_is_damaged_after_its_append_is_reported(string damage)
    {
        using var folder = new TempFolder();
        string path = folder.File("log.db");
        SqliteLog.Create(path, Guid.NewGuid());
        await using var log = SqliteLog.Open(path);
        await log.AppendAsync(default(LogTail), [.. Enumerable.Repeat(new string('a', 10_000), 5)]);
        Assert.Equal(5, (await log.ReadAllAsync()).Count);
        LogRows.ExecuteOnFile(path, $"UPDATE log SET {damage} WHERE position = 3");

        var failure = await Assert.ThrowsAsync<LogCorruptException>(() => log.ReadAllAsync());
        Assert.Contains("position 3 is corrupt", failure.Message);
    }

    [Theory]
    [InlineData("UPDATE log SET body = x'00' WHERE position = 20", 20)]
    [InlineData("UPDATE log SET checksum = zeroblob(16) WHERE position = 20", 20)]
    [InlineData("UPDATE log SET first_zxid = 1 WHERE position = 20", 20)]
    [InlineData("UPDATE log SET last_zxid = 1000 WHERE position = 20", 20)]
    [InlineData("DELETE FROM log WHERE position = 20", 20)]
    [InlineData("DELETE FROM log WHERE position BETWEEN 10 AND 30", 10)]
    [InlineData("UPDATE log SET position = 1000 WHERE position = 39", 39)]
    [InlineData("DELETE FROM log WHERE position > 35", 36)]
    [InlineData("DELETE FROM log WHERE position < 5", 1)]
    [InlineData("DELETE FROM log", 1)]
    [InlineData("UPDATE log SET body = x'00' WHERE position = 40", 40)]
    public async Task Damaged_row_is_reported_with_its_position(string damage, int position)
    {
        using var folder = new TempFolder();
        string path = folder.File("log.db");
        SqliteLog.Create(path, Guid.NewGuid());
        await using (var log = SqliteLog.Open(path))
            await log.AppendRowsAsync(default, 40);
        LogRows.ExecuteOnFile(path, damage);

        var failure = await Assert.ThrowsAsync<LogCorruptException>(async () =>
        {
            await using var log = SqliteLog.Open(path);
            await log.ReadAllAsync();
        });
        Assert.Contains($" position {position}", failure.Message);
        Assert.Contains(path, failure.Message);
    }

    [Fact]
    public async Task Rows_before_a_damaged_one_are_read()
    {
        using var folder = new TempFolder();
        string path = folder.File("log.db");
        SqliteLog.Create(path, Guid.NewGuid());
        await using var log = SqliteLog.Open(path);
        var tail = await log.AppendRowsAsync(default, 700);
        LogRows.ExecuteOnFile(path, "UPDATE log SET body = x'00' WHERE position = 600");

        long last = 0;
        await Assert.ThrowsAsync<LogCorruptException>(async () =>
        {
            await foreach (var row in log.ReadAsync(default, default))
                last = row.Position;
        });
        Assert.InRange(last, 500, 599);
        await log.AppendAsync(tail, "and on it goes");
    }

    [Fact]
    public async Task Damaged_prefix_is_not_reported_as_another_history()
    {
        using var folder = new TempFolder();
        string path = folder.File("log.db");
        SqliteLog.Create(path, Guid.NewGuid());
        await using var log = SqliteLog.Open(path);
        await log.AppendRowsAsync(default, 40);
        var rows = await log.ReadAllAsync();
        LogRows.ExecuteOnFile(path, "UPDATE log SET checksum = zeroblob(16) WHERE position = 20");
        var failure = await Assert.ThrowsAsync<LogCorruptException>(() => log.ReadAllAsync(rows[19].AsTail()));
        Assert.Contains("position 20", failure.Message);
    }

    [Fact]
    public async Task Open_checks_only_the_first_and_last_rows()
    {
        using var folder = new TempFolder();
        string path = folder.File("log.db");
        SqliteLog.Create(path, Guid.NewGuid());
        await using (var log = SqliteLog.Open(path))
            await log.AppendRowsAsync(default, 300);
        LogRows.ExecuteOnFile(path, "UPDATE log SET body = x'00' WHERE position = 100");
        await using (var log = SqliteLog.Open(path))
            Assert.Equal(300, (await log.ReadTailAsync(default)).Position);
        LogRows.ExecuteOnFile(path, "UPDATE log SET body = x'00' WHERE position = 290");
        Assert.Throws<LogCorruptException>(() => SqliteLog.Open(path));
    }

    private static async Task<byte[]> SmallLogAsync(string path)
    {
        SqliteLog.Create(path, Guid.NewGuid());
        await using (var log = SqliteLog.Open(path))
        {
            var tail = await log.AppendRowsAsync(default, 4, bodyLength: 30);
            // Mostly zeros, of which the test flips only a few.
            var onSeveralPages = LogRows.After(tail, new byte[5000]);
            Assert.True(await log.AppendAsync(onSeveralPages, tail));
            tail = onSeveralPages.AsTail();
            await log.AppendRowsAsync(tail, 3, bodyLength: 30);
            await log.TrimAllAsync(3);
        }
        return File.ReadAllBytes(path);
    }

    private static async Task<string> ReadAsync(byte[] content, string path)
    {
        File.WriteAllBytes(path, content);
        LogFile.Format.CheckHeader(path);
        await using var log = SqliteLog.Open(path);
        try
        {
            log.TakeOver();
            long first = await log.ReadFirstPositionAsync(default);
            var tail = await log.ReadTailAsync(default);
            var rows = new List<LogRow>();
            // Starts after the last trimmed row, whose checksum is only in the log.
            await foreach (var row in log.ReadAsync(log.ReadLastTrimmed(), default))
                rows.Add(row);
            return $"{first} {tail}\n{rows.Describe()}";
        }
        finally
        {
            log.CloseUnchanged(new IOException("the test is done with it"));
        }
    }
}
