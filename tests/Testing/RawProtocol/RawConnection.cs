using System.Diagnostics;
using System.Threading.Channels;

namespace Coordination.Testing.RawProtocol;

/// <summary>A connection with ZooKeeper's protocol. It does not reconnect, retry, or set watches again, and sends pings only if a
/// test asks for them. Requests are sent in the order of the calls, without waiting for responses.</summary>
/// <remarks>It checks the order of the received frames, and ends with a <see cref="ProtocolViolationException"/> if the server
/// violates it: replies have the order of their requests; see <see cref="ZxidOrder"/> for notifications.</remarks>
public abstract class RawConnection : IAsyncDisposable
{
    private const int NotificationXid = -1;
    private protected const int PingXid = -2;
    private protected const int AuthXid = -4;
    private protected const int SetWatchesXid = -8;
    private const int UpdateXid = -7002;

    private static readonly TimeSpan s_replyTimeout = TimeSpan.FromSeconds(60);

    private readonly Lock _gate = new();
    private readonly FrameSocket _socket;
    private readonly Channel<Notification> _notifications = Channel.CreateUnbounded<Notification>();
    private readonly Channel<ToldUpdate> _updates = Channel.CreateUnbounded<ToldUpdate>();
    private readonly Queue<PendingRequest> _ordinary = new();
    private protected readonly Queue<PendingRequest> _pings = new();
    private protected readonly Queue<PendingRequest> _authentications = new();
    private protected readonly Queue<PendingRequest> _watchResets = new();
    private readonly TaskCompletionSource<ConnectResponse> _handshake =
        new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _stopping = new();
    private readonly long _requestedSessionId;
    private readonly ZxidOrder _zxids;

    private Exception? _endReason;
    private long _lastFrameReceived = Stopwatch.GetTimestamp();
    private long _arrivals;
    private int _lastXid;

    private protected RawConnection(FrameSocket socket, ConnectParameters parameters)
    {
        _socket = socket;
        _requestedSessionId = parameters.SessionId;
        _lastXid = parameters.LastXid;
        _zxids = new ZxidOrder(parameters.LastZxidSeen);
    }

    /// <summary>The session; available after the <see cref="Handshake"/>.</summary>
    public long SessionId => Established.SessionId;

    public byte[] Password => Established.Password;

    /// <summary>The timeout that the server granted.</summary>
    public TimeSpan SessionTimeout => TimeSpan.FromMilliseconds(Established.TimeoutMilliseconds);

    /// <summary>The field readOnly of the connect response; null if it is missing.</summary>
    public bool? ReadOnly => Established.ReadOnly;

    /// <summary>The highest zxid in a reply, which a client sends when it attaches the session again.</summary>
    public long LastZxidSeen => _zxids.LastSeen;

    /// <inheritdoc cref="ZxidOrder.LastReply"/>
    public long LastReplyZxid => _zxids.LastReply;

    /// <inheritdoc cref="ZxidOrder.LastNotification"/>
    public long LastNotificationZxid => _zxids.LastNotification;

    /// <summary>The xid of the last ordinary request that was sent.</summary>
    public int LastXid
    {
        get
        {
            lock (_gate)
                return _lastXid;
        }
    }

    /// <summary>The time since the last frame has arrived.</summary>
    public TimeSpan Silence => Stopwatch.GetElapsedTime(Interlocked.Read(ref _lastFrameReceived));

    /// <summary>Completes when the connect response arrives.</summary>
    public Task Handshake => _handshake.Task;

    /// <summary>Completes when the connection has ended, always without an exception.</summary>
    public Task Ended => _ended.Task;

    /// <summary>The reason for the end of the connection; null while it is open.</summary>
    public Exception? EndReason
    {
        get
        {
            lock (_gate)
                return _endReason;
        }
    }

    /// <summary>The notifications, in the order of their arrival; it completes when the connection ends.</summary>
    public ChannelReader<Notification> Notifications => _notifications.Reader;

    /// <summary>The updates of watches from a zxid, in the order of arrival; it completes when the connection ends.</summary>
    public ChannelReader<ToldUpdate> Updates => _updates.Reader;

