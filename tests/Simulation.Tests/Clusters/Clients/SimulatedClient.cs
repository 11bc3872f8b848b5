using Coordination.Protocol;
using Coordination.Simulation.Tests.Clusters.Connecting;
using Coordination.Simulation.Tests.Clusters.Scheduling;

namespace Coordination.Simulation.Tests.Clusters.Clients;

/// <summary>A client that keeps a session, moves between silos and sends random requests.</summary>
internal sealed class SimulatedClient
{
    private const double ResendProbability = 0.05;

    private readonly World _world;
    private readonly Simulator _simulator;
    private readonly Workload _workload;
    private readonly Queue<ClientRequest> _inFlight = new();
    private readonly ClientWatches _watches;
    private readonly int _timeoutMilliseconds;
    private readonly bool _canBeReadOnly;
    private byte[] _password = [];
    private Connection? _connection;
    private TimeSpan _lastReceived;
    private int _lastCxid;
    private NumberedWrites _numbered;
    private bool _supportsNumbers;
    private bool _isConnected;
    private bool _isClosing;
    private bool _isLocal;

    public SimulatedClient(World world, string name)
    {
        _world = world;
        _simulator = world.Simulator;
        Process = new SimulatedProcess(_simulator, name, TimeSpan.Zero);
        _watches = new ClientWatches(_simulator, world.Checker.History, name);
        _workload = new Workload(_simulator.Random, world.Shape.LongShare);
        _numbered = new NumberedWrites(_simulator.Random);
        _canBeReadOnly = _simulator.Happens(world.Shape.ReadOnlyShare);
        _timeoutMilliseconds = (int)_simulator.Between(world.Shape.MinTimeout, world.Shape.MaxTimeout).TotalMilliseconds;
    }

    public SimulatedProcess Process { get; }

    /// <summary>Whether the session is read-only.</summary>
    public bool IsReadOnly { get; private set; }

    public string Name => Process.Name;

    /// <summary>0 if there is no session.</summary>
    public long SessionId { get; private set; }

    /// <summary>The zxid of the last attachment.</summary>
    public long AttachZxid { get; private set; }

    /// <summary>The last zxid that the client has seen.</summary>
    public long LastZxid { get; private set; }

    /// <summary>When the last acknowledged write was sent.</summary>
    public TimeSpan LastWrite { get; private set; }

    public void Start()
    {
        Process.ScheduleSoon(Connect);
        Process.ScheduleSoon(Think);
        Process.ScheduleSoon(Ping);
    }

    /// <summary>Handles a message from the silo.</summary>
    public void Receive(Connection connection, object message)
    {
        if (connection != _connection)
            return;
        _lastReceived = _simulator.Now;
        switch (message)
        {
            case ConnectedMessage connected:
                Handle(connected);
                break;
            case EventMessage watchEvent:
                Handle(watchEvent);
                break;
            case ResponseMessage response:
                Handle(response);
                break;
        }
    }

    /// <summary>Handles the end of the connection.</summary>
    public void OnDisconnected(Connection connection)
    {
        if (connection != _connection)
            return;
        _connection = null;
        _isConnected = false;
        _inFlight.Clear();
        Process.Schedule(_simulator.Between(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(100)), Connect);
    }

    public void Break() => _connection?.Break();

    /// <summary>Ends the client's process for good.</summary>
    /// <param name="isNotified">Whether the machine survives and closes the connection.</param>
    public void Crash(bool isNotified)
    {
        _simulator.Log($"{Name}: dies with session {SessionId:x}");
        if (isNotified)
            _connection?.CloseByClient();
        Process.Kill();
    }

    private void Connect()
    {
        if (_connection is not null)
            return;
        _lastReceived = _simulator.Now;
        if (_world.PickSilo() is not { } silo)
        {
            Process.Schedule(TimeSpan.FromMilliseconds(50), Connect);
            return;
        }
        _connection = new Connection(_world, this, silo);
        _connection.Open();
        _connection.SendToSilo(new ConnectMessage(SessionId, _password, _timeoutMilliseconds, LastZxid, _canBeReadOnly));
    }

    private void Handle(ConnectedMessage connected)
    {
        if (connected.Ticket is not { } ticket)
        {
            _simulator.Log($"{Name}: session {SessionId:x} has expired");
            // A local session is not in the log. It can end together with its silo.
            if (!_isLocal)
                _world.Checker.ExpirationReported(this);
            ForgetSession();
            Disconnect();
            return;
        }
        _simulator.Log($"{Name}: session {ticket.SessionId:x} attached by {ticket.AttachZxid:x} to {_connection!.Silo.Name}");
        if (SessionId != 0)
            _world.Checker.Counts.Reconnects++;
        SessionId = ticket.SessionId;
        AttachZxid = ticket.AttachZxid;
        _password = ticket.Password;
        _isConnected = true;
        _isClosing = false;
        IsReadOnly = connected.IsReadOnly;
        _isLocal = connected.IsLocal;
        if (IsReadOnly)
            _world.Checker.Counts.ReadOnlySessions++;
        else
            _world.Checker.Attached(this, ticket, connected.ReceivedAt);
        if (_watches.Count > 0)
        {
            Send(new ClientRequest
            {
                Cxid = 0,
                Kind = RequestKind.RenewWatches,
                RelativeZxid = LastZxid,
                Renewals = _watches.Renewals(),
            });
        }
        if (!_supportsNumbers)
            Send(new ClientRequest { Cxid = 0, Kind = RequestKind.GetData, Path = ExtensionList.Path });
        foreach (var request in _numbered.ToSendAgain())
            Send(request);
        foreach (var request in _workload.Beginning())
            Send(request);
    }

