using System.Text;
using Coordination.Storage.Folders;
using Coordination.Storage.Sqlite;

namespace Coordination.Storage.OldFolders;

/// <summary>The table <c>raft</c> of an old log. Only the member of an ensemble has it.</summary>
internal static class RaftTable
{
    /// <returns>Null if the file has no such table.</returns>
    /// <exception cref="LogCorruptException">The row is missing or damaged.</exception>
    public static RaftRow? Read(SqliteDatabase database)
    {
        if (!database.HasTable("raft"))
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

    public static UInt128 ChecksumOf(RaftRow row) => LogChecksum.Chain(
        new UInt128((ulong)row.Folder, (ulong)row.Vote.Folder), ((long)row.Server << 32) | (uint)row.Vote.Server, row.Term,
        row.Commit, Encoding.UTF8.GetBytes(row.Ensemble));
}
