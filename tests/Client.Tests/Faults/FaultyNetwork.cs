using System.Collections.Concurrent;

namespace Coordination.Client.Tests.Faults;

/// <summary>Contenders that are connected to servers through unreliable proxies.</summary>
internal sealed class FaultyNetwork : IAsyncDisposable
{
    private const int MaxFaultFactor = 4;
    private const int RecoveryFactor = 4;

    private readonly IReadOnlyList<SiloProcess> _servers;
    private readonly IReadOnlyList<ContenderProcess> _contenders;
    private readonly IReadOnlyList<TcpProxy[]> _proxies;
    private readonly ConcurrentDictionary<string, int> _faults = new();
    private readonly TimeSpan _sessionTimeout;
    private Func<bool> _isEnough = static () => true;
    private int _left;
    private int _leftAtMost;

    public FaultyNetwork(
        IReadOnlyList<SiloProcess> servers, int contenders, TimeSpan sessionTimeout, IReadOnlyDictionary<string, FencedStore> stores)
    {
        _servers = servers;
        _sessionTimeout = sessionTimeout;
        _proxies = [.. Enumerable.Range(0, contenders).Select(_ => servers.Select(server => new TcpProxy(server.ClientEndPoint)).ToArray())];
        _contenders =
        [
            .. _proxies.Select((proxies, i) => ContenderProcess.Start(
                i, string.Join(',', proxies.Select(static proxy => $"{proxy.EndPoint}")), sessionTimeout, stores)),
        ];
    }

    /// <summary>The number of injected faults by kind.</summary>
    public IReadOnlyDictionary<string, int> Faults => _faults;

    /// <summary>The number of sessions that have ended.</summary>
    public int Expirations => _contenders.Sum(static contender => contender.Expirations);

    /// <summary>Injects faults, and then restores all connections.</summary>
    /// <param name="faults">The minimum number of faults.</param>
    /// <param name="serverKilledEvery">The interval between faults of a server, which is killed or suspended.</param>
    /// <param name="isEnough">Whether the test can end. It injects at most four times the minimum number of faults.</param>
    public async Task InjectFaultsAsync(int faults, TimeSpan serverKilledEvery, Func<bool> isEnough)
    {
        // Without a first session, a contender has nothing to lose.
        await Wait.UntilAsync(() => _contenders.All(static contender => contender.Session is not null));
        _left = faults;
        _leftAtMost = MaxFaultFactor * faults;
        _isEnough = isEnough;
        using var over = new CancellationTokenSource();
        var killing = KillServersAsync(serverKilledEvery, over.Token);
        await Task.WhenAll(_contenders.Select((_, i) => InjectFaultAsync(i)));
        await over.CancelAsync();
        await killing;
    }

    /// <summary>Stops all contenders.</summary>
    public Task StopAsync(TimeSpan within) => Task.WhenAll(_contenders.Select(contender => contender.StopAsync(within)));

    public async ValueTask DisposeAsync()
    {
        foreach (var contender in _contenders)
            await contender.DisposeAsync();
        foreach (var proxy in _proxies.SelectMany(static proxies => proxies))
            await proxy.DisposeAsync();
    }

    private TimeSpan Short => _sessionTimeout * (Random.Shared.NextDouble() / 2);

    private TimeSpan Long => _sessionTimeout * (1.2 + Random.Shared.NextDouble());

    private async Task InjectFaultAsync(int number)
    {
        var proxies = _proxies[number];
        // On a busy machine, contenders need longer pauses between faults to become holders.
        while (Interlocked.Decrement(ref _leftAtMost) >= 0 && (Interlocked.Decrement(ref _left) >= 0 || !_isEnough()))
        {
            string fault = await InjectFaultAsync(_contenders[number], proxies);
            _faults.AddOrUpdate(fault, 1, static (_, count) => count + 1);
            foreach (var proxy in proxies)
                proxy.Restore();
            await Task.Delay(_left >= 0 ? Short / 2 : RecoveryFactor * _sessionTimeout);
        }
    }

    private async Task<string> InjectFaultAsync(ContenderProcess contender, TcpProxy[] proxies)
    {
        switch (Random.Shared.Next(10))
        {
            case 0:
                Array.ForEach(proxies, static proxy => proxy.Silence());
                await Task.Delay(Short);
                return "the network stalls";
            case 1:
                Array.ForEach(proxies, static proxy => proxy.Silence());
                await Task.Delay(Long);
                return "the network stalls for longer than the session timeout";
            case 2 or 3:
                Array.ForEach(proxies, static proxy => proxy.SilenceAnswers());
                await Task.Delay(Short);
                Array.ForEach(proxies, static proxy => proxy.Cut());
                return "responses are lost";
            case 4:
                Array.ForEach(proxies, static proxy => proxy.Refuse());
                await Task.Delay(Short + Short);
                return "connections are refused";
            case 5:
                contender.Freeze();
                await Task.Delay(Short);
                contender.Thaw();
                return "the client is suspended";
            case 6:
                contender.Freeze();
                await Task.Delay(Long);
                contender.Thaw();
                return "the client is suspended for longer than the session timeout";
            case 7:
                return await EndSessionAsync(contender, proxies) ? "the server ends the session" : "connections are refused";
            default:
                Array.ForEach(proxies, static proxy => proxy.Cut());
                return "connections are cut";
        }
    }

    private async Task<bool> EndSessionAsync(ContenderProcess contender, TcpProxy[] proxies)
    {
        // The contender must not reconnect first.
        Array.ForEach(proxies, static proxy => proxy.Refuse());
        var session = contender.Session!;
        contender.MarkSessionEnded(session.Id);
        return await session.TryEndAsync(_servers.Select(static server => server.ClientEndPoint), _sessionTimeout);
    }

    private async Task KillServersAsync(TimeSpan every, CancellationToken over)
    {
        for (int i = 0; ; i++)
        {
            await Task.Delay(every, over).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (over.IsCancellationRequested)
                return;
            var server = _servers[Random.Shared.Next(_servers.Count)];
            string fault = "a server is killed";
            if (i % 3 == 2)
            {
                fault = "a server is suspended";
                server.Pause();
                await Task.Delay(Short, CancellationToken.None);
                server.Continue();
            }
            else
            {
                await server.KillAsync();
                await server.StartAgainAsync();
            }
            _faults.AddOrUpdate(fault, 1, static (_, count) => count + 1);
        }
    }
}
