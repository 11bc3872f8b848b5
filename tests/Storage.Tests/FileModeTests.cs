using System.Runtime.Versioning;
using Coordination.Engine.Checkpoint;
using Coordination.Storage.Backups;
using Coordination.Storage.Folders;
using Coordination.Storage.Segments;
using Coordination.Storage.Sqlite;
using Coordination.Storage.Tests.OldFolders;

namespace Coordination.Storage.Tests;

/// <summary>Who can read the files that contain znodes.</summary>
[SupportedOSPlatform("linux")]
public sealed class FileModeTests : IDisposable
{
    private readonly TempFolder _temp = new();

    private string Folder => _temp.File("data");

    public void Dispose() => _temp.Dispose();

    [LinuxFact]
    public async Task New_data_folder_is_closed_to_other_users()
    {
        await using var folder = Open(Folder);
        await folder.Log.AppendAsync(default(LogTail), "row");
        CheckpointFile.Copy(Path.Combine(Folder, CheckpointFile.Name), Path.Combine(Folder, "copy"), default);
        ExpectPrivate("lock", "log.db", "checkpoint.db", "checkpoint.db-wal", "checkpoint.db-shm", "copy");
        ExpectPrivate([DataFiles.Bounds(Folder), .. DataFiles.Segments(Folder)]);
    }

    [LinuxFact]
    public async Task Restored_folder_is_closed_to_other_users()
    {
        var trimmed = new LogTail(1, 99, 12345);
        var first = trimmed.Next(100, 100, LogRows.Body("first"));
        var state = new CheckpointState(2, 100, first.Checksum, 7, 4);
        await FolderRestore.RunAsync(
            Folder, new RestoredContent(new LogStart(trimmed, first), state, AsyncEnumerable.Empty<CheckpointDelta>()), default);
        ExpectPrivate("log.db", "checkpoint.db");
    }

    [LinuxFact]
    public void Folder_of_a_follower_is_closed_to_other_users()
    {
        new FollowerFile(Folder).Create();
        ExpectPrivate("following");
    }

    [LinuxFact]
    public async Task Scheduled_backup_is_closed_to_other_users()
    {
        string file = await new BackupFolder(Folder, "one", "a").WriteAsync(DateTimeOffset.UtcNow, static _ => Task.CompletedTask);
        ExpectPrivate(Path.GetFileName(file));
    }

    [LinuxFact]
    public async Task Existing_modes_survive_a_start_and_a_received_checkpoint()
    {
        await Open(Folder).DisposeAsync();
        string log = Path.Combine(Folder, LogFile.Name);
        string checkpoint = Path.Combine(Folder, CheckpointFile.Name);
        (string Path, UnixFileMode Mode)[] modes = [(Folder, Mode("755")), (log, Mode("644")), (checkpoint, Mode("600"))];
        foreach (var (path, mode) in modes)
            File.SetUnixFileMode(path, mode);
        var folder = Open(Folder);
        string received = Path.Combine(Folder, $"{IncomingFiles.TemporaryPrefix}1");
        await Open(received).DisposeAsync();
        await (await folder.ReplaceFilesAsync(received)).DisposeAsync();
        Assert.All(modes, static file => Assert.Equal(file.Mode, File.GetUnixFileMode(file.Path)));
    }

    [LinuxFact]
    public async Task Converted_log_stays_closed_to_a_group_that_could_not_read_the_old_one()
    {
        OldFolder.Create(Directory.CreateDirectory(Folder).FullName, LogRows.Chain(default, "one"), checkpoint: 1);
        File.SetUnixFileMode(Path.Combine(Folder, LogFile.Name), Mode("600"));

        await using var folder = Open(Folder);

        Assert.Equal(Mode("700"), File.GetUnixFileMode(folder.SegmentLog.Folder.Path));
    }

    private static DataFolder Open(string path) => DataFolder.Open(path, Genesis.State, Genesis.Znodes());

    private static UnixFileMode Mode(string octal) => (UnixFileMode)Convert.ToInt32(octal, 8);

    private void ExpectPrivate(params string[] files)
    {
        var umaskAllows = Directory.CreateDirectory(_temp.File("plain")).UnixFileMode;
        Assert.Equal(Mode("750") & umaskAllows, File.GetUnixFileMode(Folder));
        Assert.All(files, file => Assert.Equal(Mode("640") & umaskAllows, File.GetUnixFileMode(Path.Combine(Folder, file))));
    }
}
