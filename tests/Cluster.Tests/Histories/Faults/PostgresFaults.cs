using System.Collections.Concurrent;
using System.Net;
using Coordination.Cluster.Tests.Histories.Logs;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Engine.Log;

namespace Coordination.Cluster.Tests.Histories.Faults;

/// <summary>Three silos on one PostgreSQL. Each silo has a proxy to the database and a proxy for its clients.</summary>
internal sealed class PostgresFaults : IFaults
{
    private const int MaxFaultsAtOnce = 2;
    private const int ShortFault = 1500;
    private const int MaxRejectionMilliseconds = 500;

    private static readonly TimeSpan s_lease = IFaults.Options.Lease;
    private static readonly TimeSpan s_isolation = 2.5 * s_lease;
    private static readonly TimeSpan s_hold = 8 * s_lease;
    private static readonly TimeSpan s_isolationFromSilos = TimeSpan.FromSeconds(6);
    private static readonly TimeSpan s_recoveryTimeout = TimeSpan.FromSeconds(180);

    private readonly PostgresCluster _cluster;
    private readonly List<TcpProxy> _networks;
    private readonly List<TcpProxy> _clientNetworks;
    private readonly SiloNetworks? _siloNetworks;
    private readonly DatabaseReplacement _replacement;
    private readonly bool _isOlder;
    private readonly bool _forwards;
    private readonly int _maxFault = (int)ClusterSettings.MaxFault.TotalMilliseconds;
    private readonly ConcurrentDictionary<int, bool> _failing = [];
    private volatile bool _databaseFails;

    private PostgresFaults(PostgresCluster cluster, List<TcpProxy> networks)
    {
        _cluster = cluster;
        _replacement = new DatabaseReplacement(cluster, networks, s_lease);
        _siloNetworks = cluster.Options.Networks;
        _isOlder = cluster.Options.Version != SiloVersion.Current;
        _forwards = cluster.Options.ForwardsWrites;
        _networks = networks;
        _clientNetworks = [.. cluster.EndPoints.Select(silo => new TcpProxy(silo))];
    }

    public ITestCluster Cluster => _cluster;

    public IReadOnlyList<IPEndPoint> EndPoints => [.. _clientNetworks.Select(network => network.EndPoint)];

    public bool MayLoseWrites { get; private set; }

    public PostgresServer Database => _replacement.Current;

    public Loss? Loss => _replacement.Loss;

    /// <remarks>Silos of an older version are upgraded one by one while others fail.</remarks>
    public static async Task<IFaults> StartAsync(ClusterOptions options)
    {
        var networks = new List<TcpProxy>();
        var cluster = await PostgresCluster.StartAsync(
            options with { ConnectionString = (_, direct) => DatabaseProxy.Through(direct, networks.Add) });
        return new PostgresFaults(cluster, networks);
    }

    /// <summary>Starts silos whose database is replaced by a backup or by a standby.</summary>
    public static async Task<IFaults> StartForReplacementAsync(ClusterOptions options)
    {
        var faults = (PostgresFaults)await StartAsync(options);
        faults.MayLoseWrites = true;
        return faults;
    }

    /// <summary>Starts silos whose connections to each other can be cut, too.</summary>
    public static async Task<IFaults> StartWithSiloNetworksAsync(ClusterOptions options)
    {
        var siloNetworks = await SiloNetworks.MakeAsync(options.Silos);
        try
        {
            return await StartAsync(options with { Networks = siloNetworks });
        }
        catch
        {
            await siloNetworks.DisposeAsync();
            throw;
        }
    }

    // Silos take turns for a while after each fault, so the next one would rarely hit the log grain.
    public async Task WaitForTermAsync(FaultLog faultLog)
    {
        if (!_forwards)
            return;
        await Wait.UntilAsync(
            async () =>
            {
                await RecoverAsync(faultLog);
                return LogGrainTerms.WriterOf(_cluster.Silos) is not null;
            },
            s_recoveryTimeout, () => $"the silos do not forward to the log grain\n{_cluster.Output}");
        faultLog.Note("all silos forward to the log grain");
    }

