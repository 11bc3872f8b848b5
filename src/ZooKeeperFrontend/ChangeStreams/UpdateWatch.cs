using Coordination.Engine;
using Coordination.Engine.ChangeStreams;
using Coordination.Server;
using Coordination.Server.History;
using Coordination.Server.Memory;
using Coordination.Storage;
using Coordination.ZooKeeperFrontend.Connections;

namespace Coordination.ZooKeeperFrontend.ChangeStreams;

/// <summary>Sends all updates of a znode after a zxid: those of the past from the log, then each entry as it is applied.</summary>
/// <remarks>
/// <para>At the start, and whenever the client reads too slowly, the watch joins the present in the same way. Under the replica's
/// lock it notes the last zxid and begins to buffer what is applied. It then sends the log up to that zxid, and after it the
/// buffer.</para>
/// <para>The buffer is bounded. If it overflows, the watch reads the log again.</para>
/// </remarks>
internal sealed class UpdateWatch(
    ClientChannel channel, ConnectionWatcher watcher, int number, byte[] top, UpdateScope scope, long after, Replica replica,
    LogTailReader tail, UpdateHistory history, MemoryBudget memory, FrontendLog log) : StreamWatch(top, scope)
{
    private static readonly TimeSpan _syncTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan _retryDelay = TimeSpan.FromMilliseconds(100);

    private readonly Outbox _outbox = channel.Outbox;
    private readonly CancellationTokenSource _stopped = new();

    // All fields below are guarded by the outbox's gate.
    // Every update up to this zxid was sent. A live batch does not advance it: ACLs can hide the whole batch,
    // and a client that merges several watches then waits for the progress of this one.
    private long _sentThrough = after;
    private Stage _stage;
    private List<UpdateBatch> _buffer = [];
    private long _bufferedBytes;

    private enum Stage
    {
        /// <summary>The log must be read: updates are missing that were neither sent nor buffered.</summary>
        Behind,

        /// <summary>The log is being read, and what is applied is buffered.</summary>
        Joining,

        /// <summary>Updates are sent as they are applied.</summary>
        Live,

        /// <summary>Nothing more is sent.</summary>
        Stopped,
    }

    private CoordinationState State => replica.State;

    /// <inheritdoc/>
    public override void Start()
    {
        if (_sentThrough < 0 || _sentThrough == State.LastZxid)
        {
            _stage = Stage.Live;
            WriteProgress(State.LastZxid);
        }
        else
        {
            _ = RunAsync();
        }
    }

    /// <inheritdoc/>
    public override void Stop()
    {
        lock (_outbox.Gate)
        {
            _stage = Stage.Stopped;
            ReleaseBuffer();
            // The token changes at once. The replay ends on another thread, and so not under the locks of this one.
            _ = _stopped.CancelAsync();
        }
    }

    /// <inheritdoc/>
    public override void WriteProgress()
    {
        if (_stage == Stage.Live && _sentThrough < State.LastZxid)
            WriteProgress(State.LastZxid);
    }

    /// <inheritdoc/>
    public override void Take(UpdateBatch batch, long place)
    {
        lock (_outbox.Gate)
        {
            if (_stage == Stage.Live && KeepsUp(channel, memory))
            {
                _outbox.Events.Add(batch, place, number, watcher);
                channel.EventsAdded();
            }
            else if (_stage == Stage.Joining && memory.HasRoomForLag(_buffer.Count, _bufferedBytes))
            {
                batch.Hold();
                _buffer.Add(batch);
                _bufferedBytes += batch.Bytes;
                channel.CountBufferedUpdates(PendingUpdates.BytesPerBatch);
            }
            else
            {
                FallBehind(batch.Zxid);
            }
        }
    }

    /// <inheritdoc/>
    public override void Miss(long zxid, long place) => FallBehind(zxid);

    private void FallBehind(long zxid)
    {
        lock (_outbox.Gate)
        {
            if (_stage == Stage.Live)
            {
                _stage = Stage.Behind;
                _sentThrough = zxid - 1;
                _ = RunAsync();
            }
            else if (_stage == Stage.Joining)
            {
                ReleaseBuffer();
                _stage = Stage.Behind;
            }
        }
    }

    private void WriteProgress(long through)
    {
        _sentThrough = through;
        UpdateFrame.WriteProgress(_outbox.Buffer, number, through);
    }

    private async Task RunAsync()
    {
        try
        {
            // The caller's thread applies entries or polls sockets.
            await Task.Yield();
            while (!await TryJoinAsync())
            {
            }
        }
        catch (OperationCanceledException) when (_stopped.IsCancellationRequested)
        {
        }
        catch (Exception e)
        {
            log.WatchFailed(e);
            channel.Abort();
        }
    }

    private async Task<bool> TryJoinAsync()
    {
        var writer = new ReplayWriter(channel, memory.LogReads, number, _sentThrough, _stopped.Token);
        await writer.WaitForClientAsync();
        long now = await BetweenEntriesAsync(StartBuffering);
        try
        {
            if (_sentThrough <= now && await TryReplayAsync(writer, now))
                return await BetweenEntriesAsync(TryCompleteJoin);
            // The history is lost only if the log itself, not just this silo, lacks it. What was trimmed during the replay may be
            // older than what the client needs.
            if (!await CatchUpAsync() || !await history.ReachesBackAsync(_sentThrough, _stopped.Token))
                return await BetweenEntriesAsync(SkipLostHistory);
        }
        catch (Exception e) when (writer.IsInEntry && e is LogUnavailableException or LogHistoryChangedException)
        {
            // The client discards an incomplete entry only together with its connection.
            Disconnect(e.Message);
            return true;
        }
        catch (LogUnavailableException)
        {
            // Frees the buffer, which the next attempt does not use.
            FallBehind(now);
            await Task.Delay(_retryDelay, _stopped.Token);
        }
        return false;
    }

    private void Disconnect(string reason)
    {
        var account = channel.Memory.Account;
        if (DisconnectRules.HasStoppedReading(account))
        {
            memory.Disconnect(account, DisconnectCause.Stalled, account.Bytes);
            return;
        }
        channel.LogClosing($"a change stream cannot complete an entry: {reason}");
        channel.Abort();
    }

    // Runs a step under the replica's lock and the outbox's gate, while no entry is applied in part.
    private async Task<T> BetweenEntriesAsync<T>(Func<T> step)
    {
        while (true)
        {
            await replica.WhenSettledAsync(_stopped.Token);
            T result;
            using (replica.Lock.EnterRead())
            {
                if (State.HasPartialEntry)
                    continue;
                using (_outbox.BeginFrames())
                {
                    _stopped.Token.ThrowIfCancellationRequested();
                    result = step();
                }
            }
            _outbox.Flush();
            return result;
        }
    }

    // Returns the zxid after which applied entries are buffered.
    private long StartBuffering()
    {
        ReleaseBuffer();
        _stage = Stage.Joining;
        return State.LastZxid;
    }

    // Returns whether the log contains the client's zxid, which may be from another silo, or invalid.
    private async Task<bool> CatchUpAsync()
    {
        using var timeout = new CancellationTokenSource(_syncTimeout);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, _stopped.Token);
        try
        {
            await tail.SyncAsync(either.Token);
            return _sentThrough <= replica.LastZxid;
        }
        catch (OperationCanceledException) when (!_stopped.IsCancellationRequested)
        {
            throw new LogUnavailableException($"no response from the log within {_syncTimeout}");
        }
    }

    private async Task<bool> TryReplayAsync(ReplayWriter writer, long through)
    {
        if (_sentThrough == through)
            return true;
        var scope = new PastScope(Top, Scope == UpdateScope.Tree, watcher.Identities);
        using var lease = memory.LogReads.Open(channel.Memory.Account.Principal);
        try
        {
            await foreach (var part in history.ReadAsync(scope, _sentThrough, through, lease, _stopped.Token))
                await writer.WriteAsync(part);
            return true;
        }
        catch (LogHistoryChangedException) when (!writer.IsInEntry)
        {
            return false;
        }
        finally
        {
            lock (_outbox.Gate)
                _sentThrough = writer.Through;
        }
    }

    private bool TryCompleteJoin()
    {
        if (_stage != Stage.Joining)
            return false;
        // The buffer follows the frames of the replay, so it needs a later place than they have.
        long place = State.Watches.TakeEventNumber();
        foreach (var batch in _buffer)
            _outbox.Events.Add(batch, place, number, watcher);
        ReleaseBuffer();
        _stage = Stage.Live;
        using (_outbox.BeginFrames())
            WriteProgress(State.LastZxid);
        return true;
    }

    private bool SkipLostHistory()
    {
        long now = StartBuffering();
        UpdateFrame.WriteHistoryLost(_outbox.Buffer, number, now);
        return TryCompleteJoin();
    }

    private void ReleaseBuffer()
    {
        channel.CountBufferedUpdates(-PendingUpdates.BytesPerBatch * _buffer.Count);
        foreach (var batch in _buffer)
            batch.Release();
        _buffer = [];
        _bufferedBytes = 0;
    }
}
