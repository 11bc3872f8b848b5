using Coordination.Engine;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.ZooKeeperFrontend.Activity;
using Coordination.ZooKeeperFrontend.Authentication;
using Coordination.ZooKeeperFrontend.ChangeStreams;
using Coordination.ZooKeeperFrontend.Control;
using Coordination.ZooKeeperFrontend.Requests;
using Coordination.ZooKeeperFrontend.Tls;

namespace Coordination.ZooKeeperFrontend.Connections;

/// <summary>Answers getData, exists, getChildren and all other requests that only need the state, without the log.</summary>
/// <remarks>The replica's lock and the outbox's gate make looking up a znode, setting a watch and writing the response one step.
/// Requests that arrived together are answered under one lock.</remarks>
internal sealed class ConnectionReads(
    ClientChannel channel, ConnectionAuthentication authentication, ConnectionWatcher watcher, UpdateWatches updateWatches,
    Replica replica, LogTailReader tail, ChildListCache childLists, FrontendOptions options, ServerStatistics statistics)
{
    private const int MaxRequestsPerLock = 64;

    private static readonly TimeSpan _catchUpTimeout = TimeSpan.FromMilliseconds(100);

    private readonly Outbox _outbox = channel.Outbox;
    private readonly ConnectionActivity _activity = channel.Activity;
    // The rest of the response that was just begun, until its request is counted.
    private DeferredResponse? _deferred;
    private bool _hasCaughtUp;

    /// <summary>Whether the response can be large, and is not written in chunks.</summary>
    public static bool IsBuiltAtOnce(OperationCode operation) =>
        operation is OperationCode.GetChildrenPage or OperationCode.MultiRead or OperationCode.GetEphemerals;

    /// <summary>Estimates the memory of a response that <see cref="IsBuiltAtOnce"/>.</summary>
    /// <exception cref="MalformedRecordException">The record cannot be decoded.</exception>
    public int Measure(OperationCode operation, JuteReader record)
    {
        using (replica.Lock.EnterRead())
        {
            var state = replica.State;
            return int.CreateSaturating(operation switch
            {
                OperationCode.GetChildrenPage => ChildrenPage.Measure(record, state.Tree),
                OperationCode.MultiRead => MultiRead.Measure(record, state.Tree),
                _ => state.Sessions.GetValueOrDefault(authentication.Caller.SessionId)?.EphemeralBytes ?? 0,
            });
        }
    }

    /// <summary>Answers requests until one needs something else first.</summary>
    /// <param name="maxTaken">The number of taken frames at which the connection's time slice ends.</param>
    public RequestStep AnswerNext(ref FrameSplitter frames, long readAt, int maxTaken)
    {
        int answered = 0;
        long zxid;
        RequestHeader last = default;
        var sizes = new ResponseSizes();
        RequestStep step = RequestStepKind.Continue;
        using (replica.Lock.EnterRead())
        {
            bool hasPartialEntry = replica.State.HasPartialEntry;
            using (_outbox.BeginFrames())
            {
                while (step.Kind == RequestStepKind.Continue && answered < MaxRequestsPerLock && channel.HasRoom
                    && (answered == 0 || frames.Taken < maxTaken) && frames.TryPeek(out var frame))
                {
                    var record = new JuteReader(frame);
                    var header = RequestHeader.Read(ref record);
                    if (answered > 0 && (IsBarrier(header.Operation) || IsBuiltAtOnce(header.Operation)))
                        break;
                    // The caller may answer it early.
                    if (answered > 0 && header.Operation == OperationCode.Ping && _outbox.Events.Updates is { Count: > 0 })
                        break;
                    if (hasPartialEntry && !IsSettled(header, record))
                    {
                        step = RequestStepKind.AwaitSettled;
                        break;
                    }
                    var responses = _outbox.Buffer;
                    int start = responses.Length;
                    step = Answer(header, ref record, channel.MaxCopiedBytes);
                    // A deferred response can only be this one, since the outbox had room.
                    bool isWritten = step.Kind == RequestStepKind.Continue && !_outbox.HasDeferred;
                    if (isWritten && tail.ConfirmsMissingZnodes && !_hasCaughtUp
                        && IsMissingZnode(header.Operation, start) && !channel.Session.IsReadOnly)
                    {
                        _outbox.Buffer.Truncate(start);
                        step = RequestStepKind.CatchUp;
                        break;
                    }
                    _hasCaughtUp = false;
                    // The size of a response that is completed later is not known.
                    if (isWritten)
                        sizes.Add(_outbox.Buffer.Length - start);
                    Count(header.Operation, frame, responses, start, readAt);
                    _outbox.EndFrame();
                    frames.Take(frame.Length);
                    last = header;
                    answered++;
                }
            }
            zxid = replica.State.LastZxid;
        }
        if (answered > 0)
        {
            channel.MeasureReads(answered, readAt, sizes, last, zxid);
            channel.Count(0, answered);
        }
        return step;
    }

    /// <inheritdoc cref="OutputQueue.TryAddEarlyPing"/>
    public bool TryAnswerPingEarly()
    {
        if (_outbox.Events.Updates is null)
            return false;
        using (replica.Lock.EnterRead())
        {
            using (_outbox.BeginFrames())
            {
                if (!_outbox.TryAddEarlyPing())
                    return false;
                if (channel.HasRoom)
                    updateWatches.WriteProgress();
            }
        }
        channel.Count(0, 1);
        return true;
    }

    /// <summary>Answers a queued read in one step, since the next entry cannot wait. The caller holds the replica's lock and the
    /// outbox's gate, and no entry is applied in part.</summary>
    /// <exception cref="MalformedRecordException">The response would be too long; nothing was written.</exception>
    public void AnswerQueued(ReadOnlySpan<byte> frame, long readAt)
    {
        var record = new JuteReader(frame);
        var header = RequestHeader.Read(ref record);
        var responses = _outbox.Buffer;
        int start = responses.Length;
        var step = Answer(header, ref record, ReadReservation.MaxCopiedBytes);
        while (step.Kind == RequestStepKind.CompleteRead)
            step = Begin(step.Read, replica.State);
        Count(header.Operation, frame, responses, start, readAt);
    }

    /// <summary>Applies the log up to its tail, before a read of a missing znode is answered.</summary>
    public async Task CatchUpAsync(CancellationToken cancellationToken)
    {
        await tail.TrySyncAsync(_catchUpTimeout, cancellationToken);
        _hasCaughtUp = true;
    }

    private void Count(OperationCode operation, ReadOnlySpan<byte> frame, JuteBuffer responses, int start, long readAt)
    {
        _activity.CountRead(operation, frame, responses, start, readAt);
        if (_deferred is null)
            return;
        _activity.CountWhenEncoded(_deferred, RequestFrame.PathOf(operation, frame));
        _deferred = null;
    }

    // Throws a MalformedRecordException, and writes nothing, if the record cannot be decoded.
    private RequestStep Answer(RequestHeader header, ref JuteReader record, int maxCopiedBytes)
    {
        var state = replica.State;
        var buffer = _outbox.Buffer;
        if (authentication.IsRequired && header.Operation != OperationCode.Auth)
        {
            ResponseFrame.Write(buffer, header.Xid, 0, ErrorCode.SessionClosedRequireSaslAuth);
            return Close("the client has not authenticated, but authentication is required");
        }
        if (channel.Session.Rejects(header.Operation))
            return Respond(header, state, channel.Session.ReadOnlyError);
        var identities = authentication.Caller.Identities;
        if (ReadResponse.IsRead(header.Operation))
            return Complete(ReadResponse.WriteFrame(buffer, header, ref record, state, identities, watcher, maxCopiedBytes));
        if (WatchRequest.IsWatchRequest(header.Operation))
        {
            WatchRequest.WriteFrame(buffer, header, ref record, state, watcher);
            return RequestStepKind.Continue;
        }
        switch (header.Operation)
        {
            case OperationCode.Ping:
                updateWatches.WriteProgress();
                return Respond(header with { Xid = ReservedXid.Ping }, state, ErrorCode.Ok);
            case OperationCode.WatchFrom:
                updateWatches.Answer(header, ref record);
                return RequestStepKind.Continue;
            case OperationCode.GetChildrenPage:
                ChildrenPage.WriteFrame(buffer, header, ref record, state, identities, childLists);
                return RequestStepKind.Continue;
            case OperationCode.Auth:
                if (RecordWriter.IsSharingAnnounced(record))
                    _outbox.ShareRecords();
                return AfterAuthentication(authentication.AnswerAuth(buffer, header.Xid, ref record));
            case OperationCode.WhoAmI:
                authentication.AnswerWhoAmI(buffer, header.Xid, state.LastZxid);
                return RequestStepKind.Continue;
            case OperationCode.MultiRead:
                return MultiRead.Decode(header, ref record, options.MaxUnsentBytes, maxCopiedBytes) is { } read
                    ? Begin(read, state) : Respond(header, state, ErrorCode.MarshallingError);
            case OperationCode.GetAllChildrenNumber:
                return CountDescendants(header, ref record, state);
            case OperationCode.GetEphemerals:
                return Complete(
                    EphemeralsResponse.Begin(buffer, header, ref record, state, authentication.Caller.SessionId));
            case OperationCode.Multi or OperationCode.Once:
                return Respond(header, state, ErrorCode.MarshallingError);
            default:
                Respond(header, state, ErrorCode.Unimplemented);
                return Close($"unknown operation {(int)header.Operation}");
        }
    }

    // Requests that must wait for earlier writes, or are not answered from the state.
    private static bool IsBarrier(OperationCode operation) =>
        WriteDecoder.IsWrite(operation) || WatchRenewal.IsRenewal(operation) || operation == OperationCode.History
        || operation is OperationCode.Sync or OperationCode.Backup or OperationCode.CloseSession or OperationCode.Sasl
        || ControlTable.Contains(operation);

    // A request that touches several znodes, or sets a watch without looking at the znode, waits until the entry is applied.
    private bool IsSettled(RequestHeader header, JuteReader record) => header.Operation switch
    {
        OperationCode.Ping or OperationCode.Auth or OperationCode.WhoAmI => true,
        _ when ReadResponse.IsRead(header.Operation) => IsSettled(record.ReadUtf8()),
        _ => false,
    };

    private bool IsSettled(ReadOnlySpan<byte> path)
    {
        CopyExtension.TryRemoveType(ref path);
        return replica.State.IsSettled(path);
    }

    // Another client may know already, from another silo, that the znode exists. exists is excluded since it can watch for the
    // creation.
    private bool IsMissingZnode(OperationCode operation, int start) =>
        operation is OperationCode.GetData or OperationCode.GetAcl or OperationCode.GetChildren or OperationCode.GetChildren2
        && ResponseFrame.ErrorAt(_outbox.Buffer, start) == ErrorCode.NoNode;

    private RequestStep CountDescendants(RequestHeader header, ref JuteReader record, CoordinationState state)
    {
        var path = record.ReadUtf8(out bool isNull);
        var node = state.Tree.Find(path);
        var error = isNull
            ? ErrorCode.MarshallingError : ReadResponse.CheckRead(node, state, authentication.Caller.Identities);
        if (error != ErrorCode.Ok)
            return Respond(header, state, error);
        if (node != state.Tree.Root)
            return Begin(new DescendantCountRead(header.Xid, node!), state);
        // ZooKeeper counts the root among the descendants of the empty path.
        int count = state.Tree.Count - (path.IsEmpty ? 0 : 1);
        ResponseFrame.WriteInt(_outbox.Buffer, header.Xid, state.LastZxid, count);
        return RequestStepKind.Continue;
    }

    private RequestStep Begin(IncrementalRead read, CoordinationState state)
    {
        var identities = authentication.Caller.Identities;
        return read.TryComplete(state, identities)
            ? Complete(read.Respond(_outbox.Buffer, state, identities)) : RequestStep.Complete(read);
    }

    private RequestStep Complete(DeferredResponse? response)
    {
        if (response is not null)
            _outbox.Defer(_deferred = response);
        return RequestStepKind.Continue;
    }

    private RequestStep Respond(RequestHeader header, CoordinationState state, ErrorCode error)
    {
        ResponseFrame.Write(_outbox.Buffer, header.Xid, state.LastZxid, error);
        return RequestStepKind.Continue;
    }

    private RequestStep AfterAuthentication(string? failure)
    {
        channel.Session.Tracked.Identities = authentication.Caller.Identities;
        channel.Session.Tracked.ClientName = authentication.Caller.ClientName;
        if (failure is null)
            return RequestStepKind.Continue;
        statistics.FailedAuthentications.Count();
        return Close(failure);
    }

    private RequestStep Close(string reason)
    {
        channel.LogClosing(reason);
        return RequestStepKind.Close;
    }

    public sealed class Factory(
        Replica replica, LogTailReader tail, ChildListCache childLists, FrontendOptions options, ServerStatistics statistics)
    {
        public ConnectionReads Create(
            ClientChannel channel, ConnectionAuthentication authentication, ConnectionWatcher watcher, UpdateWatches updates) =>
            new(channel, authentication, watcher, updates, replica, tail, childLists, options, statistics);
    }
}
