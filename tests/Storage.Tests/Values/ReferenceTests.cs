using System.Runtime.Versioning;
using Coordination.Engine.Checkpoint;
using Coordination.Storage.Backups;
using Coordination.Storage.Reading;
using Coordination.Storage.Sqlite;
using Coordination.Storage.Values;

namespace Coordination.Storage.Tests.Values;

public sealed class ReferenceTests : ValueLogTest
{
    [Fact]
    public async Task Default_settings_give_only_large_rows_of_large_appends_a_reference()
    {
        await ReopenAsync(ValueFileOptions.On);
        await AppendAsync([200]);
        await AppendAsync([101 << 10]);
        await AppendAsync([.. Enumerable.Repeat(1000, 3000)]);
        Assert.Empty(Files);
        Assert.Equal(1, Query("PRAGMA user_version"));

        await AppendAsync([900_000, 200, 900_000]);
        Assert.Equal(2, References);
        Assert.Equal(3, Query("PRAGMA user_version"));
        await ReopenAsync(ValueFileOptions.Off);
        AssertRows();
    }

    [Fact]
    public async Task Appends_begin_at_the_next_block_also_after_a_restart()
    {
        await AppendAsync([100, 5000]);
        await ReopenAsync(AllRows);
        await AppendAsync([1]);
        await AppendAsync([7]);
        await CloseAsync();

        long[] offsets = [.. Rows.Select(row => Query($"SELECT offset FROM log_value WHERE position = {row.Position}"))];
        Assert.Equal([0, 100, 8192, 12_288], offsets);
        byte[] content = File.ReadAllBytes(Assert.Single(Files));
        AssertRows(Rows.Select((row, i) => row with { Body = content.AsMemory((int)offsets[i], row.Body.Length) }));
    }

    [Fact]
    public async Task Append_can_have_more_rows_than_one_system_call()
    {
        await AppendAsync([.. Enumerable.Repeat(33, 2500)]);
        Assert.Equal(2500, References);
        AssertRows();
    }

    [Fact]
    public async Task Repeated_and_rejected_appends_write_no_bodies()
    {
        var other = NextRows([FileLength]);
        await FillAsync(1);
        Assert.True(await Log.AppendAsync(Rows, default));
        Assert.False(await Log.AppendAsync(other, default));
        Assert.Single(Files);
        AssertRows();
    }

    [Fact]
    public async Task Steady_load_recycles_its_files()
    {
        await FillAsync(4);
        var files = Files;
        for (int round = 0; round < 4; round++)
        {
            await TrimAsync(Tail.Position);
            if (round == 2)
                await ReopenAsync(AllRows);
            await FillAsync(3);
            Assert.Equal(files, Files);
            AssertRows();
        }
    }

    [Fact]
    public async Task Files_of_another_log_are_neither_recycled_nor_deleted()
    {
        string foreign = PathOf($"{ValueFileNames.NewPrefix()}1");
        File.WriteAllText(foreign, "the last copy");
        await ReopenAsync(AllRows);
        await FillAsync(2);
        await ReopenAsync(ValueFileOptions.Off);
        await MoveBackAsync();
        Assert.Equal("the last copy", File.ReadAllText(Assert.Single(Files)));
    }

    [Fact]
    public async Task Transfer_deletes_the_files_and_keeps_the_option()
    {
        await FillAsync(2);
        var earlier = Files;
        await InstallAsync();
        Assert.Empty(Files);
        await FillAsync(1);
        Assert.DoesNotContain(Assert.Single(Files), earlier);
    }

    [Fact]
    public async Task Log_that_is_set_aside_keeps_its_files()
    {
        await FillAsync(2);
        var tail = Tail;
        await InstallAsync(LogFile.Name, CheckpointFile.Name);
        Assert.Empty(Files);
        using var aside = StoredFolder.Open(PathOf("damaged/1"), default);
        Assert.Null(aside.Damage);
        Assert.Equal(tail, aside.ReadTail());
    }

    [Fact]
    public async Task Restore_deletes_the_files_of_a_discarded_log()
    {
        await FillAsync(1);
        await CloseAsync();
        FolderRestore.Discard(Root);
        var content = new RestoredContent(new(default, Rows[0]), Changes.Genesis, AsyncEnumerable.Empty<CheckpointDelta>());
        await FolderRestore.RunAsync(Root, content, default);
        Assert.Empty(Files);
    }

    [LinuxFact]
    [SupportedOSPlatform("linux")]
    public async Task Files_are_as_private_as_their_log()
    {
        const UnixFileMode mode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        File.SetUnixFileMode(PathOf(LogFile.Name), mode);
        await FillAsync(1);
        Assert.Equal(mode, File.GetUnixFileMode(Assert.Single(Files)));
    }
}
