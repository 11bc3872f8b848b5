namespace Coordination.Storage.Sqlite;

/// <summary>Measures and returns the unused space of a SQLite file. No other write may run meanwhile.</summary>
internal static class FileSpace
{
    // A backup can read for minutes, and appends wait meanwhile.
    private const int MaxMillisecondsForReaders = 50;
    // The commit that begins a new WAL needs a part of that.
    private const int MinWalBytes = 4 * SqliteDatabase.PageSize;

    public static long ReadUnusedBytes(SqliteDatabase database) => ReadBytes(database, "freelist_count");

    /// <summary>Reads the length that the file has when its WAL is copied, including the unused pages.</summary>
    public static long ReadAllBytes(SqliteDatabase database) => ReadBytes(database, "page_count");

    /// <summary>Copies the WAL into the database, and cuts both files to their content, unless a reader prevents that.</summary>
    /// <remarks>SQLite's own mode TRUNCATE cuts a WAL that is still valid. A power failure during that can leave its first commits,
    /// which the next start would apply to the newer database. So a commit that changes nothing first begins a new WAL, with a
    /// durable header that invalidates all old frames. SQLite cuts the file after that commit.</remarks>
    /// <param name="database">A connection that syncs.</param>
    /// <exception cref="LogUnavailableException">The database has no room for the pages of the WAL.</exception>
    public static void TruncateWal(SqliteDatabase database)
    {
        With(database, "busy_timeout", MaxMillisecondsForReaders, () =>
        {
            bool isCopied = database.QueryText("PRAGMA wal_checkpoint(RESTART)") == "0";
            if (!isCopied || new FileInfo($"{database.Path}-wal") is not { Exists: true, Length: > MinWalBytes })
                return;
            int version = SqliteFormat.VersionOf(database);
            With(database, "journal_size_limit", 0, () => database.Execute($"PRAGMA user_version = {version}"));
        });
    }

    private static void With(SqliteDatabase database, string pragma, int value, Action action)
    {
        string? earlier = database.QueryText($"PRAGMA {pragma}");
        database.Execute($"PRAGMA {pragma} = {value}");
        try
        {
            action();
        }
        finally
        {
            database.Execute($"PRAGMA {pragma} = {earlier}");
        }
    }

    private static long ReadBytes(SqliteDatabase database, string pages) =>
        long.Parse(database.QueryText($"PRAGMA {pages}")!) * SqliteDatabase.PageSize;
}
