using Coordination.Engine.Checkpoint;

namespace Coordination.Storage.Backups;

/// <summary>The content of a store that is created from a backup.</summary>
/// <param name="Log">The beginning of the log.</param>
/// <param name="State">The state of the checkpoint, which contains the first row of the log.</param>
/// <param name="Changes">The changes that create the checkpoint, in order. They are read once.</param>
internal sealed record RestoredContent(LogStart Log, CheckpointState State, IAsyncEnumerable<CheckpointDelta> Changes)
{
    /// <summary>Whether a data folder with this content may found one ensemble despite <c>--no-founding</c>.</summary>
    public bool AllowsFounding { get; init; }
}
