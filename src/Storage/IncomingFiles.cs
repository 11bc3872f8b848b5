using Coordination.Storage.Sqlite;
using Coordination.Storage.Values;

namespace Coordination.Storage;

/// <summary>Replaces both files of a data folder by those in a subfolder. One rename decides between the old and the new
/// files.</summary>
internal static class IncomingFiles
{
    /// <summary>The beginning of the names of temporary files and subfolders, which a start deletes.</summary>
    public const string TemporaryPrefix = "transfer-";

    private const string AcceptedName = "accepted";

    /// <summary>Decides for the files in a subfolder. They must be closed and flushed.</summary>
    public static void Accept(string folder, string subfolder)
    {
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
            // A received log has no value files, and a log that was set aside has taken its own along.
            if (name == LogFile.Name)
                ValueFileNames.DeleteAll(folder);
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
}
