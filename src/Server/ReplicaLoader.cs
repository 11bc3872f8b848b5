using Coordination.Engine;
using Coordination.Engine.Checkpoint;
using Coordination.Engine.Log;
using Coordination.Protocol;
using Coordination.Storage;

namespace Coordination.Server;

/// <summary>Creates the replica at the start of a silo, from the checkpoint and the rows of the log after it.</summary>
internal static class ReplicaLoader
{
    /// <param name="identity">The identity of this silo incarnation.</param>
    /// <param name="listener">Notified of changes to sessions, during the load and afterwards; null for none.</param>
    /// <exception cref="LogCorruptException">The log or the checkpoint contains invalid data.</exception>
    public static async Task<Replica> LoadAsync(
        Guid identity, ILogSource log, ICheckpointSource checkpoint, ISessionListener? listener,
        CancellationToken cancellationToken)
    {
        var state = new CoordinationState(listener);
        state.Tree.BeginLoad();
        var loader = new StateLoader(state);
        var loaded = await LoadAsync(checkpoint, loader, cancellationToken);
        var tail = new LogTail(loaded.Position, loaded.Zxid, loaded.Checksum);
        var results = new List<ChangeResult>();
        long replayed = 0;
        await foreach (var row in log.ReadAsync(tail, cancellationToken))
        {
            Apply(state, row, results);
            tail = row.AsTail();
            replayed += row.Body.Length;
        }
        state.Tree.EndLoad();
        return new Replica(identity, state, tail) { ReplayedBytes = replayed };
    }

    private static async ValueTask<CheckpointState> LoadAsync(
        ICheckpointSource checkpoint, StateLoader loader, CancellationToken cancellationToken)
    {
        try
        {
            var loaded = await checkpoint.LoadAsync(loader, cancellationToken);
            loader.Complete(loaded);
            return loaded;
        }
        catch (Exception e) when (IsInvalidData(e))
        {
            throw new LogCorruptException($"the checkpoint cannot be loaded: {e.Message}", e);
        }
    }

    /// <exception cref="LogCorruptException">The entries of the row do not end at the zxid that the row states.</exception>
    internal static void CheckEnd(CoordinationState state, LogRow row)
    {
        // The state ignores entries up to its last zxid, so that a row of such entries would otherwise have no effect and no error.
        if (state.LastZxid != row.LastZxid)
        {
            throw new LogCorruptException(
                $"log row {row.Position} should end at zxid 0x{row.LastZxid:x}, but its entries end at 0x{state.LastZxid:x}");
        }
    }

    internal static LogCorruptException InvalidRow(LogRow row, Exception e) =>
        new($"log row {row.Position} cannot be applied: {e.Message}", e);

    /// <summary>Whether the engine throws such an exception if an entry or a row contradicts the state.</summary>
    internal static bool IsInvalidData(Exception e) =>
        e is MalformedRecordException or InvalidOperationException or KeyNotFoundException or ArgumentException;

    internal static void Apply(CoordinationState state, LogRow row, List<ChangeResult> results)
    {
        try
        {
            var reader = new BatchReader(row.Body);
            while (reader.TryRead(out var entry))
                state.Apply(entry, results);
        }
        catch (Exception e) when (IsInvalidData(e))
        {
            throw InvalidRow(row, e);
        }
        CheckEnd(state, row);
    }
}
