using System.IO.Pipelines;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.Sessions;
using Coordination.ZooKeeperFrontend.ChangeStreams;
using Coordination.ZooKeeperFrontend.Requests;
using Coordination.ZooKeeperFrontend.Serving;
using Coordination.ZooKeeperFrontend.Sharing;

namespace Coordination.ZooKeeperFrontend.Connections;

/// <summary>A client's connection from the response to its connect request until it is closed or lost.</summary>
/// <remarks>Requests that a client sent before its connection was lost are still carried out, above all closeSession.</remarks>
internal sealed class ClientConnection(
    ClientChannel channel, PipeReader pipe, Action abort, ConnectionTraffic traffic, ConnectionWatcher watcher,
    UpdateWatches updateWatches, ConnectionWrites writes, RequestReader reader, RequestExecutor executor, ConnectionShare share,
    Replica replica, SessionTracker tracker, ServerStatistics statistics) : ISessionConnection, IAsyncDisposable
{
    private static readonly TimeSpan _closeTimeout = TimeSpan.FromSeconds(5);

    private readonly AttachedSession _session = channel.Session;
    private bool _isClosingSession;

    public TrackedSession Session => _session.Tracked;

    public ConnectionWatcher Watcher => watcher;

    public int WritesInFlight => channel.WritesInFlight;

    /// <inheritdoc/>
    public bool HasWritesInFlight => channel.WritesInFlight > 0;

    public bool IsEnding => channel.IsEnding;

    /// <summary>Whether the client can continue at another silo. The transfer of a backup cannot.</summary>
    public bool IsMovable =>
        !_session.IsReadOnly && !executor.HasSentBackup && Session.TimeoutMilliseconds >= ConnectRejections.MinTimeoutMilliseconds;

    /// <summary>Makes this the connection that serves the session.</summary>
    /// <returns>False if the session was closed, or attached to another connection, in the meantime.</returns>
    public bool TryBind()
    {
        if (!_session.TryBind(this))
            return false;
        traffic.Connection = this;
        return true;
    }

    /// <summary>Answers the connect request, and serves the client until its session or the connection ends.</summary>
    /// <param name="stopping">Cancelled when the silo stops: no further request is carried out.</param>
    public async Task RunAsync(ConnectResponse response, CancellationToken stopping)
    {
        var outbox = channel.Outbox;
        using (outbox.BeginFrames())
            response.WriteFrame(outbox.Buffer);
        channel.Count(1, 1);
        outbox.Flush();
        try
        {
            await ServeAsync(stopping);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The writes in flight are still answered.
        }
        using var timeout = new CancellationTokenSource(_closeTimeout);
        try
        {
            await channel.WhenWritesAnsweredAsync(timeout.Token);
            outbox.Flush();
        }
        catch (OperationCanceledException)
        {
            // The log does not respond. The silo must be able to stop without it.
            abort();
        }
    }

    /// <summary>Closes the connection after the responses to its writes, so that their outcome is known. The client has its full
    /// timeout to connect again.</summary>
    public void CloseForMove()
    {
        Session.Touch(tracker.Now);
        channel.End();
        pipe.CancelPendingRead();
    }

    /// <inheritdoc/>
    public void SessionMoved() => channel.Abort();

    /// <inheritdoc/>
    public void ServiceEnded() => channel.Abort();

    /// <inheritdoc/>
    public void SessionClosed()
    {
        if (!_isClosingSession)
            channel.Abort();
    }

    /// <summary>Removes what belongs to the connection. The session stays open, and its client can attach it to another connection
    /// until it times out.</summary>
    public async ValueTask DisposeAsync()
    {
        channel.End();
        executor.ConnectionLost();
        share.Dispose();
        if (Session is null)
            return;
        _session.Unbind(this);
        using (replica.Lock.EnterRead())
            writes.ConnectionLost();
        await updateWatches.RemoveAllAsync();
        await watcher.RemoveWatchesAsync();
    }

    private async Task ServeAsync(CancellationToken cancellationToken)
    {
        while (!channel.IsEnding)
        {
            var reading = pipe.ReadAsync(cancellationToken);
            bool hasWaited = !reading.IsCompleted;
            var input = await reading;
            if (input.IsCanceled)
                return;
            share.Received(hasWaited);
            // The input is released only after all of it was handled: if the client resets the connection, as it does when it
            // closes it with unread responses, it cannot be read again.
            var remaining = input.Buffer;
            RequestStep step = RequestStepKind.Continue;
            while (step.Kind != RequestStepKind.Receive && !channel.IsEnding)
            {
                share.Refresh();
                if (!remaining.IsEmpty && (share.Left <= 0 || step.Kind == RequestStepKind.LeaveSocketThread))
                    await share.NextSliceAsync(cancellationToken);
                long now = tracker.Now;
                if (!_session.IsServed(now) || channel.IsEnding)
                    return;
                if (!remaining.IsEmpty)
                    Session.Touch(now);
                bool isOnSocketThread = step.Kind is not (RequestStepKind.LeaveSocketThread or RequestStepKind.Admit);
                step = reader.Read(remaining, isOnSocketThread, out var consumed);
                long before = remaining.Length;
                remaining = remaining.Slice(consumed);
                channel.Memory.HoldInput(remaining.Length, hasHandled: remaining.Length < before);
                bool isReceiving = step is { Kind: RequestStepKind.Receive, Length: > 0 };
                if (isReceiving && !channel.Memory.IsReceiving && ConnectionShare.NeedsSliceToReceive(step.Length))
                    await share.Yield();
                channel.Memory.SetReceiving(isReceiving);
                switch (step.Kind)
                {
                    case RequestStepKind.Receive when input.IsCompleted:
                        statistics.DroppedConnections.Count();
                        return;
                    case RequestStepKind.Receive or RequestStepKind.Continue or RequestStepKind.LeaveSocketThread
                        or RequestStepKind.ReleaseMemory:
                        break;
                    case RequestStepKind.Close:
                        return;
                    case RequestStepKind.CloseSession:
                        await CloseSessionAsync(step.Xid);
                        return;
                    default:
                        await executor.ExecuteAsync(step, cancellationToken);
                        break;
                }
            }
            pipe.AdvanceTo(remaining.Start, remaining.End);
        }
    }

    private async Task CloseSessionAsync(int xid)
    {
        _isClosingSession = true;
        var error = await _session.CloseAsync();
        // The client has attached its session to another connection, and does not use this one any more.
        if (error == ErrorCode.SessionMoved)
            return;
        var outbox = channel.Outbox;
        // An entry sends its events before it counts as applied. The response must not have a lower zxid than they.
        using (replica.Lock.EnterRead())
        {
            lock (outbox.Gate)
            {
                // The watches outlive the session for a moment, but nothing may follow the response.
                outbox.Events.End();
                updateWatches.SessionClosed();
            }
        }
        await replica.WhenSettledAsync(CancellationToken.None);
        long zxid = replica.LastZxid;
        using (outbox.BeginFrames())
            ResponseFrame.Write(outbox.Buffer, xid, zxid, error);
        channel.Count(0, 1);
    }
}
