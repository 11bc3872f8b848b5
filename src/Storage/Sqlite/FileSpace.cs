namespace Coordination.Storage.Sqlite;

/// <summary>Measures and returns the unused space of a SQLite file. No other write may run meanwhile.</summary>
internal static class FileSpace
{
    // A backup can read for minutes, and appends wait meanwhile.
    private const int MaxMillisecondsForReaders = 50;

    public static long ReadUnusedBytes(SqliteDatabase database) => ReadBytes(database, "freelist_count");

    /// <summary>Reads the length that the file has when its WAL is copied, including the unused pages.</summary>
    public static long ReadAllBytes(SqliteDatabase database) => ReadBytes(database, "page_count");

    /// <summary>Copies the WAL into the database, and cuts both files to their content, unless a reader prevents that.</summary>
    /// <param name="database">A connection that syncs.</param>
    /// <exception cref="LogUnavailableException">The database has no room for the pages of the WAL.</exception>
    public static void TruncateWal(SqliteDatabase database)
    {
        string? timeout = database.QueryText("PRAGMA busy_timeout");
        database.Execute($"PRAGMA busy_timeout = {MaxMillisecondsForReaders}");
        try
        {
            database.Execute("PRAGMA wal_checkpoint(TRUNCATE)");
        }
        finally
        {
            database.Execute($"PRAGMA busy_timeout = {timeout}");
        }
    }

    /// <summary>Writes all rows again without unused pages, in one transaction. Their copy is in memory.</summary>
    /// <exception cref="LogUnavailableException">The WAL has no room for the rows. Nothing was changed.</exception>
    public static void Compact(SqliteDatabase database) => database.Execute("PRAGMA temp_store = MEMORY; VACUUM");

    private static long ReadBytes(SqliteDatabase database, string pages) =>
        long.Parse(database.QueryText($"PRAGMA {pages}")!) * SqliteDatabase.PageSize;
}
