using System.Diagnostics;
using System.Runtime.Versioning;
using Coordination.Engine.Checkpoint;
using Coordination.Storage.Folders;
using Coordination.Storage.Sqlite;

namespace Coordination.Storage.Tests;

public sealed class DataFolderTests : IDisposable
{
    private readonly TempFolder _temp = new();

    private string Folder => _temp.File("data");

    public void Dispose() => _temp.Dispose();

    [Fact]
    public async Task Folder_is_created_once_and_reopened()
    {
        Guid incarnation;
        LogTail tail;
        await using (var folder = Open())
        {
            incarnation = folder.Log.Incarnation;
            tail = await folder.Log.AppendAsync(default, "one");
            Assert.Equal(2, (await folder.Checkpoint.LoadAsync()).Znodes.Count);
        }
        Assert.Equal(["checkpoint.db", "lock", "log.db"], Directory.GetFiles(Folder).Select(Path.GetFileName).Order());
        await using (var folder = Open())
        {
            Assert.Equal(incarnation, folder.Log.Incarnation);
            Assert.Equal(tail, await folder.Log.ReadTailAsync(default));
            Assert.Equal(Folder, folder.Path);
        }
    }

    [Fact]
    public async Task Empty_folder_and_new_volume_are_accepted()
    {
        Directory.CreateDirectory(Path.Combine(Folder, "lost+found"));
        await using var folder = Open();
        await folder.Log.AppendAsync(default, "one");
    }

    [Fact]
    public async Task Open_folder_is_rejected()
    {
        await using (Open())
            ExpectRejected("is in use by another process");
        await using (Open())
        {
        }
    }

    [LinuxFact]
    public async Task Folder_of_another_process_is_rejected_until_it_is_killed()
    {
        await using (Open())
        {
        }
        // With --no-fork, the process that holds the lock is the one that is killed.
        await using var other = new ChildProcess(new ProcessStartInfo("flock", ["--no-fork", Path.Combine(Folder, "lock"), "cat"]));
        other.WriteLine("locked");
        Assert.Equal("locked", await other.ReadLineAsync(Wait.Timeout));
        ExpectRejected("is in use by another process");

        await other.DisposeAsync();
        await using (Open())
        {
        }
    }

    [Fact]
    public void Folder_of_another_program_is_rejected_unchanged()
    {
        Directory.CreateDirectory(Folder);
        File.WriteAllText(Path.Combine(Folder, "thesis.txt"), "years of work");
        ExpectRejectedUnchanged("thesis.txt");
    }

    [Theory]
    [InlineData("log.db")]
    [InlineData("checkpoint.db")]
    public async Task File_of_another_program_is_rejected_unchanged(string name)
    {
        Directory.CreateDirectory(Folder);
        File.WriteAllText(Path.Combine(Folder, name), new string('x', 5000));
        ExpectRejectedUnchanged("its header is missing or damaged");

        using (Foreign(Path.Combine(_temp.Path, "foreign.db")))
        {
        }
        File.Copy(Path.Combine(_temp.Path, "foreign.db"), Path.Combine(Folder, name), overwrite: true);
        ExpectRejectedUnchanged("belongs to another program");

        File.WriteAllBytes(Path.Combine(Folder, name), []);
        ExpectRejectedUnchanged("its header is missing or damaged");
    }

    [Theory]
    [InlineData("log.db")]
    [InlineData("checkpoint.db")]
    public async Task Newer_file_format_is_rejected_unchanged(string name)
    {
        await using (Open())
        {
        }
        // The last byte of the user version in SQLite's header.
        DataFiles.Write(Path.Combine(Folder, name), 63, [99]);
        ExpectRejectedUnchanged("has format 99 of a newer version");
    }

    [Fact]
    public async Task Table_with_a_wrong_definition_is_rejected()
    {
        await using (Open())
        {
        }
        LogRows.ExecuteOnFile(
            Path.Combine(Folder, "checkpoint.db"), "DROP TABLE session_answers", "CREATE TABLE session_answers (id, answers)");
        Assert.Contains("session_answers is missing or has a wrong definition", Assert.Throws<LogCorruptException>(Open).Message);
    }

