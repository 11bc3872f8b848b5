using System.Net;

namespace Coordination.Testing;

/// <summary>Gives servers slow disks and links, with slow.c. Their options stay the same, and clients reach them without
/// delay.</summary>
internal sealed class SlowHardware(TimeSpan flushDelay, TimeSpan roundTrip, SiloNetworks? networks) : IAsyncDisposable
{
    private readonly TemporaryDirectory? _links = roundTrip > TimeSpan.Zero ? new() : null;
    // Where silos in network namespaces reach the proxies.
    private readonly IPAddress? _host = roundTrip > TimeSpan.Zero ? networks?.JoinTestToSilos() : null;
    private readonly List<TcpProxy> _proxies = [];

    /// <summary>Returns the environment of a server.</summary>
    public IReadOnlyDictionary<string, string> AddTo(IReadOnlyDictionary<string, string> environment)
    {
        if (flushDelay == TimeSpan.Zero && _links is null)
            return environment;
        var slow = new Dictionary<string, string>(environment)
        {
            ["LD_PRELOAD"] = $"{PreloadLibrary.Of("tests/Testing/slow.c")} {environment.GetValueOrDefault("LD_PRELOAD")}".TrimEnd(),
            ["SLOW_FLUSH_MICROSECONDS"] = SiloLauncher.Text((int)flushDelay.TotalMicroseconds),
        };
        if (_links is not null)
            slow["SLOW_LINKS"] = _links.Path;
        if (_host is not null)
            slow["SLOW_HOST"] = _host.ToString();
        return slow;
    }

    /// <summary>Sends the later connections of servers to an address through a proxy that delays both directions.</summary>
    public void DelayLinksTo(IPEndPoint target)
    {
        if (_links is null)
            return;
        var proxy = new TcpProxy(target, _host ?? IPAddress.Loopback) { Delay = roundTrip / 2 };
        _proxies.Add(proxy);
        File.CreateSymbolicLink(_links.Combine(SiloLauncher.Text(target.Port)), SiloLauncher.Text(proxy.EndPoint.Port));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var proxy in _proxies)
            await proxy.DisposeAsync();
        _proxies.Clear();
        _links?.Dispose();
    }
}
