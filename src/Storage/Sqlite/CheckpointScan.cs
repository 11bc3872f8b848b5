using Coordination.Engine.Checkpoint;
using Coordination.Storage.Folders;

namespace Coordination.Storage.Sqlite;

/// <summary>Verifies the rows of a checkpoint without loading a tree: of a copy at once, or of a file in use in small
/// steps.</summary>
/// <remarks>Each step has a new connection and transaction, because a long one would make the WAL grow. Format 1 has no
/// checksums.</remarks>
internal sealed class CheckpointScan : ICheckpointReceiver
{
    private const int ChunksPerStep = 4;

    private ZnodeChunk? _chunk;
    private CheckpointStateRow? _first;
    private byte[] _lastPath = [];
    private long _znodes;
    private bool _isSorted = true;

    /// <summary>Verifies the pages and all rows of a file that no other connection writes.</summary>
    /// <exception cref="LogCorruptException">The file is damaged.</exception>
    public static CheckpointStateRow VerifyCopy(string path, CancellationToken cancellationToken)
    {
        using var database = SqliteDatabase.Open(path, SqliteAccess.Read, cacheKilobytes: 1024);
        CheckpointFile.Format.Check(database);
        // The checksums of the rows do not cover the structure of the file.
        if (database.QueryText("PRAGMA integrity_check(1)") is not "ok" and var problem)
        {
            throw FailedReads.HaveOccurred(database.Handle)
                ? database.Failure(Native.SqliteApi.SQLITE_CORRUPT, "verifying it")
                : new LogCorruptException($"{path} is damaged: {problem?.ReplaceLineEndings(" ")}");
        }
        var reader = new CheckpointReader(database);
        if (HasChecksums(database))
            reader.Load(new CheckpointScan(), cores: 1, cancellationToken);
        return reader.ReadState();
    }

    /// <returns>Whether the pass is complete.</returns>
    /// <exception cref="LogCorruptException">The file is damaged.</exception>
    public bool Step(DataFolder folder)
    {
        using var database = SqliteDatabase.Open(Path.Combine(folder.Path, CheckpointFile.Name), SqliteAccess.Read, 64);
        database.Execute("BEGIN");
        CheckpointFile.Format.Check(database);
        if (!HasChecksums(database))
            return true;
        var reader = new CheckpointReader(database);
        var row = reader.ReadState();
        if (_first is null)
            reader.LoadAllButZnodes(this, row.Counts);
        _first ??= row;
        long before = _znodes;
        var rows = database.Prepare(
            $"SELECT {ZnodeChunk.Columns} FROM znode WHERE path > ?1 ORDER BY path LIMIT {ZnodeChunk.MaxRows}");
        rows.BindText(1, _lastPath);
        _chunk ??= new ZnodeChunk();
        bool hasMore = true;
        for (int i = 0; i < ChunksPerStep && hasMore; i++)
        {
            hasMore = _chunk.Fill(rows);
            _chunk.SendTo(this);
        }
        if (!_isSorted)
            throw new LogCorruptException($"{database.Path}: the table znode is damaged: its rows are not sorted");
        if (hasMore || _znodes - before == ZnodeChunk.MaxRows)
            return false;
        // The rows of different states cannot be counted.
        if (row == _first)
            reader.CheckCount("znode", _znodes, row.Counts.Znodes);
        return true;
    }

    public void Znode(scoped in ZnodeRecord record)
    {
        _isSorted &= record.Path.SequenceCompareTo(_lastPath) > 0;
        _lastPath = record.Path.ToArray();
        _znodes++;
    }

    public void Session(SessionRecord session)
    {
    }

    public void Counter(string name, long next)
    {
    }

    private static bool HasChecksums(SqliteDatabase database) =>
        SqliteFormat.VersionOf(database) > CheckpointMigration.Format.Version;
}
