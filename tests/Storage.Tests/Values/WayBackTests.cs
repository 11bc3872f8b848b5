using Coordination.Storage.Sqlite;
using Coordination.Storage.Values;

namespace Coordination.Storage.Tests.Values;

public sealed class WayBackTests : ValueLogTest
{
    [Theory]
    [InlineData(1, 1, 1)]
    [InlineData(7, 1, 2)]
    [InlineData(1, 7, 2)]
    public async Task Database_file_alone_has_all_rows_in_their_earlier_format(byte firstLevel, byte laterLevel, int version)
    {
        await AppendAsync([9000], firstLevel);
        await AppendAsync([9000], laterLevel);
        Assert.Equal(3, Query("PRAGMA user_version"));
        await ReopenAsync(ValueFileOptions.Off);
        await MoveBackAsync();

        Log.CloseUnchanged(new IOException("killed"));
        await CloseAsync();
        File.Delete(PathOf($"{LogFile.Name}-wal"));
        Assert.Empty(Files);
        Assert.Equal(version, Query("PRAGMA user_version"));
        await ReopenAsync(ValueFileOptions.Off);
        AssertRows();
    }

    [Fact]
    public async Task Steps_continue_between_restarts_and_other_writes()
    {
        await FillAsync(5);
        await TrimAsync(5);
        for (int left = 3; left >= 0; left--)
        {
            await ReopenAsync(ValueFileOptions.Off with { FileLength = FileLength });
            Assert.False(Folder.MoveValuesBack());
            Assert.Equal(left, Files.Count);
            Assert.Equal(3, Query("PRAGMA user_version"));
            Replace(lastRows: 1, [FileLength]);
            await TrimAsync(Rows[1].Position);
            AssertRows();
        }
        await MoveBackAsync();
        Replace(lastRows: 1, [100]);
        await TrimAsync(Rows[1].Position);
        Assert.Equal(1, Query("PRAGMA user_version"));

        await ReopenAsync(AllRows);
        await FillAsync(1);
        Assert.Equal(4, References);
        AssertRows();
    }

    [Fact]
    public async Task Lost_reference_keeps_the_files_until_its_row_is_trimmed()
    {
        await FillAsync(8);
        await ReopenAsync(ValueFileOptions.Off);
        LogRows.ExecuteOnFile(PathOf(LogFile.Name), "DELETE FROM log_value WHERE position = 6");
        Assert.Contains("position 6", Assert.Throws<LogCorruptException>(() => Folder.MoveValuesBack()).Message);
        Assert.Equal(8, Files.Count);
        await TrimAsync(7);
        await MoveBackAsync();
        AssertRows();
    }

    [Fact]
    public async Task Log_without_room_stays_usable()
    {
        await FillAsync(2);
        await ReopenAsync(ValueFileOptions.Off);
        Log.LimitPages(1);
        Assert.Throws<LogUnavailableException>(() => Folder.MoveValuesBack());
        Assert.True(Log.IsWritable);
        await AppendAsync([100]);
        AssertRows();

        Log.LimitPages(1 << 20);
        await MoveBackAsync();
        Assert.Empty(Files);
        AssertRows();
    }
}
