using Coordination.Storage;
using Coordination.Storage.Disks;
using Coordination.Storage.Folders;

namespace Coordination.Ensemble.Disk;

/// <summary>The temporary subfolders of transfers.</summary>
internal static class ReceivedFolder
{
    public static string Create(FolderFiles files) =>
        PrivateFiles.CreateFolder(Path.Combine(files.Folder.Path, $"{IncomingFiles.TemporaryPrefix}{Guid.NewGuid():N}")).FullName;

    /// <summary>Opens the received files, which checks that they belong together, writes to them, and closes them.</summary>
    public static void Write(string path, Action<DataFolder> write)
    {
        var folder = DataFolder.Open(path, default, []);
        try
        {
            write(folder);
        }
        finally
        {
            folder.DisposeAsync().AsTask().GetAwaiter().GetResult();
        }
        // SQLite reports no error if it cannot copy the WAL into the file when it closes the file.
        if (new DirectoryInfo(path).EnumerateFiles("*-wal").Any(static wal => wal.Length > 0))
        {
            throw FullVolume.FindLack(path) is { } lack
                ? new LogUnavailableException($"{path} cannot be completed: {lack}") { IsDiskFull = true }
                : new IOException($"{path} cannot be completed: the disk is full, or a write has failed");
        }
    }

    public static void Delete(string? path)
    {
        try
        {
            if (path is not null)
                Directory.Delete(path, recursive: true);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The next start deletes it.
        }
    }
}
