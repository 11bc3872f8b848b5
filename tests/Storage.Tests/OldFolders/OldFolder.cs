using System.Text;
using Coordination.Engine.Checkpoint;
using Coordination.Storage.Folders;
using Coordination.Storage.OldFolders;
using Coordination.Storage.Segments;
using Coordination.Storage.Sqlite;

namespace Coordination.Storage.Tests.OldFolders;

/// <summary>Writes a folder with an old log of any content. Compatibility.Tests has the folders of real releases.</summary>
internal static class OldFolder
{
    public const string ValueFile = "log.db-values-0123456789abcdef-1";

    public static byte[] TicketKey { get; } = [.. Enumerable.Range(1, IDataStore.TicketKeyLength).Select(static i => (byte)i)];

    /// <summary>Writes the files that a kill leaves: each row has its own commit in the WAL, and each third body is in a value
    /// file.</summary>
    /// <param name="folder">An empty folder.</param>
    /// <param name="rows">The rows from position 1 on.</param>
    /// <param name="checkpoint">The last row of the checkpoint.</param>
    /// <param name="raft">Null for a standalone silo.</param>
    public static void Create(string folder, IReadOnlyList<LogRow> rows, int checkpoint, RaftRow? raft = null)
    {
        var incarnation = Guid.NewGuid();
        var last = rows[checkpoint - 1];
        var state = Genesis.State with { Position = last.Position, Zxid = last.LastZxid, Checksum = last.Checksum };
        SqliteCheckpoint.Create(Path.Combine(folder, CheckpointFile.Name), incarnation, state, Genesis.Znodes());

        using var log = SqliteDatabase.Open(Path.Combine(folder, LogFile.Name), SqliteAccess.Create, cacheKilobytes: 64);
        OldLogFormat.Format.Create(log);
        log.Execute($"""
            PRAGMA user_version = 3;
            INSERT INTO state VALUES (1, x'{incarnation:N}', 0, 0, zeroblob(16), 0);
            INSERT INTO ticket_key VALUES (1, x'{Convert.ToHexString(TicketKey)}');
            CREATE TABLE log_value (position INTEGER PRIMARY KEY, file TEXT, offset INTEGER, length INTEGER)
            """);
        if (raft is not null)
        {
            log.Execute($"""
                CREATE TABLE raft AS SELECT {raft.Server} server, {raft.Folder} folder, {raft.Term} term,
                  {raft.Vote.Server} vote_server, {raft.Vote.Folder} vote_folder, {raft.Commit} commit_position,
                  CAST(x'{Convert.ToHexString(Encoding.UTF8.GetBytes(raft.Ensemble))}' AS TEXT) ensemble,
                  x'{RaftTable.ChecksumOf(raft):x32}' row_checksum
                """);
        }
        log.CheckpointWal();
        log.Execute("PRAGMA synchronous = 0");

        using var values = File.Create(Path.Combine(folder, ValueFile));
        foreach (var row in rows)
        {
            bool isInFile = row.Position % 3 == 0;
            string body = isInFile ? "" : Convert.ToHexString(row.Body.Span);
            log.Execute("BEGIN");
            log.Execute(
                $"INSERT INTO log VALUES ({row.Position}, {row.FirstZxid}, {row.LastZxid}, x'{row.Checksum:x32}', x'{body}')");
            if (isInFile)
            {
                log.Execute($"INSERT INTO log_value VALUES ({row.Position}, '{ValueFile}', {values.Position}, {row.Body.Length})");
                values.Write(row.Body.Span);
            }
            log.Execute("COMMIT");
        }
        log.KeepWalOnClose();
    }
}
