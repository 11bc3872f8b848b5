using Orleans.Runtime;
using static Coordination.Storage.Sqlite.Native.SqliteApi;

namespace Orleans.Reminders;

/// <summary>Stores reminders in a SQLite file, for one caller at a time.</summary>
/// <remarks>The columns type and key are the two parts of a <see cref="GrainId"/>; times are in ticks.</remarks>
internal sealed class ReminderFile : IDisposable
{
    private readonly string _path;
    private readonly SqliteConnection _connection;

    public ReminderFile(string path)
    {
        ReminderDatabase.Check(path);
        _path = path;
        try
        {
            _connection = SqliteConnection.OpenOrCreate(path);
            SetUp();
        }
        catch (Exception failure)
        {
            _connection?.TouchNothingOnClose();
            _connection?.Dispose();
            if (failure is IOException) throw ReminderDatabase.Unusable(path, failure);
            throw;
        }
    }

    public IReadOnlyList<ReminderEntry> Load()
    {
        try
        {
            return _connection.Query("select type, key, name, start_at, period from reminder", ReadEntry);
        }
        catch (IOException failure)
        {
            _connection.TouchNothingOnClose();
            throw ReminderDatabase.Unusable(_path, failure);
        }
    }

    public void Save(ReminderEntry entry) => _connection.Execute(
        "insert or replace into reminder (type, key, name, start_at, period) values (?, ?, ?, ?, ?)",
        entry.GrainId.Type.ToString(),
        entry.GrainId.Key.ToString(),
        entry.ReminderName,
        entry.StartAt.Ticks,
        entry.Period.Ticks);

    public void Remove(GrainId grain, string name) => _connection.Execute(
        "delete from reminder where type = ? and key = ? and name = ?", grain.Type.ToString(), grain.Key.ToString(), name);

    public void Dispose() => _connection.Dispose();

    private static ReminderEntry ReadEntry(StatementHandle row) => new()
    {
        GrainId = GrainId.Create(ColumnText(row, 0)!, ColumnText(row, 1)!),
        ReminderName = ColumnText(row, 2)!,
        StartAt = new DateTime(sqlite3_column_int64(row, 3), DateTimeKind.Utc),
        Period = TimeSpan.FromTicks(sqlite3_column_int64(row, 4)),
    };

    private void SetUp()
    {
        // Checked again before the first write, since a write-ahead log may contain a later version.
        long version = _connection.Query("pragma user_version", static row => sqlite3_column_int64(row, 0))[0];
        ReminderDatabase.CheckFormat(_path, version);

        // Without a flush for each commit, changes survive the end of the process, but not always a power failure.
        _connection.Execute("pragma journal_mode = wal");
        _connection.Execute("pragma synchronous = normal");
        _connection.Execute(
            "create table if not exists reminder (type text not null, key text not null, name text not null, "
            + "start_at integer not null, period integer not null, primary key (type, key, name)) without rowid");
        _connection.Execute($"pragma user_version = {ReminderDatabase.FormatVersion}");
    }
}