    /// <summary>Set when the reply to closeSession arrives. No frame may follow it.</summary>
    private protected bool IsCloseReplyReceived { get; set; }

    private protected CancellationToken Stopping => _stopping.Token;

    private ConnectResponse Established => _handshake.Task.IsCompletedSuccessfully
        ? _handshake.Task.Result
        : throw new InvalidOperationException("the session is not established");

    /// <summary>Sends a request, also one for which there is no method.</summary>
    public Task<Reply<T>> SendAsync<T>(
        OperationCode code, string description, Action<JuteWriter> writeBody, RecordReader<T> readBody) =>
        Send(_ordinary, null, code, description, writeBody, readBody);

    /// <summary>Sends raw bytes. A reply to them is a protocol violation.</summary>
    public void SendBytes(byte[] bytes)
    {
        lock (_gate)
            _socket.Send(bytes);
    }

    public async Task<Notification> NextNotificationAsync(TimeSpan within)
    {
        using var timeout = new CancellationTokenSource(within);
        try
        {
            return await _notifications.Reader.ReadAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException($"no notification within {within.TotalSeconds:0.0} s");
        }
        catch (ChannelClosedException)
        {
            throw EndReason!;
        }
    }

    /// <summary>Closes the connection but not the session.</summary>
    public void Disconnect() => End(new ConnectionLostException("disconnected by the test"));

    /// <summary>Closes the connection but not the session.</summary>
    /// <exception cref="ProtocolViolationException">The server has violated the protocol, so the test must fail.</exception>
    public async ValueTask DisposeAsync()
    {
        Disconnect();
        await Ended;
        if (EndReason is ProtocolViolationException violation)
            throw violation;
    }

    private protected void Start(ConnectParameters parameters)
    {
        SendConnectRequest(parameters);
        _ = Task.Run(RunAsync);
        _ = Task.Run(WatchForSilenceAsync);
    }

    private void SendConnectRequest(ConnectParameters parameters)
    {
        var writer = new JuteWriter();
        writer.WriteInt(0);
        writer.WriteLong(parameters.LastZxidSeen);
        writer.WriteInt((int)parameters.SessionTimeout.TotalMilliseconds);
        writer.WriteLong(parameters.SessionId);
        writer.WriteBuffer(parameters.Password);
        if (parameters.ReadOnly is { } readOnly)
            writer.WriteBool(readOnly);
        _socket.Send(writer.ToFrame());
    }

    private protected Task<Reply<T>> Send<T>(
        Queue<PendingRequest> queue,
        int? fixedXid,
        OperationCode code,
        string description,
        Action<JuteWriter> writeBody,
        RecordReader<T> readBody)
    {
        // The xids, the pending requests and the sent frames must have the same order.
        lock (_gate)
        {
            int xid = fixedXid ?? NextXid();
            var pending = new PendingReply<T>(xid, description, readBody);
            if (_endReason is not null)
            {
                pending.Fail(_endReason);
                return pending.Task;
            }

            var writer = new JuteWriter();
            writer.WriteInt(xid);
            writer.WriteInt((int)code);
            writeBody(writer);
            queue.Enqueue(pending);
            _socket.Send(writer.ToFrame());
            return pending.Task;
        }
    }

    private int NextXid() => _lastXid = _lastXid == int.MaxValue ? 1 : _lastXid + 1;

    private async Task RunAsync()
    {
        End(await _socket.RunAsync(Receive, _stopping.Token));
        _ended.TrySetResult();
    }

