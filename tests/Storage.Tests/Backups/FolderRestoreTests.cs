using System.Runtime.CompilerServices;
using Coordination.Engine.Checkpoint;
using Coordination.Storage.Backups;
using Coordination.Storage.Folders;

namespace Coordination.Storage.Tests.Backups;

/// <summary>Data folders that are created from a backup.</summary>
public sealed class FolderRestoreTests : IDisposable
{
    private static readonly LogTail s_trimmed = new(1, 99, 12345);
    private static readonly LogRow s_first = s_trimmed.Next(100, 100, LogRows.Body("first"));
    private static readonly CheckpointState s_state = new(2, 100, s_first.Checksum, 7, 4);

    private readonly TempFolder _temp = new();

    private string Folder => _temp.File("data");

    public void Dispose() => _temp.Dispose();

    [Fact]
    public async Task Restored_folder_has_the_rows_and_continues_its_log()
    {
        await FolderRestore.RunAsync(Folder, Content(Delta([Changes.Add("/"), Changes.Add("/a", "1")], ("c", 5)), Delta([Changes.Delete("/a")])), default);
        Assert.Equal(["checkpoint.db", "lock", "log.db"], Directory.GetFiles(Folder).Select(Path.GetFileName).Order());
        Assert.StartsWith("segments-", Path.GetFileName(Assert.Single(Directory.GetDirectories(Folder))));
        await using (var folder = Open())
        {
            Assert.Equal(s_state, await folder.Checkpoint.ReadStateAsync(default));
            var content = await folder.Checkpoint.LoadAsync();
            Assert.Equal([ZnodeRow.Of(Changes.Add("/"))], content.Znodes);
            Assert.Equal(5, content.Counters["c"]);
            Assert.Equal(s_first.AsTail(), await folder.Log.ReadTailAsync(default));
            Assert.Equal(2, await folder.Log.ReadFirstPositionAsync(default));
            Assert.Equal(s_trimmed, await folder.Log.ReadTailAtAsync(1, default));
            await folder.Log.AppendAsync(s_first.AsTail(), "next");
        }
        await using (var folder = Open())
            Assert.Equal(["first", "next"], (await folder.Log.ReadAllAsync(s_trimmed)).Texts());
    }

    [Fact]
    public async Task Restored_folder_has_the_sessions()
    {
        var session = new SessionRecord(5, new byte[] { 1, 2 }, 4000, 100, Guid.NewGuid());
        var delta = new CheckpointDelta
        {
            Base = s_state,
            Target = s_state,
            Znodes = [Changes.Add("/")],
            Sessions = new Dictionary<long, SessionRecord?> { [5] = session },
            Counters = new Dictionary<string, long>(),
        };
        await FolderRestore.RunAsync(Folder, Content(delta), default);
        await using var folder = Open();
        var restored = Assert.Single((await folder.Checkpoint.LoadAsync()).Sessions).Value;
        Assert.Equal(session with { Password = default, Answers = default }, restored with { Password = default, Answers = default });
        Assert.Equal(session.Password.ToArray(), restored.Password.ToArray());
    }

    [Fact]
    public async Task Folder_with_data_is_rejected_unchanged()
    {
        await using (Open())
        {
        }
        string before = TempFolder.ContentOf(Folder);
        var failure = await Assert.ThrowsAsync<DataFolderException>(() => FolderRestore.RunAsync(Folder, Content(), default));
        Assert.Contains("is not empty", failure.Message);
        Assert.Equal(before, TempFolder.ContentOf(Folder));
    }

    [Fact]
    public async Task Damaged_backup_leaves_no_files()
    {
        await Assert.ThrowsAsync<InvalidBackupException>(() => FolderRestore.RunAsync(Folder, Content(Delta([Changes.Add("/")]), null), default));
        Assert.False(Directory.Exists(Folder));
        Directory.CreateDirectory(Folder);
        await Assert.ThrowsAsync<InvalidBackupException>(() => FolderRestore.RunAsync(Folder, Content(Delta([Changes.Add("/")]), null), default));
        Assert.Equal(["lock"], Directory.GetFileSystemEntries(Folder).Select(Path.GetFileName));
    }

    // The files are those that a killed process leaves.
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task No_silo_starts_after_an_interrupted_restore_until_it_is_repeated(int moved)
    {
        string incomplete = Path.Combine(Folder, FolderRestore.IncompleteName);
        await FolderRestore.RunAsync(Folder, Content(Delta([Changes.Add("/")])), default);
        Directory.CreateDirectory(incomplete);
        foreach (string name in (string[])["log.db", "checkpoint.db"])
        {
            if (moved == 0 || name == "log.db")
                File.Move(Path.Combine(Folder, name), Path.Combine(incomplete, name));
        }
        Assert.Contains("is not complete: repeat it", Assert.Throws<DataFolderException>(Open).Message);

        await FolderRestore.RunAsync(Folder, Content(Delta([Changes.Add("/"), Changes.Add("/b")])), default);
        Assert.False(Directory.Exists(incomplete));
        await using var folder = Open();
        Assert.Equal(["/", "/b"], (await folder.Checkpoint.LoadAsync()).Znodes.Select(static znode => znode.Path));
    }

    [Fact]
    public async Task No_silo_starts_while_a_backup_is_restored()
    {
        var content = Content() with { Changes = OpenMeanwhileAsync() };
        await FolderRestore.RunAsync(Folder, content, default);

        async IAsyncEnumerable<CheckpointDelta> OpenMeanwhileAsync()
        {
            await Task.Yield();
            Assert.Contains("is in use by another process", Assert.Throws<DataFolderException>(Open).Message);
            yield return Delta([Changes.Add("/")]);
        }
    }

    private static CheckpointDelta Delta(ZnodeChange[] znodes, params (string Name, long Next)[] counters) => new()
    {
        Base = s_state,
        Target = s_state,
        Znodes = znodes,
        Sessions = new Dictionary<long, SessionRecord?>(),
        Counters = counters.ToDictionary(static counter => counter.Name, static counter => counter.Next),
    };

    // Null stands for a damaged part of the backup.
    private static RestoredContent Content(params CheckpointDelta?[] deltas) =>
        new(new LogStart(s_trimmed, s_first), s_state, ReadAsync(deltas));

    private static async IAsyncEnumerable<CheckpointDelta> ReadAsync(
        CheckpointDelta?[] deltas, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        foreach (var delta in deltas)
        {
            await Task.Yield();
            cancellationToken.ThrowIfCancellationRequested();
            yield return delta ?? throw new InvalidBackupException("damaged");
        }
    }

    private DataFolder Open() => DataFolder.Open(Folder, Changes.Genesis, [Changes.Put("/")]);
}
