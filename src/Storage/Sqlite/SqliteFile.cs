using System.Runtime.InteropServices;
using static Coordination.Storage.Sqlite.Native.SqliteApi;

namespace Coordination.Storage.Sqlite;

/// <summary>A file that a connection has open: SQLite's <c>sqlite3_file</c>, which begins with a pointer to its methods.</summary>
internal readonly record struct SqliteFile(nint Handle)
{
    // SQLITE_FCNTL_FILE_POINTER and SQLITE_FCNTL_JOURNAL_POINTER.
    private const int DatabasePointer = 7;
    private const int WalPointer = 28;
    // SQLITE_SYNC_FULL, which also empties the cache of the drive on macOS.
    private const int FullSync = 3;

    [UnmanagedFunctionPointer(CallingConvention.Cdecl)]
    public delegate int TransferMethod(nint file, nint bytes, int length, long offset);

    [UnmanagedFunctionPointer(CallingConvention.Cdecl)]
    public delegate int SyncMethod(nint file, int flags);

    [UnmanagedFunctionPointer(CallingConvention.Cdecl)]
    public delegate int ControlMethod(nint file, int operation, out int value);

    /// <summary>The indexes in <c>sqlite3_io_methods</c>.</summary>
    public enum Slot
    {
        Version = 0,
        Read = 2,
        Write = 3,
        Sync = 5,
        Control = 10,
        LastOfVersion1 = 12,
    }

    public nint Methods => Marshal.ReadIntPtr(Handle);

    public static SqliteFile? FindDatabase(ConnectionHandle connection) => Find(connection, DatabasePointer);

    public static SqliteFile? FindWal(ConnectionHandle connection) => Find(connection, WalPointer);

    public T GetMethod<T>(Slot slot) =>
        Marshal.GetDelegateForFunctionPointer<T>(Marshal.ReadIntPtr(Methods, (int)slot * nint.Size));

    public void ReplaceMethods(nint methods) => Marshal.WriteIntPtr(Handle, methods);

    /// <returns>SQLite's result code.</returns>
    public int Sync() => GetMethod<SyncMethod>(Slot.Sync)(Handle, FullSync);

    // A file that is not open has no methods.
    private static SqliteFile? Find(ConnectionHandle connection, int pointer)
    {
        int result = sqlite3_file_control(connection, schema: 0, pointer, out nint file);
        return result == SQLITE_OK && file != 0 && Marshal.ReadIntPtr(file) != 0 ? new SqliteFile(file) : null;
    }
}