    // Without this, a server that does not respond would block a test until its timeout.
    private async Task WatchForSilenceAsync()
    {
        try
        {
            using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
            while (await timer.WaitForNextTickAsync(_stopping.Token))
            {
                PendingRequest? oldest;
                lock (_gate)
                    oldest = _ordinary.TryPeek(out var request) ? request : null;
                if (oldest is not null && oldest.Age > s_replyTimeout && Silence > s_replyTimeout)
                {
                    End(new ConnectionLostException(
                        $"no reply within {s_replyTimeout.TotalSeconds} s to {oldest.Description}"));
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The connection has ended.
        }
    }

    private void Receive(byte[] frame)
    {
        Interlocked.Exchange(ref _lastFrameReceived, Stopwatch.GetTimestamp());
        var reader = new JuteReader(frame);
        if (!_handshake.Task.IsCompleted)
        {
            ReceiveConnectResponse(ref reader);
            return;
        }

        if (IsCloseReplyReceived)
            throw new ProtocolViolationException("a frame follows the reply to closeSession");
        long arrival = ++_arrivals;
        var header = ReplyHeader.Read(ref reader);
        switch (header.Xid)
        {
            case NotificationXid:
                ReceiveNotification(header, ref reader, arrival);
                break;
            case UpdateXid:
                _updates.Writer.TryWrite(ToldUpdate.Read(header, ref reader));
                break;
            case PingXid:
                TakePending(_pings, header).Complete(header, ref reader, arrival);
                break;
            case AuthXid:
                TakePending(_authentications, header).Complete(header, ref reader, arrival);
                break;
            case SetWatchesXid:
                TakePending(_watchResets, header).Complete(header, ref reader, arrival);
                break;
            default:
                var request = TakePending(_ordinary, header);
                _zxids.CheckReply(header, request.Description);
                request.Complete(header, ref reader, arrival);
                break;
        }
    }

    private void ReceiveConnectResponse(ref JuteReader reader)
    {
        var response = ConnectResponse.Read(ref reader);
        if (reader.Remaining != 0)
            throw new ProtocolViolationException($"{reader.Remaining} bytes follow the connect response");
        if (response.TimeoutMilliseconds <= 0)
        {
            var expired = new SessionExpiredException(_requestedSessionId);
            _handshake.TrySetException(expired);
            End(expired);
            return;
        }

        if (_requestedSessionId != 0 && response.SessionId != _requestedSessionId)
            throw new ProtocolViolationException(
                $"asked for the session 0x{_requestedSessionId:x}, got 0x{response.SessionId:x}");
        _handshake.TrySetResult(response);
    }

    private void ReceiveNotification(in ReplyHeader header, ref JuteReader reader, long arrival)
    {
        var type = (WatchEventType)reader.ReadInt();
        int state = reader.ReadInt();
        string path = reader.ReadString() ?? throw new ProtocolViolationException("a notification's path is null");
        const int SyncConnected = 3;
        if (header.Error != ErrorCode.Ok || !Enum.IsDefined(type) || state != SyncConnected || reader.Remaining != 0)
            throw new ProtocolViolationException(
                $"a notification of {path}: type {type}, state {state}, error {header.Error}, "
                + $"{reader.Remaining} bytes behind it");
        bool catchingUp;
        lock (_gate)
            catchingUp = _watchResets.Count > 0;
        // Notifications for setWatches are about earlier changes. ZooKeeper before 3.9 does not send the zxid.
        if (header.Zxid > 0 && !catchingUp)
            _zxids.CheckNotification(header, $"{type} {path}");
        _notifications.Writer.TryWrite(new Notification(type, path, header.Zxid, arrival));
    }

    private PendingRequest TakePending(Queue<PendingRequest> queue, in ReplyHeader header)
    {
        lock (_gate)
        {
            if (!queue.TryPeek(out var request))
                throw new ProtocolViolationException($"a reply to xid {header.Xid}, which nothing waits for");
            if (request.Xid != header.Xid)
                throw new ProtocolViolationException(
                    $"a reply to xid {header.Xid} where {request.Xid} is due ({request.Description})");
            return queue.Dequeue();
        }
    }

    private void End(Exception reason)
    {
        PendingRequest[] unanswered;
        lock (_gate)
        {
            if (_endReason is not null)
                return;
            _endReason = reason;
            unanswered = [.. _ordinary, .. _pings, .. _authentications, .. _watchResets];
            _ordinary.Clear();
            _pings.Clear();
            _authentications.Clear();
            _watchResets.Clear();
        }

        _stopping.Cancel();
        foreach (var request in unanswered)
            request.Fail(reason);
        if (_handshake.TrySetException(reason))
            _ = _handshake.Task.Exception;
        _notifications.Writer.TryComplete();
        _updates.Writer.TryComplete();
    }
}
