using System.Text;
using Coordination.Engine.Checkpoint;
using Coordination.Storage.Folders;
using Coordination.Storage.Segments;
using Coordination.Storage.Sqlite;

namespace Coordination.Storage.Tests;

/// <summary>What a member of an ensemble needs to find and to repair damage.</summary>
public sealed class ScanTests : IDisposable
{
    private readonly TempFolder _temp = new();

    public void Dispose() => _temp.Dispose();

    [Theory]
    [InlineData(null)]
    [InlineData("body")]
    [InlineData("vote")]
    [InlineData("missing segment")]
    [InlineData("older segment")]
    [InlineData("bounds")]
    [InlineData("log.db")]
    public async Task Log_scan_finds_damage_and_tolerates_trimming(string? damage)
    {
        await using var folder = Open();
        List<LogRow> rows = [LogRows.After(default, "row")];
        while (rows.Count < 2100)
            rows.Add(LogRows.After(rows[^1].AsTail(), $"<row {rows.Count + 1}>"));
        folder.SegmentLog.Replace(rows, default, raft: null);
        string last = folder.SegmentLog.View.Last.File.Path;
        byte[] older = DataFiles.Read(last);
        folder.SegmentLog.Replace([], default, new RaftRow(1, 1) { Ensemble = "<vote>" });
        folder.SegmentLog.Replace([LogRows.After(rows[^1].AsTail(), "last")], rows[^1].AsTail(), raft: null);
        var scan = new LogScan(folder.SegmentLog, through: rows.Count);
        if (damage is null)
        {
            Assert.False(scan.Step(default));
            await folder.Log.TrimAllAsync(firstKept: 1500);
            Assert.True(scan.Step(default));
            return;
        }
        if (damage is "body" or "vote")
            DataFiles.DamageLog(_temp.Path, damage == "body" ? "<row 1500>" : "<vote>");
        else if (damage == "older segment")
            DataFiles.Write(last, 0, older);
        else
            Remove(damage switch { "bounds" => DataFiles.Bounds(_temp.Path), "log.db" => _temp.File(damage), _ => last });
        ExpectDamage(() => Complete(() => scan.Step(default)));
    }

    [Theory]
    [InlineData("UPDATE znode SET data = x'00' WHERE path = '/n2099'")]
    [InlineData("UPDATE znode SET mzxid = 9 WHERE path = '/n1024'")]
    [InlineData("DELETE FROM znode WHERE path = '/n0007'")]
    [InlineData("UPDATE state SET epoch = 9")]
    [InlineData("INSERT INTO counter VALUES ('c', 1, 0)")]
    public async Task Checkpoint_scan_and_copy_find_damage(string damage)
    {
        await using var folder = Open(Enumerable.Range(0, 2100).Select(
            static i => new ZnodeChange { Path = Encoding.UTF8.GetBytes($"/n{i:0000}"), Kind = ZnodeChangeKind.Put }));
        string path = _temp.File(CheckpointFile.Name);
        var scan = new CheckpointScan();
        Assert.Equal(3, Complete(() => scan.Step(folder)));
        CheckpointFile.Copy(path, _temp.File("intact"), default);

        LogRows.ExecuteOnFile(path, damage);
        scan = new CheckpointScan();
        ExpectDamage(() => Complete(() => scan.Step(folder)));
        Assert.StartsWith(path, ExpectDamage(() => CheckpointFile.Copy(path, _temp.File("copy"), default)).Message);
    }

    [Fact]
    public async Task Log_opens_alone_only_if_the_checkpoint_is_the_cause()
    {
        await Open().DisposeAsync();
        Assert.Null(DataFolder.TryOpenWithoutCheckpoint(_temp.Path));
        File.WriteAllText(_temp.File(CheckpointFile.Name), "damaged");
        ExpectDamage(() => Open());
        await using (var folder = DataFolder.TryOpenWithoutCheckpoint(_temp.Path)!)
            await folder.Log.AppendAsync(default, "one");
        File.WriteAllText(_temp.File(LogFile.Name), "damaged");
        Assert.Null(DataFolder.TryOpenWithoutCheckpoint(_temp.Path));
    }

