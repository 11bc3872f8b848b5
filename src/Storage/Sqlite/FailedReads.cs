using static Coordination.Storage.Sqlite.Native.SqliteApi;

namespace Coordination.Storage.Sqlite;

/// <summary>Finds out whether the operating system has failed a read of a connection.</summary>
/// <remarks>A statement reports such a read as SQLITE_CORRUPT, like wrong content, and without a system error. Only the handles of
/// the database and of its WAL remember the error.</remarks>
internal static class FailedReads
{
    // SQLITE_FCNTL_LAST_ERRNO.
    private const int LastError = 4;

    // On Windows, a failed read has its own result code.
    public static bool HaveOccurred(ConnectionHandle database) => !OperatingSystem.IsWindows()
        && (HasFailed(SqliteFile.FindDatabase(database)) || HasFailed(SqliteFile.FindWal(database)));

    private static bool HasFailed(SqliteFile? file)
    {
        if (file is not { } open)
            return false;
        var control = open.GetMethod<SqliteFile.ControlMethod>(SqliteFile.Slot.Control);
        // SQLite treats these as corruption: EIO, ENXIO and ERANGE.
        return control(open.Handle, LastError, out int error) == SQLITE_OK && error is 5 or 6 or 34;
    }
}
