using System.Text;
using Coordination.Engine.Requests;
using Coordination.Engine.Watches;
using Coordination.Grains;
using Coordination.Grains.Messages;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.Sessions;
using Coordination.Simulation.Tests.Clusters.Checking;
using Coordination.Simulation.Tests.Clusters.Connecting;
using Coordination.Storage;
using Coordination.ZooKeeperFrontend.Serving;

namespace Coordination.Simulation.Tests.Clusters.Silos;

/// <summary>The silo's end of a connection. It corresponds to the connections of the frontend, with messages instead of
/// frames.</summary>
internal sealed partial class ServedConnection(SimulatedSilo silo, Connection connection) : Watcher, ISessionConnection, IAfterApply
{
    private readonly Queue<ClientRequest> _received = new();
    private readonly List<object> _outbox = [];
    private Caller _caller = Caller.Service;
    private TrackedSession? _session;
    private TaskCompletionSource? _writesCompleted;
    private TaskCompletionSource? _arrived;
    private TimeSpan _receivedAt;
    private int _outstanding;
    private bool _hasCompletedWrites;
    private bool _hasUnknownOutcome;
    private bool _isReading;
    private bool _isInAfterApply;
    private bool _isClosingSession;
    private bool _isLost;
    private bool _isEnded;

    /// <inheritdoc/>
    public bool HasWritesInFlight => _outstanding > 0;

    public Connection Connection => connection;

    /// <summary>Handles a message from the client.</summary>
    public void Receive(object message)
    {
        if (message is ConnectMessage connect)
        {
            _ = RunAsync(connect);
            return;
        }
        _received.Enqueue((ClientRequest)message);
        _arrived?.TrySetResult();
    }

    /// <summary>Handles the end of the connection.</summary>
    public void OnDisconnected()
    {
        _isLost = true;
        _arrived?.TrySetResult();
    }

    /// <inheritdoc/>
    public override void Notify(in WatchEvent watchEvent)
    {
        if (silo.World.Mutations.LosesEvent(silo.World.Simulator.Random))
            return;
        _outbox.Add(new EventMessage(watchEvent.Type, Encoding.UTF8.GetString(watchEvent.Path), watchEvent.Zxid));
        CallAfterApply();
    }

    /// <summary>Sends the response to a write. Called in the order of the log, while the state is locked.</summary>
    public void Complete(ConnectionWrite write, in WriteOutcome outcome)
    {
        string text = outcome.IsRepeat && outcome.Error == ErrorCode.Ok
            ? silo.World.Mutations.RepeatedResponse(WriteText.Of(write.Operation, outcome.Results), silo.Replica.State, write)
            : WriteText.Of(write.Operation, outcome.Results);
        // As in the frontend, nothing follows an unknown outcome.
        _hasUnknownOutcome |= outcome.IsUnknown && outcome.Error == ErrorCode.ConnectionLoss;
        if (!_hasUnknownOutcome)
            _outbox.Add(new ResponseMessage(write.Request, outcome.Error, outcome.Zxid, text, 0, write.ReceivedAt));
        if (outcome.Error is ErrorCode.SessionMoved or ErrorCode.SessionExpired or ErrorCode.ConnectionLoss)
            _isEnded = true;
        _outstanding--;
        _hasCompletedWrites = true;
        CallAfterApply();
    }

    /// <inheritdoc/>
    public void AfterApply()
    {
        _isInAfterApply = false;
        if (ServesLostData)
        {
            _outbox.Clear();
            _isEnded = true;
            _arrived?.TrySetResult();
            return;
        }
        if (_hasCompletedWrites)
            _session!.Touch(silo.Tracker.Now);
        _hasCompletedWrites = false;
        Flush();
        if (_outstanding == 0)
            _writesCompleted?.TrySetResult();
        if (_isEnded)
            _arrived?.TrySetResult();
    }

    /// <inheritdoc/>
    public void SessionMoved() => EndSoon();

    /// <inheritdoc/>
    public void ServiceEnded() => EndSoon();

    /// <inheritdoc/>
    public void SessionClosed()
    {
        if (!_isClosingSession)
            EndSoon();
    }