    [Theory]
    [InlineData("log.db")]
    [InlineData("checkpoint.db")]
    public async Task Missing_file_is_reported_and_not_created_until_it_is_put_back(string name)
    {
        await using (var folder = Open())
            await folder.Log.AppendAsync(default, "one");
        string file = Path.Combine(Folder, name);
        byte[] content = await File.ReadAllBytesAsync(file);
        File.Delete(file);
        ExpectRejectedUnchanged($"{name} is missing");
        ExpectRejected("put it back");

        await File.WriteAllBytesAsync(file, content);
        await using var complete = Open();
        Assert.Equal(1, (await complete.Log.ReadTailAsync(default)).Position);
    }

    [Fact]
    public void Folder_with_only_reminders_is_rejected()
    {
        Directory.CreateDirectory(Folder);
        File.WriteAllText(Path.Combine(Folder, DataFolder.RemindersName), "reminders");
        ExpectRejectedUnchanged("are missing, but reminders.db shows that the folder had data");
    }

    [Fact]
    public async Task Folder_with_only_segments_is_rejected_unchanged()
    {
        await using (var folder = Open())
            await folder.Log.AppendAsync(default, "one");
        File.Delete(Path.Combine(Folder, "log.db"));
        File.Delete(Path.Combine(Folder, "checkpoint.db"));
        ExpectRejectedUnchanged("contains segments-");
    }

    [Fact]
    public async Task New_folder_stays_small()
    {
        await using var folder = Open();
        await folder.Log.AppendRowsAsync(default, 300, bodyLength: 1000);
        Assert.InRange((await folder.MeasureAsync(default)).DataBytes, 300_000, 1 << 20);
    }

    [Fact]
    public async Task Truncated_checkpoint_is_rejected_unchanged()
    {
        const string name = "checkpoint.db";
        await using (var folder = Open())
            await folder.Log.AppendAsync(default, "one");
        using (var file = File.OpenWrite(Path.Combine(Folder, name)))
            file.SetLength(file.Length - SqliteDatabase.PageSize);
        string before = TempFolder.ContentOf(Folder);
        Assert.Contains($"{name} is damaged: it is truncated to ", Assert.Throws<LogCorruptException>(Open).Message);
        Assert.Equal(before, TempFolder.ContentOf(Folder));
    }

    [Theory]
    [InlineData("log.db")]
    [InlineData("checkpoint.db")]
    public async Task Files_of_different_folders_are_rejected(string name)
    {
        string other = _temp.File("other");
        await using (DataFolder.Open(other, Changes.Genesis, Genesis()))
        await using (Open())
        {
        }
        File.Delete(Path.Combine(other, name == "log.db" ? "checkpoint.db" : "log.db"));
        DataFiles.Copy(other, Folder);
        ExpectRejectedUnchanged("belongs to a different log");
    }

    [Fact]
    public async Task Log_older_than_its_checkpoint_is_rejected()
    {
        await using (var folder = Open())
            await folder.Log.AppendAsync(default, "one");
        DataFiles.Copy(Folder, _temp.File("older"));
        File.Delete(_temp.File("older/checkpoint.db"));
        await using (var folder = Open())
        {
            var tail = await folder.Log.ReadTailAsync(default);
            await FoldAsync(folder, await folder.Log.AppendAsync(tail, "two"));
        }
        DataFiles.Copy(_temp.File("older"), Folder);
        ExpectRejectedUnchanged("the log ends at position 1");
    }

    [Fact]
    public async Task Checkpoint_older_than_its_trimmed_log_is_rejected()
    {
        await using (var folder = Open())
            await folder.Log.AppendAsync(default, "one", "two", "three");
        File.Copy(Path.Combine(Folder, "checkpoint.db"), _temp.File("older.db"));
        await using (var folder = Open())
        {
            await FoldAsync(folder, await folder.Log.ReadTailAsync(default));
            await folder.Log.TrimAllAsync(3);
        }
        await using (Open())
        {
        }
        File.Copy(_temp.File("older.db"), Path.Combine(Folder, "checkpoint.db"), overwrite: true);
        ExpectRejectedUnchanged("were trimmed, but only rows up to");
    }

