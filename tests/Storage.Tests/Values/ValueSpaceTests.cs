using System.Runtime.Versioning;
using Coordination.Storage.Values;

namespace Coordination.Storage.Tests.Values;

public sealed class ValueSpaceTests : ValueLogTest
{
    private const long Volume = 1L << 30;

    private long FileBytes => Files.Sum(LengthOf);

    [Theory]
    [Trait("Length", "long")]
    [InlineData(1, 90)]
    [InlineData(2, 50)]
    [InlineData(3, 10)]
    public async Task Any_mix_keeps_its_history_in_bounded_space(int seed, int percentLarge)
    {
        const int fileLength = 512 << 10;
        const int retention = 6 << 20;
        var options = ValueFileOptions.On with { FileLength = fileLength, MaxSpareFiles = 2 };
        var random = new Random(seed);
        await ReopenAsync(options);
        await AppendAsync([2 << 20]);
        for (int step = 0; step < 120; step++)
        {
            int maxLength = random.Next(100) < percentLarge ? 1 << random.Next(17, 21) : 9000;
            int[] lengths = [.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => random.Next(1, maxLength))];
            Replace(lastRows: random.Next(5) == 0 ? random.Next(Math.Min(4, Rows.Count)) : 0, lengths);
            if (random.Next(12) == 0)
                await ReopenAsync(options);
            long first = await Log.FindFirstOfLastAsync(retention, default);
            long bytes = 0;
            Assert.Equal(Enumerable.Reverse(Rows).TakeWhile(row => (bytes += row.Body.Length) <= retention).Last().Position, first);
            if (random.Next(6) == 0)
                await TrimAsync(first);

            var files = Files.ConvertAll(file => (Length: LengthOf(file), Referenced: Query(
                $"SELECT coalesce(sum(length), 0) FROM log_value WHERE file = '{Path.GetFileName(file)}'")));
            Assert.InRange(files.Count(static file => file.Referenced == 0), 0, options.MaxSpareFiles);
            Assert.DoesNotContain(files, static file => file.Referenced == 0 && file.Length > 1.25 * fileLength);
            // The first and the last one.
            Assert.InRange(files.Count(static file => file.Referenced > 0 && file.Length > 1.5 * file.Referenced), 0, 2);
        }
        Assert.NotEqual(0, References);
        AssertRows();
    }

    [Fact]
    public async Task Truncation_returns_the_space_of_a_long_append()
    {
        await AppendAsync([FileLength, 20 * FileLength]);
        Replace(lastRows: 1, [100]);
        Assert.InRange(FileBytes, FileLength, FileLength * 5 / 4);
        AssertRows();
    }

    [Fact]
    public async Task Spare_files_yield_before_the_history()
    {
        await FillAsync(4);
        await TrimAsync(13);
        var space = Measure(room: 2 * FileLength);
        Assert.False(space.IsAlmostFull);
        Assert.Equal(FileLength, space.LogFile);
        Assert.Single(Files);
    }

    [Fact]
    public async Task Early_trim_does_not_lower_its_own_limit()
    {
        await FillAsync(8);
        Assert.Equal(8 * FileLength, Measure(room: 0).LogFile);
        await TrimAsync(25);
        Assert.Equal(8 * FileLength, Measure(room: 0).LogFile);
        Assert.Equal(2, Files.Count);

        await ReopenAsync(AllRows);
        Assert.True(Measure(room: 7 * FileLength) is { IsAlmostFull: true, LogFile: 8 * FileLength });
        Assert.True(Measure(room: 8 * FileLength) is { IsAlmostFull: false, LogFile: 2 * FileLength });
    }

    [Fact]
    public async Task Appends_stay_in_the_log_while_the_disk_is_almost_full()
    {
        Measure(room: -1);
        await FillAsync(1);
        Assert.Empty(Files);
        Measure(room: FileLength);
        await FillAsync(1);
        Assert.Equal(4, References);
    }

    [Fact]
    public async Task Closed_log_deletes_no_file_that_its_successor_has_recycled()
    {
        await FillAsync(2);
        await TrimAsync(5);
        var closed = Log;
        await ReopenAsync(AllRows);
        await FillAsync(1);
        closed.MeasureDisk(static () => new DiskSpace(Volume, Available: 0, LogFile: 0));
        AssertRows();
    }

    [Fact]
    public async Task Commit_on_a_full_disk_deletes_spare_files_and_leaves_no_gap()
    {
        await FillAsync(3);
        await AppendAsync([100]);
        await TrimAsync(13);
        Log.LimitPages(1);
        for (int attempt = 0; attempt < 3; attempt++)
            await Assert.ThrowsAsync<LogUnavailableException>(() => AppendAsync([.. Enumerable.Repeat(100, 500)]));
        Assert.Single(Files);
        AssertRows();

        Log.LimitPages(1 << 20);
        await AppendAsync([100]);
        Assert.Equal(4096, Query("SELECT max(offset) FROM log_value"));
        await ReopenAsync(AllRows);
        AssertRows();
    }

    [LinuxFact]
    [SupportedOSPlatform("linux")]
    public async Task Append_stays_in_the_log_if_no_file_can_be_created()
    {
        await FillAsync(1);
        var mode = File.GetUnixFileMode(Root);
        File.SetUnixFileMode(Root, mode & ~UnixFileMode.UserWrite);
        FilePermissions.Enforce(() => Replace(lastRows: 0, [FileLength]));
        File.SetUnixFileMode(Root, mode);
        await FillAsync(1);
        Assert.Equal(8, References);
        AssertRows();
    }

    private static long LengthOf(string file) => new FileInfo(file).Length;

    // A disk that is almost full when the value files exceed the room.
    private DiskSpace Measure(long room) =>
        Log.MeasureDisk(() => new DiskSpace(Volume, new DiskSpace(Volume, 0, 0).TrimLimit + room - FileBytes, LogFile: 0));
}
