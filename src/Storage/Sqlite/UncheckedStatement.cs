using System.Runtime.InteropServices;
using static Coordination.Storage.Sqlite.Native.SqliteApi;

namespace Coordination.Storage.Sqlite;

/// <summary>Accesses the values of a <see cref="SqliteStatement"/> without its safe handle and without transitions of the garbage
/// collector, which cost more than these calls. A znode has 17 values.</summary>
/// <remarks>The caller must ensure that the statement is not disposed, also not by another thread.</remarks>
internal readonly struct UncheckedStatement(SqliteStatement statement)
{
    private const string Library = Native.SqliteLoader.Library;

    // SQLITE_STATIC: SQLite does not copy the value.
    private const nint NoCopy = 0;

    private readonly nint _handle = statement.Handle.DangerousGetHandle();

    public long Number(int column) => ColumnNumber(_handle, column);

    public bool IsNull(int column) => ColumnType(_handle, column) == SQLITE_NULL;

    /// <summary>Copies a blob or a text into a buffer, which grows if needed.</summary>
    /// <returns>Its length.</returns>
    public int Copy(int column, ref byte[] buffer, int at)
    {
        nint bytes = ColumnBlob(_handle, column);
        if (bytes == 0)
            return 0;
        int length = ColumnLength(_handle, column);
        if (buffer.Length - at < length)
            Array.Resize(ref buffer, Math.Max(buffer.Length * 2, at + length));
        Marshal.Copy(bytes, buffer, at, length);
        return length;
    }

    // These calls allocate nothing, so they fail only for a wrong parameter number.
    public void Bind(int parameter, long value) => _ = BindNumber(_handle, parameter, value);

    /// <summary>Binds a part of a pinned array, which must not change until the statement has run.</summary>
    public void BindPinned(int parameter, byte[] pinned, int at, int length, bool isText)
    {
        nint bytes = Marshal.UnsafeAddrOfPinnedArrayElement(pinned, at);
        _ = isText ? BindText(_handle, parameter, bytes, length, NoCopy) : BindBlob(_handle, parameter, bytes, length, NoCopy);
    }

    [DllImport(Library, EntryPoint = "sqlite3_column_int64"), SuppressGCTransition]
    private static extern long ColumnNumber(nint statement, int column);

    [DllImport(Library, EntryPoint = "sqlite3_column_type"), SuppressGCTransition]
    private static extern int ColumnType(nint statement, int column);

    [DllImport(Library, EntryPoint = "sqlite3_column_blob"), SuppressGCTransition]
    private static extern nint ColumnBlob(nint statement, int column);

    [DllImport(Library, EntryPoint = "sqlite3_column_bytes"), SuppressGCTransition]
    private static extern int ColumnLength(nint statement, int column);

    [DllImport(Library, EntryPoint = "sqlite3_bind_int64"), SuppressGCTransition]
    private static extern int BindNumber(nint statement, int parameter, long value);

    [DllImport(Library, EntryPoint = "sqlite3_bind_text"), SuppressGCTransition]
    private static extern int BindText(nint statement, int parameter, nint bytes, int length, nint destructor);

    [DllImport(Library, EntryPoint = "sqlite3_bind_blob"), SuppressGCTransition]
    private static extern int BindBlob(nint statement, int parameter, nint bytes, int length, nint destructor);
}
