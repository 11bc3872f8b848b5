using Coordination.Storage.Disks;
using Coordination.Storage.Reading;
using Coordination.Storage.Segments;

namespace Coordination.Storage.Folders;

/// <summary>The permit with which a folder bootstraps one ensemble. An operator puts it into an empty folder, and an import beside
/// the data of a single server. The silo deletes it when it has become a member.</summary>
internal sealed class FoundingFile(string folder)
{
    public const string Name = "founding";

    private readonly string _path = Path.Combine(folder, Name);

    public bool Exists => File.Exists(_path);

    public void Create()
    {
        PrivateFiles.CreateEmpty(_path);
        DiskSync.FlushFolder(folder);
    }

    public void Delete()
    {
        if (!Exists)
            return;
        File.Delete(_path);
        DiskSync.FlushFolder(folder);
    }

    /// <summary>Whether the folder belongs to an ensemble, or was created to found one. It changes no data.</summary>
    public bool IsFolderOfEnsemble()
    {
        if (Exists || File.Exists(Path.Combine(folder, MemberFile.Name)))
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
