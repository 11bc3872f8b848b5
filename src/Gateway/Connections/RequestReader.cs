using System.Buffers;
using System.Diagnostics;
using Coordination.Gateway.Activity;
using Coordination.Gateway.Authentication;
using Coordination.Gateway.Requests;
using Coordination.Protocol;
using Coordination.Server.Activity;

namespace Coordination.Gateway.Connections;

/// <summary>Goes through the requests that have arrived on a connection, in their order: writes are submitted, reads are answered
/// or queued, and for any other request it returns what must be done before the next one.</summary>
internal sealed class RequestReader(
    ClientChannel channel, ConnectionAuthentication authentication, ConnectionReads reads, ConnectionWrites writes,
    GatewayOptions options, ServerStatistics statistics)
{
    private const int LongRequestLength = 32 * 1024;

    /// <summary>Handles requests until one needs a step that takes time.</summary>
    /// <param name="input">The bytes that have arrived.</param>
    /// <param name="isOnSocketThread">Whether other connections wait for this thread.</param>
    /// <param name="consumed">The start of the first request that was not handled.</param>
    public RequestStep Read(ReadOnlySequence<byte> input, bool isOnSocketThread, out SequencePosition consumed)
    {
        var frames = new FrameSplitter(input, options.MaxFrameLength);
        long readAt = Stopwatch.GetTimestamp();
        RequestStep step;
        try
        {
            do
                step = ReadNext(ref frames, readAt, isOnSocketThread);
            while (step.Kind == RequestStepKind.Continue);
        }
        catch (Exception e) when (e is FrameLengthException or MalformedRecordException)
        {
            channel.LogClosing(e.Message);
            step = RequestStepKind.Close;
        }
        consumed = frames.Position;
        if (frames.Taken > 0)
        {
            channel.Count(frames.Taken, 0);
            statistics.CountReceived(input.Slice(input.Start, consumed).Length);
        }
        writes.Submit();
        channel.Outbox.Flush();
        return step;
    }

    private RequestStep ReadNext(ref FrameSplitter frames, long readAt, bool isOnSocketThread)
    {
        if (!frames.TryPeek(out var frame))
            return RequestStepKind.Receive;
        var record = new JuteReader(frame);
        var header = RequestHeader.Read(ref record);
        if ((authentication.IsRequired && header.Operation != OperationCode.Sasl) || channel.Session.Rejects(header.Operation))
            return channel.HasRoom ? reads.AnswerNext(ref frames, readAt) : RequestStepKind.Throttle;
        if (isOnSocketThread && IsLong(frame.Length, WriteDecoder.OperationOf(header, record)))
            return RequestStepKind.LeaveSocketThread;
        if (WriteDecoder.IsWrite(header.Operation))
        {
            if (!writes.HasRoom)
                return RequestStepKind.Throttle;
            if (writes.TryDecode(header, ref record, frame.Length, readAt) is { } write)
            {
                if (!writes.TryAdd(write))
                    return RequestStepKind.Close;
                frames.Take(frame.Length);
                return RequestStepKind.Continue;
            }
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
        else if (header.Operation is OperationCode.Migrate or OperationCode.Reconfig or OperationCode.Ensemble
            or OperationCode.Balance or OperationCode.Top or OperationCode.EndSession)
            step = RequestStep.Control(header, record.Take(record.Remaining).ToArray());
        else if (header.Operation == OperationCode.CloseSession)
            step = RequestStep.CloseSession(header.Xid);
        else if (WatchRenewal.IsRenewal(header.Operation))
            step = RequestStep.SetWatches(WatchRenewal.Read(header, ref record));
        else
            return reads.AnswerNext(ref frames, readAt);
        if (step.Kind is RequestStepKind.Sync or RequestStepKind.SetWatches)
        {
            channel.Activity.CountAlone(
                SampledPath.Of(RequestFrame.PathOf(header.Operation, frame)), new Usage(1, sizeof(int) + frame.Length, 0, 0));
        }
        frames.Take(frame.Length);
        return step;
    }

    // Requests that take longer to decode or validate than the other connections of a socket thread should wait: those with
    // thousands of operations or watches, and the deletion of a tree.
    private static bool IsLong(int length, OperationCode operation) =>
        operation == OperationCode.DeleteTree || (length > LongRequestLength
            && (operation is OperationCode.Multi or OperationCode.MultiRead || WatchRenewal.IsRenewal(operation)));
}