    public async Task InjectAsync(FaultLog faultLog, Random random, CancellationToken stopping)
    {
        var holding = Task.CompletedTask;
        if (MayLoseWrites)
        {
            using var untilThen = CancellationTokenSource.CreateLinkedTokenSource(stopping);
            untilThen.CancelAfter(_maxFault);
            await InjectRandomFaultsAsync(faultLog, random, untilThen.Token);
            await RecoverAsync(faultLog);
            // No term begins while a silo is paused.
            if (!_forwards)
                holding = HoldSometimesAsync(faultLog, random);
            await _replacement.ReplaceAsync(faultLog, random, async () =>
            {
                await WaitForTermAsync(faultLog);
                if (_forwards)
                    holding = HoldSometimesAsync(faultLog, random);
            });
        }
        await InjectRandomFaultsAsync(faultLog, random, stopping);
        await holding;
        await RecoverAsync(faultLog);
        if (_isOlder)
            await WaitUntilRaisedAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        await _replacement.DisposeAsync();
        foreach (var network in _networks.Concat(_clientNetworks))
            await network.DisposeAsync();
        if (_siloNetworks is not null)
            await _siloNetworks.DisposeAsync();
    }

    private async Task InjectRandomFaultsAsync(FaultLog faultLog, Random random, CancellationToken stopping)
    {
        var failing = new List<Task> { IsolateAsync(faultLog, random) };
        var upgrading = _isOlder ? UpgradeAsync(faultLog, new Random(random.Next())) : Task.CompletedTask;
        while (!stopping.IsCancellationRequested)
        {
            await Task.Delay(random.Next(200, 1500), stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            foreach (var over in failing.Where(fault => fault.IsCompleted).ToList())
            {
                failing.Remove(over);
                await over;
            }
            for (int i = 0; i < _cluster.Silos.Count; i++)
            {
                if (!_failing.ContainsKey(i))
                    SiloFaults.LaunchIfExited(_cluster.Silos[i], Name(i), faultLog);
            }
            if (failing.Count < MaxFaultsAtOnce && !stopping.IsCancellationRequested)
                failing.Add(FailOnceAsync(faultLog, new Random(random.Next())));
        }
        await Task.WhenAll([.. failing, upgrading]);
    }

    // Pauses a silo until the others have continued with another database. The new log may then be longer than the part of the lost
    // log that this silo has applied.
    private async Task HoldSometimesAsync(FaultLog faultLog, Random random)
    {
        if (random.Next(2) == 0)
            return;
        int number = random.Next(_cluster.Silos.Count);
        _failing.TryAdd(number, true);
        await SiloFaults.PauseAsync(_cluster.Silos[number], Name(number), faultLog, s_hold);
        _failing.TryRemove(number, out _);
    }

    private static string Name(int silo) => $"silo {silo}";

    private static async Task CutAsync(
        Link link, string name, Action fail, TimeSpan length, FaultLog faultLog, Random random)
    {
        faultLog.Fault($"{name} to {link.OtherEnd}", $"at {link.Silo} for {length.TotalMilliseconds} ms");
        fail();
        await Task.Delay(length);
        // Delayed packets arrive late. In half of the cases they are lost, and reconnecting fails for a while.
        if (random.Next(2) == 0)
        {
            link.Network.Refuse();
            await Task.Delay(random.Next(MaxRejectionMilliseconds));
        }
        link.Network.Restore();
        faultLog.Note($"{link.Silo} and {link.OtherEnd} reach each other again");
    }

    private async Task FailOnceAsync(FaultLog faultLog, Random random)
    {
        if (!_databaseFails && random.Next(4) == 0)
        {
            _databaseFails = true;
            await FailDatabaseAsync(faultLog, random);
            _databaseFails = false;
            return;
        }
        int silo = random.Next(_cluster.Silos.Count);
        if (!_failing.TryAdd(silo, true))
            return;
        await FailSiloAsync(silo, faultLog, random);
        _failing.TryRemove(silo, out _);
    }

    private async Task FailDatabaseAsync(FaultLog faultLog, Random random)
    {
        var database = _replacement.Current;
        switch (random.Next(3))
        {
            case 0:
                faultLog.Fault("database killed");
                await database.KillAsync();
                await Task.Delay(random.Next(2) == 0 ? 0 : random.Next(_maxFault));
                await database.StartAgainAsync();
                break;
            case 1:
                faultLog.Fault("database restarted");
                await database.StopAsync();
                await database.StartAgainAsync();
                break;
            default:
                faultLog.Fault("database paused");
                database.Pause();
                await Task.Delay(random.Next(100, _maxFault));
                database.Continue();
                break;
        }
        faultLog.Note("the database is available again");
    }

    // Upgrades one silo after the other, with both versions running together in between.
    private async Task UpgradeAsync(FaultLog faultLog, Random random)
    {
        for (int number = 0; number < _cluster.Silos.Count; number++)
        {
            await Task.Delay(random.Next(1000, _maxFault));
            await Wait.UntilAsync(() => _failing.TryAdd(number, true));
            await SiloFaults.UpgradeAsync(_cluster.Silos[number], Name(number), faultLog, random);
            _failing.TryRemove(number, out _);
        }
    }

    // When all silos have this version, the format level is raised.
    private Task WaitUntilRaisedAsync() => Wait.UntilAsync(
        async () => (await ClusterLog.ReadAsync(_cluster)).Raises
            .Any(raise => raise.Change.Number == (_forwards ? LogFormat.MaxLevel : LogFormat.InitialLevel)),
        "the format level is raised");

    // Each run isolates a silo once, for longer than its lease. The reading clients detect whether it serves stale data.
    private async Task IsolateAsync(FaultLog faultLog, Random random)
    {
        int number;
        do
            number = random.Next(_cluster.Silos.Count);
        while (!_failing.TryAdd(number, true));
        // Longer than the time after which Orleans declares a silent silo dead.
        if (_siloNetworks is not null)
            await CutFromSilosAsync(_siloNetworks, number, faultLog, s_isolationFromSilos);
        else if (random.Next(2) == 0)
            await SiloFaults.PauseAsync(_cluster.Silos[number], Name(number), faultLog, s_isolation);
        else
            await CutAsync(ToDatabase(number), "network silent", _networks[number].Silence, s_isolation, faultLog, random);
        _failing.TryRemove(number, out _);
    }

    private Task FailSiloAsync(int number, FaultLog faultLog, Random random)
    {
        if (_siloNetworks is not null && random.Next(3) == 0)
            return CutFromSilosAsync(_siloNetworks, number, faultLog, TimeSpan.FromMilliseconds(random.Next(100, _maxFault)));
        var silo = _cluster.Silos[number];
        return random.Next(13) switch
        {
            < 3 => SiloFaults.KillAsync(silo, Name(number), faultLog, random),
            3 => SiloFaults.TerminateAsync(silo, Name(number), faultLog, random),
            4 => SiloFaults.LeaveAsync(
                silo, Name(number), faultLog, TimeSpan.FromMilliseconds(random.Next(100, _maxFault))),
            < 7 => SiloFaults.PauseAsync(
                silo, Name(number), faultLog, TimeSpan.FromMilliseconds(random.Next(100, _maxFault))),
            < 11 => CutAsync(ToDatabase(number), faultLog, random),
            _ => CutAsync(ToClients(number), faultLog, random),
        };
    }

    private static async Task CutFromSilosAsync(SiloNetworks networks, int number, FaultLog faultLog, TimeSpan length)
    {
        faultLog.Fault("network silent among silos", $"at {Name(number)} for {length.TotalMilliseconds} ms");
        networks.CutFromSilos(number);
        await Task.Delay(length);
        networks.JoinToSilos(number);
        faultLog.Note($"{Name(number)} and the other silos reach each other again");
    }

    private Link ToDatabase(int number) => new(_networks[number], Name(number), "the database");

    private Link ToClients(int number) => new(_clientNetworks[number], Name(number), "its clients");

    private Task CutAsync(Link link, FaultLog faultLog, Random random)
    {
        // Half of the faults end before any silo is declared dead, so that requests in flight continue on the same silo.
        var length = TimeSpan.FromMilliseconds(random.Next(100, random.Next(2) == 0 ? ShortFault : _maxFault));
        var (name, fail) = random.Next(3) switch
        {
            0 => ("network silent", (Action)link.Network.Silence),
            1 => ("network cut", link.Network.Refuse),
            _ => ("network without responses", link.Network.SilenceAnswers),
        };
        return CutAsync(link, name, fail, length, faultLog, random);
    }

    private async Task RecoverAsync(FaultLog faultLog)
    {
        using var timeout = new CancellationTokenSource(s_recoveryTimeout);
        for (int i = 0; i < _cluster.Silos.Count; i++)
        {
            while (true)
            {
                try
                {
                    SiloFaults.LaunchIfExited(_cluster.Silos[i], Name(i), faultLog);
                    await _cluster.Silos[i].WaitUntilReadyAsync();
                    break;
                }
                catch (InvalidOperationException) when (!timeout.IsCancellationRequested)
                {
                    // The silo was declared dead and has exited; it is started again.
                }
            }
        }
    }

    private sealed record Link(TcpProxy Network, string Silo, string OtherEnd);
}
