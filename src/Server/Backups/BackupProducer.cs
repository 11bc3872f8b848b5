using System.Collections.Frozen;
using Coordination.Engine.Checkpoint;
using Coordination.Server.Memory;
using Coordination.Storage;
using Coordination.Storage.Backups;

namespace Coordination.Server.Backups;

/// <summary>Writes backups: the rows of the checkpoint, with the changes that the log contains after it.</summary>
/// <remarks>It reads only the store. The replica's lock is not needed, so no request waits for a backup.</remarks>
internal sealed class BackupProducer(ILogSource log, ICheckpointSource checkpoint, TimeProvider time)
{
    // A change without its path, data and ACL, and its places in the tables of the builder and of the merge.
    private const long MemoryPerChange = 320;
    // Each restart of the database adds one. Only those since the oldest file beside the backup matter.
    private const int MaxFailovers = 1000;

    private static readonly TimeSpan _poll = TimeSpan.FromMilliseconds(250);

    /// <summary>How much of the log after the checkpoint may be in memory. A backup waits until the checkpoint is less far
    /// behind.</summary>
    public BackupLimits Limits { get; init; } = BackupLimits.ForSilo;

    /// <summary>The replica whose writes slow the backup down; null outside a silo.</summary>
    public Replica? Replica { get; init; }

    /// <summary>The room for the changes that backups keep until their end. It has no limit outside a silo.</summary>
    public BackupRoom Room { get; init; } = new(long.MaxValue);

    /// <summary>Writes a backup that contains every write that was acknowledged before this call.</summary>
    /// <param name="destination">Receives the backup. A slow stream blocks the thread.</param>
    /// <returns>What the backup contains.</returns>
    /// <exception cref="LogUnavailableException">The data cannot be read, or the checkpoint does not advance.</exception>
    /// <exception cref="LogCorruptException">The log or the checkpoint is damaged.</exception>
    public async Task<BackupCounts> WriteAsync(Stream destination, CancellationToken cancellationToken)
    {
        var tail = await log.ReadTailAsync(cancellationToken);
        using var held = new BackupRoom.Lease(Room);
        var changes = await ReadChangesAsync(tail.Position, held, cancellationToken);
        var failovers = await ReadFailoversAsync(cancellationToken);
#pragma warning disable RS0030 // A backup blocks its own thread, and is not simulated.
        var pace = Replica is { } replica ? new BackupPace(() => replica.AppliedBytes, time, Thread.Sleep) : null;
#pragma warning restore RS0030
        using var merge = new BackupMerge(changes, time, destination, pace, cancellationToken) { Failovers = failovers };
        try
        {
            await checkpoint.LoadAsync(merge, cancellationToken);
        }
        catch (OperationCanceledException) when (merge.Failure is { } failure)
        {
            failure.Throw();
        }
        return merge.Complete();
    }

    // Only in a silo: the tool also reads the tables of earlier releases, which it does not upgrade.
    private async Task<FailoverGap[]> ReadFailoversAsync(CancellationToken cancellationToken) =>
        Replica is not null && log is ILog { Failovers: { } history }
            ? [.. (await history.ReadGapsAsync(cancellationToken)).TakeLast(MaxFailovers)]
            : [];

    private async Task<CheckpointDelta> ReadChangesAsync(long through, BackupRoom.Lease held, CancellationToken cancellationToken)
    {
        CheckpointState? last = null;
        long lastAdvance = 0;
        // The position from which on the checkpoint is probably close enough.
        long firstAttempt = 0;
        while (true)
        {
            var state = await checkpoint.ReadStateAsync(cancellationToken);
            if (state != last)
                (last, lastAdvance) = (state, time.GetTimestamp());
            else if (time.GetElapsedTime(lastAdvance) >= Limits.MaxWait)
                throw CheckpointIsBehind(through - state.Position);
            if (state.Position >= firstAttempt)
            {
                try
                {
                    var builder = new CheckpointBuilder(state);
                    long read = await ReadAsync(builder, state, through, held, cancellationToken);
                    if (read >= through)
                        return builder.ToDelta(FrozenDictionary<long, byte[]?>.Empty, applied: null);
                    firstAttempt = state.Position + through - read;
                }
                catch (LogHistoryChangedException)
                {
                    // If the checkpoint has advanced, the rows before it may have been trimmed.
                    if (await checkpoint.ReadStateAsync(cancellationToken) == state)
                        throw;
                }
            }
            held.Release();
            await Task.Delay(_poll, time, cancellationToken);
        }
    }

    private LogUnavailableException CheckpointIsBehind(long rows) => new(
        $"the checkpoint is far behind the log and does not advance, so a backup cannot begin: the last {rows} rows exceed "
        + $"{Limits.MaxRows} changes, {Limits.MaxBytes >> 20} MB of log, or {(Room.Limit - Room.Bytes) >> 20} MB of memory");

    private static long MemoryOf(CheckpointBuilder builder) => builder.Bytes + (MemoryPerChange * builder.RowCount);

    // Returns the position of the last row that has room, which is an earlier one if there are too many changes.
    private async Task<long> ReadAsync(
        CheckpointBuilder builder, CheckpointState state, long through, BackupRoom.Lease held, CancellationToken cancellationToken)
    {
        if (state.Position >= through)
            return state.Position;
        long bytes = 0;
        await foreach (var row in log.ReadAsync(new LogTail(state.Position, state.Zxid, state.Checksum), cancellationToken))
        {
            bool hasRoom = held.TryResize(MemoryOf(builder) + row.Body.Length);
            if (hasRoom)
            {
                builder.Fold(row.Position, row.Checksum, row.Body);
                // The number of the row's changes is known only now.
                hasRoom = held.TryResize(MemoryOf(builder));
            }
            if (!hasRoom)
                return row.Position - 1;
            bytes += row.Body.Length;
            if (row.Position >= through || builder.RowCount > Limits.MaxRows || bytes > Limits.MaxBytes)
                return row.Position;
        }
        throw new LogHistoryChangedException($"the log no longer contains row {through}");
    }
}

/// <param name="MaxRows">The maximum number of changed rows of the checkpoint.</param>
/// <param name="MaxBytes">The maximum number of bytes of log.</param>
/// <param name="MaxWait">How long the checkpoint may stay where it is while there are more.</param>
internal sealed record BackupLimits(int MaxRows, long MaxBytes, TimeSpan MaxWait)
{
    /// <summary>About 100 MB of memory.</summary>
    public static BackupLimits ForSilo { get; } = new(128 << 10, 64 << 20, TimeSpan.FromMinutes(1));

    /// <summary>For a program of its own: the checkpoint of a stopped silo does not advance.</summary>
    public static BackupLimits None { get; } = new(int.MaxValue, long.MaxValue, TimeSpan.Zero);
}
