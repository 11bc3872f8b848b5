using System.Net;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Cluster.Tests.Histories.Requests;
using ProtocolViolationException = Coordination.Testing.RawProtocol.ProtocolViolationException;

namespace Coordination.Cluster.Tests.Histories.Clients;

/// <summary>A client that reads continuously from a single silo, even if the silo does not respond. It detects a silo that serves
/// stale data.</summary>
/// <remarks>It sends no writes, because reads would wait for them. It has the maximum session timeout: with a shorter one it would
/// disconnect during a long pause of the silo, and miss the responses after it.</remarks>
internal sealed class ReadingClient(IPEndPoint server, int seed, RunHistory run, TimeSpan sessionTimeout)
{
    private const int MaxInFlight = 400;

    private static readonly TimeSpan s_readInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan s_retryDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_connectTimeout = TimeSpan.FromSeconds(3);

    private readonly Random _random = new(seed);
    private readonly ConnectParameters _fresh = new() { SessionTimeout = sessionTimeout, ConnectTimeout = s_connectTimeout };
    private SessionHistory? _session;

    /// <summary>Reads until cancellation, and then closes the session if possible.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        var parameters = _fresh;
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                await using var connection = await RecordedConnection.OpenAsync(server, parameters, run, _session);
                _session = connection.History.Session;
                await ReadAsync(connection, stopping);
                if (stopping.IsCancellationRequested && (await connection.SendAsync(new CloseRequest())).Response is not null)
                {
                    _session = null;
                    return;
                }
                connection.Cut();
                parameters = parameters with
                {
                    SessionId = _session.Id,
                    Password = connection.Password,
                    LastZxidSeen = Math.Max(parameters.LastZxidSeen, connection.LastZxidSeen),
                    LastXid = connection.LastXid,
                };
            }
            catch (SessionExpiredException)
            {
                _session!.ExpirationReportedAt = run.Now;
                _session = null;
                parameters = _fresh;
            }
            catch (Exception e) when (e is ConnectionLostException or TimeoutException)
            {
                await Task.Delay(s_retryDelay, CancellationToken.None);
            }
            catch (ProtocolViolationException violation)
            {
                run.AddProtocolViolation($"while connecting to {server}: {violation.Message}");
                await Task.Delay(s_retryDelay, CancellationToken.None);
            }
        }
        if (_session is not null)
            _session.IsAbandoned = true;
    }

    private async Task ReadAsync(RecordedConnection connection, CancellationToken stopping)
    {
        var inFlight = new Queue<Task<Operation>>();
        while (!connection.HasEnded && !stopping.IsCancellationRequested)
        {
            // These znodes always exist. For a missing one, a silo asks others before it responds.
            inFlight.Enqueue(connection.SendAsync(new ReadRequest(ReadKind.Data, RequestSource.AnyRegister(_random))));
            while (inFlight.TryPeek(out var oldest) && (oldest.IsCompleted || inFlight.Count > MaxInFlight))
                await inFlight.Dequeue();
            await Task.Delay(s_readInterval, CancellationToken.None);
        }
    }
}
