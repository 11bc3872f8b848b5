using Coordination.Engine.Checkpoint;
using Coordination.Storage.Sqlite;

namespace Coordination.Storage.Reading;

/// <summary>The checkpoint of a <see cref="StoredFolder"/>. A load verifies each row.</summary>
internal sealed class StoredCheckpoint(string path, Guid incarnation) : ICheckpointSource
{
    public ValueTask<CheckpointState> ReadStateAsync(CancellationToken cancellationToken)
    {
        using var database = CheckpointFile.Format.OpenUnchanged(path);
        return ValueTask.FromResult(CreateReader(database).ReadState().State);
    }

    public ValueTask<CheckpointState> LoadAsync(ICheckpointReceiver receiver, CancellationToken cancellationToken)
    {
        using var database = CheckpointFile.Format.OpenUnchanged(path);
        return ValueTask.FromResult(CreateReader(database).Load(receiver, cores: 1, cancellationToken));
    }

    private CheckpointReader CreateReader(SqliteDatabase database)
    {
        var reader = new CheckpointReader(database);
        if (reader.ReadState().Incarnation == incarnation && SqliteFormat.VersionOf(database) == CheckpointFile.Format.Version)
            return reader;
        throw new DataFolderException(
            $"{path} belongs to a different log, or has the format of an earlier version, which a silo converts when it starts");
    }
}
