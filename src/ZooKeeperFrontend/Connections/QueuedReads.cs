using Coordination.Protocol;
using Coordination.Server;
using Coordination.ZooKeeperFrontend.Requests;

namespace Coordination.ZooKeeperFrontend.Connections;

/// <summary>The reads of a connection that follow a write in flight. The thread that applies entries answers each at its place:
/// after the connection's previous write is applied, and before its next one is.</summary>
/// <remarks>That thread cannot wait for the client, so a read is queued only if its largest possible response fits: see
/// <see cref="ReadReservation"/>. The outbox's gate guards the queue.
/// <para>A connection can queue 1,000 reads, among them about 128 reads of data or ACLs, 256 lists of children, or 25 pages. A
/// larger --jute-max-buffer lowers the limits for data, ACLs, pages and multiReads.</para></remarks>
internal sealed class QueuedReads(ClientChannel channel, ConnectionReads reads, Replica replica, FrontendOptions options)
{
    // While the memory budget is short, a read that can have a large response waits instead.
    private const int MaxUnderPressure = 4096;

    private readonly Outbox _outbox = channel.Outbox;
    private int _count;
    private long _reserved;
    private ErrorCode _error;

    /// <summary>Queues a read to be answered right after a write.</summary>
    /// <returns>False, if the write is answered already, if the request must stop the connection, or if there is no room.</returns>
    /// <exception cref="MalformedRecordException">The record cannot be decoded. That must be found now, since the requests after it
    /// must not be carried out.</exception>
    public bool TryAdd(ConnectionWrite write, ReadOnlySpan<byte> frame, long readAt)
    {
        if (ReadReservation.Of(frame, replica, options) is not { } bytes)
            return false;
        lock (_outbox.Gate)
        {
            if (write.IsAnswered || !channel.HasRoom || _count >= options.MaxWritesInFlight
                || _reserved + bytes > ReadReservation.Limit(options) || (bytes > MaxUnderPressure && channel.IsMemoryShort))
            {
                return false;
            }
            var group = write.Reads ??= new Group(readAt);
            group.Frames.WriteBuffer(frame);
            group.Count++;
            group.Reserved += bytes;
            _count++;
            _reserved += bytes;
            return true;
        }
    }

    /// <summary>Answers all further reads with an error, without looking at the state or setting watches. They are not skipped,
    /// because clients expect responses in the order of their requests.</summary>
    public void RejectAll(ErrorCode error) => _error = error;

    /// <summary>Answers the reads that follow a write, whose response was just written. The caller holds the replica's lock and the
    /// outbox's gate.</summary>
    public void AnswerAfter(ConnectionWrite write)
    {
        if (write.Reads is not { } group)
            return;
        write.Reads = null;
        using var buffer = group.Frames;
        var frames = new JuteReader(buffer.WrittenSpan);
        RequestHeader header = default;
        var sizes = new ResponseSizes();
        while (frames.Remaining > 0)
        {
            var frame = frames.ReadBuffer(out _);
            var record = new JuteReader(frame);
            header = RequestHeader.Read(ref record);
            var responses = _outbox.Buffer;
            int start = responses.Length;
            Answer(header, frame, group.ReadAt);
            _outbox.UnsentOfQueuedReads += responses.Length - start;
            // The size of a deferred response is not known.
            if (responses == _outbox.Buffer)
                sizes.Add(responses.Length - start);
            channel.FrameAdded();
        }
        channel.MeasureReads(group.Count, group.ReadAt, sizes, header, replica.LastZxid);
        _count -= group.Count;
        _reserved -= group.Reserved;
    }

    private void Answer(RequestHeader header, ReadOnlySpan<byte> frame, long readAt)
    {
        if (_error == ErrorCode.Ok)
        {
            try
            {
                reads.AnswerQueued(frame, readAt);
                return;
            }
            catch (MalformedRecordException e)
            {
                // The response to a multiRead is too long. Later writes are already submitted, and their outcomes remain unknown.
                channel.LogClosing(e.Message);
                channel.Abort();
                RejectAll(ErrorCode.ConnectionLoss);
            }
        }
        int xid = header.Operation == OperationCode.Ping ? ReservedXid.Ping : header.Xid;
        ResponseFrame.Write(_outbox.Buffer, xid, replica.LastZxid, _error);
    }

    /// <summary>The reads between two writes.</summary>
    /// <param name="readAt">When the first one was read, as a timestamp of <see cref="System.Diagnostics.Stopwatch"/>.</param>
    internal sealed class Group(long readAt)
    {
        public JuteBuffer Frames { get; } = new();

        public long ReadAt => readAt;

        public int Count { get; set; }

        public long Reserved { get; set; }
    }
}
