using Coordination.Storage.Reading;
using Coordination.Storage.Sqlite;
using Coordination.Storage.Values;

namespace Coordination.Storage.Tests.Values;

public sealed class StaleReaderTests : ValueLogTest
{
    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task Deleted_or_recycled_file_ends_the_history_of_a_reader(int spareFiles)
    {
        await ReopenAsync(AllRows with { MaxSpareFiles = spareFiles });
        await FillAsync(2);
        using var reader = OpenSnapshot();
        await TrimAsync(5);
        await FillAsync(1);
        AssertOvertaken(reader);
    }

    [Fact]
    public async Task Overwritten_body_of_a_truncated_row_is_no_damage()
    {
        await FillAsync(1);
        using var reader = OpenSnapshot();
        Replace(lastRows: 2, [100]);
        await FillAsync(1);
        AssertOvertaken(reader);
    }

    [Fact]
    public async Task Reader_follows_bodies_on_their_way_back()
    {
        await FillAsync(2);
        await ReopenAsync(ValueFileOptions.Off);
        using var reader = OpenSnapshot();
        for (int step = 0; step < 5; step++)
            Assert.False(Folder.MoveValuesBack(), "the reader keeps the WAL from being copied");
        Assert.Empty(Files);
        AssertRows(reader.Read(default, long.MaxValue, default));
    }

    // Windows replaces no log.db that a reader has open.
    [LinuxFact]
    public async Task Transfer_is_no_damage()
    {
        await FillAsync(2);
        using var reader = OpenSnapshot();
        await InstallAsync();
        AssertOvertaken(reader);
    }

    [Fact]
    public async Task Incomplete_installation_is_no_damage()
    {
        await FillAsync(2);
        using var reader = OpenSnapshot();
        await DataFolder.Open(PathOf("transfer-1"), Changes.Genesis, []).DisposeAsync();
        IncomingFiles.Accept(Root, PathOf("transfer-1"));
        File.Delete(Files[0]);
        AssertOvertaken(reader);
    }

    [Fact]
    public async Task Reader_beside_recycling_reports_no_damage()
    {
        await FillAsync(2);
        using var stored = StoredFolder.OpenInUse(Root);
        var writing = Task.Run(async () =>
        {
            for (int round = 0; round < 100; round++)
            {
                await TrimAsync(Tail.Position);
                await FillAsync(2);
            }
        });
        var failures = new List<Exception?>();
        do
        {
            failures.Add(Record.Exception(() => stored.Read(Log.ReadLastTrimmed(), default).Count()));
            failures.Add(Record.Exception(() => new LogScan(Folder, Log.ReadTail().Position).Step(default)));
        }
        while (!writing.IsCompleted);
        await writing;
        Assert.DoesNotContain(failures, static failure => failure is not (null or LogHistoryChangedException));
        Assert.Equal(3, Files.Count);
    }

    private static void AssertOvertaken(LogReader reader) => Assert.Contains(
        "while it was read",
        Assert.Throws<LogHistoryChangedException>(() => reader.Read(default, long.MaxValue, default).Count()).Message);

    // An unfinished statement keeps the state of its connection, as if the reader were paused after it has found a reference.
    private LogReader OpenSnapshot()
    {
        var database = SqliteDatabase.Open(PathOf(LogFile.Name), SqliteAccess.Read, cacheKilobytes: 64);
        Assert.True(database.Prepare("SELECT position FROM log").Step());
        return new LogReader(database);
    }
}