    private async Task RunAsync(ConnectMessage connect)
    {
        try
        {
            _receivedAt = silo.World.Simulator.Now;
            bool isServed = silo.Serving.Mode switch
            {
                ServingMode.ReadWrite => await TryConnectAsync(connect),
                ServingMode.ReadOnly => TryConnectReadOnly(connect),
                _ => false,
            };
            if (isServed)
                await ServeAsync();
        }
        catch (Exception e) when (e is ZnodeException or TimeoutException or LogUnavailableException or LogHistoryChangedException)
        {
            silo.World.Simulator.Log($"{silo.Name}: a connection ends: {e.Message}");
        }
        catch (Exception e)
        {
            silo.World.Simulator.Fail(new SimulationFailure($"{silo.Name}: a connection fails: {e}"));
        }
        await WaitForWritesAsync();
        Flush();
        _isEnded = true;
        if (_session is not null)
        {
            if (_readOnly is not null)
                silo.ReadOnlySessions.Unbind(_readOnly, this);
            else
                silo.Tracker.Unbind(_session, this);
            using (silo.Replica.Lock.EnterRead())
                silo.Replica.State.Watches.RemoveAll(this);
        }
        connection.CloseBySilo();
        silo.Forget(this);
    }

    private async Task<bool> TryConnectAsync(ConnectMessage connect)
    {
        if (connect.LastZxid > silo.Replica.LastZxid)
            await CatchUpAsync();
        if (connect.LastZxid > silo.Replica.LastZxid)
            return false;
        if (await AttachAsync(connect) is not { } ticket)
        {
            RejectSession();
            return false;
        }
        _caller = new Caller(ticket.SessionId, ticket.AttachZxid, []);
        _session = silo.Tracker.Bind(ticket.SessionId, ticket.AttachZxid, this);
        if (_session is null)
        {
            if (!IsOpen(ticket.SessionId))
                RejectSession();
            return false;
        }
        _outbox.Add(new ConnectedMessage(ticket, _receivedAt));
        Flush();
        return true;
    }

    private async Task CatchUpAsync()
    {
        using var timeout = silo.ConnectTimeout();
        try
        {
            await silo.Tail.SyncAsync(timeout.Token);
        }
        catch (Exception e) when (e is OperationCanceledException or LogUnavailableException)
        {
            // The client tries again, on this silo or another one.
        }
    }

    private async Task<SessionTicket?> AttachAsync(ConnectMessage connect)
    {
        var opening = new SessionOpening(connect.TimeoutMilliseconds, silo.Replica.Identity);
        if (connect.SessionId != 0)
            return await silo.Sessions.AttachAsync(connect.SessionId, connect.Password, opening);
        var ticket = await silo.Sessions.OpenAsync(silo.NextSessionId(), opening);
        // The checker learns of an expiry from the session's grain. So each session gets its grain at once, instead of later from
        // SessionKeeper.
        silo.Tracker.Find(ticket.SessionId)?.DirectOpenZxid = 0;
        return ticket;
    }

    private bool IsOpen(long sessionId)
    {
        using (silo.Replica.Lock.EnterRead())
            return silo.Replica.State.Sessions.ContainsKey(sessionId);
    }

    private void RejectSession()
    {
        _outbox.Add(new ConnectedMessage(null, _receivedAt));
        Flush();
    }

    private async Task ServeAsync()
    {
        while (!_isEnded)
        {
            // Requests that arrived before the connection ended are executed.
            if (_received.Count == 0 && _isLost)
                return;
            if (_received.Count == 0)
            {
                _arrived = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                await _arrived.Task;
                continue;
            }
            if (silo.Permission.MayServe(silo.Permission.Now) == IsReadOnly || ServesLostData)
                return;
            _session!.Touch(silo.Tracker.Now);
            _receivedAt = silo.World.Simulator.Now;
            if (!IsReadOnly)
                SubmitWrites();
            if (_received.TryPeek(out var next) && !await TryRespondAsync(next))
                return;
        }
    }

    private void SubmitWrites()
    {
        var writes = new List<WriteRequest>();
        while (_received.TryPeek(out var next) && next.Kind == RequestKind.Write)
            writes.Add(WriteOf(_received.Dequeue()));
        if (writes.Count == 0)
            return;
        _outstanding += writes.Count;
        silo.Pipeline.Submit(writes.ToArray());
    }

