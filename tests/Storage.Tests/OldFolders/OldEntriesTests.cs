using Coordination.Engine.Checkpoint;
using Coordination.Engine.Log;
using Coordination.Storage.Backups;
using Coordination.Storage.Backups.Changes;
using Coordination.Storage.Folders;
using Coordination.Storage.OldFolders;
using Coordination.Storage.Segments;

namespace Coordination.Storage.Tests.OldFolders;

/// <summary>The steps of a conversion that read the entries in the rows of an old log.</summary>
public sealed class OldEntriesTests : IDisposable
{
    private const int Checkpoint = 20;
    private const int RowWithRaise = 25;
    private const uint Chain = 7;

    private readonly TempFolder _folder = new(), _backups = new();
    private readonly List<LogRow> _rows = [];

    public OldEntriesTests()
    {
        for (var tail = default(LogTail); tail.Position < 30; tail = _rows[^1].AsTail())
        {
            using var batch = new BatchWriter();
            long position = tail.Position + 1;
            batch.BeginEntry(new EntryHeader(position, 0, 0, 0));
            batch.WriteFormatLevel(position == RowWithRaise ? LogFormat.MaxLevel : LogFormat.InitialLevel);
            batch.EndEntry(position);
            _rows.Add(tail.Next(position, position, batch.Body.ToArray()));
        }
    }

    private BackupFolder Backups => field ??= new BackupFolder(_backups.Path, "shop", "a");

    private ChangeFolder Changes => new(Backups, hasProgram: false);

    public void Dispose()
    {
        _folder.Dispose();
        _backups.Dispose();
    }

    [Theory]
    [InlineData(1, 3)]
    [InlineData(3, 3)]
    [InlineData(4, 10)]
    [InlineData(7, 10)]
    [InlineData(10, 10)]
    [InlineData(11, 11)]
    [InlineData(15, 15)]
    public async Task Continuous_backup_gets_its_intact_rows_before_damage_is_skipped(int backedUp, int saved)
    {
        CreateDamagedFolder();
        await AddBackupAsync(StateAt(backedUp));

        await using var folder = Open();

        Assert.Equal(12, await folder.Log.ReadFirstPositionAsync(default));
        var files = Changes.List().FindAll(static link => !link.IsBackup);
        var rows = files.SelectMany(static link => ChangeReader.ReadRows(link.Path));
        Assert.Equal(_rows[backedUp..saved].Describe(), rows.Describe());
        Assert.Equal(saved, ChainLink.FindEnd(Changes.List().Where(static link => link.Chain == Chain))?.To);
    }

    [Fact]
    public async Task Backup_of_another_history_gets_no_rows()
    {
        CreateDamagedFolder();
        await AddBackupAsync(StateAt(1) with { Checksum = 1 });

        await Open().DisposeAsync();

        Assert.True(Assert.Single(Changes.List()).IsBackup);
    }

    [Theory]
    [InlineData(null, LogFormat.MaxLevel)]
    [InlineData(RowWithRaise, LogFormat.MaxLevel)]
    [InlineData(RowWithRaise - 1, LogFormat.InitialLevel)]
    public void Format_level_includes_a_committed_raise_after_the_checkpoint(int? commit, int level)
    {
        var raft = commit is null ? null : new RaftRow(1, 2) { Term = 3, Commit = commit.Value };
        OldFolder.Create(_folder.Path, _rows, Checkpoint, raft);

        using var log = new OldLog(_folder.File(LogFile.Name));

        Assert.Equal(level, log.ReadFormatLevel(StateAt(Checkpoint)));
    }

    private CheckpointState StateAt(int position) =>
        Genesis.State with { Position = position, Zxid = position, Checksum = _rows[position - 1].Checksum };

    private void CreateDamagedFolder()
    {
        OldFolder.Create(_folder.Path, _rows, Checkpoint);
        LogRows.ExecuteOnFile(_folder.File(LogFile.Name), "UPDATE log SET body = x'00' WHERE position IN (4, 11)");
    }

    private async Task AddBackupAsync(CheckpointState state)
    {
        var time = DateTimeOffset.UtcNow;
        await Backups.WriteAsync(time, static _ => Task.CompletedTask);
        Changes.AddBackup(Chain, time, state);
    }

    private DataFolder Open() =>
        DataFolder.Open(_folder.Path, Genesis.State, Genesis.Znodes(), TestLog.SmallSegments with { FindChanges = _ => Changes });
}
