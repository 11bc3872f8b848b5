namespace Coordination.Storage.Sqlite;

/// <summary>An empty table of the log file, with which its data may found one ensemble despite <c>--no-founding</c>.</summary>
/// <remarks>A file beside the log could outlive the data or the founding, and then permit a second ensemble.</remarks>
internal static class FoundingPermit
{
    public static bool IsIn(SqliteDatabase log) =>
        log.QueryText("SELECT name FROM sqlite_schema WHERE type = 'table' AND name = 'founding_permit'") is not null;

    public static void Grant(SqliteDatabase log) => log.Execute("CREATE TABLE founding_permit (id INTEGER PRIMARY KEY)");

    public static void Revoke(SqliteDatabase log) => log.Execute("DROP TABLE founding_permit");
}
