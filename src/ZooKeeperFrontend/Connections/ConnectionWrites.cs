using System.Runtime.InteropServices;
using Coordination.Engine.Log;
using Coordination.Engine.Requests;
using Coordination.Engine.Validation;
using Coordination.Protocol;
using Coordination.Server.Writing;
using Coordination.ZooKeeperFrontend.Authentication;
using Coordination.ZooKeeperFrontend.Requests;
using Coordination.ZooKeeperFrontend.Serving;

namespace Coordination.ZooKeeperFrontend.Connections;

/// <summary>The writes of a connection: writes that arrived together are submitted together, and each is answered by the thread
/// that applies entries.</summary>
/// <remarks>A read that follows a write does not keep later writes from being submitted: see <see cref="QueuedReads"/>.</remarks>
internal sealed class ConnectionWrites(
    ClientChannel channel, ConnectionAuthentication authentication, QueuedReads reads, WritePipeline pipeline,
    LargeRequests largeRequests, FrontendOptions options, ServerStatistics statistics, IWriteAudit? audit)
{
    private readonly Outbox _outbox = channel.Outbox;
    private readonly List<WriteRequest> _received = [];
    // The last write, until it is answered. An idle connection must not keep its data alive.
    private ConnectionWrite? _last;

    // Behind deferred responses, which may take long to send, responses to further writes would pile up to the outbox's limit.
    public bool HasRoom =>
        channel.WritesInFlight + _received.Count < options.MaxWritesInFlight && pipeline.HasRoom && !_outbox.HasDeferred;

    public bool AreAnswered => _received.Count == 0 && channel.WritesInFlight == 0;

    /// <summary>Decodes a write.</summary>
    /// <returns>Null for a multi that ZooKeeper rejects as a whole.</returns>
    /// <exception cref="MalformedRecordException">The record cannot be decoded.</exception>
    public ConnectionWrite? TryDecode(RequestHeader header, ref JuteReader record, int frameLength, long readAt)
    {
        try
        {
            OnceNumber once = default;
            if (header.Operation == OperationCode.Once)
            {
                once = WriteDecoder.ReadOnce(ref record, out var numbered);
                header = header with { Operation = numbered };
            }
            var operation = WriteDecoder.Read(header.Operation, ref record);
            return new ConnectionWrite(this, CallerOf(operation), operation, header, readAt)
            {
                Length = sizeof(int) + frameLength,
                LargeBytes = largeRequests.IsLarge(frameLength) ? frameLength : 0,
                Once = once,
            };
        }
        catch (RejectedRecordException)
        {
            return null;
        }
    }

    /// <summary>Adds a write to those that <see cref="Submit"/> submits.</summary>
    /// <returns>False, if it exceeds the limit for large requests: the connection must be closed.</returns>
    public bool TryAdd(ConnectionWrite write)
    {
        if (write.LargeBytes > 0 && !largeRequests.TryEnter(write.LargeBytes))
        {
            statistics.RejectedLargeRequests.Count();
            channel.LogClosing($"its write of {write.LargeBytes} bytes exceeds the limit for large requests in flight");
            return false;
        }
        _last = write;
        _received.Add(write);
        return true;
    }

    /// <summary>Queues a read after the last write.</summary>
    /// <inheritdoc cref="QueuedReads.TryAdd"/>
    public bool TryQueueRead(ReadOnlySpan<byte> frame, long readAt) =>
        Volatile.Read(ref _last) is { } last && reads.TryAdd(last, frame, readAt);

    public void Submit()
    {
        if (_received.Count == 0)
            return;
        channel.WritesSubmitted(_received.Count);
        pipeline.Submit(CollectionsMarshal.AsSpan(_received));
        _received.Clear();
    }

    /// <summary>Answers a write, and the reads that are queued after it. Called in the order of writes, under the replica's lock.
    /// </summary>
    public void Complete(ConnectionWrite write, in WriteOutcome outcome)
    {
        if (write.LargeBytes > 0)
            largeRequests.Leave(write.LargeBytes);
        write.Operation.ReleaseData();
        write.Grant.Complete(outcome);
        Interlocked.CompareExchange(ref _last, null, write);
        using (_outbox.BeginFrames())
        {
            // Only a lost connection tells a client that the outcome is unknown. The closed outbox discards all further frames.
            // A stopped pipeline rejects new writes at once, so their responses would overtake those to the writes in flight.
            if (outcome.IsUnknown || (outcome.Error == ErrorCode.ConnectionLoss && channel.WritesInFlight > 1))
                channel.Abort();
            int start = _outbox.Buffer.Length;
            // Only clients that know our extensions number their writes. Others might not expect a record after an error.
            bool knowsExtensions = write.Once.IsGiven;
            WriteResponse.WriteFrame(
                _outbox.Buffer, write.Cxid!.Value, write.Operation, outcome, knowsExtensions || options.AllClientsKnowQuotaError);
            if (outcome.Error == ErrorCode.SystemError && knowsExtensions && FindShortage() is { } shortage)
            {
                _outbox.Buffer.WriteString(shortage);
                ResponseFrame.End(_outbox.Buffer, start);
            }
            var sizes = new ResponseSizes();
            sizes.Add(_outbox.Buffer.Length - start);
            channel.Activity.CountWrite(write.Operation, outcome, write.Length + _outbox.Buffer.Length - start, write.ReadAt);
            // Before the write stops counting as in flight: until then, no other thread measures requests of this connection.
            channel.MeasureWrite(write.ReadAt, sizes, write.Header, outcome.Zxid);
            write.IsAnswered = true;
            // As in ZooKeeper, a connection ends when its session has ended or moved.
            if (outcome.Error is ErrorCode.SessionMoved or ErrorCode.SessionExpired or ErrorCode.ConnectionLoss)
            {
                reads.RejectAll(outcome.Error);
                channel.End();
            }
            reads.AnswerAfter(write);
            channel.WriteAnswered();
        }
        Audit(write, outcome);
    }

    /// <summary>Records the outcome of a write, unless it is not known yet, or was recorded for an earlier attempt.</summary>
    public void Audit(ConnectionWrite write, in WriteOutcome outcome)
    {
        if (!outcome.IsRepeat && !outcome.IsUnknown)
            audit?.Take(write.Caller, write.Operation, outcome);
    }

    /// <summary>Answers no more queued reads, which could set watches. The caller holds the replica's lock.</summary>
    public void ConnectionLost()
    {
        reads.RejectAll(ErrorCode.ConnectionLoss);
        // After an unexpected exception. Their room would otherwise be lost to all clients.
        _received.ForEach(static write => ((ConnectionWrite)write).Grant.Refund());
        _received.Clear();
    }

    // Only a client in this process may use the loopback address as proof for a marker.
    private Caller CallerOf(WriteOperation operation) =>
        StoppingMarker.IsCreatedBy(operation) && channel.Remote is not IInProcessEndPoint
            ? StoppingMarker.WithoutProof(authentication.Caller)
            : authentication.Caller;

    private string? FindShortage() =>
        !pipeline.HasRoomToGrow ? "the server is above its memory limit (--memory-hard-limit)"
        : !pipeline.HasRoomOnDisk ? "the disk of the server is full"
        : null;

    /// <remarks>There is no audit if the audit log is disabled.</remarks>
    public sealed class Factory(
        WritePipeline pipeline, LargeRequests largeRequests, FrontendOptions options, ServerStatistics statistics,
        IWriteAudit? audit = null)
    {
        public ConnectionWrites Create(ClientChannel channel, ConnectionAuthentication authentication, QueuedReads reads) =>
            new(channel, authentication, reads, pipeline, largeRequests, options, statistics, audit);
    }
}
