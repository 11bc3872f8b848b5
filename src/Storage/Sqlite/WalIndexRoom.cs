using System.Runtime.InteropServices;

namespace Coordination.Storage.Sqlite;

/// <summary>Extends the index of the log's WAL before a transaction that may need it. It is not thread-safe.</summary>
/// <remarks>SQLite extends the index only after it has synced a commit. If the disk is full then, the outcome of that commit is
/// unknown, and the silo must stop.</remarks>
internal sealed class WalIndexRoom
{
    // For the pages that a transaction changes beside its new rows. A step of a trim changes fewer.
    private const int ExtraPages = 512;

    private readonly string _path;
    private readonly SqliteFile _file;
    private readonly nint _walLength;
    private long _indexedPages;

    /// <param name="database">The only connection that writes. It must have read the database.</param>
    public WalIndexRoom(SqliteDatabase database)
    {
        _path = database.Path;
        _file = SqliteFile.FindDatabase(database.Handle)!.Value;
        _walLength = _file.FindWalLength();
    }

    /// <summary>Makes room for a transaction that writes so many bytes of pages. Usually, that needs no system call.</summary>
    /// <exception cref="LogUnavailableException">The disk is full.</exception>
    public void Require(long bytes)
    {
        long pages = Marshal.ReadInt32(_walLength) + (bytes / SqliteDatabase.PageSize) + ExtraPages;
        if (pages <= _indexedPages)
            return;
        _indexedPages = _file.ExtendWalIndex(pages)
            ?? throw new LogUnavailableException($"{_path}: the disk has no room for the index of its WAL") { IsDiskFull = true };
    }

    /// <inheritdoc cref="Require(long)"/>
    public void Require(IReadOnlyList<LogRow> rows)
    {
        // A row with its key and its reference can occupy twice its size.
        const int overhead = 128;
        long bytes = 0;
        for (int i = 0; i < rows.Count; i++)
            bytes += 2L * (rows[i].Body.Length + overhead);
        Require(bytes);
    }
}
