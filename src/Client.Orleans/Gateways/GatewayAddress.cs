using System.Net;
using System.Net.Sockets;

namespace Coordination.Client.Gateways;

/// <summary>A configured or advertised address, and the end points behind it that accept connections.</summary>
/// <remarks>Orleans makes calls wait while it dials, so it only receives end points that were reached.</remarks>
internal sealed class GatewayAddress(EndPoint address)
{
    private const int MaxEndPoints = 32;

    private static readonly TimeSpan s_connectTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_resolveTimeout = TimeSpan.FromSeconds(15);

    private volatile IPEndPoint[] _resolved = address is IPEndPoint known ? [known] : [];
    private volatile IPEndPoint[] _reachable = [];
    private volatile string? _problem;
    private volatile bool _isDoubted;
    private Task _checking = Task.CompletedTask;
    private long? _checkedAt;

    public IPEndPoint[] Resolved => _resolved;

    public IPEndPoint[] Reachable => _isDoubted ? [] : _reachable;

    /// <summary>Why the last check has reached no end point.</summary>
    public string? Problem => _problem;

    /// <summary>Receives the host and the reason when a name stops resolving.</summary>
    public Action<string, string>? OnUnresolved { get; init; }

    public static EndPoint EndPointOf(string host, int port) =>
        IPAddress.TryParse(host, out var ip) ? new IPEndPoint(ip, port) : new DnsEndPoint(host, port);

    /// <summary>Resolves the name again and tries new end points, at most once in a period. Callers must not overlap.</summary>
    public Task CheckAsync(TimeSpan period, CancellationToken cancellationToken)
    {
        if (_checking.IsCompleted && !(Environment.TickCount64 - _checkedAt < period.TotalMilliseconds))
        {
            _checkedAt = Environment.TickCount64;
            _checking = Task.Run(() => CheckNowAsync(cancellationToken), CancellationToken.None);
        }
        return _checking;
    }

    /// <summary>Makes the next check try all end points again, if one of them has lost its connection.</summary>
    public void Doubt(IPEndPoint closed)
    {
        if (_reachable.Contains(closed))
            _isDoubted = true;
    }

    public override string ToString() => address is DnsEndPoint name ? $"{name.Host}:{name.Port}" : $"{address}";

    private static async Task<string?> TryConnectAsync(IPEndPoint endPoint, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(s_connectTimeout);
        try
        {
            using var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(endPoint, timeout.Token).ConfigureAwait(false);
            return null;
        }
        catch (Exception failure) when (failure is SocketException or OperationCanceledException)
        {
            return $"cannot connect ({(failure is SocketException ? failure.Message : "timeout")}); "
                + "check that the silo runs, and its --gateway-address and --gateway-port";
        }
    }

    private async Task CheckNowAsync(CancellationToken cancellationToken)
    {
        string? unresolved =
            address is DnsEndPoint name ? await TryResolveAsync(name, cancellationToken).ConfigureAwait(false) : null;
        _reachable = [.. Reachable.Intersect(_resolved)];
        _isDoubted = false;
        IPEndPoint[] tried = [.. _resolved.Except(_reachable)];
        string?[] problems = await Task.WhenAll(tried.Select(one => TryConnectAsync(one, cancellationToken))).ConfigureAwait(false);
        _reachable = [.. _reachable, .. tried.Where((_, index) => problems[index] is null)];
        _problem = unresolved ?? (_reachable.Length > 0 ? null : problems.FirstOrDefault());
    }

    // After a failure, the last end points stay in use.
    private async Task<string?> TryResolveAsync(DnsEndPoint name, CancellationToken cancellationToken)
    {
        try
        {
            var found = await Dns.GetHostAddressesAsync(name.Host, name.AddressFamily, cancellationToken)
                .WaitAsync(s_resolveTimeout, cancellationToken).ConfigureAwait(false);
            _resolved = [.. found.Distinct().Take(MaxEndPoints).Select(one => new IPEndPoint(one, name.Port))];
            return null;
        }
        catch (Exception failure)
            when (failure is SocketException or ArgumentException or TimeoutException or OperationCanceledException)
        {
            string problem = $"cannot resolve the name ({failure.Message})";
            if (problem != _problem && !cancellationToken.IsCancellationRequested)
                OnUnresolved?.Invoke(name.Host, failure.Message);
            return problem;
        }
    }
}
