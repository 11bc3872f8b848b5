using System.Buffers.Binary;
using static Coordination.Storage.Sqlite.Native.SqliteApi;

namespace Coordination.Storage.Sqlite;

/// <summary>A prepared statement. Parameters start at 1, columns at 0, as in SQLite.</summary>
internal sealed class SqliteStatement(SqliteDatabase database, StatementHandle handle) : IDisposable
{
    public StatementHandle Handle => handle;

    public void Bind(int parameter, long value) => sqlite3_bind_int64(handle, parameter, value);

    public void Bind(int parameter, ReadOnlySpan<byte> blob) => Check(sqlite3_bind_blob(handle, parameter, blob));

    public void BindText(int parameter, ReadOnlySpan<byte> utf8) => Check(sqlite3_bind_text(handle, parameter, utf8));

    public void BindNull(int parameter) => sqlite3_bind_null(handle, parameter);

    public void Bind(int parameter, UInt128 checksum)
    {
        Span<byte> bytes = stackalloc byte[LogChecksum.Size];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, checksum);
        Bind(parameter, bytes);
    }

    public void Bind(int parameter, Guid identity)
    {
        Span<byte> bytes = stackalloc byte[16];
        identity.TryWriteBytes(bytes, bigEndian: true, out _);
        Bind(parameter, bytes);
    }

    /// <summary>Reads the next row.</summary>
    /// <returns>False if there are no more rows.</returns>
    public bool Step() => HasRow(sqlite3_step(handle));

    /// <summary>Executes a statement that returns no rows.</summary>
    public void Run()
    {
        Step();
        Reset();
    }

    /// <returns>The number of changed rows.</returns>
    public int RunAndCount()
    {
        Run();
        return sqlite3_changes(database.Handle);
    }

    public void Reset() => sqlite3_reset(handle);

    /// <summary>Frees the copies of bound values.</summary>
    public void ClearBindings() => sqlite3_clear_bindings(handle);

    public long Number(int column) => sqlite3_column_int64(handle, column);

    public bool IsNull(int column) => sqlite3_column_type(handle, column) == SQLITE_NULL;

    /// <summary>Returns a blob, or a text in UTF-8. It is valid until the next step.</summary>
    public ReadOnlySpan<byte> Bytes(int column) => ColumnBytes(handle, column);

    public UInt128 Checksum(int column)
    {
        var bytes = Bytes(column);
        return bytes.Length == LogChecksum.Size
            ? BinaryPrimitives.ReadUInt128BigEndian(bytes)
            : throw new LogCorruptException($"{database.Path}: a checksum has {bytes.Length} bytes");
    }

    public Guid Identity(int column)
    {
        var bytes = Bytes(column);
        return bytes.Length == 16
            ? new Guid(bytes, bigEndian: true)
            : throw new LogCorruptException($"{database.Path}: an identity has {bytes.Length} bytes");
    }

    public LogCorruptException Damaged(string row) =>
        new($"{database.Path}: the row of the {row} is damaged: it does not match its checksum");

    public void Dispose() => handle.Dispose();

    private bool HasRow(int result)
    {
        if (result is SQLITE_ROW or SQLITE_DONE)
            return result == SQLITE_ROW;
        var failure = database.Failure(result, "a statement");
        sqlite3_reset(handle);
        throw failure;
    }

    private void Check(int result)
    {
        if (result != SQLITE_OK)
            throw database.Failure(result, "binding a value");
    }
}
