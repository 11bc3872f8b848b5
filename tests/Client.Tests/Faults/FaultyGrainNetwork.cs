using System.Collections.Concurrent;
using Coordination.Client.Tests.Networks;
using Coordination.Client.Tests.ThroughGrains;
using Coordination.Grains.Messages;

namespace Coordination.Client.Tests.Faults;

/// <summary>Contenders that are connected to a silo through grains and unreliable networks.</summary>
internal sealed class FaultyGrainNetwork : IAsyncDisposable
{
    private const int MaxPeriods = 8;

    private readonly IGrainSilo _silo;
    private readonly IReadOnlyList<GrainNetwork> _networks;
    private readonly IReadOnlyList<ContenderInProcess> _contenders;
    private readonly ConcurrentDictionary<string, int> _faults = new();
    private readonly TimeSpan _sessionTimeout;
    private TimeSpan _recovery;

    public FaultyGrainNetwork(
        IGrainSilo silo, int contenders, TimeSpan sessionTimeout, IReadOnlyDictionary<string, FencedStore> stores)
    {
        _silo = silo;
        _sessionTimeout = sessionTimeout;
        var options = new CoordinationClientOptions
        {
            ConnectionString = "/",
            SessionTimeout = sessionTimeout,
            LongestRetryDelay = TimeSpan.FromMilliseconds(100),
            CloseTimeout = TimeSpan.FromSeconds(1),
        };
        _networks = [.. Enumerable.Range(0, contenders).Select(_ => new GrainNetwork(silo))];
        _contenders = [.. _networks.Select((network, number) => new ContenderInProcess(number, network.Connect(options), stores))];
    }

    /// <summary>The number of injected faults by kind, including single calls.</summary>
    public IReadOnlyDictionary<string, int> Faults => _faults;

    /// <summary>The number of sessions that have ended.</summary>
    public int Expirations => _contenders.Sum(static contender => contender.Record.Expirations);

    /// <summary>Injects faults for a while, and then restores all connections.</summary>
    /// <param name="time">The minimum duration.</param>
    /// <param name="siloEndedEvery">The interval between restarts of the silo.</param>
    /// <param name="isEnough">Whether the test can end. It runs for at most eight times the minimum duration.</param>
    public async Task InjectFaultsAsync(TimeSpan time, TimeSpan siloEndedEvery, Func<bool> isEnough)
    {
        // Without a first session, a contender has nothing to lose.
        await Wait.UntilAsync(() => _contenders.All(static contender => contender.Record.Session is not null));
        using var over = new CancellationTokenSource();
        var ending = EndSiloAsync(siloEndedEvery, over.Token);
        var injecting = Task.WhenAll(_contenders.Select((_, i) => TroubleAllAlongAsync(i, over.Token)));
        for (int times = 0; times < MaxPeriods && (times == 0 || !isEnough()) && !injecting.IsCompleted; times++)
        {
            // On a busy machine, contenders need longer pauses between faults to become holders.
            _recovery = 2 * times * _sessionTimeout;
            await Task.Delay(time, CancellationToken.None);
        }
        await over.CancelAsync();
        await injecting;
        await ending;
    }

    /// <summary>Stops all contenders.</summary>
    public Task StopAsync(TimeSpan within) => Task.WhenAll(_contenders.Select(contender => contender.StopAsync(within)));

    public async ValueTask DisposeAsync()
    {
        foreach (var contender in _contenders)
            await contender.DisposeAsync();
        foreach (var network in _networks)
            await network.DisposeAsync();
    }

    private TimeSpan Short => _sessionTimeout * (Random.Shared.NextDouble() / 2);

    private TimeSpan Long => _sessionTimeout * (1.2 + Random.Shared.NextDouble());

    private async Task TroubleAllAlongAsync(int number, CancellationToken over)
    {
        while (!over.IsCancellationRequested)
        {
            Count(await InjectFaultAsync(_contenders[number], _networks[number]));
            _networks[number].Restore();
            await Task.Delay(Short / 2 + _recovery, CancellationToken.None);
        }
    }

    private async Task<string> InjectFaultAsync(ContenderInProcess contender, GrainNetwork network)
    {
        switch (Random.Shared.Next(10))
        {
            case 0:
                network.Silence();
                await Task.Delay(Short);
                return "all calls stall";
            case 1:
                network.Silence();
                await Task.Delay(Long);
                return "all calls stall for longer than the session timeout";
            case 2:
                network.SilenceAnswers();
                await Task.Delay(Short);
                network.Cut();
                return "all responses are lost";
            case 3 or 4:
                network.Pass = LoseSomeAsync;
                await Task.Delay(Short + Short);
                return "some calls fail";
            case 5 or 6:
                network.Pass = DisorderAsync;
                await Task.Delay(Short + Short);
                return "calls are delayed and duplicated";
            case 7:
                network.Refuse();
                await Task.Delay(Short + Short);
                return "all calls fail";
            case 8:
                // The contender must not reconnect first.
                network.Refuse();
                var session = contender.Record.Session!;
                contender.Record.MarkSessionEnded(session.Id);
                return await session.TryEndAsync([_silo.ClientEndPoint], _sessionTimeout)
                    ? "the server ends the session" : "all calls fail";
            default:
                network.Cut();
                return "a connection's calls fail";
        }
    }

    private async Task<ConnectionChunk> LoseSomeAsync(Func<Task<ConnectionChunk>> call)
    {
        switch (Random.Shared.Next(12))
        {
            case 0:
                Count("(a call is lost)");
                throw new TimeoutException("the call is lost");
            case 1:
                Count("(a call's answer is lost)");
                await call();
                throw new TimeoutException("the response is lost");
            default:
                return await call();
        }
    }

    private async Task<ConnectionChunk> DisorderAsync(Func<Task<ConnectionChunk>> call)
    {
        await Task.Delay(Random.Shared.Next(10));
        Count("(a call is late)");
        var first = call();
        if (Random.Shared.Next(3) == 0)
        {
            Count("(a call comes twice)");
            _ = call().ContinueWith(static again => again.Exception, TaskScheduler.Default);
        }
        var answer = await first;
        await Task.Delay(Random.Shared.Next(10));
        return answer;
    }

    private async Task EndSiloAsync(TimeSpan every, CancellationToken over)
    {
        while (true)
        {
            await Task.Delay(every + _recovery, over).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (over.IsCancellationRequested)
                return;
            await _silo.EndAsync();
            await Task.Delay(Short, CancellationToken.None);
            await _silo.StartAgainAsync();
            Count(_silo.Ending);
        }
    }

    private void Count(string fault) => _faults.AddOrUpdate(fault, 1, static (_, count) => count + 1);
}
