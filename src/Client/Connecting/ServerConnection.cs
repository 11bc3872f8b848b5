using Coordination.Client.Requests;
using Coordination.Client.Watching;
using Coordination.Protocol;

namespace Coordination.Client.Connecting;

/// <summary>One connection to a server, with a session attached.</summary>
/// <remarks>Requests are written to a buffer under the gate. One flush at a time sends the buffer while others fill the next one,
/// so requests that are made together are sent together.</remarks>
internal sealed class ServerConnection : IThreadPoolWorkItem, IAsyncDisposable
{
    private const int MaxBufferedBytes = 256 * 1024;
    private const int RetainedCapacity = 64 * 1024;

    private static readonly byte[] s_ping = WritePing();

    private readonly Lock _gate;
    private readonly ITransportConnection _transport;
    private readonly RequestQueue _requests;
    private readonly WatchTable _watches;
    private readonly TimeProvider _time;
    private readonly TimeProvider _timers;
    private readonly int _maxRequestLength;
    private readonly InFlightRequests _inFlight;
    private readonly ReadWindow _reads;
    private readonly RequestWindow _window;
    private readonly Heartbeat _heartbeat;
    private readonly ResponseReader _reader;
    private readonly CancellationTokenSource _closing = new();
    private JuteBuffer _buffered = new(RetainedCapacity);
    private JuteBuffer _sending = new(RetainedCapacity);
    private Exception? _reason;
    private bool _isFlushing;
    private bool _isClosed;
    private int _lastXid;
    private int _lastXidSent;

    internal ServerConnection(Attachment attachment, ClientSession session, RequestQueue requests, ClientContext context)
    {
        _transport = attachment.Transport;
        Server = attachment.Server;
        Session = session;
        IsReadOnly = attachment.IsReadOnly;
        _requests = requests;
        _gate = context.Gate;
        _watches = context.Watches;
        _time = context.Time;
        _maxRequestLength = context.Options.LongestRequest;
        _inFlight = new InFlightRequests(context.Options.MaxInFlight);
        _reads = context.Reads;
        _window = context.Window;
        _heartbeat = new Heartbeat(this, session, _time, isImpatient: context.Options.Transport is IClusterTransport);
        // Another transport is user code, which must not run on the thread of all clients' timers.
        var tcp = _transport as TcpConnection;
        tcp?.ReportTo(_heartbeat);
        _timers = tcp is null ? _time : context.Timers;
        _reader = new ResponseReader(this, _inFlight, tcp is null ? _heartbeat : null, requests, context);
    }

    internal ServerAddress Server { get; }

    internal Heartbeat Heartbeat => _heartbeat;

    /// <summary>The attached session. On a read-only server it may be a temporary one, which is not the client's.</summary>
    internal ClientSession Session { get; }

    /// <summary>Whether the server accepts only reads. Such a server does not keep the session alive.</summary>
    internal bool IsReadOnly { get; }

    /// <summary>Why the connection was closed; null while it is open.</summary>
    internal Exception? Reason => Volatile.Read(ref _reason);

    /// <summary>Whether the client has closed it in order to move its session.</summary>
    internal bool IsLeft { get; private set; }

    /// <summary>Whether it has carried a backup or a search of the history, whose state only this server has.</summary>
    internal bool HasTransfer { get; private set; }

    /// <summary>Whether another request can be written. Under the gate.</summary>
    internal bool HasRoom => _buffered.Length < MaxBufferedBytes && _inFlight.HasRoom && _reason is null;

    /// <summary>Whether too many responses are still to come, and another connection could repeat their requests.</summary>
    internal bool IsOverloaded => _reads.IsExceeded || (Session.Extensions.HasOnce && _inFlight.Count > _window.Limit);

    /// <summary>Whether this request can be written. Under the gate.</summary>
    internal bool HasRoomFor(PendingRequest request) =>
        HasRoom && _inFlight.Count < _window.Limit && _reads.HasRoomFor(request) && (!NeedsNumber(request) || Session.Writes.HasRoom);

    /// <summary>Writes a request, which the next flush sends. Under the gate.</summary>
    /// <returns>Null, or why the request cannot be sent on any connection.</returns>
    internal CoordinationException? Append(PendingRequest request)
    {
        if (NeedsNumber(request))
            request.AssignNumber(Session.Writes);
        int start = _buffered.Length;
        int fixedXid = request.FixedXid;
        int xid = fixedXid != 0 ? fixedXid : _lastXid == int.MaxValue ? 1 : _lastXid + 1;
        int length;
        try
        {
            length = request.WriteFrame(_buffered, xid);
        }
        catch
        {
            _buffered.Truncate(start);
            throw;
        }
        // Without its number, the request may be short enough.
        if (length > _maxRequestLength && request.TryDropNumber())
        {
            _buffered.Truncate(start);
            length = request.WriteFrame(_buffered, xid);
        }
        if (length > _maxRequestLength)
        {
            _buffered.Truncate(start);
            return new CoordinationException(
                ErrorCode.BadArguments, request.Name, request.ClientPath, $"at most {_maxRequestLength} bytes", $"{length} bytes");
        }
        request.Timestamp = _time.GetTimestamp();
        request.Server = Server;
        HasTransfer |= request.Operation is OperationCode.Backup or OperationCode.History;
        if (fixedXid == 0)
        {
            _lastXid = xid;
            _reads.OnSent(request);
            _inFlight.Add(request);
        }
        else
        {
            _inFlight.AddAuth(request);
        }
        return null;
    }

