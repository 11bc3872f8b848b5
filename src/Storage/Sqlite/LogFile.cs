using System.Security.Cryptography;
using Coordination.Engine.Log;
using Coordination.Storage.Backups;

namespace Coordination.Storage.Sqlite;

/// <summary>The format of the log file.</summary>
internal static class LogFile
{
    public const string Name = "log.db";

    /// <summary>The format of a file from its first row of <see cref="LogFormat.DigestLevel"/> on.</summary>
    /// <remarks>An earlier version checks the last rows before it knows the level of the log. It would take them for damaged, and
    /// a server of an ensemble would give up its folder.</remarks>
    public const int DigestVersion = 2;

    /// <summary>The format of a file that can refer to value files. An earlier version would take such rows for damaged.</summary>
    public const int ReferenceVersion = 3;

    // state.forgotten_*: the last trimmed row. The checksum of the first remaining row is chained to it.
    // state.confirmed_position: a position that the log has reached. Invariant: confirmed_position <= position of the last row,
    // unless the end of the log was lost.
    public static SqliteFormat Format { get; } = new()
    {
        Purpose = "the log of a coordination service",
        ApplicationId = 0x436f4c67, // "CoLg"
        Version = 1,
        MaxVersion = ReferenceVersion,
        Tables = new Dictionary<string, string>
        {
            ["log"] = """
                CREATE TABLE log (
                  position INTEGER PRIMARY KEY,
                  first_zxid INTEGER NOT NULL,
                  last_zxid INTEGER NOT NULL,
                  checksum BLOB NOT NULL,
                  body BLOB NOT NULL
                )
                """,
            ["state"] = """
                CREATE TABLE state (
                  id INTEGER PRIMARY KEY CHECK (id = 1),
                  incarnation BLOB NOT NULL,
                  forgotten_position INTEGER NOT NULL,
                  forgotten_zxid INTEGER NOT NULL,
                  forgotten_checksum BLOB NOT NULL,
                  confirmed_position INTEGER NOT NULL
                )
                """,
        },
        Additions = new Dictionary<string, string>
        {
            ["ticket_key"] = """
                CREATE TABLE ticket_key (
                  id INTEGER PRIMARY KEY CHECK (id = 1),
                  key BLOB NOT NULL
                )
                """,
        },
    };

    /// <summary>Creates a log in a new file. It is durable when this returns.</summary>
    /// <param name="path">The file.</param>
    /// <param name="incarnation">The incarnation of the log.</param>
    /// <param name="start">The beginning; null for an empty log.</param>
    /// <param name="ticketKey">The key for session tickets; null for a new one.</param>
    /// <param name="allowsFounding">Whether it gets a <see cref="FoundingPermit"/>.</param>
    public static void Create(
        string path, Guid incarnation, LogStart? start = null, byte[]? ticketKey = null, bool allowsFounding = false)
    {
        using var database = SqliteDatabase.Open(path, SqliteAccess.Create, cacheKilobytes: 256);
        database.Execute("BEGIN IMMEDIATE");
        Format.Create(database);
        var trimmed = start?.Trimmed ?? default;
        using var insert = database.Prepare("INSERT INTO state VALUES (1, ?1, ?2, ?3, ?4, ?5)");
        insert.Bind(1, incarnation);
        insert.Bind(2, trimmed.Position);
        insert.Bind(3, trimmed.LastZxid);
        insert.Bind(4, trimmed.Checksum);
        insert.Bind(5, start?.First.Position ?? 0);
        insert.Run();
        if (start is { First: var first })
            Insert(database, first);
        InsertTicketKey(database, ticketKey);
        if (allowsFounding)
            FoundingPermit.Grant(database);
        database.Execute("COMMIT");
        // Closing the file would copy the WAL, too, but without reporting an error. The caller renames only the file.
        database.CheckpointWal();
    }

    /// <summary>Reads <see cref="IDataStore.TicketKey"/>. Files of earlier versions have none, so it creates one there.</summary>
    public static byte[] ReadTicketKey(SqliteDatabase database)
    {
        if (FindTicketKey(database) is { } key)
            return key;
        database.Execute("BEGIN IMMEDIATE");
        Format.Complete(database);
        InsertTicketKey(database);
        database.Execute("COMMIT");
        return FindTicketKey(database)!;
    }

    public static void AllowDigests(SqliteDatabase database) => database.Execute($"PRAGMA user_version = {DigestVersion}");

    private static void Insert(SqliteDatabase database, in LogRow row)
    {
        if (LogFormat.HasDigest(row.Body.Span))
            AllowDigests(database);
        using var insert = database.Prepare("INSERT INTO log VALUES (?1, ?2, ?3, ?4, ?5)");
        insert.Bind(1, row.Position);
        insert.Bind(2, row.FirstZxid);
        insert.Bind(3, row.LastZxid);
        insert.Bind(4, row.Checksum);
        insert.Bind(5, row.Body.Span);
        insert.Run();
    }

    private static byte[]? FindTicketKey(SqliteDatabase database)
    {
        using (var table = database.Prepare("SELECT 1 FROM sqlite_schema WHERE type = 'table' AND name = 'ticket_key'"))
        {
            if (!table.Step())
                return null;
        }
        using var find = database.Prepare("SELECT key FROM ticket_key");
        return find.Step() ? find.Bytes(0).ToArray() : null;
    }

    private static void InsertTicketKey(SqliteDatabase database, byte[]? key = null)
    {
        using var insert = database.Prepare("INSERT INTO ticket_key VALUES (1, ?1)");
        insert.Bind(1, key ?? RandomNumberGenerator.GetBytes(IDataStore.TicketKeyLength));
        insert.Run();
    }
}

/// <summary>The row of the table <c>state</c>.</summary>
/// <param name="Incarnation">The incarnation of the log.</param>
/// <param name="Trimmed">The last row that was trimmed.</param>
/// <param name="ConfirmedPosition">A position that the log has reached.</param>
internal readonly record struct LogState(Guid Incarnation, LogTail Trimmed, long ConfirmedPosition);
