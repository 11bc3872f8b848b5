using System.Runtime.InteropServices;

namespace Coordination.Migration.Switching;

/// <summary>Finds out whether the silo could lock ZooKeeper's folders, without writing into them.</summary>
internal static class FolderAccess
{
    private const int ReadWriteSearch = 7;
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
