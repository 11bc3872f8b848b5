using Coordination.Engine.Checkpoint;

namespace Coordination.Storage;

/// <summary>Reads a checkpoint, which other processes may use.</summary>
internal interface ICheckpointSource
{
    ValueTask<CheckpointState> ReadStateAsync(CancellationToken cancellationToken);

    /// <summary>Loads one consistent state: sessions and counters, then znodes, parents first.</summary>
    /// <returns>The position of the log that the loaded rows correspond to.</returns>
    /// <exception cref="LogCorruptException">A row is damaged or missing.</exception>
    ValueTask<CheckpointState> LoadAsync(ICheckpointReceiver receiver, CancellationToken cancellationToken);
}

/// <summary>The state of the tree as of a position of the log, as a table with one row per znode. A start loads it and applies the
/// rest of the log.</summary>
/// <remarks>All methods are thread-safe; updates and flushes run one after the other. After a <see cref="LogCorruptException"/> the
/// silo must stop.</remarks>
internal interface ICheckpoint : ICheckpointSource, IAsyncDisposable
{
    /// <summary>A smaller delta writes the same pages for fewer znodes.</summary>
    const int MinCreatesPerAdvance = 3072;

    /// <summary>How many created znodes the next delta should have, if the log has enough.</summary>
    int CreatesPerAdvance => MinCreatesPerAdvance;

    /// <summary>Waits until the checkpoint may contain a row that the silo has applied. It does not wait for an append that needs
    /// the checkpoint first.</summary>
    /// <returns>The position, or else the last one that the checkpoint may contain.</returns>
    /// <exception cref="LogUnavailableException">The disk of the log does not complete its writes.</exception>
    ValueTask<long> PrepareAsync(long position, CancellationToken cancellationToken) => ValueTask.FromResult(position);

    /// <summary>Applies a delta in one transaction, which moves the checkpoint from the delta's base to its target.</summary>
    /// <param name="delta">The changes. They are valid only until the call has succeeded.</param>
    /// <param name="cancellationToken">Checked before the transaction begins.</param>
    /// <returns>False, without a change, if the checkpoint is not at the delta's base: another silo has moved it, or an earlier
    /// call with this delta has. In a shared database also if the log does not contain the last row of the delta, or the row that
    /// its stored responses belong to, because the database was restored.</returns>
    /// <exception cref="LogUnavailableException">Nothing was changed, and a retry may succeed.</exception>
    /// <exception cref="LogCorruptException">A row to change is missing, a row to add exists, or the file is damaged.</exception>
    ValueTask<bool> AdvanceAsync(CheckpointDelta delta, CancellationToken cancellationToken);

    /// <summary>Makes all earlier updates durable. An update that is not flushed can be lost in a power failure.</summary>
    /// <returns>The durable state. The log can be trimmed up to it.</returns>
    /// <exception cref="LogUnavailableException">Nothing was flushed, and a retry may succeed.</exception>
    ValueTask<CheckpointState> FlushAsync(CancellationToken cancellationToken);

    /// <summary>Returns unused space to the file system, if there is much. A database server manages its space itself.</summary>
    /// <exception cref="LogUnavailableException">The content is unchanged, and a retry may succeed.</exception>
    void Shrink(CancellationToken cancellationToken)
    {
    }
}
