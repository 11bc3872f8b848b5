using Coordination.Storage.Disks;
using Coordination.Storage.Reading;
using Coordination.Storage.Segments;

namespace Coordination.Storage.Folders;

/// <summary>The file that marks imported data with which a single server founds an ensemble. Until it has done so, the folder is
/// otherwise like that of a standalone silo.</summary>
internal sealed class FoundingFile(string folder)
{
    private readonly string _path = Path.Combine(folder, "founding");

    public void Create()
    {
        PrivateFiles.CreateEmpty(_path);
        DiskSync.FlushFolder(folder);
    }

    public void Delete()
    {
        if (!File.Exists(_path))
            return;
        File.Delete(_path);
        DiskSync.FlushFolder(folder);
    }

    /// <summary>Whether the folder belongs to an ensemble, or was created to found one. It changes no data.</summary>
    public bool IsFolderOfEnsemble()
    {
        if (File.Exists(_path) || File.Exists(Path.Combine(folder, MemberFile.Name)))
            return true;
        if (!File.Exists(Path.Combine(folder, LogFile.Name)))
            return false;
        try
        {
            using var log = IStoredLog.Open(folder, isInUse: false);
            return log.AllowsFounding || (log.ReadRaft() is { } raft && (raft.HasJoined || log.ReadTail().Position == 0));
        }
        catch (Exception failure) when (failure is DataFolderException or LogCorruptException or LogUnavailableException)
        {
            // A standalone silo reports the damage, and never serves the folder of a member.
            return false;
        }
    }
}