    [Fact]
    public async Task Checkpoint_that_ends_before_the_log_does_not_cost_the_log()
    {
        await using (var folder = Open())
        {
            await folder.Log.AppendAsync(default, "one", "two", "three");
            await folder.Log.TrimAllAsync(firstKept: 3);
        }
        ExpectDamage(() => Open());
        await using var opened = DataFolder.TryOpenWithoutCheckpoint(_temp.Path);
        Assert.Equal(3, opened!.SegmentLog.ReadTail().Position);
    }

    [Fact]
    public async Task Only_files_without_rows_are_deleted_as_unused()
    {
        await Open().DisposeAsync();
        Assert.True(DamagedFiles.TryDeleteUnused(_temp.Path));
        Assert.False(DataFolder.HasData(_temp.Path));
        await using (var folder = Open())
            await folder.Log.AppendAsync(default, "one");
        Assert.False(DamagedFiles.TryDeleteUnused(_temp.Path));
        Assert.True(DataFolder.HasData(_temp.Path));
    }

    [Fact]
    public void Failed_move_continues_in_its_subfolder()
    {
        // The third attempt has moved the log, and then failed.
        foreach (int attempt in (int[])[1, 2, 3])
            Directory.CreateDirectory(_temp.File($"damaged/{attempt}"));
        File.WriteAllText(_temp.File("damaged/3/log.db"), "");
        File.WriteAllText(_temp.File("log.db-wal"), "");
        DamagedFiles.SetAside(_temp.Path, LogFile.Name);
        Assert.Equal(["log.db", "log.db-wal"], Directory.GetFiles(_temp.File("damaged/3")).Select(Path.GetFileName).Order());
    }

    [Fact]
    public void Incomplete_repairs_delete_no_files()
    {
        for (int repair = 1; repair <= 3; repair++)
        {
            File.WriteAllText(_temp.File(LogFile.Name), $"{repair}");
            DamagedFiles.SetAside(_temp.Path, LogFile.Name);
        }
        File.WriteAllText(_temp.File(LogFile.Name), "4");
        Assert.Throws<DataFolderException>(() => DamagedFiles.SetAside(_temp.Path, LogFile.Name));
        Assert.Equal(["1", "2", "3", "4"], Kept());
        DamagedFiles.DeleteEarlier(_temp.Path);
        Assert.Equal(["3", "4"], Kept());

        IEnumerable<string> Kept() =>
            Directory.GetFiles(_temp.Path, "*", SearchOption.AllDirectories).Select(File.ReadAllText).Order();
    }

    [Fact]
    public void Changed_member_file_is_not_read()
    {
        string text = new MemberFile(2, long.MaxValue, [5, 7]).GivenUp().ToString();
        Assert.Equal([5, 7, long.MaxValue], MemberFile.Parse(text)!.Former);
        var random = new Random(1);
        for (int i = 0; i < 5_000; i++)
        {
            char[] changed = [.. text[..(random.Next(4) == 0 ? random.Next(1, text.Length) : text.Length)]];
            changed[random.Next(changed.Length)] = (char)random.Next(128);
            Assert.Equal(new string(changed) == text, MemberFile.Parse(new string(changed)) is not null);
        }
    }

    private static int Complete(Func<bool> step) => Enumerable.Range(1, 10).First(_ => step());

    private static Exception ExpectDamage(Action read)
    {
        var failure = Record.Exception(read);
        Assert.True(failure is not null && DiskDamage.IsCauseOf(failure), $"{failure}");
        return failure;
    }

    // Under Wine, a deleted file keeps its name while it is open.
    private void Remove(string file) => File.Move(file, _temp.File("removed"));

    private DataFolder Open(IEnumerable<ZnodeChange>? znodes = null) =>
        DataFolder.Open(_temp.Path, Genesis.State, Genesis.Znodes().Concat(znodes ?? []));
}
