using System.Diagnostics;
using System.Net;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Cluster.Tests.Histories.Requests;
using Coordination.Cluster.Tests.Load;
using ProtocolViolationException = Coordination.Testing.RawProtocol.ProtocolViolationException;

namespace Coordination.Cluster.Tests.Histories.Clients;

/// <summary>A client that sends requests continuously and records everything. It reconnects to another silo when its connection is
/// lost, and keeps its session as long as it can. A failing client sometimes disconnects, moves or abandons its session on
/// purpose.</summary>
internal sealed class HistoryClient
{
    private const int MaxInFlight = 6;

    // After the database has been replaced, all silos may reject a client that has seen a later zxid. It then opens a new session.
    private static readonly TimeSpan s_rejectionTimeout = TimeSpan.FromSeconds(15);

    private readonly int _number;
    private readonly LoadOptions _options;
    private readonly ClientProgress _progress = new();
    private readonly Random _random;
    private readonly RequestSource _requests;
    private readonly IReadOnlyList<IPEndPoint> _servers;
    private readonly RunHistory _run;
    private readonly ConnectParameters _fresh;
    private ConnectParameters _parameters;
    private SessionHistory? _session;
    private WatchSet _watches = new();
    private NumberedWrites _numbered;
    private bool _supportsNumbers;
    private long _lastEventSeen;
    private volatile int _silo;
    private volatile RecordedConnection? _current;

    /// <param name="number">Determines its name, its first silo and its seed.</param>
    /// <param name="options">The options of the load.</param>
    /// <param name="run">Receives everything that the client sends and receives.</param>
    public HistoryClient(int number, LoadOptions options, RunHistory run)
    {
        (_number, _options, _run) = (number, options, run);
        _servers = options.Servers!;
        _silo = number % _servers.Count;
        _random = new Random(unchecked((options.Seed * 31) + number));
        _requests = new RequestSource($"c{number}", _random);
        _numbered = new NumberedWrites(_random);
        _parameters = _fresh = new() { SessionTimeout = options.SessionTimeout, ConnectTimeout = options.SessionTimeout / 3 };
        MachineWatch.Begin();
    }

    /// <summary>The index of the server that it is connected or connecting to.</summary>
    public int Silo => _silo;

    /// <summary>The number of lost connections and failed attempts to connect.</summary>
    public int Losses { get; private set; }

    public bool IsConnected => _current is { HasEnded: false };

    /// <summary>Whether a write that was sent after a timestamp is acknowledged.</summary>
    public bool HasWrittenSince(long timestamp) => _progress.LastWritten > _run.OfTimestamp(timestamp);

    /// <summary>Whether a silo has served a handshake, a ping or a request that was sent some time after a timestamp.</summary>
    public bool WasServedAfter(long timestamp, TimeSpan time) =>
        _progress.LastServed > _run.OfTimestamp(timestamp) + time.TotalMilliseconds;

    /// <summary>Returns the longest time without a response to a write in a window that begins at a timestamp.</summary>
    public TimeSpan MaxGapAround(long timestamp, TimeSpan window) => TimeSpan.FromMilliseconds(
        _progress.MaxGap(_run.OfTimestamp(timestamp), _run.OfTimestamp(timestamp) + window.TotalMilliseconds));

    public override string ToString() => $"c{_number} ({(IsConnected ? "connected" : "connecting")} to silo {Silo})";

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
            if (reason == DisconnectReason.Lost && !stopping.IsCancellationRequested)
                ChooseNextSilo();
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
            if (_options.HasFailingClients && _session is not null && _run.Now - since > s_rejectionTimeout.TotalMilliseconds)
                Forget(DisconnectReason.Abandoned);
            if (old is not null && old.History.Session == _session)
                See(old);
            if (_options.HasFailingClients)
                _silo = _random.Next(_servers.Count);
            var server = _servers[_silo];
            try
            {
                var connection = await RecordedConnection.OpenAsync(server, ParametersToReport(), _run, _session, _progress);
                _session = connection.History.Session;
                _parameters = _parameters with { SessionId = _session.Id, Password = connection.Password };
                return _current = connection;
            }
            catch (SessionExpiredException)
            {
                _session!.ExpirationReportedAt = _run.Now;
                if (!_options.HasFailingClients)
                    FailAsExpired();
                Forget(DisconnectReason.Expired);
            }
            catch (Exception e) when (e is ConnectionLostException or TimeoutException)
            {
                ChooseNextSilo();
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
                return await DisconnectAsync(connection, _options.HasFailingClients ? _random.Next(2) : 0);
            }
            inFlight.Enqueue(SendNextAsync(connection));
            if (_random.Next(20) == 0)
                _numbered.SendOneAgain(connection);
            if (inFlight.Count >= maxInFlight)
                Learn(await inFlight.Dequeue());
            if (_options.IsPaced && _random.Next(2) == 0)
                await Task.Delay(_random.Next(30), CancellationToken.None);
            if (_options.HasFailingClients && _random.Next(400) == 0)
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

    private async Task<Operation> SendNextAsync(RecordedConnection connection)
    {
        var request = _requests.Next();
        var operation = await (request is WriteRequest write && _random.Next(3) > 0 && _supportsNumbers
            ? _numbered.SendAsync(connection, write)
            : connection.SendAsync(request));
        if (operation.IsWrite)
            _progress.Completed(operation);
        return operation;
    }

    // The clients of one silo move to different ones.
    private void ChooseNextSilo()
    {
        Losses++;
        _silo = (_silo + ((_number / _servers.Count % 2 == 0) ? 1 : _servers.Count - 1)) % _servers.Count;
    }

    private void FailAsExpired()
    {
        var silence = TimeSpan.FromMilliseconds(_run.Now - _progress.LastServed);
        Timing.ThrowIfStalled(_session!.Timeout, Stopwatch.GetTimestamp() - (long)(silence.TotalSeconds * Stopwatch.Frequency));
        Assert.Fail($"the session 0x{_session.Id:x} of {this} has expired, {silence.TotalSeconds:0.0} s after it was last served");
    }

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

    private ConnectParameters ParametersToReport() => _options.ReportsEvents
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
