using Coordination.Storage.Disks;
using Coordination.Storage.OldFolders;
using Coordination.Storage.Segments;
using Coordination.Storage.Sqlite;

namespace Coordination.Storage.Folders;

/// <summary>Replaces the log and the checkpoint of a data folder by those in a subfolder. One rename decides between the old and
/// the new files.</summary>
internal static class IncomingFiles
{
    /// <summary>The beginning of the names of temporary files and subfolders, which a start deletes.</summary>
    public const string TemporaryPrefix = "transfer-";

    private const string AcceptedName = "accepted";

    /// <summary>Decides for the files in a subfolder. They must be closed and flushed.</summary>
    public static void Accept(string folder, string subfolder)
    {
        // To their final place. An earlier version completes an accepted replacement before it rejects the new log, and would
        // delete all else in the subfolder.
        SegmentFolder.MoveAll(subfolder, folder);
        DiskSync.FlushFolder(subfolder);
        DiskRename.MoveFolder(subfolder, Path.Combine(folder, AcceptedName));
        DiskSync.FlushFolder(folder);
    }

    public static bool AreAccepted(string folder) => Directory.Exists(Path.Combine(folder, AcceptedName));

    /// <summary>Returns the path of the file that the next start uses, also after an interrupted replacement.</summary>
    public static string Find(string folder, string name)
    {
        string accepted = Path.Combine(folder, AcceptedName, name);
        return File.Exists(accepted) ? accepted : Path.Combine(folder, name);
    }

    /// <summary>Moves accepted files to their places, also after an interruption. The files of the folder must be closed.</summary>
    public static void Complete(string folder)
    {
        string accepted = Path.Combine(folder, AcceptedName);
        if (!Directory.Exists(accepted))
            return;
        foreach (string name in (string[])[CheckpointFile.Name, LogFile.Name])
        {
            string source = Path.Combine(accepted, name);
            string target = Path.Combine(folder, name);
            if (!File.Exists(source))
                continue;
            if (File.Exists(target))
                PrivateFiles.CopyMode(target, source);
            if (name == LogFile.Name)
                DeleteReplacedRows(folder, source);
            // SQLite would apply the WAL of the old file to the new one.
            File.Delete($"{target}-wal");
            File.Delete($"{target}-shm");
            DiskSync.FlushFolder(folder);
            DiskRename.Move(source, target, overwrite: true);
        }
        DiskSync.FlushFolder(folder);
        Directory.Delete(accepted, recursive: true);
        DiskSync.FlushFolder(folder);
    }

    public static void DeleteTemporary(string folder)
    {
        foreach (string subfolder in Directory.EnumerateDirectories(folder, $"{TemporaryPrefix}*"))
            Directory.Delete(subfolder, recursive: true);
    }

    /// <summary>Reads the file of an accepted log; null if there is none, or if it has an old format or damage.</summary>
    public static LogFile? ReadAcceptedLog(string folder)
    {
        try
        {
            string path = Path.Combine(folder, AcceptedName, LogFile.Name);
            return File.Exists(path) ? LogFile.Read(path) : null;
        }
        catch (Exception failure) when (DiskDamage.IsCauseOf(failure))
        {
            // The start reports it when the file is in its place, from where a repair can set it aside.
            return null;
        }
    }

    // The new files may need this room to be opened. A log that was set aside has taken its rows along.
    private static void DeleteReplacedRows(string folder, string acceptedLog)
    {
        ValueFileNames.DeleteAll(folder);
        if (ReadAcceptedLog(folder) is not { } accepted)
            return;
        SegmentFolder.DeleteAll(folder, except: accepted);
        if (new SegmentFolder(folder, accepted).Path is var segments && Directory.Exists(segments))
            PrivateFiles.LimitFolder(segments, acceptedLog);
    }
}
