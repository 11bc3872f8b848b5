using Coordination.Engine.Checkpoint;
using Coordination.Storage.Backups.Changes;
using Coordination.Storage.OldFolders;

namespace Coordination.Storage.Segments;

/// <summary>The settings of a data folder's log.</summary>
internal sealed record LogOptions
{
    public static LogOptions Default { get; } = new();

    public int MinSegmentLength { get; init; } = 256 << 10;

    public int MaxSegmentLength { get; init; } = 16 << 20;

    /// <summary>The room that rows leave in their segment, so that votes and commit positions fit on a full disk.</summary>
    public int Reserve => MinSegmentLength / 8;

    /// <summary>Receives a line for the operator about the conversion of an old folder.</summary>
    public Action<string> Report { get; init; } = static _ => { };

    /// <summary>Throws if the silo would reject an old folder with this log and this checkpoint. It runs before the conversion,
    /// after which the earlier version could no longer open the folder.</summary>
    public Action<OldLog, CheckpointState> CheckOldFolder { get; init; } = static (_, _) => { };

    /// <summary>Finds the continuous backup of the service with a ticket key; null if there is none. The conversion of an old
    /// folder keeps the rows that this backup lacks.</summary>
    public Func<byte[], ChangeFolder?> FindChanges { get; init; } = static _ => null;
}
