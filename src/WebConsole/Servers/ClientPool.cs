using System.Net;
using Coordination.WebConsole.Access;

namespace Coordination.WebConsole.Servers;

/// <summary>Keeps a client for each user and address while it is in use, since opening a session is a write.</summary>
internal sealed class ClientPool : IAsyncDisposable
{
    private const int MaxClients = 256;

    private static readonly TimeSpan _maxIdleTime = TimeSpan.FromSeconds(30);

    private readonly Dictionary<(string? User, string? Password, IPAddress Address, bool IsOperator), PooledClient> _clients = [];
    private readonly IConsoleServer _server;
    private readonly Timer _timer;
    private bool _isDisposed;

    public ClientPool(IConsoleServer server)
    {
        _server = server;
        _timer = new Timer(_ => CloseIdle(_maxIdleTime), null, _maxIdleTime, _maxIdleTime);
    }

    /// <exception cref="ConsoleException">Too many users have requests in progress.</exception>
    public ClientLease Lease(Visitor visitor)
    {
        // A client with a former password retries its login without end, so a new password needs another client.
        var key = (visitor.User?.ToString(), visitor.User?.Password, visitor.Remote.Address, visitor.IsOperator);
        lock (_clients)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (_clients.TryGetValue(key, out var stopped) && stopped.Client.State == SessionState.AuthenticationFailed)
                Close(key);
            if (!_clients.TryGetValue(key, out var pooled))
            {
                if (_clients.Count == MaxClients)
                    CloseIdle(TimeSpan.Zero);
                if (_clients.Count == MaxClients)
                    throw new ConsoleException(
                        StatusCodes.Status503ServiceUnavailable, $"{MaxClients} users are active. Try again later.");
                _clients[key] = pooled = new PooledClient(new CoordinationClient(_server.ClientOptionsFor(visitor) with
                {
                    AllowReadOnly = true,
                    RequestTimeout = TimeSpan.FromSeconds(10),
                    CloseTimeout = TimeSpan.FromSeconds(2),
                    LongestRequest = _server.MaxRequestLength,
                }));
            }
            pooled.Leases++;
            return new ClientLease(pooled.Client, () => Release(pooled));
        }
    }

    /// <summary>Whether a session is that of one of the clients.</summary>
    public bool Owns(long session)
    {
        lock (_clients)
            return _clients.Values.Any(pooled => pooled.Client.Session?.Id == session);
    }

    public async ValueTask DisposeAsync()
    {
        await _timer.DisposeAsync();
        Task[] closing;
        lock (_clients)
        {
            _isDisposed = true;
            closing = [.. _clients.Keys.ToList().Select(Close)];
        }
        await Task.WhenAll(closing);
    }

    private void Release(PooledClient pooled)
    {
        lock (_clients)
        {
            pooled.Leases--;
            pooled.LastUse = Environment.TickCount64;
        }
    }

    private void CloseIdle(TimeSpan idleTime)
    {
        long usedBefore = Environment.TickCount64 - (long)idleTime.TotalMilliseconds;
        lock (_clients)
        {
            foreach (var (key, _) in _clients.Where(pair => pair.Value.Leases == 0 && pair.Value.LastUse <= usedBefore).ToList())
                Close(key);
        }
    }

    private Task Close((string?, string?, IPAddress, bool) key)
    {
        _clients.Remove(key, out var pooled);
        return Task.Run(async () => await pooled!.Client.DisposeAsync());
    }

    private sealed class PooledClient(CoordinationClient client)
    {
        public CoordinationClient Client => client;

        public int Leases { get; set; }

        public long LastUse { get; set; }
    }
}

/// <summary>Keeps a client of the pool open.</summary>
internal sealed class ClientLease(CoordinationClient client, Action release) : IDisposable
{
    public CoordinationClient Client => client;

    public void Dispose() => release();
}
