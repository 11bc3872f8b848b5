using Coordination.Engine.Checkpoint;
using Coordination.Storage;

namespace Coordination.Server.Tests.Replicas.Checkpoints;

/// <summary>A checkpoint that records its advances, and up to which row it was flushed.</summary>
internal sealed class FlushedCheckpoint(ICheckpoint inner) : ICheckpoint
{
    private long _durable;

    public long Durable => Volatile.Read(ref _durable);

    public int Advances { get; private set; }

    public ValueTask<CheckpointState> ReadStateAsync(CancellationToken cancellationToken) =>
        inner.ReadStateAsync(cancellationToken);

    public ValueTask<CheckpointState> LoadAsync(ICheckpointReceiver receiver, CancellationToken cancellationToken) =>
        inner.LoadAsync(receiver, cancellationToken);

    public ValueTask<bool> AdvanceAsync(CheckpointDelta delta, CancellationToken cancellationToken)
    {
        Advances++;
        return inner.AdvanceAsync(delta, cancellationToken);
    }

    public async ValueTask<CheckpointState> FlushAsync(CancellationToken cancellationToken)
    {
        var state = await inner.FlushAsync(cancellationToken);
        Volatile.Write(ref _durable, state.Position);
        return state;
    }

    public ValueTask DisposeAsync() => inner.DisposeAsync();
}