    private void Handle(EventMessage watchEvent)
    {
        _world.Checker.Counts.Events++;
        _watches.Fired(watchEvent);
    }

    private void Handle(ResponseMessage response)
    {
        if (!_inFlight.TryDequeue(out var request) || request != response.Request)
        {
            _simulator.Fail(new SimulationFailure($"{Name} waits for the answer to {request}, and gets {response}"));
            return;
        }
        _world.Checker.ResponseReceived(this, request, response);
        if (request.Once.IsGiven)
            _numbered.HandleResponse(request, response.Error);
        // An extension in the list is supported by all silos, and remains so.
        _supportsNumbers |= request.Path == ExtensionList.Path
            && response.Text.Contains($"{Extension.Once.Name} ", StringComparison.Ordinal);
        if (response.Error is ErrorCode.SystemError or ErrorCode.SessionMoved or ErrorCode.SessionExpired or ErrorCode.NotReadOnly)
            return;
        if (request.Kind == RequestKind.RenewWatches)
            _watches.Renewed(request, response.Zxid);
        _watches.ShownAsOf(response.Zxid, $"{request.Kind} {request.Path}");
        if (request.Watches && (response.Error == ErrorCode.Ok || request.Kind == RequestKind.Exists))
        {
            _watches.Set(
                request.Kind == RequestKind.GetChildren, request.Path, response.Error == ErrorCode.Ok, response.Zxid);
        }
        LastZxid = Math.Max(LastZxid, response.Zxid);
        _workload.Learn(request, response);
        if (request.Kind == RequestKind.Write && response.Error == ErrorCode.Ok)
            LastWrite = request.SentAt;
        if (request.Kind == RequestKind.CloseSession)
        {
            ForgetSession();
            Disconnect();
        }
    }

    private void Think()
    {
        Process.Schedule(_simulator.Between(TimeSpan.Zero, 2 * _world.Shape.ThinkTime), Think);
        if (!_isConnected || _isClosing || _inFlight.Count >= _world.Shape.MaxInFlight || IsQuiet())
            return;
        int requests = _simulator.Random.Next(1, 4);
        while (requests-- > 0 && !_isClosing)
            Send(NextRequest());
        if (!_isClosing && _simulator.Happens(ResendProbability) && _numbered.OneToSendAgain() is { } again)
            Send(again);
    }

    private bool IsQuiet()
    {
        var shape = _world.Shape;
        var recovered = shape.FaultTime + shape.RecoveryTime / 2;
        return shape.IsRecoveryQuiet && _simulator.Now > shape.FaultTime + TimeSpan.FromSeconds(1)
            && (_simulator.Now <= recovered || LastWrite > recovered);
    }

    // A read-only silo rejects the close of a session in the log.
    private ClientRequest NextRequest()
    {
        var next = _workload.Next();
        return IsReadOnly && !_isLocal && next.Kind == RequestKind.CloseSession
            ? new ClientRequest { Cxid = 0, Kind = RequestKind.Ping }
            : NumberSome(next);
    }

    private ClientRequest NumberSome(ClientRequest request) =>
        request.Kind == RequestKind.Write && _supportsNumbers && _simulator.Happens(_world.Shape.NumberedShare)
            ? _numbered.Number(request)
            : request;

    private void Ping()
    {
        var timeout = TimeSpan.FromMilliseconds(_timeoutMilliseconds);
        Process.Schedule(timeout / 6, Ping);
        if (_connection is null)
            return;
        if (_simulator.Now - _lastReceived > timeout * 2 / 3)
        {
            Disconnect();
            return;
        }
        if (_isConnected && !_isClosing)
            Send(new ClientRequest { Cxid = 0, Kind = RequestKind.Ping });
    }

    private void Send(ClientRequest request)
    {
        request = request with
        {
            Cxid = ++_lastCxid,
            Floor = _world.Checker.Floor,
            SentAt = _simulator.Now,
        };
        if (request.Kind == RequestKind.CloseSession)
        {
            _isClosing = true;
            if (!_isLocal)
                _world.Checker.History.Sessions[SessionId].MayBeClosed = true;
        }
        _world.Checker.RequestSent(this, request);
        _inFlight.Enqueue(request);
        _connection!.SendToSilo(request);
    }

    private void Disconnect()
    {
        if (_connection is not { } connection)
            return;
        connection.CloseByClient();
        OnDisconnected(connection);
    }

    private void ForgetSession()
    {
        SessionId = 0;
        LastZxid = 0;
        _password = [];
        _lastCxid = 0;
        _watches.Clear();
        _numbered = new NumberedWrites(_simulator.Random);
        _isLocal = false;
    }
}
