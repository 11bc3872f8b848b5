using System.Runtime.InteropServices;
using Coordination.Storage.Disks;
using Microsoft.Win32.SafeHandles;

namespace Coordination.Storage.Sqlite;

/// <summary>Creates the <c>-shm</c> file of a database on btrfs without copy-on-write, before SQLite does.</summary>
/// <remarks>SQLite maps that file into memory. With copy-on-write, each change of a page needs new space, and a full disk ends the
/// process with SIGBUS. The attribute also turns off checksums, so the files with data do not get it. It has an effect only on an
/// empty file, and a snapshot still causes one copy of each page.</remarks>
internal static class WalIndexFile
{
    // FS_IOC_GETFLAGS and FS_IOC_SETFLAGS.
    private const nuint GetFlags = 0x80086601;
    private const nuint SetFlags = 0x40086602;
    // FS_COMPR_FL, FS_NOCOMP_FL and FS_NOCOW_FL.
    private const int Compressed = 0x4;
    private const int NeverCompressed = 0x400;
    private const int NoCopyOnWrite = 0x800000;

    /// <summary>After a failure, SQLite creates the file, or reports why it cannot.</summary>
    public static void Prepare(string database)
    {
        string path = $"{database}-shm";
        if (LinuxVolume.Of(database) is not { IsBtrfs: true } || File.Exists(path))
            return;
        // Under another name: closing a file that another connection has opened meanwhile would release SQLite's locks on it.
        string temporary = $"{path}.{Guid.NewGuid():n}";
        try
        {
            using (var file = PrivateFiles.Open(temporary, FileMode.CreateNew))
                DisableCopyOnWrite(file.SafeFileHandle);
            // Unlike a rename, it never replaces a file. SQLite gives an empty file the mode and the owner of the database.
            _ = Link(temporary, path);
            File.Delete(temporary);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The database works without the attribute while there is room.
        }
    }

    private static void DisableCopyOnWrite(SafeFileHandle file)
    {
        int flags = 0;
        if (Control(file, GetFlags, ref flags) != 0)
            return;
        // A file inherits either setting for compression from its folder, and btrfs rejects the attribute until both are cleared.
        flags &= ~(Compressed | NeverCompressed);
        _ = Control(file, SetFlags, ref flags);
        flags |= NoCopyOnWrite;
        _ = Control(file, SetFlags, ref flags);
    }

    [DllImport("libc", EntryPoint = "ioctl")]
    private static extern int Control(SafeFileHandle file, nuint request, ref int flags);

    [DllImport("libc", EntryPoint = "link")]
    private static extern int Link(
        [MarshalAs(UnmanagedType.LPUTF8Str)] string existing, [MarshalAs(UnmanagedType.LPUTF8Str)] string path);
}
