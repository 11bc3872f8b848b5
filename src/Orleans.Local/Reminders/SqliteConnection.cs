using System.Text;
using Coordination.Storage.Sqlite.Native;
using static Coordination.Storage.Sqlite.Native.SqliteApi;

namespace Orleans.Reminders;

/// <summary>A connection to a SQLite file, for one caller at a time. Its errors are <see cref="IOException"/>s.</summary>
internal sealed class SqliteConnection : IDisposable
{
    private const int BusyTimeoutMilliseconds = 30_000;

    private readonly ConnectionHandle _handle;

    private SqliteConnection(string name, int flags)
    {
        SqliteLoader.Load();
        int result = sqlite3_open_v2(name, out _handle, flags | SQLITE_OPEN_URI, vfs: 0);
        if (result != SQLITE_OK)
        {
            using (_handle) throw Failure(result);
        }

        sqlite3_busy_timeout(_handle, BusyTimeoutMilliseconds);
    }

    public static SqliteConnection OpenOrCreate(string path) => new(path, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE);

    /// <summary>Opens a file for reading, and creates no files beside it.</summary>
    /// <remarks>SQLite decodes every escape of the URI, so the whole path is escaped, including its separators. A
    /// <see cref="Uri"/> would take <c>%41</c> in a file's name for an escape, and the server of a UNC path for a host.</remarks>
    public static SqliteConnection OpenImmutable(string path) =>
        new($"file:{Uri.EscapeDataString(Path.GetFullPath(path))}?immutable=1", SQLITE_OPEN_READONLY);

    /// <summary>Runs one statement, whose parameters are strings and longs.</summary>
    public void Execute(string sql, params ReadOnlySpan<object> parameters) => Query(sql, static _ => true, parameters);

    /// <summary>Runs one statement, and converts each row of its result.</summary>
    public List<T> Query<T>(string sql, Func<StatementHandle, T> read, params ReadOnlySpan<object> parameters)
    {
        Check(sqlite3_prepare_v3(_handle, sql, Terminated, flags: 0, out StatementHandle statement));
        using (statement)
        {
            for (int i = 0; i < parameters.Length; i++)
            {
                Check(parameters[i] is string text
                    ? sqlite3_bind_text(statement, i + 1, Encoding.UTF8.GetBytes(text))
                    : sqlite3_bind_int64(statement, i + 1, (long)parameters[i]));
            }

            List<T> rows = [];
            while (true)
            {
                int result = sqlite3_step(statement);
                if (result == SQLITE_DONE) return rows;
                if (result != SQLITE_ROW) throw Failure(result);
                rows.Add(read(statement));
            }
        }
    }

    /// <summary>By default, closing the connection moves the write-ahead log into the file.</summary>
    public void TouchNothingOnClose() => DisableCheckpointOnClose(_handle);

    public void Dispose() => _handle.Dispose();

    private void Check(int result)
    {
        if (result != SQLITE_OK) throw Failure(result);
    }

    private IOException Failure(int result) => new($"SQLite error {result}: {MessageOf(_handle)}.");
}
