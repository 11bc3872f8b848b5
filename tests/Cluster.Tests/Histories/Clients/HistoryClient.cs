using System.Net;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Cluster.Tests.Histories.Requests;
using ProtocolViolationException = Coordination.Testing.RawProtocol.ProtocolViolationException;

namespace Coordination.Cluster.Tests.Histories.Clients;

/// <summary>A client that sends requests continuously and records everything. It reconnects to another silo when its connection is
/// lost, keeps its session as long as it can, and sometimes disconnects, moves or abandons its session on purpose.</summary>
internal sealed class HistoryClient
{
    private const int MaxInFlight = 6;

    private static readonly TimeSpan s_connectTimeout = TimeSpan.FromSeconds(3);
    // After the database has been replaced, all silos may reject a client that has seen a later zxid. It then opens a new session.
    private static readonly TimeSpan s_rejectionTimeout = TimeSpan.FromSeconds(15);

    private readonly Random _random;
    private readonly RequestSource _requests;
    private readonly IReadOnlyList<IPEndPoint> _servers;
    private readonly RunHistory _run;
    private readonly ConnectParameters _fresh;
    private readonly bool _reportsEvents;
    private ConnectParameters _parameters;
    private SessionHistory? _session;
    private WatchSet _watches = new();
    private NumberedWrites _numbered;
    private bool _supportsNumbers;
    private long _lastEventSeen;

    /// <param name="name">The beginning of the data that it writes.</param>
    /// <param name="seed">The seed of its random choices.</param>
    /// <param name="servers">The servers.</param>
    /// <param name="run">Receives everything that the client sends and receives.</param>
    /// <param name="sessionTimeout">The requested session timeout.</param>
    /// <param name="reportsEvents">Whether the last zxid that it reports when it reconnects can be that of an event, as with
    /// ZooKeeper's C client. The Java client and kazoo report only zxids of responses.</param>
    public HistoryClient(
        string name, int seed, IReadOnlyList<IPEndPoint> servers, RunHistory run, TimeSpan sessionTimeout, bool reportsEvents)
    {
        _reportsEvents = reportsEvents;
        _random = new Random(seed);
        _requests = new RequestSource(name, _random);
        _numbered = new NumberedWrites(_random);
        _servers = servers;
        _run = run;
        _fresh = new ConnectParameters { SessionTimeout = sessionTimeout, ConnectTimeout = s_connectTimeout };
        _parameters = _fresh;
    }

