using Coordination.Server.Writing;
using Coordination.Storage;

namespace Coordination.Server;

/// <summary>Reads the tail of the log, and waits until the replica has applied it: ZooKeeper's sync.</summary>
internal sealed class LogTailReader(ILog log, Replica replica, WritePipeline pipeline, TimeProvider time)
{
    private static readonly TimeSpan _poll = TimeSpan.FromMilliseconds(1);

    private readonly SharedRequest<LogTail> _request = new();
    private long _reads;
    private volatile Reading? _lastReading;

    /// <inheritdoc cref="ILog.IsShared"/>
    public bool IsShared => log.IsShared;

    /// <summary>Whether a connection syncs before it reports a missing znode. A database notifies silos late, or not at all. In an
    /// ensemble each row reaches every server at once, and a sync would cost two round trips.</summary>
    public bool ConfirmsMissingZnodes { get; } = log.IsShared && log.LeaderLink is null;

    /// <inheritdoc cref="ILog.IsCutOff"/>
    public bool IsCutOff => log.IsCutOff;

    /// <exception cref="LogUnavailableException">The log cannot be read now.</exception>
    /// <exception cref="LogHistoryChangedException">The log no longer contains what this silo has applied, for example after a
    /// restore or a failover to a standby that had not received it.</exception>
    public async ValueTask<LogTail> ReadTailAsync(CancellationToken cancellationToken)
    {
        var (applied, number) = (replica.Tail, Interlocked.Increment(ref _reads));
        var tail = await log.ReadTailAsync(cancellationToken);
        // The log contained the applied rows before the request. If it is longer now, reading the new rows checks them.
        if (tail != applied && (tail.Position <= applied.Position || tail.LastZxid <= applied.LastZxid))
        {
            throw new LogHistoryChangedException(
                $"the log was replaced: it ends at row {tail.Position} and zxid 0x{tail.LastZxid:x}, but this silo has applied "
                + $"row {applied.Position} and zxid 0x{applied.LastZxid:x}");
        }
        _lastReading = new Reading(number, tail.LastZxid);
        return tail;
    }

    /// <summary>Waits until the replica has applied every write that was acknowledged before this call.</summary>
    /// <exception cref="LogUnavailableException">The log cannot be read now.</exception>
    /// <exception cref="LogHistoryChangedException">The log no longer contains what this silo has applied.</exception>
    public async ValueTask SyncAsync(CancellationToken cancellationToken)
    {
        var tail = await _request.SendAsync(ReadTailOfPrimaryAsync).WaitAsync(cancellationToken);
        var (zxid, earlierReads) = (tail.LastZxid, Volatile.Read(ref _reads));
        RequestCatchUp(zxid);
        while (replica.LastZxid < zxid)
        {
            await Task.Delay(_poll, time, cancellationToken);
            // A restore of the database can lose the awaited rows. The follower of the log then reads a lower tail. A read that
            // began before this call does not count, because it can lack an acknowledged write.
            if (_lastReading is { } reading && reading.Number > earlierReads)
                zxid = Math.Min(zxid, reading.LastZxid);
        }
    }

    /// <summary>Waits until the replica has applied a zxid that the log contains.</summary>
    public async ValueTask WaitForAsync(long zxid, CancellationToken cancellationToken)
    {
        RequestCatchUp(zxid);
        while (replica.LastZxid < zxid)
            await Task.Delay(_poll, time, cancellationToken);
    }

    /// <summary>Like <see cref="SyncAsync"/>, but returns early after a timeout or if the log is unavailable.</summary>
    /// <returns>False if it has returned early.</returns>
    public async ValueTask<bool> TrySyncAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var expired = new CancellationTokenSource(timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(expired.Token, cancellationToken);
        try
        {
            await SyncAsync(either.Token);
            return true;
        }
        catch (Exception e) when (e is LogUnavailableException || expired.IsCancellationRequested)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return false;
        }
    }

    private async Task<LogTail> ReadTailOfPrimaryAsync()
    {
        await log.ConfirmPrimaryAsync();
        return await ReadTailAsync(CancellationToken.None);
    }

    private void RequestCatchUp(long zxid)
    {
        if (log.IsShared && replica.LastZxid < zxid)
            pipeline.CatchUp.Add(zxid);
    }

    /// <param name="Number">Counts the reads of the tail in the order in which they began.</param>
    private sealed record Reading(long Number, long LastZxid);
}
