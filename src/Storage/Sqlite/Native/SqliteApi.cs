using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Coordination.Storage.Sqlite.Native;

/// <summary>SQLite's C API, with its names. Orleans.Local compiles this folder, too.</summary>
/// <remarks>SQLitePCLRaw, and so Microsoft.Data.Sqlite, has one provider for the whole process, which is the application's choice.
/// Even a reference to a second bundle can turn off the encryption of the application's files.</remarks>
internal static class SqliteApi
{
    public const int SQLITE_OK = 0;
    public const int SQLITE_ERROR = 1;
    public const int SQLITE_PERM = 3;
    public const int SQLITE_BUSY = 5;
    public const int SQLITE_LOCKED = 6;
    public const int SQLITE_NOMEM = 7;
    public const int SQLITE_READONLY = 8;
    public const int SQLITE_IOERR = 10;
    public const int SQLITE_CORRUPT = 11;
    public const int SQLITE_FULL = 13;
    public const int SQLITE_CANTOPEN = 14;
    public const int SQLITE_PROTOCOL = 15;
    public const int SQLITE_NOTADB = 26;
    public const int SQLITE_ROW = 100;
    public const int SQLITE_DONE = 101;

    public const int SQLITE_OPEN_READONLY = 0x1;
    public const int SQLITE_OPEN_READWRITE = 0x2;
    public const int SQLITE_OPEN_CREATE = 0x4;
    public const int SQLITE_OPEN_URI = 0x40;
    public const int SQLITE_OPEN_NOMUTEX = 0x8000;

    public const int SQLITE_NULL = 5;
    public const int SQLITE_CHECKPOINT_PASSIVE = 0;

    /// <summary>The length of a text that ends with a zero byte.</summary>
    public const int Terminated = -1;

    private const int SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE = 1006;
    private const nint SQLITE_TRANSIENT = -1;

    private const string Library = SqliteLoader.Library;
    private const CallingConvention Cdecl = CallingConvention.Cdecl;
    private const UnmanagedType Utf8 = UnmanagedType.LPUTF8Str;

    public static string? MessageOf(ConnectionHandle connection) => Marshal.PtrToStringUTF8(sqlite3_errmsg(connection));

    public static string? MessageOf(int result) => Marshal.PtrToStringUTF8(sqlite3_errstr(result));

    public static int sqlite3_bind_blob(StatementHandle statement, int parameter, ReadOnlySpan<byte> blob) =>
        sqlite3_bind_blob(statement, parameter, in StartOf(blob), blob.Length, SQLITE_TRANSIENT);

    public static int sqlite3_bind_text(StatementHandle statement, int parameter, ReadOnlySpan<byte> utf8) =>
        sqlite3_bind_text(statement, parameter, in StartOf(utf8), utf8.Length, SQLITE_TRANSIENT);

    /// <summary>Returns a blob, or any other value as text in UTF-8. It is valid until the next step.</summary>
    public static ReadOnlySpan<byte> ColumnBytes(StatementHandle statement, int column)
    {
        nint bytes = sqlite3_column_blob(statement, column);
        return bytes == 0 ? [] : MemoryMarshal.CreateReadOnlySpan(
            ref Unsafe.AddByteOffset(ref Unsafe.NullRef<byte>(), bytes), sqlite3_column_bytes(statement, column));
    }

    public static string? ColumnText(StatementHandle statement, int column) =>
        sqlite3_column_type(statement, column) == SQLITE_NULL ? null : Encoding.UTF8.GetString(ColumnBytes(statement, column));

    // The function is variadic. On Apple's Arm processors, such arguments are on the stack, so the registers are filled first.
    public static int DisableCheckpointOnClose(ConnectionHandle connection) =>
        OperatingSystem.IsMacOS() && RuntimeInformation.ProcessArchitecture == Architecture.Arm64
            ? sqlite3_db_config(connection, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 0, 0, 0, 0, 0, 0, value: 1, result: 0)
            : sqlite3_db_config(connection, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, value: 1, result: 0);

    [DllImport(Library, CallingConvention = Cdecl)]
    public static extern int sqlite3_open_v2([MarshalAs(Utf8)] string path, out ConnectionHandle connection, int flags, nint vfs);

    [DllImport(Library, CallingConvention = Cdecl)]
    public static extern int sqlite3_extended_result_codes(ConnectionHandle connection, int isOn);

    [DllImport(Library, CallingConvention = Cdecl)]
    public static extern int sqlite3_extended_errcode(ConnectionHandle connection);

    [DllImport(Library, CallingConvention = Cdecl)]
    public static extern int sqlite3_system_errno(ConnectionHandle connection);

    [DllImport(Library, CallingConvention = Cdecl)]
    public static extern int sqlite3_busy_timeout(ConnectionHandle connection, int milliseconds);

    [DllImport(Library, CallingConvention = Cdecl)]
    public static extern int sqlite3_get_autocommit(ConnectionHandle connection);

    [DllImport(Library, CallingConvention = Cdecl)]
    public static extern int sqlite3_changes(ConnectionHandle connection);

    [DllImport(Library, CallingConvention = Cdecl)]
    public static extern int sqlite3_db_readonly(ConnectionHandle connection, [MarshalAs(Utf8)] string schema);

