using Coordination.Storage.Segments;
using Coordination.Storage.Sqlite;

namespace Coordination.Storage.OldFolders;

/// <summary>The formats 1 to 3 of log.db, in which it is a SQLite file with the whole log.</summary>
/// <remarks>Format 2 can have rows with digests, and format 3 has the tables of value files.</remarks>
internal static class OldLogFormat
{
    // state.forgotten_*: the last trimmed row. The checksum of the first remaining row is chained to it.
    // state.confirmed_position: a position that the log has reached. Invariant: confirmed_position <= position of the last row,
    // unless the end of the log was lost.
    public static SqliteFormat Format { get; } = new()
    {
        Purpose = "the log of a coordination service",
        ApplicationId = 0x436f4c67, // "CoLg"
        Version = 1,
        MaxVersion = LogFile.Version,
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
}
