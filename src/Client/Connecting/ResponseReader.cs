using System.Buffers;
using Coordination.Protocol;

namespace Coordination.Client.Connecting;

/// <summary>Reads what a server sends on one connection, and completes requests and notifies watchers in that order.</summary>
/// <remarks>It has no heartbeat if the transport reports to the heartbeat itself.</remarks>
internal sealed class ResponseReader(
    ServerConnection connection, InFlightRequests inFlight, Heartbeat? heartbeat, RequestQueue requests, ClientContext context)
{
    private readonly TimeProvider _time = context.Time;
    private readonly int _maxLength = context.Options.LongestReply;
    private bool _ignoresResponses;

    /// <summary>How many responses to setWatches requests are still to come. Set before the first response is read.</summary>
    internal int PendingSetWatches { get; set; }

    // The session can expire while a watcher blocks. A later response would register a watch that no server has. After a move, the
    // next silo sends the later events, so that no watcher can delay the attachment.
    private bool IsInUse => !connection.IsLeft && (connection.IsReadOnly || connection.Session.End == SessionEnd.None);

    internal async Task RunAsync(ITransportConnection transport, CancellationToken cancellationToken)
    {
        try
        {
            var input = transport.Input;
            while (true)
            {
                var read = await input.ReadAsync(cancellationToken).ConfigureAwait(false);
                heartbeat?.OnReceived();
                var buffer = read.Buffer;
                int answered = 0;
                while (IsInUse && TryReadFrame(ref buffer, out var frame))
                    Process(frame, ref answered);
                if (answered > 0)
                {
                    inFlight.Release(answered);
                    requests.OnRoom(connection);
                }
                input.AdvanceTo(buffer.Start, buffer.End);
                if (read.IsCompleted)
                    throw transport.EndOfInput();
            }
        }
        catch (Exception exception)
        {
            connection.Abort(exception);
        }
    }

    private bool TryReadFrame(ref ReadOnlySequence<byte> buffer, out ReadOnlySequence<byte> frame)
    {
        try
        {
            return FrameReader.TryRead(ref buffer, _maxLength, out frame);
        }
        catch (MalformedRecordException exception)
        {
            // The response would be too long on the next connection, too, so the request is not sent again.
            if (inFlight.TryTake(out var request))
            {
                request.Fail(new CoordinationException(
                    ErrorCode.MarshallingError, request.Name, request.ClientPath, $"at most {_maxLength} bytes",
                    "a longer response", exception));
            }
            throw;
        }
    }

    private void Process(in ReadOnlySequence<byte> frame, ref int answered)
    {
        if (frame.IsSingleSegment)
        {
            Process(frame.FirstSpan, ref answered);
            return;
        }
        byte[] bytes = ArrayPool<byte>.Shared.Rent((int)frame.Length);
        try
        {
            frame.CopyTo(bytes);
            Process(bytes.AsSpan(0, (int)frame.Length), ref answered);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(bytes);
        }
    }

    private void Process(ReadOnlySpan<byte> frame, ref int answered)
    {
        var reader = new JuteReader(frame);
        var header = ReplyHeader.Read(ref reader);
        switch (header.Xid)
        {
            case ReservedXid.Notification:
                ProcessWatchEvent(header, ref reader);
                break;
            case ReservedXid.Update:
                context.Feeds.Process(header.Zxid, ref reader);
                // The next server must have applied what the caller has seen.
                context.LastZxid.Advance(header.Zxid);
                break;
            case ReservedXid.Ping:
                heartbeat?.OnPingAnswered();
                context.LastZxid.AdvanceByPing(header.Zxid);
                break;
            case ReservedXid.SetWatches:
                if (--PendingSetWatches == 0)
                    context.Watches.NotifyRestored();
                break;
            case ReservedXid.Auth:
                if (!inFlight.TryTakeAuth(out var auth))
                    throw new MalformedRecordException("unexpected response to an auth packet");
                answered++;
                auth.Answer(header.Error, ref reader);
                break;
            default:
                ProcessResponse(header, frame.Length, ref reader, ref answered);
                break;
        }
    }

    private void ProcessWatchEvent(in ReplyHeader header, ref JuteReader reader)
    {
        var type = (WatchEventType)reader.ReadInt();
        reader.ReadInt(); // the session state, which is always connected
        context.Watches.Fire(type, reader.ReadString(), header.Zxid);
    }

    private void ProcessResponse(in ReplyHeader header, int length, ref JuteReader reader, ref int answered)
    {
        if (_ignoresResponses || MustRepeat(header))
            return;
        if (!inFlight.TryTake(out var request))
            throw new MalformedRecordException($"unexpected response with xid {header.Xid}");
        answered++;
        if (request.Xid != header.Xid)
        {
            var exception = new MalformedRecordException($"unexpected response with xid {header.Xid}; expected {request.Xid}");
            request.Fail(new ConnectionLossException(request.Name, request.ClientPath, RequestOutcome.Unknown, exception));
            throw exception;
        }
        // Read-only servers do not keep the session alive.
        if (!connection.IsReadOnly)
            connection.Session.Renew(request.Timestamp);
        long now = _time.GetTimestamp();
        bool isLate = _time.GetElapsedTime(request.Timestamp, now) > connection.Session.Timeout / 4;
        context.Reads.OnAnswered(request, length, now, isLate);
        context.Window.OnAnswered(isLate);
        context.LastZxid.Advance(header.Zxid);
        request.Zxid = header.Zxid;
        context.Metrics.Answered(request, header.Error, _time);
        request.Answer(header.Error, ref reader);
        // The server closes the connection now. The next connection shows whether the session has ended.
        if (header.Error is ErrorCode.SessionExpired or ErrorCode.SessionMoved)
            connection.Abort(new IOException($"the server answered {header.Error}"));
    }

    /// <summary>Whether a numbered write was rejected because the session is on another server, or because this one stops. It is
    /// sent again there, and so are all requests after it.</summary>
    private bool MustRepeat(in ReplyHeader header)
    {
        if (header.Error is not (ErrorCode.SessionMoved or ErrorCode.ConnectionLoss)
            || !inFlight.TryPeek(out var request) || request.Number == 0 || request.Xid != header.Xid)
        {
            return false;
        }
        _ignoresResponses = true;
        connection.Abort(new IOException($"the server answered {header.Error}"));
        return true;
    }
}
