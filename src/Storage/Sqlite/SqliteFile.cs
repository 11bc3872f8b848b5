using System.Runtime.InteropServices;
using static Coordination.Storage.Sqlite.Native.SqliteApi;

namespace Coordination.Storage.Sqlite;

/// <summary>A file that a connection has open: SQLite's <c>sqlite3_file</c>, which begins with a pointer to its methods.</summary>
internal readonly record struct SqliteFile(nint Handle)
{
    // SQLITE_FCNTL_FILE_POINTER and SQLITE_FCNTL_JOURNAL_POINTER.
    private const int DatabasePointer = 7;
    private const int WalPointer = 28;
    // SQLITE_FCNTL_SIZE_HINT and SQLITE_FCNTL_CHUNK_SIZE.
    private const int SizeHint = 5;
    private const int ChunkSize = 6;
    // The layout of the WAL index is from sqlite.org/walformat.html. Its header takes the place of some pages of the first region.
    private const int WalIndexRegionLength = 32 << 10;
    private const int PagesPerRegion = 4096;
    private const int PagesOfHeader = 34;

    [UnmanagedFunctionPointer(CallingConvention.Cdecl)]
    public delegate int ControlMethod(nint file, int operation, out int value);

    [UnmanagedFunctionPointer(CallingConvention.Cdecl)]
    private delegate int ChunkMethod(nint file, int operation, in int bytes);

    [UnmanagedFunctionPointer(CallingConvention.Cdecl)]
    private delegate int HintMethod(nint file, int operation, in long bytes);

    [UnmanagedFunctionPointer(CallingConvention.Cdecl)]
    private delegate int MapMethod(nint file, int region, int length, int extends, out nint memory);

    /// <summary>The indexes in <c>sqlite3_io_methods</c>.</summary>
    public enum Slot
    {
        Control = 10,
        MapWalIndex = 13,
    }

    public nint Methods => Marshal.ReadIntPtr(Handle);

    public static SqliteFile? FindDatabase(ConnectionHandle connection) => Find(connection, DatabasePointer);

    public static SqliteFile? FindWal(ConnectionHandle connection) => Find(connection, WalPointer);

    public T GetMethod<T>(Slot slot) =>
        Marshal.GetDelegateForFunctionPointer<T>(Marshal.ReadIntPtr(Methods, (int)slot * nint.Size));

    /// <summary>Extends the file to a length, and allocates its blocks. A longer file stays as it is.</summary>
    /// <remarks>It uses SQLite's handle, because closing another handle would release SQLite's locks of the file.</remarks>
    /// <returns>SQLite's result code.</returns>
    public int Allocate(long bytes)
    {
        var setChunk = GetMethod<ChunkMethod>(Slot.Control);
        // SQLite follows a hint only while the file has a chunk size.
        setChunk(Handle, ChunkSize, SqliteDatabase.PageSize);
        int result = GetMethod<HintMethod>(Slot.Control)(Handle, SizeHint, bytes);
        setChunk(Handle, ChunkSize, 0);
        return result;
    }

    /// <summary>Extends the WAL index of this database file, so that it has room for at least so many pages of the WAL.</summary>
    /// <returns>The pages for which it has room; null if it cannot be extended.</returns>
    public long? ExtendWalIndex(long pages)
    {
        int last = (int)((pages + PagesOfHeader - 1) / PagesPerRegion);
        return MapWalIndex(last) == 0 ? null : ((last + 1L) * PagesPerRegion) - PagesOfHeader;
    }

    private nint MapWalIndex(int region)
    {
        int result = GetMethod<MapMethod>(Slot.MapWalIndex)(Handle, region, WalIndexRegionLength, extends: 1, out nint memory);
        return result == SQLITE_OK ? memory : 0;
    }

    // A file that is not open has no methods.
    private static SqliteFile? Find(ConnectionHandle connection, int pointer)
    {
        int result = sqlite3_file_control(connection, schema: 0, pointer, out nint file);
        return result == SQLITE_OK && file != 0 && Marshal.ReadIntPtr(file) != 0 ? new SqliteFile(file) : null;
    }
}
