using System.Text;
using Coordination.Storage.Backups;
using Coordination.Storage.Disks;

namespace Coordination.Storage.Folders;

/// <summary>The file that marks a data folder as the copy of a running ZooKeeper ensemble, and lists its servers.</summary>
/// <remarks>A copy must accept no writes, and may be replaced by a newer one. The takeover renames the file, which ends
/// both.</remarks>
internal sealed class FollowerFile(string folder)
{
    private readonly string _path = Path.Combine(folder, "following");
    private readonly string _takenOver = Path.Combine(folder, "taken-over");

    public bool Exists => File.Exists(_path);

    public bool HasTakenOver => File.Exists(_takenOver);

    /// <summary>Marks a folder that is empty or does not exist.</summary>
    /// <exception cref="DataFolderException">The folder has other data.</exception>
    public void Create()
    {
        FolderRestore.CheckEmpty(folder);
        DataFolder.CreateFolder(folder);
        PrivateFiles.CreateEmpty(_path);
        DiskSync.FlushFolder(folder);
    }

    public string Read() => File.ReadAllText(_path);

    /// <summary>Appends lines. Earlier lines survive a kill.</summary>
    public void Append(IEnumerable<string> lines)
    {
        using var file = new FileStream(_path, FileMode.Open, FileAccess.Write);
        file.Seek(0, SeekOrigin.End);
        file.Write(Encoding.UTF8.GetBytes($"\n{string.Join('\n', lines)}\n"));
        DiskSync.Flush(file);
    }

    public void TakeOver()
    {
        DiskRename.Move(_path, _takenOver);
        DiskSync.FlushFolder(folder);
    }
}
