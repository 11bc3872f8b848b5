using Coordination.Storage.Sqlite;
using Coordination.Storage.Values;

namespace Coordination.Storage.Tests.Values;

/// <summary>What a cleanup does to the files of a log.</summary>
public sealed class LogShrinkTests : ValueLogTest
{
    private const int Megabyte = 1 << 20;

    // The index of the WAL gets its room at the start, and keeps it.
    private long LogBytes => Directory.GetFiles(Root, $"{LogFile.Name}*")
        .Where(static file => !file.EndsWith("-shm", StringComparison.Ordinal)).Sum(static file => new FileInfo(file).Length);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Shrinking_returns_the_space_of_trimmed_rows(bool hasReferences)
    {
        var options = hasReferences ? AllRows : ValueFileOptions.Off;
        await ReopenAsync(options);
        await AppendAsync([Megabyte, Megabyte, Megabyte]);
        await AppendAsync([100]);
        await AppendAsync([200]);
        await TrimAsync(4);
        byte[] key = Folder.TicketKey.ToArray();

        Log.Shrink(maxCopied: Megabyte, minUnused: Megabyte);

        Assert.InRange(LogBytes, 0, Megabyte / 4);
        AssertRows();
        await AppendAsync([300]);
        await ReopenAsync(options);
        AssertRows();
        Assert.Equal(key, Folder.TicketKey.ToArray());
    }

    [Fact]
    public async Task Shrinking_copies_no_more_rows_than_it_may()
    {
        await ReopenAsync(ValueFileOptions.Off);
        await AppendAsync([3 * Megabyte, Megabyte]);
        await TrimAsync(2);
        Log.Shrink(maxCopied: Megabyte / 2, minUnused: Megabyte);
        Assert.InRange(LogBytes, 4 * Megabyte, 5 * Megabyte);
    }

    [Fact]
    public async Task Shrinking_begins_no_copy_of_the_WAL_that_cannot_fit()
    {
        await ReopenAsync(ValueFileOptions.Off);
        await AppendAsync([2 * Megabyte]);
        long before = LengthOfFile();

        Log.Shrink(maxCopied: Megabyte, minUnused: Megabyte, canGrow: static bytes => bytes <= Megabyte);
        Assert.Equal(before, LengthOfFile());

        Log.Shrink(maxCopied: Megabyte, minUnused: Megabyte, canGrow: static bytes => bytes <= 3 * Megabyte);
        Assert.InRange(LengthOfFile(), 2 * Megabyte, 3 * Megabyte);
        AssertRows();

        long LengthOfFile() => new FileInfo(PathOf(LogFile.Name)).Length;
    }

    [Fact]
    public async Task Reader_keeps_its_rows_while_the_log_shrinks()
    {
        await ReopenAsync(ValueFileOptions.Off);
        await AppendAsync([3 * Megabyte, 100]);
        using var reader = SqliteDatabase.Open(PathOf(LogFile.Name), SqliteAccess.Read, cacheKilobytes: 64);
        reader.Execute("BEGIN; SELECT count(*) FROM state");
        await TrimAsync(2);

        Log.Shrink(maxCopied: Megabyte, minUnused: Megabyte);

        Assert.Equal("2", reader.QueryText("SELECT count(*) FROM log"));
        reader.Execute("COMMIT");
        Log.Shrink(maxCopied: Megabyte, minUnused: Megabyte);
        Assert.InRange(LogBytes, 0, Megabyte / 4);
        Assert.Equal("1", reader.QueryText("SELECT count(*) FROM log"));
    }

    [Fact]
    public async Task Lag_counts_bodies_in_the_log_and_in_value_files()
    {
        await AppendAsync([100, 200]);
        await ReopenAsync(ValueFileOptions.Off);
        await AppendAsync([400]);
        Assert.Equal([700, 600, 0], ((long[])[0, 1, 3]).Select(Log.CountBytesAfter));
    }

    [Fact]
    public async Task Member_can_repeat_a_write_that_found_the_disk_full()
    {
        await ReopenAsync(ValueFileOptions.Off);
        Replace(lastRows: 0, [100, 100]);
        Log.LimitPages(1);
        var rejected = NextRows([100, Megabyte]);
        Assert.True(Assert.Throws<LogUnavailableException>(() => Log.Replace(rejected, Tail, raft: null)).IsDiskFull);
        AssertRows();

        Log.LimitPages(1 << 20);
        Replace(lastRows: 1, [100, Megabyte]);
        AssertRows();
    }

    [Theory]
    [InlineData(FolderSpace.ProbeName)]
    [InlineData(FolderSpace.MarginName)]
    public async Task Start_deletes_the_file_that_a_kill_has_left(string name)
    {
        await File.WriteAllBytesAsync(PathOf(name), new byte[100]);
        await ReopenAsync(AllRows);
        Assert.False(File.Exists(PathOf(name)));
    }

    [Fact]
    public async Task Margin_file_exists_while_a_long_log_is_open()
    {
        string file = PathOf(FolderSpace.MarginName);
        Folder.MeasureDisk();
        Assert.False(File.Exists(file));
        await AppendAsync([9 * Megabyte]);
        var folder = Folder;
        folder.MeasureDisk();
        Assert.Equal(0, new FileInfo(file).Length);

        await CloseAsync();
        folder.MeasureDisk();
        Assert.False(File.Exists(file));
    }
}
