using Coordination.Engine.Checkpoint;
using Coordination.Storage.Backups;

namespace Coordination.Storage.Sqlite;

/// <summary>The format of the checkpoint file.</summary>
internal static class CheckpointFile
{
    public const string Name = "checkpoint.db";

    public const string Purpose = "the checkpoint of a coordination service";

    public const int ApplicationId = 0x436f4370; // "CoCp"

    private const int RestoreCacheKilobytes = 16 << 10;
    private const int RestoredRowsPerTransaction = 64 << 10;

    // znode has no rowid, so that a load reads the file sequentially. The data is the last column, so that only data is on overflow
    // pages.
    // *_checksum: see CheckpointChecksums. state.checksum: the checksum of the last row of the log that the checkpoint contains.
    // state.flushes: incremented by each flush, which needs a change to commit.
    public static SqliteFormat Format { get; } = new()
    {
        Purpose = Purpose,
        ApplicationId = ApplicationId,
        Version = 2,
        Previous = CheckpointMigration.Format,
        Tables = new Dictionary<string, string>
        {
            ["state"] = """
                CREATE TABLE state (
                  id INTEGER PRIMARY KEY CHECK (id = 1),
                  incarnation BLOB NOT NULL,
                  position INTEGER NOT NULL,
                  zxid INTEGER NOT NULL,
                  checksum BLOB NOT NULL,
                  epoch INTEGER NOT NULL,
                  format_level INTEGER NOT NULL,
                  flushes INTEGER NOT NULL,
                  znodes INTEGER NOT NULL,
                  sessions INTEGER NOT NULL,
                  answers INTEGER NOT NULL,
                  counters INTEGER NOT NULL,
                  silo_batches INTEGER NOT NULL,
                  row_checksum INTEGER NOT NULL
                )
                """,
            ["znode"] = """
                CREATE TABLE znode (
                  path TEXT PRIMARY KEY NOT NULL,
                  czxid INTEGER NOT NULL,
                  mzxid INTEGER NOT NULL,
                  pzxid INTEGER NOT NULL,
                  ctime INTEGER NOT NULL,
                  mtime INTEGER NOT NULL,
                  version INTEGER NOT NULL,
                  aversion INTEGER NOT NULL,
                  created_children INTEGER NOT NULL,
                  ephemeral_owner INTEGER NOT NULL,
                  origin_checksum INTEGER NOT NULL,
                  data_checksum INTEGER NOT NULL,
                  acl_checksum INTEGER NOT NULL,
                  pzxid_checksum INTEGER NOT NULL,
                  created_children_checksum INTEGER NOT NULL,
                  acl BLOB NOT NULL,
                  data BLOB
                ) WITHOUT ROWID
                """,
            ["session"] = """
                CREATE TABLE session (
                  id INTEGER PRIMARY KEY,
                  password BLOB NOT NULL,
                  timeout_ms INTEGER NOT NULL,
                  attach_zxid INTEGER NOT NULL,
                  silo BLOB NOT NULL,
                  password_checksum INTEGER NOT NULL,
                  attachment_checksum INTEGER NOT NULL
                )
                """,
            ["session_answers"] = """
                CREATE TABLE session_answers (
                  id INTEGER PRIMARY KEY,
                  answers_checksum INTEGER NOT NULL,
                  answers BLOB NOT NULL
                )
                """,
            ["counter"] = """
                CREATE TABLE counter (
                  name TEXT PRIMARY KEY NOT NULL,
                  next INTEGER NOT NULL,
                  row_checksum INTEGER NOT NULL
                ) WITHOUT ROWID
                """,
        },
        // The table is unused, and may be missing. A new file has it, because 0.8.0 rejects one without it.
        Additions = new Dictionary<string, string>
        {
            ["silo_batch"] = """
                CREATE TABLE silo_batch (
                  identity BLOB PRIMARY KEY NOT NULL,
                  batch_number INTEGER NOT NULL,
                  row_checksum INTEGER NOT NULL
                ) WITHOUT ROWID
                """,
        },
    };

    /// <summary>Reads the state of a file that this process does not have open.</summary>
    public static CheckpointStateRow ReadState(string path)
    {
        using var database = Format.OpenUnchanged(path);
        return new CheckpointReader(database).ReadState();
    }

    /// <summary>Creates a checkpoint in a new file. It is durable when this returns.</summary>
    public static void Create(string path, Guid incarnation, CheckpointState state, IEnumerable<ZnodeChange> znodes)
    {
        using var database = SqliteDatabase.Open(path, SqliteAccess.Create, cacheKilobytes: 2048);
        database.Execute("BEGIN IMMEDIATE");
        Format.Create(database);
        var writer = CheckpointWriter.ForNewTables(database, incarnation);
        foreach (var znode in znodes)
            writer.Write(znode);
        writer.Move(state);
        database.Execute("COMMIT");
        // Closing the file would copy the WAL, too, but without reporting an error. The caller renames only the file.
        database.CheckpointWal();
    }

    /// <summary>Copies the rows of a checkpoint in use to a new file, which is not flushed, and verifies the copy.</summary>
    /// <returns>The state of the copy.</returns>
    /// <exception cref="LogCorruptException">The checkpoint is damaged.</exception>
    public static CheckpointState Copy(string path, string copy, CancellationToken cancellationToken)
    {
        SqliteDatabase.Copy(path, copy, cancellationToken);
        try
        {
            return CheckpointScan.VerifyCopy(copy, cancellationToken).State;
        }
        catch (Exception failure) when (DiskDamage.IsCauseOf(failure))
        {
            throw new LogCorruptException(failure.Message.Replace(copy, path, StringComparison.Ordinal), failure);
        }
    }

    /// <summary>Creates a checkpoint from a backup in a new file. The file is only valid, and durable, when this returns.</summary>
    public static async Task RestoreAsync(
        string path, Guid incarnation, RestoredContent content, CancellationToken cancellationToken)
    {
        using var database = SqliteDatabase.Open(path, SqliteAccess.Create, RestoreCacheKilobytes);
        database.Execute("BEGIN IMMEDIATE");
        Format.Create(database);
        var writer = CheckpointWriter.ForNewTables(database, incarnation);
        int rows = 0;
        await foreach (var delta in content.Changes.WithCancellation(cancellationToken))
        {
            writer.WriteAll(delta.Znodes);
            foreach (var (id, session) in delta.Sessions)
                writer.Write(id, session);
            foreach (var (name, next) in delta.Counters)
                writer.WriteCounter(name, next);
            rows += delta.Znodes.Count;
            if (rows < RestoredRowsPerTransaction)
                continue;
            // Otherwise the WAL would get as long as the file.
            database.Execute("COMMIT");
            database.CheckpointWal();
            database.Execute("BEGIN IMMEDIATE");
            rows = 0;
        }
        writer.Move(content.State);
        database.Execute("COMMIT");
        database.CheckpointWal();
    }
}

/// <summary>The row of the table <c>state</c>.</summary>
/// <param name="State">The position of the log that the checkpoint corresponds to.</param>
/// <param name="Incarnation">The incarnation of that log.</param>
/// <param name="Counts">The numbers of rows; zeros in format 1.</param>
internal readonly record struct CheckpointStateRow(CheckpointState State, Guid Incarnation, CheckpointCounts Counts);

/// <summary>The number of rows in each table, with which a load detects missing rows.</summary>
internal record struct CheckpointCounts(long Znodes, long Sessions, long Answers, long Counters, long SiloBatches);
