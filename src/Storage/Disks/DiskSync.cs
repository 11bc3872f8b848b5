using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Coordination.Storage.Disks;

/// <summary>Makes files and folders durable, and reports each failure.</summary>
/// <remarks>The flush of .NET ignores EROFS, which a file system reports after an error has made it read-only. So BannedSymbols.txt
/// bans that flush. After a failure the caller must discard the file: the kernel may have dropped its pages, and the next flush
/// then succeeds without them.</remarks>
internal static class DiskSync
{
    private const int Interrupted = 4;
    private const int AccessDenied = 13;
    private const int InvalidArgument = 22;
    private const int NotATerminal = 25;
    private const int FullSyncOfMacOS = 51;
    private const int InvalidFunctionOfWindows = 1;
    private const int AccessDeniedOfWindows = 5;
    private const int NotSupportedOfWindows = 50;
    private const int InvalidParameterOfWindows = 87;

    // Windows opens a folder only with FILE_FLAG_BACKUP_SEMANTICS.
    private const FileOptions BackupSemantics = (FileOptions)0x02000000;

    // Looked up in the whole process, as for SQLite and .NET. An import from libc would bypass preloaded libraries, with which
    // the tests observe flushes and make them fail.
    private static readonly Lazy<Sync> _sync = new(static () => Find("fsync"));
    private static readonly Lazy<Sync> _syncData = new(static () => Find(OperatingSystem.IsLinux() ? "fdatasync" : "fsync"));

    [UnmanagedFunctionPointer(CallingConvention.Cdecl, SetLastError = true)]
    private delegate int Sync(SafeFileHandle file);

    private static int NotSupported => OperatingSystem.IsLinux() ? 95 : 45;

    /// <summary>Writes the buffer of the stream, and waits until the content of the file is on the disk.</summary>
    /// <exception cref="IOException">The content may be lost.</exception>
    public static void Flush(FileStream file)
    {
        file.Flush();
        Flush(file.SafeFileHandle, file.Name, _sync);
    }

    /// <summary>Waits until the content and the length of a file are on the disk. Its times would cost another write.</summary>
    /// <exception cref="IOException">The content may be lost.</exception>
    public static void FlushData(SafeFileHandle file, string path) => Flush(file, path, _syncData);

    /// <summary>Waits until the names of created, renamed and deleted files are on the disk.</summary>
    /// <exception cref="IOException">The names may be lost.</exception>
    public static void FlushFolder(string folder)
    {
        if (OperatingSystem.IsWindows())
        {
            FlushFolderOnWindows(folder);
            return;
        }
        int descriptor = Open(folder, 0);
        if (descriptor >= 0)
        {
            using var handle = new SafeFileHandle(descriptor, ownsHandle: true);
            Flush(handle, folder, _sync);
        }
        // A user may write to a folder without the permission to read it, and so cannot flush it.
        else if (Marshal.GetLastPInvokeError() is not AccessDenied and var error)
        {
            // Unlike a failed flush, it has the code: a lack of descriptors loses nothing.
            throw new IOException(Failure(folder, error).Message, error);
        }
    }

    private static void FlushFolderOnWindows(string folder)
    {
        try
        {
            using var handle = File.OpenHandle(
                folder, FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete, BackupSemantics);
            int error = FlushFileBuffers(handle) ? 0 : Marshal.GetLastPInvokeError();
            // Not every file system or share can flush a folder.
            if (error is not (0 or InvalidFunctionOfWindows or AccessDeniedOfWindows or NotSupportedOfWindows
                or InvalidParameterOfWindows))
            {
                throw Failure(folder, error);
            }
        }
        catch (UnauthorizedAccessException)
        {
            // A user may create a subfolder without the permission to write to its parent, as in the root of a drive.
        }
    }

    private static Sync Find(string name) =>
        Marshal.GetDelegateForFunctionPointer<Sync>(NativeLibrary.GetExport(NativeLibrary.GetMainProgramHandle(), name));

    private static void Flush(SafeFileHandle handle, string path, Lazy<Sync> sync)
    {
        if (OperatingSystem.IsWindows())
        {
            if (!FlushFileBuffers(handle))
                throw Failure(path, Marshal.GetLastPInvokeError());
            return;
        }
        // On macOS, fsync leaves the data in the cache of the drive. Network file systems have only fsync.
        int error = OperatingSystem.IsMacOS() ? ErrorOf(() => Control(handle, FullSyncOfMacOS)) : NotSupported;
        if (IsUnsupported(error))
            error = ErrorOf(() => sync.Value(handle));
        // Devices such as /dev/null, and the folders of some file systems, have nothing to flush.
        if (error != 0 && !IsUnsupported(error))
            throw Failure(path, error);
    }

    private static bool IsUnsupported(int error) => error is InvalidArgument or NotATerminal || error == NotSupported;

    private static int ErrorOf(Func<int> call)
    {
        int error;
        do
            error = call() < 0 ? Marshal.GetLastPInvokeError() : 0;
        while (error == Interrupted);
        return error;
    }

    private static IOException Failure(string path, int error) =>
        new($"cannot flush {path} to the disk: {Marshal.GetPInvokeErrorMessage(error)}");

    [DllImport("libc", EntryPoint = "open", SetLastError = true)]
    private static extern int Open([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags);

    [DllImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static extern int Control(SafeFileHandle file, int command);

    [DllImport("kernel32", SetLastError = true)]
    private static extern bool FlushFileBuffers(SafeFileHandle file);
}
