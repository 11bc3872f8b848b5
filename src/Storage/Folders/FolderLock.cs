using Coordination.Storage.Disks;

namespace Coordination.Storage.Folders;

/// <summary>The exclusive lock of a process on a data folder.</summary>
internal sealed class FolderLock : IDisposable
{
    public const string Name = "lock";

    private const int ResourceTemporarilyUnavailableLinux = 11;
    private const int ResourceTemporarilyUnavailableMac = 35;
    private const int SharingViolationWindows = unchecked((int)0x80070020);
    private const int MaxAttempts = 10;

    private static readonly TimeSpan _retryDelay = TimeSpan.FromMilliseconds(20);

    private readonly FileStream _file;

    private FolderLock(FileStream file) => _file = file;

    /// <summary>Whether a folder has a lock file, locked or not.</summary>
    public static bool IsIn(string folder) => File.Exists(Path.Combine(folder, Name));

    /// <summary>Whether a process has the lock. It creates no file.</summary>
    public static bool IsTaken(string folder)
    {
        if (!IsIn(folder))
            return false;
        try
        {
            File.OpenHandle(Path.Combine(folder, Name), FileMode.Open, FileAccess.Read, FileShare.ReadWrite).Dispose();
            return false;
        }
        catch (IOException failure) when (IsHeld(failure))
        {
            return true;
        }
    }

    /// <exception cref="DataFolderException">Another process has the lock, or the file system does not support locks.</exception>
    public static FolderLock Take(string folder)
    {
        string path = Path.Combine(folder, Name);
        FileStream file;
        try
        {
            file = OpenWhenFree(path);
        }
        catch (IOException failure) when (IsHeld(failure))
        {
            throw new DataFolderException($"{folder} is in use by another process", failure);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new DataFolderException($"{folder} cannot be written to: {failure.Message}", failure);
        }
        try
        {
            // Some network file systems grant every lock, and .NET has a setting to disable file locks.
            OpenExclusively(path).Dispose();
        }
        catch (IOException failure) when (IsHeld(failure))
        {
            return new FolderLock(file);
        }
        file.Dispose();
        throw new DataFolderException($"{folder} cannot be used as a data folder: its file system does not support file locks");
    }

    public void Dispose() => _file.Dispose();

    // IsTaken holds a shared lock for a moment, which must not keep a silo from starting.
    private static FileStream OpenWhenFree(string path)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return OpenExclusively(path);
            }
            catch (IOException failure) when (IsHeld(failure) && attempt < MaxAttempts)
            {
                Thread.Sleep(_retryDelay);
            }
        }
    }

    private static FileStream OpenExclusively(string path) => PrivateFiles.Open(path, FileMode.OpenOrCreate);

    private static bool IsHeld(IOException failure) => failure.HResult is
        ResourceTemporarilyUnavailableLinux or ResourceTemporarilyUnavailableMac or SharingViolationWindows;
}
