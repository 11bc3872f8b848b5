using Coordination.Engine.Checkpoint;
using Coordination.Storage;

namespace Coordination.Server.Tests.Replicas.Checkpoints;

/// <summary>A checkpoint whose log was restored, and no longer contains some rows that the silo has applied.</summary>
internal sealed class RestoredLogCheckpoint(ICheckpoint inner, long firstLost) : ICheckpoint
{
    public ValueTask<CheckpointState> ReadStateAsync(CancellationToken cancellationToken) =>
        inner.ReadStateAsync(cancellationToken);

    public ValueTask<CheckpointState> LoadAsync(ICheckpointReceiver receiver, CancellationToken cancellationToken) =>
        inner.LoadAsync(receiver, cancellationToken);

    public ValueTask<bool> AdvanceAsync(CheckpointDelta delta, CancellationToken cancellationToken) =>
        delta.Applied is { } applied && applied.Position < firstLost
            ? inner.AdvanceAsync(delta, cancellationToken)
            : ValueTask.FromResult(false);

    public ValueTask<CheckpointState> FlushAsync(CancellationToken cancellationToken) => inner.FlushAsync(cancellationToken);

    public ValueTask DisposeAsync() => inner.DisposeAsync();
}
