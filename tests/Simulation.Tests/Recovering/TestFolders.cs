using System.Security.Cryptography;
using System.Text;
using Coordination.Engine;
using Coordination.Engine.Checkpoint;
using Coordination.Ensemble.Recovering;
using Coordination.Ensemble.Rows;
using Coordination.Ensemble.Servers;
using Coordination.Server;
using Coordination.Storage.Folders;

namespace Coordination.Simulation.Tests.Recovering;

/// <summary>Real data folders, as killed servers leave them.</summary>
internal sealed class TestFolders : IDisposable
{
    private readonly TemporaryDirectory _root = new();
    private int _count;

    /// <summary>Opens a folder as a silo does.</summary>
    public static DataFolder Start(string path) => DataFolder.Open(path, Genesis.State, Genesis.Znodes());

    /// <summary>Opens folders as a command does, and expects no damage.</summary>
    public static FolderSet Open(params string[] paths) => FolderSet.Open(paths, needsCheckpoint: true, Assert.Fail, default);

    public static Task<Replica> LoadAsync(FolderSet folders) =>
        ReplicaLoader.LoadAsync(Guid.Empty, folders, folders.Chosen.Checkpoint, listener: null, default);

    /// <summary>Changes the first byte of the first occurrence of a text.</summary>
    public static void Damage(string folder, string file, string text)
    {
        byte[] bytes = File.ReadAllBytes(Path.Combine(folder, file));
        bytes[bytes.AsSpan().IndexOf(Encoding.UTF8.GetBytes(text))] ^= 1;
        File.WriteAllBytes(Path.Combine(folder, file), bytes);
    }

    public static string[] Hashes(string folder) =>
        [.. ListFiles(folder).Select(static file => $"{file} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file)))}")];

    /// <summary>Writes each row in its own frame, which the bounds do not cover yet.</summary>
    public async Task<string> CreateAsync(int server, TestLog log, int commit = 2, int checkpoint = 0, long? folderId = null)
    {
        await using var folder = Start(NewPath());
        byte[] bounds = DataFiles.Read(DataFiles.Bounds(folder.Path));
        var state = log.Rows.Take(commit).Select(static row => new RowEntry(row).State).LastOrDefault(static each => each != null);
        folder.SegmentLog.Replace([], default, new RaftRow(server, folderId ?? server)
        {
            Term = Zxid.EpochOf(log.Tail.LastZxid),
            Commit = commit,
            Ensemble = state is null ? "" : Encoding.UTF8.GetString(EnsembleJson.Encode(state)),
        });
        foreach (var row in log.Rows)
            folder.SegmentLog.Replace([row], folder.SegmentLog.ReadTail(), raft: null);
        var builder = new CheckpointBuilder(Genesis.State);
        foreach (var row in log.Rows.Take(checkpoint))
            builder.Fold(row.Position, row.Checksum, row.Body);
        if (checkpoint > 0)
            Assert.True(await folder.Checkpoint.AdvanceAsync(builder.ToDelta(new Dictionary<long, byte[]?>(), null), default));
        new MemberFile(server, folderId ?? server, []).Write(folder.Path);
        string copy = Copy(folder.Path);
        DataFiles.Write(DataFiles.Bounds(copy), 0, bounds);
        return copy;
    }

    public string Copy(string folder)
    {
        string copy = NewPath();
        DataFiles.Copy(folder, copy);
        return copy;
    }

    public string NewPath() => _root.Combine($"folder{++_count}");

    public void Dispose() => _root.Dispose();

    private static IEnumerable<string> ListFiles(string folder) => Directory.GetFiles(folder, "*", SearchOption.AllDirectories)
        .Where(static file => !file.EndsWith("-shm", StringComparison.Ordinal) && new FileInfo(file).Length > 0).Order();
}