    [DllImport(Library, CallingConvention = Cdecl)]
    public static extern int sqlite3_db_status(
        ConnectionHandle connection, int counter, out int current, out int highest, int resets);

    [DllImport(Library, CallingConvention = Cdecl)]
    public static extern int sqlite3_file_control(ConnectionHandle connection, nint schema, int operation, out nint value);

    [DllImport(Library, CallingConvention = Cdecl)]
    public static extern int sqlite3_wal_autocheckpoint(ConnectionHandle connection, int pages);

    [DllImport(Library, CallingConvention = Cdecl)]
    public static extern int sqlite3_wal_checkpoint_v2(
        ConnectionHandle connection, [MarshalAs(Utf8)] string schema, int mode, out int length, out int copied);

    [DllImport(Library, CallingConvention = Cdecl)]
    public static extern nint sqlite3_backup_init(
        ConnectionHandle target, [MarshalAs(Utf8)] string targetSchema, ConnectionHandle source, [MarshalAs(Utf8)] string schema);

    [DllImport(Library, CallingConvention = Cdecl)]
    public static extern int sqlite3_backup_step(nint backup, int pages);

    [DllImport(Library, CallingConvention = Cdecl)]
    public static extern int sqlite3_backup_finish(nint backup);

    [DllImport(Library, CallingConvention = Cdecl)]
    public static extern void sqlite3_interrupt(ConnectionHandle connection);

    [DllImport(Library, CallingConvention = Cdecl)]
    public static extern int sqlite3_exec(
        ConnectionHandle connection, [MarshalAs(Utf8)] string sql, nint callback = 0, nint state = 0, nint error = 0);

    [DllImport(Library, CallingConvention = Cdecl)]
    public static extern int sqlite3_prepare_v3(
        ConnectionHandle connection, [MarshalAs(Utf8)] string sql, int length, uint flags, out StatementHandle statement,
        nint rest = 0);

    [DllImport(Library, CallingConvention = Cdecl)]
    public static extern int sqlite3_step(StatementHandle statement);

    [DllImport(Library, CallingConvention = Cdecl)]
    public static extern int sqlite3_reset(StatementHandle statement);

    [DllImport(Library, CallingConvention = Cdecl)]
    public static extern int sqlite3_clear_bindings(StatementHandle statement);

    [DllImport(Library, CallingConvention = Cdecl)]
    public static extern int sqlite3_bind_int64(StatementHandle statement, int parameter, long value);

    [DllImport(Library, CallingConvention = Cdecl)]
    public static extern int sqlite3_bind_null(StatementHandle statement, int parameter);

    [DllImport(Library, CallingConvention = Cdecl)]
    public static extern int sqlite3_column_type(StatementHandle statement, int column);

    [DllImport(Library, CallingConvention = Cdecl)]
    public static extern long sqlite3_column_int64(StatementHandle statement, int column);

    [DllImport(Library, CallingConvention = Cdecl)]
    private static extern nint sqlite3_column_blob(StatementHandle statement, int column);

    [DllImport(Library, CallingConvention = Cdecl)]
    private static extern int sqlite3_column_bytes(StatementHandle statement, int column);

    [DllImport(Library, CallingConvention = Cdecl)]
    private static extern int sqlite3_bind_blob(
        StatementHandle statement, int parameter, in byte bytes, int length, nint destructor);

    [DllImport(Library, CallingConvention = Cdecl)]
    private static extern int sqlite3_bind_text(
        StatementHandle statement, int parameter, in byte bytes, int length, nint destructor);

    [DllImport(Library, CallingConvention = Cdecl)]
    private static extern nint sqlite3_errmsg(ConnectionHandle connection);

    [DllImport(Library, CallingConvention = Cdecl)]
    private static extern nint sqlite3_errstr(int result);

    [DllImport(Library, CallingConvention = Cdecl)]
    private static extern int sqlite3_db_config(ConnectionHandle connection, int option, int value, nint result);

    [DllImport(Library, CallingConvention = Cdecl)]
    private static extern int sqlite3_db_config(
        ConnectionHandle connection, int option, nint x2, nint x3, nint x4, nint x5, nint x6, nint x7, nint value, nint result);

    [DllImport(Library, CallingConvention = Cdecl)]
    private static extern int sqlite3_close_v2(nint connection);

    [DllImport(Library, CallingConvention = Cdecl)]
    private static extern int sqlite3_finalize(nint statement);

    // An empty span can have a null pointer, for which SQLite would bind NULL.
    private static ref readonly byte StartOf(ReadOnlySpan<byte> bytes) => ref (bytes.IsEmpty ? "\0"u8 : bytes)[0];

    internal sealed class ConnectionHandle() : SafeHandleZeroOrMinusOneIsInvalid(ownsHandle: true)
    {
        protected override bool ReleaseHandle() => sqlite3_close_v2(handle) == SQLITE_OK;
    }

    internal sealed class StatementHandle() : SafeHandleZeroOrMinusOneIsInvalid(ownsHandle: true)
    {
        protected override bool ReleaseHandle() => sqlite3_finalize(handle) == SQLITE_OK;
    }
}