    [Fact]
    public async Task Checkpoint_of_another_history_is_rejected()
    {
        await using (var folder = Open())
        {
            var tail = await folder.Log.AppendAsync(default, "one");
            await FoldAsync(folder, tail with { Checksum = tail.Checksum + 1 });
        }
        ExpectRejectedUnchanged("is not the one that was applied");
    }

    [Fact]
    public async Task Interrupted_creation_is_completed()
    {
        await using (Open())
        {
        }
        string log = Path.Combine(Folder, "log.db"), checkpoint = Path.Combine(Folder, "checkpoint.db");

        // A kill between the two renames.
        File.Move(log, log + ".new");
        await using (var folder = Open())
            await folder.Log.AppendAsync(default, "one");

        // A kill before the renames, during a write.
        File.Delete(log);
        File.Move(checkpoint, checkpoint + ".new");
        File.WriteAllText(log + ".new", "half");
        File.WriteAllText(log + ".new-wal", "half");
        await using (var folder = Open())
            Assert.Equal(default, await folder.Log.ReadTailAsync(default));
        Assert.Equal(["checkpoint.db", "lock", "log.db"], Directory.GetFiles(Folder).Select(Path.GetFileName).Order());
    }

    [Fact]
    public void Impossible_folder_is_rejected()
    {
        File.WriteAllText(_temp.File("file"), "");
        foreach (string path in new[] { _temp.File("file"), Path.Combine(_temp.File("file"), "below") })
        {
            var failure = Assert.Throws<DataFolderException>(() => DataFolder.Open(path, Changes.Genesis, Genesis()));
            Assert.Contains(path, failure.Message);
        }
        if (OperatingSystem.IsLinux())
            Assert.Throws<DataFolderException>(() => DataFolder.Open("/proc/coordination", Changes.Genesis, Genesis()));
    }

    [LinuxFact]
    [SupportedOSPlatform("linux")]
    public async Task Read_only_folder_is_rejected()
    {
        await using (Open())
        {
        }
        File.SetUnixFileMode(DataFiles.Segments(Folder)[0], UnixFileMode.UserRead);
        FilePermissions.Enforce(() => ExpectRejected(".segment cannot be opened"));
        File.SetUnixFileMode(Folder, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        FilePermissions.Enforce(() => ExpectRejected(""));
        File.SetUnixFileMode(Folder, UnixFileMode.UserRead | UnixFileMode.UserExecute | UnixFileMode.UserWrite);
    }

    private static IEnumerable<ZnodeChange> Genesis() => [Changes.Put("/"), Changes.Put("/zookeeper")];

    private static SqliteDatabase Foreign(string path)
    {
        var database = SqliteDatabase.Open(path, SqliteAccess.Create, cacheKilobytes: 64);
        database.Execute("CREATE TABLE address (name TEXT)");
        return database;
    }

    private static async Task FoldAsync(DataFolder folder, LogTail tail)
    {
        var delta = new CheckpointDelta
        {
            Base = Changes.Genesis,
            Target = Changes.Genesis with { Position = tail.Position, Zxid = tail.LastZxid, Checksum = tail.Checksum },
            Znodes = [],
            Sessions = new Dictionary<long, SessionRecord?>(),
            Counters = new Dictionary<string, long>(),
        };
        Assert.True(await folder.Checkpoint.AdvanceAsync(delta, default));
        await folder.Checkpoint.FlushAsync(default);
    }

    private DataFolder Open() => DataFolder.Open(Folder, Changes.Genesis, Genesis());

    private void ExpectRejected(string reason)
    {
        var failure = Assert.Throws<DataFolderException>(Open);
        Assert.Contains(reason, failure.Message);
        Assert.Contains(Folder, failure.Message);
        Assert.DoesNotContain('\n', failure.Message);
    }

    private void ExpectRejectedUnchanged(string reason)
    {
        string before = TempFolder.ContentOf(Folder);
        ExpectRejected(reason);
        Assert.Equal(before, TempFolder.ContentOf(Folder));
    }
}
