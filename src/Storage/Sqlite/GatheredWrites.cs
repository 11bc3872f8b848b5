using System.Runtime.InteropServices;
using static Coordination.Storage.Sqlite.Native.SqliteApi;
using static Coordination.Storage.Sqlite.SqliteFile;

namespace Coordination.Storage.Sqlite;

/// <summary>Joins the writes of a commit to the WAL. SQLite itself makes two system calls for each page of 4 kB.</summary>
/// <remarks>
/// <para>It replaces the methods of the open WAL during one statement. A write that continues the previous one waits in a buffer,
/// until the next read, sync or other write. That call also reports its error.</para>
/// <para>This is safe only for a commit that is synced. SQLite shows such a commit to other connections after the sync, and a
/// failed sync fails it. The copy of the WAL into the database is not gathered: it can end without a sync, and no other call could
/// report an error then.</para>
/// </remarks>
internal sealed class GatheredWrites
{
    // On Unix, SQLite takes the length of a write modulo 128 kB.
    private const int Capacity = 124 << 10;
    // SQLITE_FCNTL_POWERSAFE_OVERWRITE. Without it, SQLite pads a commit, and writes a part of that after the sync.
    private const int PowersafeOverwrite = 13;

    private readonly SqliteFile _wal;
    private readonly TransferMethod _read;
    private readonly TransferMethod _write;
    private readonly SyncMethod _sync;
    // SQLite's pointers do not keep these delegates alive.
    private readonly List<Delegate> _replacements = [];
    private readonly nint[] _methods = GC.AllocateArray<nint>((int)Slot.LastOfVersion1 + 1, pinned: true);
    private readonly byte[] _buffer = GC.AllocateUninitializedArray<byte>(Capacity, pinned: true);
    private long _offset;
    private int _length;

    /// <param name="database">A connection that syncs each commit, and has read from the file.</param>
    /// <exception cref="PlatformNotSupportedException">SQLite would not end each commit with a sync of this WAL.</exception>
    public GatheredWrites(SqliteDatabase database)
    {
        _wal = FindWal(database.Handle) ?? throw Unsupported(database, "SQLite returns no open WAL");
        CheckSyncIsLast(database);
        _read = _wal.GetMethod<TransferMethod>(Slot.Read);
        _write = _wal.GetMethod<TransferMethod>(Slot.Write);
        _sync = _wal.GetMethod<SyncMethod>(Slot.Sync);
        Marshal.Copy(_wal.Methods, _methods, 0, _methods.Length);
        // Later versions add methods that only a database file needs.
        Marshal.WriteInt32(Marshal.UnsafeAddrOfPinnedArrayElement(_methods, (int)Slot.Version), 1);
        Replace<TransferMethod>(Slot.Read, Read);
        Replace<TransferMethod>(Slot.Write, Write);
        Replace<SyncMethod>(Slot.Sync, Sync);
    }

    /// <summary>Runs a COMMIT, or a statement outside a transaction.</summary>
    /// <returns>SQLite's result code.</returns>
    public int Commit(SqliteStatement statement)
    {
        nint original = _wal.Methods;
        _wal.ReplaceMethods(Marshal.UnsafeAddrOfPinnedArrayElement(_methods, 0));
        try
        {
            int result = sqlite3_step(statement.Handle);
            // A build of SQLite that writes after the sync must stop the silo, instead of losing these bytes.
            return result == SQLITE_DONE && _length > 0 ? SQLITE_IOERR : result;
        }
        finally
        {
            _wal.ReplaceMethods(original);
            _length = 0;
        }
    }

    private static void CheckSyncIsLast(SqliteDatabase database)
    {
        string? synchronous = database.QueryText("PRAGMA synchronous");
        if (synchronous != "2")
            throw Unsupported(database, $"SQLite has synchronous = {synchronous} instead of 2");
        // A negative value asks for the setting.
        int isPowersafe = -1;
        int result = sqlite3_file_control(database.Handle, schema: 0, PowersafeOverwrite, ref isPowersafe);
        if (result != SQLITE_OK || isPowersafe != 1)
            throw Unsupported(database, "SQLite has no powersafe overwrite, so it would write after the sync");
    }

    private static PlatformNotSupportedException Unsupported(SqliteDatabase database, string cause) =>
        new($"cannot gather the writes to {database.Path}: {cause}. Use the build of SQLite that comes with Coordination");

    private void Replace<T>(Slot slot, T method)
        where T : Delegate
    {
        _replacements.Add(method);
        _methods[(int)slot] = Marshal.GetFunctionPointerForDelegate(method);
    }

    private int Read(nint file, nint bytes, int length, long offset)
    {
        int result = WriteBuffer();
        return result == SQLITE_OK ? _read(file, bytes, length, offset) : result;
    }

    private int Sync(nint file, int flags)
    {
        int result = WriteBuffer();
        return result == SQLITE_OK ? _sync(file, flags) : result;
    }

    private int Write(nint file, nint bytes, int length, long offset)
    {
        // SQLite writes at most a page at a time. An exception must not cross its frames.
        if (length > Capacity)
            return SQLITE_IOERR;
        if (offset != _offset + _length || _length + length > Capacity)
        {
            int result = WriteBuffer();
            if (result != SQLITE_OK)
                return result;
            _offset = offset;
        }
        Marshal.Copy(bytes, _buffer, _length, length);
        _length += length;
        return SQLITE_OK;
    }

    private int WriteBuffer()
    {
        if (_length == 0)
            return SQLITE_OK;
        int result = _write(_wal.Handle, Marshal.UnsafeAddrOfPinnedArrayElement(_buffer, 0), _length, _offset);
        _length = 0;
        return result;
    }
}
