using Coordination.Storage.Sqlite;

namespace Coordination.Storage.Values;

/// <summary>Tells damage from a reference that has ended since a reader has found it.</summary>
/// <remarks>A read transaction does not keep a silo from recycling a file. But the silo first commits the end of the reference, or
/// accepts another log. So a mismatch is damage only if the reference still exists afterwards. That takes a new connection: the
/// reader's own has an earlier state, and after a transfer even another file.</remarks>
internal static class StaleReference
{
    /// <returns>The unverified body if it is in log.db now; null if the log still has the reference.</returns>
    /// <exception cref="LogHistoryChangedException">The row was trimmed or replaced.</exception>
    public static byte[]? FindMovedBody(string path, ValueReference reference, UInt128 checksum)
    {
        path = Path.GetFullPath(path);
        if (IncomingFiles.Find(Path.GetDirectoryName(path)!, Path.GetFileName(path)) != path)
            throw Gone(path, reference);
        using var database = Open(path);
        database.KeepWalOnClose();
        using var row = database.Prepare("SELECT body FROM log WHERE position = ?1 AND checksum = ?2");
        row.Bind(1, reference.Position);
        row.Bind(2, checksum);
        if (!row.Step())
            throw Gone(path, reference);
        if (!row.Bytes(0).IsEmpty)
            return row.Bytes(0).ToArray();
        return new ValueReader(database).Find(reference.Position) == reference ? null : throw Gone(path, reference);
    }

    // Not with OpenUnchanged: it closes a descriptor of the file, which would release SQLite's locks in this process.
    private static SqliteDatabase Open(string path)
    {
        try
        {
            return SqliteDatabase.Open(path, SqliteAccess.Read, cacheKilobytes: 64);
        }
        catch (DataFolderException failure) when (!failure.MayBeDamage)
        {
            throw new LogUnavailableException(failure.Message, failure);
        }
    }

    private static LogHistoryChangedException Gone(string path, ValueReference reference) =>
        new($"{path}: the row at position {reference.Position} was trimmed or replaced while it was read");
}