    /// <summary>Sends requests until cancellation, and then closes or abandons the session.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        RecordedConnection? connection = null;
        while (!stopping.IsCancellationRequested && (connection ??= await ConnectAsync(stopping)) is { } current)
        {
            var reason = await WorkAsync(current, stopping);
            // The old connection stays open, so that the server has to fence its requests in flight.
            connection = reason == DisconnectReason.Moving ? await ConnectAsync(stopping, current) : null;
            await current.DisposeAsync();
            Remember(current);
            if (reason is DisconnectReason.Closed or DisconnectReason.Abandoned)
                Forget(reason);
        }
        if (connection is not null)
            await connection.DisposeAsync();
        if (_session is not null)
            _session.IsAbandoned = true;
    }

    /// <summary>Retries a create until the znode exists.</summary>
    public async Task EnsureAsync(CreateRequest request, CancellationToken cancellationToken)
    {
        while (true)
        {
            await using var connection = await ConnectAsync(cancellationToken)
                ?? throw new OperationCanceledException(cancellationToken);
            var done = await connection.SendAsync(request);
            if (done.Response is { Outcome: ErrorCode.Ok or ErrorCode.NodeExists })
            {
                await connection.SendAsync(new CloseRequest());
                Forget(DisconnectReason.Closed);
                return;
            }
            Remember(connection);
        }
    }

    // Returns null after cancellation. Until the session has moved, its old connection still receives responses.
    private async Task<RecordedConnection?> ConnectAsync(CancellationToken stopping, RecordedConnection? old = null)
    {
        double since = _run.Now;
        while (!stopping.IsCancellationRequested)
        {
            if (_session is not null && _run.Now - since > s_rejectionTimeout.TotalMilliseconds)
                Forget(DisconnectReason.Abandoned);
            if (old is not null && old.History.Session == _session)
                See(old);
            var server = _servers[_random.Next(_servers.Count)];
            try
            {
                var connection = await RecordedConnection.OpenAsync(server, ParametersToReport(), _run, _session);
                _session = connection.History.Session;
                _parameters = _parameters with { SessionId = _session.Id, Password = connection.Password };
                return connection;
            }
            catch (SessionExpiredException)
            {
                _session!.ExpirationReportedAt = _run.Now;
                Forget(DisconnectReason.Expired);
            }
            catch (Exception e) when (e is ConnectionLostException or TimeoutException)
            {
                await Task.Delay(_random.Next(20, 150), CancellationToken.None);
            }
            catch (ProtocolViolationException violation)
            {
                _run.AddProtocolViolation($"while connecting to {server}: {violation.Message}");
                await Task.Delay(_random.Next(20, 150), CancellationToken.None);
            }
        }
        return null;
    }

    private async Task<DisconnectReason> WorkAsync(RecordedConnection connection, CancellationToken stopping)
    {
        // Not from the last event: others with the same zxid may be missing.
        if (!_watches.IsEmpty)
            _ = connection.SendAsync(new SetWatchesRequest(_parameters.LastZxidSeen, _watches.Copy()));
        _supportsNumbers = true;
        _numbered.SendAgain(connection);
        var inFlight = new Queue<Task<Operation>>();
        int maxInFlight = _random.Next(1, MaxInFlight + 1);
        while (!connection.HasEnded)
        {
            if (stopping.IsCancellationRequested)
            {
                await Task.WhenAll(inFlight);
                return await DisconnectAsync(connection, _random.Next(2) == 0 ? 0 : 1);
            }
            inFlight.Enqueue(SendNextAsync(connection));
            if (_random.Next(20) == 0)
                _numbered.SendOneAgain(connection);
            if (inFlight.Count >= maxInFlight)
                Learn(await inFlight.Dequeue());
            // Leaves CPU time to the silos.
            if (_random.Next(2) == 0)
                await Task.Delay(_random.Next(30), CancellationToken.None);
            if (_random.Next(400) == 0)
                return await DisconnectAsync(connection, _random.Next(12));
        }
        return DisconnectReason.Lost;
    }

    // A cluster with silos of an older version does not support numbers yet. The client tries again with its next connection.
    private void Learn(Operation operation)
    {
        if (operation is { Number: not null, Response.Outcome: ErrorCode.Unimplemented })
            _supportsNumbers = false;
        _requests.Learn(operation);
    }

    private Task<Operation> SendNextAsync(RecordedConnection connection) =>
        _requests.Next() is var request && request is WriteRequest write && _random.Next(3) > 0 && _supportsNumbers
            ? _numbered.SendAsync(connection, write)
            : connection.SendAsync(request);

    private async Task<DisconnectReason> DisconnectAsync(RecordedConnection connection, int way)
    {
        switch (way)
        {
            case 0:
                var closed = await connection.SendAsync(new CloseRequest());
                return closed.Response is null ? DisconnectReason.Lost : DisconnectReason.Closed;
            case 1:
                connection.Cut();
                return DisconnectReason.Abandoned;
            case 2:
                await StaySilentAsync(connection);
                return DisconnectReason.Lost;
            case 3 or 4 or 5:
                PrepareToMove(connection);
                return DisconnectReason.Moving;
            default:
                connection.Cut();
                return DisconnectReason.Lost;
        }
    }

    // Longer than the session timeout and its tolerance, so the session has to expire.
    private async Task StaySilentAsync(RecordedConnection connection)
    {
        connection.StopPinging();
        await Task.Delay(connection.History.Session.Timeout * 1.5, CancellationToken.None);
    }

    private void PrepareToMove(RecordedConnection connection)
    {
        for (int i = 0; i < MaxInFlight; i++)
            _ = SendNextAsync(connection);
    }

    private void Remember(RecordedConnection connection)
    {
        // The client may have opened another session, because the one that it was moving had expired.
        if (connection.History.Session != _session)
            return;
        _watches = connection.History.WatchesLeft(_watches);
        See(connection);
    }

    private void See(RecordedConnection connection)
    {
        _lastEventSeen = Math.Max(_lastEventSeen, connection.LastEventZxid);
        _parameters = _parameters with
        {
            LastZxidSeen = Math.Max(_parameters.LastZxidSeen, connection.LastResponseZxid),
            LastXid = connection.LastXid,
        };
    }

    private ConnectParameters ParametersToReport() => _reportsEvents
        ? _parameters with { LastZxidSeen = Math.Max(_parameters.LastZxidSeen, _lastEventSeen) }
        : _parameters;

    private void Forget(DisconnectReason reason)
    {
        if (reason == DisconnectReason.Abandoned)
            _session!.IsAbandoned = true;
        _session = null;
        _parameters = _fresh;
        _lastEventSeen = 0;
        _watches = new WatchSet();
        _numbered = new NumberedWrites(_random);
    }
}
