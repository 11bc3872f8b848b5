using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Ensemble.Messages;

namespace Coordination.Ensemble.Transport;

/// <summary>Carries messages to and from another member. No sender waits: a connection that falls behind is closed.</summary>
internal sealed class PeerConnection(FrameStream frames, MemberId self, MemberId peer, CommitDelay delay, TimeProvider time)
{
    private const long MaxQueuedBytes = 256 << 20;
    private const int MaxSilentChecks = 20;
    private const int ChecksPerKeepAlive = 4;
    // What a heartbeat can wait behind, on a fast and on a narrow link.
    private const int MaxWriteBytes = 256 << 10;
    private const int MaxNarrowWriteBytes = 16 << 10;
    private const int NarrowChecks = 10;

    private readonly Lock _lock = new();
    private readonly SendQueue _queue = new();
    // Whether a queued message cannot wait.
    private bool _isDue;
    private ITimer? _timer;
    private bool _isWriting;
    // The timestamp since which the current write waits for the socket; null if it does not.
    private long? _blockedSince;
    // For how many more checks the link counts as narrow, after a slow write.
    private int _narrowChecks;
    private volatile Action<List<Message>>? _deliver;
    private int _checksSinceSend;
    private long _bytesAtCheck;
    private int _silentChecks;
    private volatile string? _closeReason;

    public MemberId Peer => peer;

    private bool IsWriteSlow => _blockedSince is { } since && time.GetElapsedTime(since) >= TransitNotice.MinDuration;

    /// <summary>Queues a message until the next <see cref="Flush"/>.</summary>
    public void Enqueue(Message? message)
    {
        lock (_lock)
        {
            if (_queue.Bytes > MaxQueuedBytes || !delay.IsNeeded(message))
                return;
            _checksSinceSend = 0;
            _queue.Add(message);
            if (!delay.CanWait(message))
                _isDue = true;
            else if (_timer is null)
                _timer = time.CreateTimer(_ => SendDelayed(), null, CommitDelay.Max, Timeout.InfiniteTimeSpan);
            else
                _timer.Change(CommitDelay.Max, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Sends the queued messages, on the calling thread as far as the socket has room.</summary>
    public void Flush()
    {
        lock (_lock)
        {
            if (_isWriting || !_isDue)
                return;
            _isWriting = true;
        }
        _ = WriteAsync();
    }

    /// <summary>Keeps an idle connection alive, and closes a silent one. Called regularly, but not while the process is
    /// paused.</summary>
    public void Check()
    {
        if (++_checksSinceSend >= ChecksPerKeepAlive)
            Enqueue(null);
        _silentChecks = frames.BytesRead == _bytesAtCheck ? _silentChecks + 1 : 0;
        _bytesAtCheck = frames.BytesRead;
        bool isFull, isSlow;
        lock (_lock)
        {
            isFull = _queue.Bytes > MaxQueuedBytes;
            isSlow = IsWriteSlow || (_narrowChecks > 0 && _isWriting);
            _narrowChecks = Math.Max(0, _narrowChecks - 1);
        }
        if (_silentChecks >= MaxSilentChecks)
            Close("it does not respond");
        else if (isFull)
            Close("it does not read its messages");
        else if (isSlow && _silentChecks <= ChecksPerKeepAlive)
            _deliver?.Invoke([new TransitNotice(new Header(peer, self, 0), TransitKind.Outgoing)]);
    }

    /// <summary>Delivers the other member's messages and <see cref="TransitNotice"/>s, until the connection is closed.</summary>
    /// <returns>Why it is closed.</returns>
    public async Task<string> ReceiveAsync(Action<List<Message>> deliver, CancellationToken cancellationToken)
    {
        var messages = new List<Message>();
        using var reader = new MessageReader(frames, peer, self, time);
        _deliver = deliver;
        try
        {
            for (; ; await frames.FillAsync(cancellationToken))
            {
                reader.Take(messages);
                if (messages.Count == 0)
                    continue;
                foreach (var message in messages)
                    delay.Received(message);
                deliver(messages);
                messages.Clear();
            }
        }
        catch (Exception failure) when (FrameStream.IsConnectionFailure(failure))
        {
            Close(failure.Message);
            return _closeReason!;
        }
    }

    public void Close(string reason)
    {
        _closeReason ??= reason;
        frames.Dispose();
    }

    private void SendDelayed()
    {
        lock (_lock)
            _isDue |= !_queue.IsEmpty;
        Flush();
    }

    private async Task WriteAsync()
    {
        try
        {
            while (TakeQueued())
            {
                var write = frames.WriteAsync(_queue.Encode(), CancellationToken.None);
                if (!write.IsCompleted)
                {
                    lock (_lock)
                        _blockedSince = time.GetTimestamp();
                }
                await write;
            }
        }
        catch (Exception failure)
        {
            // No caller awaits this task. The receiving side reports the reason.
            Close(failure.Message);
        }
    }

    private bool TakeQueued()
    {
        lock (_lock)
        {
            if (IsWriteSlow)
                _narrowChecks = NarrowChecks;
            _blockedSince = null;
            _isWriting = _isDue;
            if (!_isDue)
                return false;
            _queue.Take(_narrowChecks > 0 ? MaxNarrowWriteBytes : MaxWriteBytes);
            _isDue = !_queue.IsEmpty;
            return true;
        }
    }
}
