using Coordination.Storage.Disks;
using Coordination.Storage.Folders;
using Coordination.Storage.OldFolders;
using Coordination.Storage.Segments;
using Coordination.Storage.Sqlite;

namespace Coordination.Storage.Backups;

/// <summary>Creates a data folder from a backup.</summary>
/// <remarks>The files are created in a subfolder, and moved when they are complete, the log last. Until then, no silo starts in the
/// folder.</remarks>
internal static class FolderRestore
{
    /// <summary>The subfolder of a restore that is not complete.</summary>
    public const string IncompleteName = "incomplete-restore";

    /// <summary>Whether a restore into a folder was interrupted.</summary>
    public static bool IsInterrupted(string path) =>
        Directory.Exists(Path.Combine(path, IncompleteName)) && !File.Exists(Path.Combine(path, LogFile.Name));

    /// <summary>Creates the files in a folder that is empty, does not exist, or has only the files of an interrupted
    /// restore.</summary>
    /// <exception cref="DataFolderException">The folder is in use, or contains other files.</exception>
    /// <exception cref="LogUnavailableException">The disk is full.</exception>
    public static async Task RunAsync(string folder, RestoredContent content, CancellationToken cancellationToken)
    {
        string path = Path.GetFullPath(folder);
        try
        {
            CheckEmpty(folder);
            bool isNew = !Directory.Exists(path);
            DataFolder.CreateFolder(path);
            // Before anything else, so that no silo starts in the folder after a kill.
            PrivateFiles.CreateFolder(Path.Combine(path, IncompleteName));
            using var held = FolderLock.Take(path);
            CheckEmpty(folder);
            DeleteFiles(path);
            try
            {
                await CreateAsync(path, content, cancellationToken);
            }
            catch
            {
                DeleteIncomplete(path);
                if (isNew)
                    DeleteEmpty(path, held);
                throw;
            }
        }
        catch (UnauthorizedAccessException failure)
        {
            throw new DataFolderException($"{path} cannot be used as a data folder: {failure.Message}", failure);
        }
    }

    /// <summary>Deletes the data in a folder, so that it is like one whose restore was interrupted.</summary>
    /// <exception cref="DataFolderException">The folder is in use.</exception>
    public static void Discard(string path)
    {
        using var held = FolderLock.Take(path);
        PrivateFiles.CreateFolder(Path.Combine(path, IncompleteName));
        DiskSync.FlushFolder(path);
        File.Delete(Path.Combine(path, LogFile.Name));
    }

    /// <exception cref="DataFolderException">The folder contains other files than those of an interrupted restore.</exception>
    public static void CheckEmpty(string path)
    {
        if (!Directory.Exists(path) || IsInterrupted(path))
            return;
        // The root of a new volume contains lost+found.
        string? found = Directory.EnumerateFileSystemEntries(path).Select(Path.GetFileName)
            .Where(static name => name is not (FolderLock.Name or FoundingFile.Name or "lost+found")).Min(StringComparer.Ordinal);
        if (found is not null)
            throw new DataFolderException($"{path} is not empty: it contains {found}. Use another folder");
    }

    private static async Task CreateAsync(string path, RestoredContent content, CancellationToken cancellationToken)
    {
        string incomplete = Path.Combine(path, IncompleteName);
        DiskSync.FlushFolder(path);
        var incarnation = Guid.NewGuid();
        string log = Path.Combine(incomplete, LogFile.Name);
        string checkpoint = Path.Combine(incomplete, CheckpointFile.Name);
        await CheckpointFile.RestoreAsync(checkpoint, incarnation, content, cancellationToken);
        SegmentLog.Create(log, LogFile.New(incarnation), content.Log, new LogState(Raft: null, content.AllowsFounding));
        CheckClosed(checkpoint);
        SegmentFolder.MoveAll(incomplete, path);
        DiskRename.Move(checkpoint, Path.Combine(path, CheckpointFile.Name));
        DiskSync.FlushFolder(path);
        DiskRename.Move(log, Path.Combine(path, LogFile.Name));
        DiskSync.FlushFolder(path);
        Directory.Delete(incomplete, recursive: true);
    }

    // SQLite reports no error if it cannot copy the WAL into the file when it closes the file.
    private static void CheckClosed(string file)
    {
        if (new FileInfo(file + "-wal") is { Exists: true, Length: > 0 })
            throw new LogUnavailableException($"{file} cannot be completed: the disk is full, or a write has failed");
    }

    private static void DeleteIncomplete(string path)
    {
        if (!IsInterrupted(path))
            return;
        DeleteFiles(path);
        Directory.Delete(Path.Combine(path, IncompleteName));
    }

    private static void DeleteFiles(string path)
    {
        // The checkpoint and the segments may have been moved, but log.db was not.
        File.Delete(Path.Combine(path, CheckpointFile.Name));
        // SQLite would apply the WAL of a discarded file to the new one.
        foreach (string name in (string[])[LogFile.Name, CheckpointFile.Name])
            File.Delete(Path.Combine(path, $"{name}-wal"));
        ValueFileNames.DeleteAll(path);
        SegmentFolder.DeleteAll(path);
        SegmentFolder.DeleteAll(Path.Combine(path, IncompleteName));
        foreach (string file in Directory.EnumerateFiles(Path.Combine(path, IncompleteName)))
            File.Delete(file);
    }

    private static void DeleteEmpty(string path, FolderLock held)
    {
        // Windows deletes no open file. Unix does, so there the lock must keep other processes from taking the file first.
        if (OperatingSystem.IsWindows())
            held.Dispose();
        try
        {
            File.Delete(Path.Combine(path, FolderLock.Name));
            Directory.Delete(path);
        }
        catch (IOException)
        {
            // Another process has begun to use the folder.
        }
    }
}
