using Coordination.Engine.Checkpoint;
using Coordination.Storage.Folders;
using Coordination.Storage.Reading;
using Coordination.Storage.Segments;
using Coordination.Storage.Sqlite;

namespace Coordination.Storage.Tests.OldFolders;

public sealed class ConversionTests : IDisposable
{
    private const int Checkpoint = 20;

    private static readonly RaftRow s_raft = new(1, 2) { Term = 3, Vote = (4, 5), Commit = 25, Ensemble = "servers" };

    private readonly TempFolder _folder = new();
    private readonly LogRow[] _rows =
        LogRows.Chain(default, [.. Enumerable.Range(1, 30).Select(static i => $"<row {i}>".PadRight(999))]);
    private readonly List<string> _reports = [];

    public ConversionTests() => OldFolder.Create(_folder.Path, _rows, Checkpoint, s_raft);

    private string LogPath => _folder.File(LogFile.Name);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Start_keeps_all_rows_the_vote_and_the_key_and_deletes_the_old_files()
    {
        await Open().DisposeAsync();

        await using var folder = Open();
        Assert.Equal(_rows.Describe(), (await folder.Log.ReadAllAsync()).Describe());
        Assert.Equal(s_raft, folder.SegmentLog.ReadRaft());
        Assert.Equal(OldFolder.TicketKey, folder.TicketKey.ToArray());
        Assert.Equal([LogPath], Directory.GetFiles(_folder.Path, "log.db*"));
        Assert.StartsWith("converting the log", Assert.Single(_reports));
    }

    [Fact]
    public void Command_reads_the_folder_without_converting_it()
    {
        string before = ReadData();
        using (var stored = StoredFolder.Open(_folder.Path, default))
            Assert.Equal((null, s_raft, _rows.Describe()), (stored.Damage, stored.Raft, stored.Read(default, default).Describe()));
        Assert.Equal(before, ReadData());
    }

    [Theory]
    [InlineData("UPDATE log SET body = x'00' WHERE position = 1", 2)]
    [InlineData("UPDATE log SET body = x'00' WHERE position IN (4, 11)", 12)]
    [InlineData("UPDATE log SET checksum = zeroblob(16) WHERE position = 7", 9)]
    [InlineData("DELETE FROM log WHERE position BETWEEN 5 AND 9", 11)]
    [InlineData("DELETE FROM log_value WHERE position = 6", 7)]
    [InlineData("UPDATE log SET body = x'00' WHERE position = 20", 21)]
    public async Task Damaged_history_before_the_checkpoint_is_skipped_with_a_warning(string damage, int first)
    {
        LogRows.ExecuteOnFile(LogPath, damage);

        await using var folder = Open();

        Assert.Equal(first, await folder.Log.ReadFirstPositionAsync(default));
        Assert.Equal(_rows[(first - 1)..].Describe(), (await folder.Log.ReadAllAsync(_rows[first - 2].AsTail())).Describe());
        Assert.StartsWith($"warning: skipping the history before row {first}", _reports[^1]);
    }

    [Theory]
    [InlineData("UPDATE log SET body = x'00' WHERE position = 22", "position 22 is corrupt")]
    [InlineData("UPDATE log SET body = x'00' WHERE position IN (4, 22)", "position 22 is corrupt")]
    [InlineData("UPDATE log_value SET offset = 0 WHERE position = 30", "does not match the checksum")]
    [InlineData("DELETE FROM log WHERE position = 29", "position 29 is missing")]
    [InlineData("UPDATE state SET confirmed_position = 31", "from position 31 to 31 are lost")]
    [InlineData("UPDATE raft SET term = 9", "table raft is damaged")]
    [InlineData("UPDATE state SET incarnation = zeroblob(16)", "belongs to a different log")]
    public void Damage_to_needed_rows_fails_the_start_and_changes_nothing(string damage, string cause)
    {
        LogRows.ExecuteOnFile(LogPath, damage);
        ExpectDamage(cause);
    }

    [Fact]
    public void Missing_value_file_fails_the_start_and_changes_nothing()
    {
        File.Delete(_folder.File(OldFolder.ValueFile));
        ExpectDamage($"{OldFolder.ValueFile} is missing");
    }

    [Fact]
    public void Damaged_commit_in_the_WAL_fails_the_start_and_changes_nothing()
    {
        DamageWal("<row 25>"u8);
        ExpectDamage("log.db-wal is damaged: rows after position 24 are lost");
    }

    [Fact]
    public async Task Interrupted_last_commit_in_the_WAL_is_no_damage()
    {
        string wal = $"{LogPath}-wal";
        DataFiles.Write(wal, new FileInfo(wal).Length - 100, "torn"u8);

        await using var folder = Open();

        Assert.Equal(_rows[^2].AsTail(), await folder.Log.ReadTailAsync(default));
    }

    [Fact]
    public async Task Member_with_a_damaged_checkpoint_converts_its_whole_log()
    {
        File.WriteAllText(_folder.File(CheckpointFile.Name), "damaged");

        await using var folder = DataFolder.TryOpenWithoutCheckpoint(_folder.Path)!;

        Assert.Equal(_rows.Describe(), (await folder.Log.ReadAllAsync()).Describe());
    }

    private DataFolder Open() =>
        DataFolder.Open(_folder.Path, Genesis.State, Genesis.Znodes(), TestLog.SmallSegments with { Report = _reports.Add });

    private void DamageWal(ReadOnlySpan<byte> bytes) =>
        DataFiles.Write($"{LogPath}-wal", DataFiles.Read($"{LogPath}-wal").AsSpan().IndexOf(bytes), "?"u8);

    private void ExpectDamage(string cause)
    {
        string before = ReadData();
        var failure = Record.Exception(Open);
        Assert.True(failure is not null && DiskDamage.IsCauseOf(failure), $"{failure}");
        Assert.Contains(cause, failure.Message);
        Assert.Equal(before, ReadData());
    }

    // SQLite rebuilds the index of a WAL, and a start leaves its lock.
    private string ReadData() => string.Join('\n', TempFolder.ContentOf(_folder.Path).Split('\n')
        .Where(static line => !line.Contains("-shm ", StringComparison.Ordinal))
        .Where(static line => !line.EndsWith("lock ", StringComparison.Ordinal)));
}
