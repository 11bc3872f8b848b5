using System.Runtime.InteropServices;

namespace Coordination.Migration.Switching;

/// <summary>Finds out whether the silo could write to a folder or a file, without writing.</summary>
internal static class FolderAccess
{
    private const int ReadWriteSearch = 7;
    private const int Write = 2;
    private const int WriteSearch = 3;
    private const int NotFound = 2;
    private const int AccessDenied = 13;
    private const int CurrentFolder = -100;
    private const int WantsOwner = 8;
    private const int StatusLength = 256;
    private const int OwnerOffset = 20;

    /// <summary>Checks a folder, unless it does not exist.</summary>
    /// <exception cref="IOException">This process cannot write to it. The message names the remedy.</exception>
    public static void ExpectWritable(string folder)
    {
        if (OperatingSystem.IsWindows() || !Directory.Exists(folder) || Access(folder, ReadWriteSearch) == 0)
            return;
        int error = Marshal.GetLastPInvokeError();
        string remedy = error != AccessDenied ? "mount it for writing"
            : FindOwner(folder) is { } owner
                ? $"run the silo as the user {owner}, who owns it, for example with 'user: \"{owner}\"' in a Compose file"
            : "run the silo as the user who owns it";
        throw new IOException(
            $"cannot write to {folder}: {Marshal.GetPInvokeErrorMessage(error)}. To replace ZooKeeper, {remedy}"
            + (error == AccessDenied ? ". Or give the folder to this user with 'chown -R'" : ""));
    }

    /// <summary>Returns the folder, or the nearest parent that exists, in which the silo would create it.</summary>
    /// <exception cref="IOException">A file is in the way.</exception>
    public static string FindExisting(string folder) =>
        Directory.Exists(folder) ? folder
        : File.Exists(folder) ? throw new IOException($"{folder} is a file, but must be a folder")
        : Path.GetDirectoryName(folder) is { } parent ? FindExisting(parent) : folder;

    /// <summary>Why this process cannot create a file in a folder; null if it can.</summary>
    public static string? FindFolderError(string folder) =>
        !Directory.Exists(folder) ? $"the folder {folder} does not exist"
        : OperatingSystem.IsWindows() || Access(folder, WriteSearch) == 0 ? null
        : $"{folder}: {Marshal.GetLastPInvokeErrorMessage()}";

    /// <summary>Why this process can neither append to a file nor create it; null if it can.</summary>
    /// <param name="file">The full path. It is not opened, because it can be a pipe.</param>
    public static string? FindFileError(string file)
    {
        if (Directory.Exists(file))
            return "it is a folder";
        if (OperatingSystem.IsWindows())
            return File.Exists(file) ? null : FindFolderError(Path.GetDirectoryName(file)!);
        if (Access(file, Write) == 0)
            return null;
        if (Marshal.GetLastPInvokeError() is not NotFound and var error)
            return Marshal.GetPInvokeErrorMessage(error);
        // Opening a symbolic link creates its target.
        var target = new FileInfo(file).LinkTarget is null ? null : File.ResolveLinkTarget(file, returnFinalTarget: true);
        return FindFolderError(Path.GetDirectoryName(target?.FullName ?? file)!);
    }

    // Unlike stat, statx has the same layout on all processors.
    private static uint? FindOwner(string folder)
    {
        byte[] status = new byte[StatusLength];
        try
        {
            bool isKnown = ReadStatus(CurrentFolder, folder, 0, WantsOwner, status) == 0;
            return isKnown ? BitConverter.ToUInt32(status, OwnerOffset) : null;
        }
        catch (EntryPointNotFoundException)
        {
            return null;
        }
    }

    [DllImport("libc", EntryPoint = "access", SetLastError = true)]
    private static extern int Access([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int mode);

    [DllImport("libc", EntryPoint = "statx")]
    private static extern int ReadStatus(
        int folder, [MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags, int mask, [Out] byte[] status);
}
