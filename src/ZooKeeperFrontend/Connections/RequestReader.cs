using System.Buffers;
using System.Diagnostics;
using Coordination.Engine.Security;
using Coordination.Protocol;
using Coordination.Server.Activity;
using Coordination.ZooKeeperFrontend.Activity;
using Coordination.ZooKeeperFrontend.Authentication;
using Coordination.ZooKeeperFrontend.Control;
using Coordination.ZooKeeperFrontend.Requests;
using Coordination.ZooKeeperFrontend.Serving;
using Coordination.ZooKeeperFrontend.Sharing;

namespace Coordination.ZooKeeperFrontend.Connections;

/// <summary>Goes through the requests that have arrived on a connection, in their order: writes are submitted, reads are answered
/// or queued, and for any other request it returns what must be done before the next one.</summary>
internal sealed class RequestReader(
    ClientChannel channel, ConnectionAuthentication authentication, ConnectionReads reads, ConnectionWrites writes,
    ConnectionShare share, FrontendOptions options, ServerStatistics statistics)
{
    private const int LongRequestLength = 32 * 1024;
    private const int MaxUnreservedResponse = 32 * 1024;

    private long OutputBytes => channel.Outbox.Unsent + channel.Outbox.Retained;

    // Operators need the silo most when its memory is short. Without ACLs, every client counts as the superuser.
    private bool IsOperator => channel.Remote is IInProcessEndPoint
        || (!options.Authentication.SkipsAcls && AccessRules.IsSuperuser(authentication.Caller.Identities));

    /// <summary>Handles requests until one needs a step that takes time, or the time slice ends.</summary>
    /// <param name="input">The bytes that have arrived.</param>
    /// <param name="isOnSocketThread">Whether other connections wait for this thread.</param>
    /// <param name="consumed">The start of the first request that was not handled.</param>
    public RequestStep Read(ReadOnlySequence<byte> input, bool isOnSocketThread, out SequencePosition consumed)
    {
        var frames = new FrameSplitter(input, options.MaxFrameLength);
        long readAt = Stopwatch.GetTimestamp();
        long output = OutputBytes;
        RequestStep step;
        try
        {
            do
                step = ReadNext(ref frames, readAt, isOnSocketThread);
            while (step.Kind == RequestStepKind.Continue && frames.Taken < share.Left);
        }
        catch (Exception e) when (e is FrameLengthException or MalformedRecordException)
        {
            channel.LogClosing(e.Message);
            step = RequestStepKind.Close;
        }
        frames.Dispose();
        consumed = frames.Position;
        if (frames.Taken > 0)
        {
            long received = input.Slice(input.Start, consumed).Length;
            channel.Count(frames.Taken, 0);
            statistics.CountReceived(received);
            share.Charge(frames.Taken, received + Math.Max(0, OutputBytes - output));
        }
        share.RefundCredit();
        writes.Submit();
        channel.Outbox.Flush();
        return step;
    }

    private RequestStep ReadNext(ref FrameSplitter frames, long readAt, bool isOnSocketThread)
    {
        if (!frames.TryPeek(out var frame))
            return Receive(frames.IncompleteLength, frames.Taken);
        var record = new JuteReader(frame);
        var header = RequestHeader.Read(ref record);
        if (share.IsBlockedAt(header.Operation))
            return RequestStepKind.Close;
        if ((authentication.IsRequired && header.Operation != OperationCode.Sasl) || channel.Session.Rejects(header.Operation))
            return channel.HasRoom ? reads.AnswerNext(ref frames, readAt, share.Left) : RequestStepKind.Throttle;
        if (isOnSocketThread && IsLong(frame.Length, WriteDecoder.OperationOf(header, record)))
            return RequestStepKind.LeaveSocketThread;
        if (WriteDecoder.IsWrite(header.Operation))
        {
            if (!writes.HasRoom)
                return RequestStepKind.Throttle;
            if (!share.TryAdmit(frame.Length))
                return RequestStep.Admit(frame.Length);
            if (writes.TryDecode(header, ref record, frame.Length, readAt) is { } write)
            {
                if (!writes.TryAdd(write))
                    return RequestStepKind.Close;
                write.Grant = share.TakeGrant(frame.Length);
                frames.Take(frame.Length);
                return RequestStepKind.Continue;
            }
        }
        bool isAnswered = header.Operation == OperationCode.Ping && reads.TryAnswerPingEarly();
        if (isAnswered)
        {
            frames.Take(frame.Length);
            return RequestStepKind.Continue;
        }
        if (!channel.HasRoom)
            return RequestStepKind.Throttle;
        // Any other request must see the writes before it, or be answered after them.
        if (!writes.AreAnswered)
        {
            if (!writes.TryQueueRead(frame, readAt))
                return RequestStepKind.AwaitWrites;
            frames.Take(frame.Length);
            return RequestStepKind.Continue;
        }
        RequestStep step;
        if (header.Operation == OperationCode.Sync)
            step = RequestStep.Sync(header.Xid, record.Take(record.Remaining).ToArray());
        else if (header.Operation == OperationCode.Sasl)
            step = RequestStep.Sasl(header.Xid, record.ReadBufferAsArray() ?? []);
        else if (header.Operation == OperationCode.Backup)
            step = RequestStep.Backup(header.Xid, record.ReadInt());
        else if (header.Operation == OperationCode.History)
            step = RequestStep.History(header.Xid, record.ReadInt(), record.ReadBufferAsArray() ?? []);
        else if (ControlTable.Contains(header.Operation))
            step = RequestStep.Control(header, record.Take(record.Remaining).ToArray());
        else if (header.Operation == OperationCode.CloseSession)
            step = RequestStep.CloseSession(header.Xid);
        else if (WatchRenewal.IsRenewal(header.Operation))
            step = RequestStep.SetWatches(WatchRenewal.Read(header, ref record));
        else
            return Answer(ref frames, header.Operation, record, readAt);
        if (step.Kind is RequestStepKind.Sync or RequestStepKind.SetWatches)
        {
            channel.Activity.CountAlone(
                SampledPath.Of(RequestFrame.PathOf(header.Operation, frame)), new Usage(1, sizeof(int) + frame.Length, 0, 0));
        }
        share.ChargeAlone();
        frames.Take(frame.Length);
        return step;
    }

    private RequestStep Answer(ref FrameSplitter frames, OperationCode operation, scoped JuteReader record, long readAt)
    {
        int bytes = ConnectionReads.IsBuiltAtOnce(operation) && channel.IsMemoryShort ? reads.Measure(operation, record) : 0;
        var wait = bytes > MaxUnreservedResponse ? Reserve(bytes, frames.Taken) : null;
        return wait ?? reads.AnswerNext(ref frames, readAt, share.Left);
    }

    // Until there is room for the whole of a large request, its rest waits in the socket.
    private RequestStep Receive(int length, int taken) => length <= ConnectionMemory.MaxUnreservedInput
        ? RequestStepKind.Receive
        : Reserve(length, taken) ?? RequestStep.ReceiveLarge(length);

    // Returns null if the request can continue. The room of the requests that were taken is released first.
    private RequestStep? Reserve(int bytes, int taken)
    {
        if (IsOperator)
            return null;
        if (taken > 0)
            return RequestStepKind.ReleaseMemory;
        return channel.Memory.TryReserve(bytes) ? null : RequestStep.AwaitMemory(bytes);
    }

    // Requests that take longer to decode or validate than the other connections of a socket thread should wait: those with
    // thousands of operations or watches, and the deletion of a tree.
    private static bool IsLong(int length, OperationCode operation) =>
        operation == OperationCode.DeleteTree || (length > LongRequestLength
            && (operation is OperationCode.Multi or OperationCode.MultiRead || WatchRenewal.IsRenewal(operation)));
}
