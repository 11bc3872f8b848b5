using Coordination.Engine.Checkpoint;
using Coordination.Storage;
using Coordination.Storage.Margins;

namespace Coordination.Server.Checkpoints;

/// <summary>Applies the next rows of the log to the checkpoint, in one transaction.</summary>
/// <remarks>It reads everything from the log, except the stored responses of sessions, which only the replica has.</remarks>
internal sealed class CheckpointStepper(ILog log, ICheckpoint checkpoint)
{
    // 8,192 rows for a full step, not counting created znodes. Many, because a znode that is set repeatedly costs one row per step.
    private const int BytesPerChangedRow = 2 << 10;
    private const int BytesPerCreatedRow = 1 << 10;
    private const int MaxSpareRows = 32 << 10;

    // The empty builder of the previous step.
    private CheckpointBuilder? _spare;

    /// <param name="through">The last row to apply. The replica must have it.</param>
    /// <param name="logBytes">The step may end when it has read this many bytes.</param>
    /// <exception cref="LogHistoryChangedException">The log no longer contains what the replica has applied.</exception>
    public async Task<CheckpointStep> AdvanceAsync(
        Replica replica, CheckpointState state, long through, long logBytes, CancellationToken cancellationToken)
    {
        var builder = _spare ?? new CheckpointBuilder(state);
        _spare = null;
        builder.Reset(state);
        long maxBytes = log.Margin?.StepBytes ?? MarginRules.MaxStepBytes;
        long maxChanged = maxBytes / BytesPerChangedRow;
        long maxCreated = Math.Min(checkpoint.CreatesPerAdvance, maxBytes / BytesPerCreatedRow);
        long read = 0;
        bool isFull = false;
        await foreach (var row in log.ScanAsync(new LogTail(state.Position, state.Zxid, state.Checksum), cancellationToken))
        {
            builder.Fold(row.Position, row.Checksum, row.Body);
            read += row.Body.Length;
            int created = builder.CreatedCount;
            isFull = builder.RowCount - created >= maxChanged || created >= maxCreated || builder.Bytes >= maxBytes;
            if (row.Position >= through || isFull || read >= Math.Max(logBytes, CheckpointLag.LogPerWrittenByte * builder.Bytes))
                break;
        }
        long written = builder.Bytes;
        return new CheckpointStep(await WriteAsync(replica, builder, state, cancellationToken), read, written, isFull);
    }

    private static int ReadFormatLevel(Replica replica)
    {
        using (replica.Lock.EnterRead())
            return replica.State.FormatLevel;
    }

    // Takes the lock once per session, so that writers do not wait for all of them.
    private static Dictionary<long, byte[]?> ReadResponses(Replica replica, IReadOnlyCollection<long> sessions, long through)
    {
        var responses = new Dictionary<long, byte[]?>(sessions.Count);
        foreach (long session in sessions)
        {
            using (replica.Lock.EnterRead())
                responses.Add(session, replica.State.EncodeStoredResponses(session, through));
        }
        return responses;
    }

    private async Task<CheckpointState> WriteAsync(
        Replica replica, CheckpointBuilder builder, CheckpointState state, CancellationToken cancellationToken)
    {
        // Read before the tail, so that the log up to the tail contains the entry that raised the level.
        int formatLevel = ReadFormatLevel(replica);
        var applied = replica.Tail;
        var delta = builder.ToDelta(
            ReadResponses(replica, builder.Answered, builder.Zxid), new AppliedRow(applied.Position, applied.Checksum),
            formatLevel);
        if (await checkpoint.AdvanceAsync(delta, cancellationToken))
        {
            // One row of the log can change any number of znodes.
            _spare = builder.RowCount <= MaxSpareRows ? builder : null;
            builder.Reset(delta.Target);
            log.Margin?.CheckpointAdvanced();
            return delta.Target;
        }
        var current = await checkpoint.ReadStateAsync(cancellationToken);
        return current != state
            ? current
            : throw new LogHistoryChangedException($"the log no longer contains row {applied.Position}, which this silo applied");
    }
}

/// <param name="State">The state of the checkpoint after the step.</param>
/// <param name="Read">The step's bytes of log.</param>
/// <param name="Written">The bytes of its changes.</param>
/// <param name="IsFull">Whether it had no room for more changes.</param>
internal readonly record struct CheckpointStep(CheckpointState State, long Read, long Written, bool IsFull);
