using System.Diagnostics;
using Coordination.Engine.Security;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.Activity;
using Coordination.Server.Writing;
using Coordination.ZooKeeperFrontend.Authentication;
using Coordination.ZooKeeperFrontend.Control;
using Coordination.ZooKeeperFrontend.History;
using Coordination.ZooKeeperFrontend.Requests;
using Coordination.ZooKeeperFrontend.Sharing;

namespace Coordination.ZooKeeperFrontend.Connections;

/// <summary>Carries out the steps that take time. No thread is blocked, and no lock is held for long.</summary>
internal sealed class RequestExecutor(
    ClientChannel channel, ConnectionAuthentication authentication, ConnectionReads reads, ConnectionWatcher watcher,
    ConnectionShare share, Replica replica, WritePipeline pipeline, LogTailReader tail, ClientBackups backups, PastSearches past,
    FrontendOptions options, ServerStatistics statistics, SaslLogin.Factory logins, ControlTable controls)
{
    private readonly Outbox _outbox = channel.Outbox;
    private ConnectionTransfer? _backup;
    private ConnectionTransfer? _search;
    private SaslLogin? _login;

    public bool HasSentBackup => _backup is not null;

    public Task ExecuteAsync(RequestStep step, CancellationToken cancellationToken) => step.Kind switch
    {
        RequestStepKind.AwaitWrites => channel.WhenWritesAnsweredAsync(cancellationToken),
        RequestStepKind.Throttle => ThrottleAsync(cancellationToken),
        RequestStepKind.Admit => AdmitAsync(step.Length, cancellationToken),
        RequestStepKind.AwaitMemory => AwaitMemoryAsync(step.Length, cancellationToken),
        RequestStepKind.AwaitSettled => replica.WhenSettledAsync(cancellationToken),
        RequestStepKind.CatchUp => reads.CatchUpAsync(cancellationToken),
        RequestStepKind.Sync => SyncAsync(step.Xid, step.Record, cancellationToken),
        RequestStepKind.Sasl =>
            (_login ??= logins.Create(channel, authentication)).AnswerAsync(step.Xid, step.Record, cancellationToken),
        RequestStepKind.Backup => SendBackupAsync(step.Xid, step.Chunk, cancellationToken),
        RequestStepKind.History => SendHistoryAsync(step.Xid, step.HistoryRequest, cancellationToken),
        RequestStepKind.Control => ControlAsync(step.Xid, step.ControlRequest, cancellationToken),
        RequestStepKind.SetWatches => SetWatchesAsync(step.Watches, cancellationToken),
        RequestStepKind.CompleteRead => CompleteAsync(step.Read, cancellationToken),
        _ => throw new UnreachableException(),
    };

    /// <summary>Ends the backup and the search that the client was reading, and its login.</summary>
    public void ConnectionLost()
    {
        _backup?.End();
        _search?.End();
        _login?.Dispose();
    }

    private async Task ThrottleAsync(CancellationToken cancellationToken)
    {
        statistics.BeginThrottle();
        try
        {
            await pipeline.WaitForRoomAsync(cancellationToken);
            if (channel.WritesInFlight >= options.MaxWritesInFlight)
                await channel.WhenWritesAnsweredAsync(cancellationToken);
            // The thread that completed the wait has left the responses for this connection to flush.
            _outbox.Flush();
            await WaitForClientAsync(cancellationToken);
        }
        finally
        {
            statistics.EndThrottle();
        }
    }

    private async Task AdmitAsync(int length, CancellationToken cancellationToken)
    {
        statistics.BeginThrottle();
        try
        {
            await share.AdmitAsync(length, cancellationToken);
            await pipeline.WaitForRoomAsync(cancellationToken);
        }
        finally
        {
            statistics.EndThrottle();
        }
    }

    private async Task AwaitMemoryAsync(int bytes, CancellationToken cancellationToken)
    {
        statistics.BeginThrottle();
        try
        {
            await share.ReserveMemoryAsync(bytes, cancellationToken);
        }
        finally
        {
            statistics.EndThrottle();
        }
    }

    // Returns after each chunk that the client has received: its pings are not read meanwhile, and the caller touches its session.
    private async ValueTask WaitForClientAsync(CancellationToken cancellationToken)
    {
        if (!channel.HasRoom)
            await _outbox.WaitForProgressAsync().WaitAsync(cancellationToken);
    }

    private async Task SyncAsync(int xid, byte[] record, CancellationToken cancellationToken)
    {
        long readAt = Stopwatch.GetTimestamp();
        await tail.SyncAsync(cancellationToken);
        WriteSyncResponse(xid, record);
        AnsweredAlone(new RequestHeader(xid, OperationCode.Sync), readAt);
    }

    private void WriteSyncResponse(int xid, byte[] record)
    {
        var path = new JuteReader(record);
        using (replica.Lock.EnterRead())
        {
            using (_outbox.BeginFrames())
                ResponseFrame.WritePath(_outbox.Buffer, xid, replica.State.LastZxid, ref path);
        }
    }

    private async Task SendBackupAsync(int xid, int chunk, CancellationToken cancellationToken)
    {
        var error = ErrorCode.NoAuth;
        if (AccessRules.IsSuperuser(authentication.Caller.Identities))
        {
            _backup ??= new ConnectionTransfer(backups, channel.Remote);
            error = await _backup.ReadAsync(chunk, cancellationToken);
        }
        SendChunk(xid, error, _backup);
    }

    private async Task SendHistoryAsync(int xid, (int Chunk, byte[] Search) request, CancellationToken cancellationToken)
    {
        if (request.Chunk == 0)
        {
            _search?.End();
            _search = new ConnectionTransfer(past.Create(request.Search, authentication.Caller.Identities), channel.Remote);
        }
        var error = _search is null ? ErrorCode.HistoryLost : await _search.ReadAsync(request.Chunk, cancellationToken);
        SendChunk(xid, error, _search);
    }

    private void SendChunk(int xid, ErrorCode error, ConnectionTransfer? transfer)
    {
        long zxid = replica.LastZxid;
        using (_outbox.BeginFrames())
        {
            int start = ResponseFrame.Begin(_outbox.Buffer, xid, zxid, error);
            if (error == ErrorCode.Ok)
                transfer!.WriteRecord(_outbox.Buffer);
            ResponseFrame.End(_outbox.Buffer, start);
        }
        channel.Memory.TransferBytes = (_backup?.Bytes ?? 0) + (_search?.Bytes ?? 0);
        channel.Count(0, 1);
        _outbox.Flush();
    }

    private async Task ControlAsync(int xid, (OperationCode, byte[]) request, CancellationToken cancellationToken)
    {
        await Task.Yield();
        var (operation, record) = request;
        var (error, response) =
            await controls.AnswerAsync(operation, record, authentication.Caller, channel.Remote, cancellationToken);
        long zxid = replica.LastZxid;
        using (_outbox.BeginFrames())
        {
            int start = ResponseFrame.Begin(_outbox.Buffer, xid, zxid, error);
            _outbox.Buffer.WriteRaw(response);
            ResponseFrame.End(_outbox.Buffer, start);
        }
        channel.Count(0, 1);
        _outbox.Flush();
    }

    private async Task SetWatchesAsync(WatchRenewal watches, CancellationToken cancellationToken)
    {
        long readAt = Stopwatch.GetTimestamp();
        using (watches)
        {
            while (!channel.IsEnding && !TrySetWatches(watches))
            {
                // Events that the client missed while it was disconnected.
                _outbox.Flush();
                await WaitForClientAsync(cancellationToken);
                await replica.WhenSettledAsync(cancellationToken);
                await share.Yield();
                replica.Lock.YieldToWriter();
            }
        }
        if (!channel.IsEnding)
            AnsweredAlone(watches.Header, readAt);
    }

    // Returns whether all are set, and the request is answered.
    private bool TrySetWatches(WatchRenewal watches)
    {
        using (replica.Lock.EnterRead())
        {
            using (_outbox.BeginFrames())
            {
                var state = replica.State;
                if (state.HasPartialEntry)
                    return false;
                bool isComplete = watches.TryComplete(ConnectionWatcher.MaxWatchesPerLock, state, watcher);
                if (isComplete)
                    ResponseFrame.Write(_outbox.Buffer, watches.Header.Xid, state.LastZxid, watches.Error);
                return isComplete;
            }
        }
    }

    private void AnsweredAlone(RequestHeader header, long readAt)
    {
        channel.MeasureReads(1, readAt, default, header, replica.LastZxid);
        channel.Count(0, 1);
        _outbox.Flush();
    }

    private async Task CompleteAsync(IncrementalRead read, CancellationToken cancellationToken)
    {
        channel.Memory.ReadBytes = read.Bytes;
        channel.Memory.Update();
        await share.Yield();
        try
        {
            while (!channel.IsEnding && !TryComplete(read))
            {
                await replica.WhenSettledAsync(cancellationToken);
                await share.Yield();
                replica.Lock.YieldToWriter();
            }
        }
        catch (MalformedRecordException e)
        {
            channel.LogClosing(e.Message);
            channel.End();
        }
        channel.Memory.ReadBytes = 0;
        _outbox.Flush();
    }

    private bool TryComplete(IncrementalRead read)
    {
        using (replica.Lock.EnterRead())
        {
            var state = replica.State;
            var identities = authentication.Caller.Identities;
            if (state.HasPartialEntry || !read.TryComplete(state, identities))
                return false;
            using (_outbox.BeginFrames())
            {
                int start = _outbox.Buffer.Length;
                var rest = read.Respond(_outbox.Buffer, state, identities);
                channel.Activity.CountAlone(default, new Usage(0, _outbox.Buffer.Length - start, 0, 0));
                if (rest is not null)
                {
                    channel.Activity.CountWhenEncoded(rest, default);
                    _outbox.Defer(rest);
                }
            }
            return true;
        }
    }

    public sealed class Factory(
        Replica replica, WritePipeline pipeline, LogTailReader tail, ClientBackups backups, PastSearches past,
        FrontendOptions options, ServerStatistics statistics, SaslLogin.Factory logins, ControlTable controls)
    {
        public RequestExecutor Create(
            ClientChannel channel, ConnectionAuthentication authentication, ConnectionReads reads, ConnectionWatcher watcher,
            ConnectionShare share) =>
            new(
                channel, authentication, reads, watcher, share, replica, pipeline, tail, backups, past, options, statistics,
                logins, controls);
    }
}
