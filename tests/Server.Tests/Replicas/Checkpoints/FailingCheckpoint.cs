using Coordination.Engine.Checkpoint;
using Coordination.Storage;

namespace Coordination.Server.Tests.Replicas.Checkpoints;

/// <summary>A checkpoint that can be made unavailable.</summary>
internal sealed class FailingCheckpoint(ICheckpoint inner) : ICheckpoint
{
    private int _failures;

    /// <summary>The number of failed calls.</summary>
    public int Failures => Volatile.Read(ref _failures);

    public bool IsOut { get; set; }

    public ValueTask<CheckpointState> ReadStateAsync(CancellationToken cancellationToken)
    {
        FailIfOut();
        return inner.ReadStateAsync(cancellationToken);
    }

    public ValueTask<CheckpointState> LoadAsync(ICheckpointReceiver receiver, CancellationToken cancellationToken)
    {
        FailIfOut();
        return inner.LoadAsync(receiver, cancellationToken);
    }

    public ValueTask<bool> AdvanceAsync(CheckpointDelta delta, CancellationToken cancellationToken)
    {
        FailIfOut();
        return inner.AdvanceAsync(delta, cancellationToken);
    }

    public ValueTask<CheckpointState> FlushAsync(CancellationToken cancellationToken)
    {
        FailIfOut();
        return inner.FlushAsync(cancellationToken);
    }

    public ValueTask DisposeAsync() => inner.DisposeAsync();

    private void FailIfOut()
    {
        if (!IsOut)
            return;
        Interlocked.Increment(ref _failures);
        throw new LogUnavailableException("the database is gone");
    }
}
