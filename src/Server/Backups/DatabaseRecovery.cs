using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Server.Cluster;
using Coordination.Storage;

namespace Coordination.Server.Backups;

/// <summary>Ends the sessions and raises the zxids of a shared log that has returned to an earlier state.</summary>
internal sealed class DatabaseRecovery(IDataStore store, ISiloTable silos, SiloLease lease, TimeProvider time)
{
    /// <summary>An interrupted run can be repeated.</summary>
    /// <param name="waitForLocks">Receives the longest session timeout. The sessions end when it returns.</param>
    /// <returns>Null if a silo runs.</returns>
    /// <exception cref="LogCorruptException">The data is damaged. Nothing was changed.</exception>
    public async Task<RecoveredDatabase?> RunAsync(
        Func<TimeSpan, CancellationToken, Task> waitForLocks, CancellationToken cancellationToken)
    {
        var listed = await silos.ReadAsync(cancellationToken);
        if (await HasHeartbeatsAsync(listed, cancellationToken))
            return null;
        var replica = await ReplicaLoader.LoadAsync(Guid.Empty, store.Log, store.Checkpoint, listener: null, cancellationToken);
        await waitForLocks(SessionTimeouts.LongestOf(replica), cancellationToken);
        var (tail, now) = (replica.Tail, time.GetUtcNow());
        int epoch = NewLog.NextEpoch(Zxid.EpochOf(tail.LastZxid), now, await ReadTimeAsync(tail, cancellationToken));
        long lastKept = await FindLastKeptAsync(tail, cancellationToken);
        var result = new RecoveredDatabase(lastKept, Zxid.FirstOf(epoch), replica.State.Sessions.Count);
        var rows = RecoveryRows.Create(replica, epoch, endsSessions: true, now);
        // A silo that was only paused then exits. One that has started or sent a heartbeat meanwhile stays in the table.
        foreach (var silo in listed)
            await silos.RemoveAsync(silo, cancellationToken);
        if ((await silos.ReadAsync(cancellationToken)).Count > 0)
            return null;
        foreach (var row in rows)
        {
            cancellationToken.ThrowIfCancellationRequested();
            // An append blocks, so it leaves the thread that polls the sockets.
#pragma warning disable RS0030 // Only the tool recovers a database.
            bool isAppended = await Task.Run(() => store.Log.AppendAsync(row, tail).AsTask(), CancellationToken.None);
#pragma warning restore RS0030
            if (!isAppended)
                return null;
            tail = row.AsTail();
        }
        return result;
    }

    // A restored table lists the silos that ran during the backup, so only a heartbeat shows that one runs now.
    private async Task<bool> HasHeartbeatsAsync(IReadOnlyList<SiloRecord> listed, CancellationToken cancellationToken)
    {
        long began = time.GetTimestamp();
        var longest = listed.Select(silo => lease.Of(silo).Length).Append(lease.Length).Max();
        while (listed.Count > 0 && time.GetElapsedTime(began) < longest)
        {
            await Task.Delay(lease.HeartbeatInterval, time, cancellationToken);
            if ((await silos.ReadAsync(cancellationToken)).Except(listed).Any())
                return true;
        }
        return false;
    }

    // Opening a restored database has appended the row of a skip.
    private async Task<long> FindLastKeptAsync(LogTail tail, CancellationToken cancellationToken)
    {
        var gaps = store.Log.Failovers is { } failovers ? await failovers.ReadGapsAsync(cancellationToken) : [];
        return gaps is [.., var last] && last.Next == tail.LastZxid ? last.LastKept : tail.LastZxid;
    }

    // The lost epochs have begun since the last row. That counts if the epoch is ahead of the clock, as after --first-zxid.
    private async Task<DateTimeOffset?> ReadTimeAsync(LogTail tail, CancellationToken cancellationToken)
    {
        if (tail.Position == 0 || await store.Log.ReadTailAtAsync(tail.Position - 1, cancellationToken) is not { } previous)
            return null;
        var row = await store.Log.ReadAsync(previous, cancellationToken).FirstAsync(cancellationToken);
        var entries = new BatchReader(row.Body);
        return entries.TryRead(out var entry) ? DateTimeOffset.FromUnixTimeMilliseconds(entry.Header.Time) : null;
    }
}

/// <param name="LastZxid">The last zxid of the restored data.</param>
/// <param name="FirstZxid">The zxid with which the log continues.</param>
/// <param name="Sessions">The number of sessions that were ended.</param>
internal sealed record RecoveredDatabase(long LastZxid, long FirstZxid, int Sessions);
