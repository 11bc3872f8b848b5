using Coordination.Inspection.Control;
using Coordination.Server;
using Coordination.Storage.Folders;
using Microsoft.Extensions.Logging;

namespace Coordination.Migration.Following;

/// <summary>Keeps a silo's data equal to that of a ZooKeeper ensemble until the takeover. Meanwhile the silo is read-only.</summary>
internal sealed partial class ZooKeeperFollower(
    ZooKeeperObserver observer, FollowedLog log, Replica replica, ServingPermission permission, FollowerFile file,
    TimeProvider time, ILogger<ZooKeeperFollower> logger)
{
    private static readonly TimeSpan _reportInterval = TimeSpan.FromSeconds(10);

    // A leader with the default tick pings twice in this time.
    private static readonly TimeSpan _maxSilence = TimeSpan.FromSeconds(3);

    // Held while the replica changes.
    private readonly SemaphoreSlim _applying = new(1);
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private IReadOnlyList<byte[]>? _missing;
    private long _lastZxid;
    private long _lastTime = time.GetUtcNow().ToUnixTimeMilliseconds();
    private long _reported;

    public bool HasTakenOver => _ended.Task.IsCompletedSuccessfully;

    public bool HasBegunTakeover => Volatile.Read(ref _missing) is not null;

    /// <summary>Whether a leader has sent anything recently.</summary>
    public bool HasLeader => observer.Leader is not null && observer.Silence < _maxSilence;

    /// <summary>The age of the last applied transaction while others wait, or the time without a leader.</summary>
    public TimeSpan Lag =>
        !HasLeader ? observer.Silence
        : observer.Received.IsEmpty ? TimeSpan.Zero
        : TimeSpan.FromMilliseconds(Math.Max(0, time.GetUtcNow().ToUnixTimeMilliseconds() - Volatile.Read(ref _lastTime)));

    /// <summary>Follows the ensemble.</summary>
    /// <returns>True after a takeover. False if it was cancelled, or if a snapshot has to replace the data.</returns>
    public async Task<bool> FollowAsync(CancellationToken cancellationToken)
    {
        permission.SetLeaseEnd(long.MinValue);
        await Task.Yield();
        try
        {
            while (await observer.Received.WaitAsync(cancellationToken))
            {
                if (observer.Received.IsSnapshotNext)
                    return false;
                await ChangeAsync(ApplyReceivedAsync, cancellationToken);
            }
            await ChangeAsync(EndAsync, cancellationToken);
            return true;
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <summary>Leaves the ensemble, and waits until the silo serves all clients.</summary>
    /// <param name="missing">The last transactions in the ensemble's files.</param>
    /// <param name="cancellationToken">Cancels the wait, not the takeover.</param>
    public Task TakeOverAsync(IReadOnlyList<byte[]> missing, CancellationToken cancellationToken)
    {
        if (Interlocked.CompareExchange(ref _missing, missing, null) is null)
            observer.Stop();
        return _ended.Task.WaitAsync(cancellationToken);
    }

    /// <summary>Completes the takeover, after the silo has adopted the sessions.</summary>
    public void AdmitClients()
    {
        permission.SetLeaseEnd(long.MaxValue);
        _ended.SetResult();
        LogTakenOver(_lastZxid);
    }

    /// <param name="session">A session of the ensemble. If the silo has it, the digests are compared. 0 for none.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<FollowerStatus> ReadStatusAsync(long session, CancellationToken cancellationToken)
    {
        await _applying.WaitAsync(cancellationToken);
        try
        {
            if (_lastZxid != 0)
                return new FollowerStatus(HasTakenOver, _lastZxid);
            return new FollowerStatus(HasTakenOver: false, replica.LastZxid)
            {
                Time = log.Last.Header.Time,
                Digest = !replica.State.Sessions.ContainsKey(session) ? DigestResult.UnknownSession
                    : log.Last.Digest is not { } expected ? DigestResult.Unavailable
                    : expected == ZooKeeperDigest.Of(replica.State.Tree) ? DigestResult.Equal
                    : DigestResult.Different,
            };
        }
        finally
        {
            _applying.Release();
        }
    }

    private async Task ChangeAsync(Func<Task> change, CancellationToken cancellationToken)
    {
        await _applying.WaitAsync(cancellationToken);
        try
        {
            await change();
        }
        finally
        {
            _applying.Release();
        }
    }

    private async Task ApplyReceivedAsync()
    {
        while (!log.IsRowFull && observer.Received.TryTake(out byte[]? transaction))
            log.Apply(transaction);
        Volatile.Write(ref _lastTime, log.Last.Header.Time);
        await log.FlushAsync();
        if (time.GetElapsedTime(_reported) < _reportInterval)
            return;
        _reported = time.GetTimestamp();
        LogLag(replica.LastZxid, (long)Lag.TotalMilliseconds);
    }

    // The file is renamed last: a silo that is killed before that is still a follower, and has accepted no write.
    private async Task EndAsync()
    {
        foreach (byte[] transaction in _missing ?? throw new IOException("a snapshot has interrupted the takeover; start the silo again"))
        {
            log.Apply(transaction);
            if (log.IsRowFull)
                await log.FlushAsync();
        }
        _lastZxid = replica.LastZxid;
        await log.EndAsync(time.GetUtcNow());
        file.TakeOver();
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Following ZooKeeper at zxid 0x{Zxid:x}; lag {Milliseconds} ms")]
    private partial void LogLag(long zxid, long milliseconds);

    [LoggerMessage(Level = LogLevel.Information, Message = "Took over from ZooKeeper after zxid 0x{Zxid:x}; serving all clients")]
    private partial void LogTakenOver(long zxid);
}