    /// <summary>Writes the requests that set all watches on this connection. Under the gate, before any other request.</summary>
    internal void AppendWatches(long lastZxid) =>
        _reader.PendingSetWatches = SetWatchesRequests.WriteFrames(_buffered, _watches.Paths(), lastZxid);

    /// <summary>Sends a ping. Over TCP it overtakes the buffer, whose flush needs a pool thread.</summary>
    internal void Ping()
    {
        if (_transport is TcpConnection tcp)
        {
            try
            {
                _heartbeat.OnSent();
                tcp.Write(s_ping);
            }
            catch (Exception exception)
            {
                Abort(exception);
            }
            return;
        }
        lock (_gate)
        {
            WritePing(_buffered);
            if (!MustFlush())
                return;
        }
        Flush();
    }

    /// <summary>Called after each write to the buffer. Under the gate.</summary>
    /// <returns>Whether the caller must call <see cref="Flush"/>, after leaving the gate if possible.</returns>
    internal bool MustFlush()
    {
        if (_isFlushing)
            return false;
        _isFlushing = true;
        return true;
    }

    internal void Flush() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);

    /// <summary>Begins the flush on this thread, so that no ping can overtake it.</summary>
    internal void FlushNow() => _ = FlushAsync();

    void IThreadPoolWorkItem.Execute() => FlushNow();

    /// <summary>Reads responses and sends pings until the connection is closed.</summary>
    internal async Task RunAsync()
    {
        using var pinging = _heartbeat.Start(_timers);
        await _reader.RunAsync(_transport, _closing.Token).ConfigureAwait(false);
    }

    /// <summary>Closes the connection. Only the first call sets the reason.</summary>
    internal void Abort(Exception reason)
    {
        Refuse(reason);
        Close();
    }

    /// <summary>Closes the connection for a move. Only its reader calls this, and reads no further frame.</summary>
    internal void Leave()
    {
        IsLeft = true;
        Abort(new IOException("the session moves to another silo"));
    }

    /// <summary>The first half of <see cref="Abort"/>, which runs no other code: the connection takes no more requests.</summary>
    internal void Refuse(Exception reason) => Interlocked.CompareExchange(ref _reason, reason, null);

    /// <summary>The second half of <see cref="Abort"/>.</summary>
    internal void Close()
    {
        if (Interlocked.Exchange(ref _isClosed, true))
            return;
        _closing.Cancel();
        _transport.Close();
    }

    /// <summary>Takes the requests that were not answered, in their order, after the connection was closed. Under the
    /// gate.</summary>
    internal List<PendingRequest> TakeUnanswered() => _inFlight.TakeAll();

    /// <summary>Whether an unanswered request may have reached the server.</summary>
    /// <remarks>The xid 1 follows the largest one, so the shift compares modulo 2^31. Negative xids are fixed.</remarks>
    internal bool MayHaveBeenSent(PendingRequest request) => request.Xid < 0 || (request.Xid - _lastXidSent) << 1 <= 0;

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        Abort(new ObjectDisposedException(nameof(ServerConnection)));
        await _transport.DisposeAsync().ConfigureAwait(false);
        // The token's source is not disposed: the thread that has aborted the connection may be about to cancel it.
    }

    private static byte[] WritePing()
    {
        using var buffer = new JuteBuffer();
        WritePing(buffer);
        return buffer.WrittenMemory.ToArray();
    }

    private static void WritePing(JuteBuffer buffer)
    {
        buffer.WriteInt(8);
        buffer.WriteInt(ReservedXid.Ping);
        buffer.WriteInt((int)OperationCode.Ping);
    }

    private async Task FlushAsync()
    {
        try
        {
            while (true)
            {
                lock (_gate)
                {
                    _requests.Refill(this);
                    if (_buffered.Length == 0 || _reason is not null)
                    {
                        _isFlushing = false;
                        return;
                    }
                    (_buffered, _sending) = (_sending, _buffered);
                    _lastXidSent = _lastXid;
                    _heartbeat.OnSent();
                }
                await _transport.WriteAsync(_sending.WrittenMemory, _closing.Token).ConfigureAwait(false);
                _sending.Clear(RetainedCapacity);
            }
        }
        catch (Exception exception)
        {
            // The buffers are not reused: the transport may still read them.
            Abort(exception);
        }
    }

    // Read-only servers reject writes, and store no responses.
    private bool NeedsNumber(PendingRequest request) =>
        request.IsWrite && request.Number == 0 && Session.Extensions.HasOnce && !IsReadOnly;
}
