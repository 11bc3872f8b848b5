using Coordination.Engine;
using Coordination.Engine.Following;
using Coordination.Gateway.Connections;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.History;
using Coordination.Storage;

namespace Coordination.Gateway.Updates;

/// <summary>Sends all updates of a znode after a zxid: those of the past from the log, then each entry as it is applied.</summary>
/// <remarks>
/// <para>At the start, and whenever the client reads too slowly, the watch joins the present in the same way. Under the replica's
/// lock it notes the last zxid and begins to buffer what is applied. It then sends the log up to that zxid, and after it the
/// buffer.</para>
/// <para>The buffer is bounded. If it overflows, the watch reads the log again.</para>
/// </remarks>
internal sealed class UpdateWatch(
    ClientChannel channel, ConnectionWatcher watcher, CancellationToken connectionEnded, int number, byte[] top, bool isRecursive,
    long after, Replica replica, LogTailReader tail, UpdateHistory history, ReplayPlaces places, GatewayLog log)
    : UpdateSubscriber
{
    private const int MaxBufferedBytes = 1 << 20;

    private static readonly TimeSpan _syncTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan _retryDelay = TimeSpan.FromMilliseconds(100);

    private readonly Outbox _outbox = channel.Outbox;

    // All fields below are guarded by the outbox's gate.
    // Every update up to this zxid was sent.
    private long _sentThrough = after;
    private Stage _stage;
    private JuteBuffer? _buffer;
    private long _bufferedThrough;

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

    /// <summary>Starts the watch. The caller holds the replica's lock and the outbox's gate, and no entry is applied in part.
    /// </summary>
    public void Start()
    {
        State.UpdateSubscribers.Add(top, isRecursive, this);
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

    /// <summary>Removes the watch. The caller holds the replica's lock.</summary>
    public void Remove()
    {
        State.UpdateSubscribers.Remove(top, isRecursive, this);
        Stop();
    }

    /// <summary>Sends nothing more.</summary>
    public void Stop()
    {
        lock (_outbox.Gate)
        {
            _stage = Stage.Stopped;
            ReleaseBuffer();
        }
    }

    /// <summary>Sends the zxid up to which the client has received all updates, unless it knows. The caller holds the replica's
    /// lock and the outbox's gate.</summary>
    public void WriteProgress()
    {
        if (_stage == Stage.Live && _sentThrough < State.LastZxid)
            WriteProgress(State.LastZxid);
    }

    /// <inheritdoc/>
    public override void Take(IReadOnlyList<ZnodeUpdate> updates)
    {
        using (_outbox.BeginFrames())
        {
            if (_stage == Stage.Live && channel.HasRoomForUpdates)
            {
                Write(updates, Send);
                _sentThrough = updates[0].Zxid;
                channel.FrameAdded();
            }
            else if (_stage == Stage.Live)
            {
                _stage = Stage.Behind;
                _sentThrough = updates[0].Zxid - 1;
                _ = RunAsync();
            }
            else if (_stage == Stage.Joining)
            {
                int before = _buffer!.Length;
                Write(updates, (update, isLast) => Write(_buffer, update, isLast));
                channel.CountBufferedUpdates(_buffer.Length - before);
                _bufferedThrough = updates[0].Zxid;
                if (_buffer.Length <= MaxBufferedBytes)
                    return;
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
            while (!await TryJoinInTurnAsync())
            {
            }
        }
        catch (OperationCanceledException) when (connectionEnded.IsCancellationRequested)
        {
        }
        catch (Exception e)
        {
            log.WatchFailed(e);
            channel.Abort();
        }
    }

    private async Task<bool> TryJoinInTurnAsync()
    {
        await _outbox.WaitUntilSentAsync().WaitAsync(connectionEnded);
        using var place = await places.TakeAsync(connectionEnded);
        // Otherwise each watch of a client that has stopped reading would keep a place.
        if (!channel.HasRoomForUpdates)
            return false;
        bool hasJoined = await TryJoinAsync();
        // The copy of the last value stays in memory until it is sent.
        await _outbox.WaitUntilSentAsync().WaitAsync(connectionEnded);
        return hasJoined;
    }

    private async Task<bool> TryJoinAsync()
    {
        if (await StartBufferingAsync() is not { } now)
            return true;
        try
        {
            if (_sentThrough <= now && await TryReplayAsync(now))
                return CompleteJoin(now);
            // The history is lost only if the log itself, not just this silo, lacks it. What was trimmed during the replay may be
            // older than what the client needs.
            if (!await CatchUpAsync() || !await history.ReachesBackAsync(_sentThrough, connectionEnded))
            {
                await SkipLostHistoryAsync();
                return true;
            }
        }
        catch (LogUnavailableException)
        {
            await Task.Delay(_retryDelay, connectionEnded);
        }
        return false;
    }

    // Returns the zxid after which applied entries are buffered, or null if the watch was stopped.
    private async Task<long?> StartBufferingAsync()
    {
        while (true)
        {
            await replica.WhenSettledAsync(connectionEnded);
            using (replica.Lock.EnterRead())
            {
                if (State.HasPartialEntry)
                    continue;
                lock (_outbox.Gate)
                {
                    if (_stage == Stage.Stopped)
                        return null;
                    ReleaseBuffer();
                    _buffer = new JuteBuffer();
                    _bufferedThrough = 0;
                    _stage = Stage.Joining;
                    return State.LastZxid;
                }
            }
        }
    }

    // Returns whether the log contains the client's zxid, which may be from another silo, or invalid.
    private async Task<bool> CatchUpAsync()
    {
        using var timeout = new CancellationTokenSource(_syncTimeout);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, connectionEnded);
        try
        {
            await tail.SyncAsync(either.Token);
            return _sentThrough <= replica.LastZxid;
        }
        catch (OperationCanceledException) when (!connectionEnded.IsCancellationRequested)
        {
            throw new LogUnavailableException($"no response from the log within {_syncTimeout}");
        }
    }

    private async Task<bool> TryReplayAsync(long through)
    {
        try
        {
            if (_sentThrough < through)
                await ReplayAsync(through);
            return true;
        }
        catch (LogHistoryChangedException)
        {
            return false;
        }
    }

    private async Task ReplayAsync(long through)
    {
        var scope = new PastScope(top, isRecursive, watcher.Identities);
        await foreach (var part in history.ReadAsync(scope, _sentThrough, through, connectionEnded))
        {
            using (_outbox.BeginFrames())
            {
                if (_stage == Stage.Stopped)
                    return;
                Write(part);
                _sentThrough = part.Through;
            }
            _outbox.Flush();
            if (!channel.HasRoom)
                await _outbox.WaitUntilSentAsync().WaitAsync(connectionEnded);
        }
    }

    private bool CompleteJoin(long now)
    {
        using (_outbox.BeginFrames())
        {
            if (_stage == Stage.Stopped)
                return true;
            _sentThrough = Math.Max(_sentThrough, now);
            if (_stage != Stage.Joining)
                return false;
            _outbox.Buffer.WriteRaw(_buffer!.WrittenSpan);
            ReleaseBuffer();
            _stage = Stage.Live;
            WriteProgress(Math.Max(_sentThrough, _bufferedThrough));
        }
        _outbox.Flush();
        return true;
    }

    private async Task SkipLostHistoryAsync()
    {
        // The buffer may have overflowed.
        if (await StartBufferingAsync() is not { } now)
            return;
        using (_outbox.BeginFrames())
        {
            if (_stage == Stage.Stopped)
                return;
            UpdateFrame.WriteHistoryLost(_outbox.Buffer, number, now);
            _sentThrough = now;
        }
        if (!CompleteJoin(now))
            _ = RunAsync();
    }

    private void Write(ReplayPart part)
    {
        var updates = part.Updates;
        for (int i = 0; i < updates.Count; i++)
        {
            // The report of a gap ends its zxid, so that a client cannot resume between the updates and the report.
            bool isLast = (i + 1 == updates.Count || updates[i + 1].Zxid != updates[i].Zxid)
                && !(part.HasGap && updates[i].Zxid == part.Through);
            Write(_outbox.Buffer, updates[i], isLast);
        }
        if (part.HasGap)
            UpdateFrame.WriteHistoryLost(_outbox.Buffer, number, part.Through);
    }

    // The updates of an entry that is being applied, whose ACLs are the present ones.
    private void Write(IReadOnlyList<ZnodeUpdate> updates, Action<ZnodeUpdate, bool> write)
    {
        ZnodeUpdate? last = null;
        foreach (var update in updates)
        {
            if (update.Acl is null || !watcher.MayRead(update.Acl))
                continue;
            if (last is not null)
                write(last, false);
            last = update;
        }
        if (last is not null)
            write(last, true);
    }

    private void Send(ZnodeUpdate update, bool isLast)
    {
        int length = UpdateFrame.DataLengthOf(update);
        if (length <= channel.MaxCopiedBytes)
        {
            Write(_outbox.Buffer, update, isLast);
            return;
        }
        _outbox.Defer(UpdateFrame.Defer(_outbox.Buffer, number, update, isLast));
        channel.Activity.CountEvent(update.Path, length);
    }

    private void Write(JuteBuffer buffer, ZnodeUpdate update, bool isLast)
    {
        int start = buffer.Length;
        UpdateFrame.Write(buffer, number, update, isLast);
        channel.Activity.CountEvent(update.Path, buffer.Length - start);
    }

    private void ReleaseBuffer()
    {
        channel.CountBufferedUpdates(-_buffer?.Length ?? 0);
        _buffer?.Dispose();
        _buffer = null;
    }
}