    private ConnectionWrite WriteOf(ClientRequest request) => new(this, _caller, request, _receivedAt)
    {
        Once = silo.World.Mutations.NumberOf(request, _caller.SessionId, silo.Replica.State),
    };

    // Returns false at the end of the connection.
    private async Task<bool> TryRespondAsync(ClientRequest request)
    {
        if (silo.World.Mutations.AwaitsWrites)
            await WaitForWritesAsync();
        if (_isEnded)
            return false;
        _received.Dequeue();
        if (IsReadOnly && IsRejectedReadOnly(request.Kind))
        {
            _outbox.Add(new ResponseMessage(request, ErrorCode.NotReadOnly, silo.Replica.LastZxid, string.Empty, 0, _receivedAt));
            Flush();
            return true;
        }
        switch (request.Kind)
        {
            case RequestKind.Sync:
                await silo.Tail.SyncAsync(default);
                Respond(request);
                return true;
            case RequestKind.CloseSession:
                _isClosingSession = true;
                if (_readOnly is not null)
                    silo.ReadOnlySessions.Close(_readOnly);
                else
                    await silo.Sessions.CloseAsync(_caller.SessionId, _caller.AttachZxid);
                _outbox.Add(new ResponseMessage(request, ErrorCode.Ok, silo.Replica.LastZxid, string.Empty, 0, _receivedAt));
                return false;
            default:
                while (!IsSettled(request))
                {
                    silo.World.Checker.Counts.Unsettled++;
                    await silo.Replica.WhenSettledAsync(default);
                }
                Respond(request);
                return !_isEnded;
        }
    }

    // No other step runs between this check and the response.
    private bool IsSettled(ClientRequest request)
    {
        var state = silo.Replica.State;
        if (!state.HasPartialEntry || request.Kind == RequestKind.Ping || !silo.World.Mutations.AwaitsSettled)
            return true;
        return request.Kind != RequestKind.RenewWatches && state.IsSettled(Encoding.UTF8.GetBytes(request.Path));
    }

    private void Respond(ClientRequest request)
    {
        using (silo.Replica.Lock.EnterRead())
        {
            _isReading = true;
            var state = silo.Replica.State;
            byte[] path = Encoding.UTF8.GetBytes(request.Path);
            var node = state.Tree.Find(path);
            var error = ErrorCode.Ok;
            string text = string.Empty;
            switch (request.Kind)
            {
                case RequestKind.RenewWatches:
                    foreach (var (kind, watched) in request.Renewals)
                        state.Watches.Renew(state.Tree, this, request.RelativeZxid, kind, Encoding.UTF8.GetBytes(watched));
                    break;
                case RequestKind.Exists:
                    error = node is null ? ErrorCode.NoNode : ErrorCode.Ok;
                    text = ZnodeView.DataOf(node);
                    if (request.Watches)
                        state.Watches.Add(WatchKind.Data, path, this);
                    break;
                case RequestKind.GetData or RequestKind.GetChildren:
                    bool isData = request.Kind == RequestKind.GetData;
                    error = node is null ? ErrorCode.NoNode : ErrorCode.Ok;
                    text = isData ? ZnodeView.DataOf(node) : ZnodeView.ChildrenOf(node);
                    if (request.Watches && node is not null)
                        state.Watches.Add(isData ? WatchKind.Data : WatchKind.Children, path, this);
                    break;
            }
            _outbox.Add(new ResponseMessage(request, error, state.LastZxid, text, node?.Stat.Version ?? -1, _receivedAt));
            _isReading = false;
        }
        Flush();
    }

    private Task WaitForWritesAsync()
    {
        if (_outstanding == 0)
            return Task.CompletedTask;
        _writesCompleted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        return _writesCompleted.Task;
    }

    private void Flush()
    {
        foreach (object message in _outbox)
            connection.SendToClient(message);
        _outbox.Clear();
    }

    private void EndSoon()
    {
        _isEnded = true;
        silo.Process.ScheduleSoon(() => _arrived?.TrySetResult());
    }

    private void CallAfterApply()
    {
        if (_isReading || _isInAfterApply)
            return;
        _isInAfterApply = true;
        silo.Replica.CallAfterApply(this);
    }
}
