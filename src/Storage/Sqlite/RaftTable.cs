using System.Text;

namespace Coordination.Storage.Sqlite;

/// <summary>The table <c>raft</c> of the log file. Only the member of an ensemble has it.</summary>
internal static class RaftTable
{
    private const string Definition = """
        CREATE TABLE IF NOT EXISTS raft (
          id INTEGER PRIMARY KEY CHECK (id = 1),
          server INTEGER NOT NULL,
          folder INTEGER NOT NULL,
          term INTEGER NOT NULL,
          vote_server INTEGER NOT NULL,
          vote_folder INTEGER NOT NULL,
          commit_position INTEGER NOT NULL,
          ensemble TEXT NOT NULL,
          row_checksum BLOB NOT NULL
        )
        """;

    /// <returns>Null if the file has no such table.</returns>
    /// <exception cref="LogCorruptException">The row is missing or damaged.</exception>
    public static RaftRow? Read(SqliteDatabase database)
    {
        if (database.QueryText("SELECT name FROM sqlite_schema WHERE type = 'table' AND name = 'raft'") is null)
            return null;
        using var find = database.Prepare(
            "SELECT server, folder, term, vote_server, vote_folder, commit_position, ensemble, row_checksum FROM raft");
        if (!find.Step())
            throw new LogCorruptException($"{database.Path}: the row of the table raft is missing");
        var row = new RaftRow((int)find.Number(0), find.Number(1))
        {
            Term = find.Number(2),
            Vote = ((int)find.Number(3), find.Number(4)),
            Commit = find.Number(5),
            Ensemble = Encoding.UTF8.GetString(find.Bytes(6)),
        };
        return ChecksumOf(row) == find.Checksum(7) ? row : throw find.Damaged("table raft");
    }

    /// <summary>Creates the table unless it exists, and returns the statement for <see cref="Write"/>.</summary>
    public static SqliteStatement Prepare(SqliteDatabase database)
    {
        database.Execute(Definition);
        return database.Prepare("INSERT OR REPLACE INTO raft VALUES (1, ?1, ?2, ?3, ?4, ?5, ?6, coalesce(?7, ''), ?8)");
    }

    public static void Write(SqliteStatement statement, RaftRow row)
    {
        statement.Bind(1, row.Server);
        statement.Bind(2, row.Folder);
        statement.Bind(3, row.Term);
        statement.Bind(4, row.Vote.Server);
        statement.Bind(5, row.Vote.Folder);
        statement.Bind(6, row.Commit);
        statement.BindText(7, Encoding.UTF8.GetBytes(row.Ensemble));
        statement.Bind(8, ChecksumOf(row));
        statement.Run();
    }

    private static UInt128 ChecksumOf(RaftRow row) => LogChecksum.Chain(
        new UInt128((ulong)row.Folder, (ulong)row.Vote.Folder), ((long)row.Server << 32) | (uint)row.Vote.Server, row.Term,
        row.Commit, Encoding.UTF8.GetBytes(row.Ensemble));
}

/// <summary>What the member of an ensemble stores beside its rows.</summary>
/// <param name="Server">The server id.</param>
/// <param name="Folder">The random number that identifies the data folder.</param>
internal sealed record RaftRow(int Server, long Folder)
{
    public long Term { get; init; }

    /// <summary>The member that has the vote of this term; zeros for none.</summary>
    public (int Server, long Folder) Vote { get; init; }

    /// <summary>A position up to which the log is committed. Invariant: not before the last trimmed row.</summary>
    public long Commit { get; init; }

    /// <summary>The servers and silos as of <see cref="Commit"/>; empty until the member has joined an ensemble.</summary>
    public string Ensemble { get; init; } = "";

    /// <summary>Whether other members may rely on this folder, so that it must not be used without them.</summary>
    public bool HasJoined => Term > 0;
}
