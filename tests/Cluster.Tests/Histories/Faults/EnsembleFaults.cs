using System.Collections.Concurrent;
using System.Net;
using Coordination.Cluster.Tests.Ensembles;
using Coordination.Cluster.Tests.Histories.Logs;

namespace Coordination.Cluster.Tests.Histories.Faults;

/// <summary>Three silos without a database, each in its own network namespace. Half of the faults hit the leader.</summary>
internal sealed class EnsembleFaults(EnsembleCluster ensemble, SiloNetworks networks) : IFaults
{
    private const int MaxFaultsAtOnce = 2;
    private const int HttpPort = 8080;

    // Orleans needs about 20 s to declare a silo dead.
    private static readonly TimeSpan s_maxFirewall = TimeSpan.FromSeconds(40);

    private readonly ConcurrentDictionary<int, bool> _failing = [];
    private readonly FolderFaults _folders = new(ensemble, silo => new IPEndPoint(networks.ClientAddressOf(silo), HttpPort));

    public ITestCluster Cluster => ensemble;

    public LogArchive Archive => _folders.Archive;

    public static Task<IFaults> StartAsync() => StartAsync(IFaults.Options);

    public static async Task<IFaults> StartAsync(ClusterOptions options)
    {
        var networks = await SiloNetworks.MakeAsync(options.Silos);
        try
        {
            var ensemble = new EnsembleCluster(options with
            {
                Networks = networks,
                Arguments = silo =>
                [
                    .. options.Arguments(silo), "--http-address", "0.0.0.0", "--http-port", $"{HttpPort}", "--verify-rate", "20",
                    "--auto-replace", "true", "--disk-timeout", "2000",
                ],
            });
            ensemble.Environment = silo => new Dictionary<string, string>
            {
                ["LD_PRELOAD"] = PreloadLibrary.Of("tests/Testing/slow.c"),
                ["SLOW_DISK"] = DiskOf(ensemble, silo),
            };
            await ensemble.StartAllAsync();
            return new EnsembleFaults(ensemble, networks);
        }
        catch
        {
            await networks.DisposeAsync();
            throw;
        }
    }

    public async Task InjectAsync(FaultLog faultLog, Random random, CancellationToken stopping)
    {
        // Each run isolates the leader once, for longer than its lease. The reading clients detect whether it serves stale data.
        int leader = await ensemble.FindLeaderAsync();
        await CutAsync(leader, faultLog, 2.5 * ensemble.Options.Lease);
        var faults = new List<Task>();
        var firewall = Task.CompletedTask;
        while (!stopping.IsCancellationRequested)
        {
            await Task.Delay(random.Next(500, 3000), CancellationToken.None);
            await Task.WhenAll(faults.Append(firewall).Where(static fault => fault.IsCompleted));
            faults.RemoveAll(static fault => fault.IsCompletedSuccessfully);
            ExpectNoExit();
            // Delayed links use other ports.
            if (firewall.IsCompletedSuccessfully && ensemble.Options.RoundTrip == TimeSpan.Zero && random.Next(30) == 0)
                firewall = BlockOrleansAsync(faultLog, new Random(random.Next()), stopping);
            if (faults.Count == 0 && random.Next(3) == 0)
                await FailAloneAsync(faultLog, new Random(random.Next()));
            else if (faults.Count < MaxFaultsAtOnce)
                faults.Add(FailOnceAsync(faultLog, new Random(random.Next())));
        }
        await Task.WhenAll(faults.Append(firewall));
        await ensemble.HealthyRolesAsync(0);
        await ensemble.WaitUntilReadyAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await ensemble.DisposeAsync();
        await networks.DisposeAsync();
    }

    private static string Name(int silo) => $"server {silo + 1}";

    private static string DiskOf(EnsembleCluster ensemble, int silo) => ensemble.PathOf($"disk{silo}");

    // A silo that is declared dead starts again in its process, which continues to vote.
    private void ExpectNoExit()
    {
        foreach (var (index, silo) in ensemble.Silos.Index().Where(each => _failing.TryAdd(each.Index, true)))
        {
            Assert.False(silo.HasExited, $"{Name(index)} has exited:\n{silo.Output}");
            _failing.TryRemove(index, out _);
        }
    }

    // A folder that has lost writes is safe only while the other servers remember them, so these faults do not overlap with kills.
    private async Task FailAloneAsync(FaultLog faultLog, Random random)
    {
        int victim = (random.Next(2) == 0 ? await ensemble.TryFindLeaderAsync() : null) ?? random.Next(ensemble.Silos.Count);
        await (random.Next(8) switch
        {
            < 2 => Task.WhenAll(
                ensemble.Silos.Select((silo, index) => SiloFaults.KillAsync(silo, Name(index), faultLog, new Random(index)))),
            2 => Task.WhenAll(ensemble.Silos.Select(
                (_, index) => SlowDiskAsync(index, faultLog, TimeSpan.FromMilliseconds(500), 2 * ClusterSettings.MaxFault))),
            3 => _folders.RestoreOldCopyAsync(victim, faultLog),
            < 6 => _folders.LoseAsync(victim, faultLog),
            _ => _folders.DamageAsync(victim, faultLog, random),
        });
    }

    private async Task FailOnceAsync(FaultLog faultLog, Random random)
    {
        int? leader = random.Next(2) == 0 ? await ensemble.TryFindLeaderAsync(silo => !_failing.ContainsKey(silo)) : null;
        int index = leader ?? random.Next(ensemble.Silos.Count);
        if (!_failing.TryAdd(index, true))
            return;
        var (silo, name) = (ensemble.Silos[index], Name(index) + (leader is null ? "" : ", the leader,"));
        var length = TimeSpan.FromMilliseconds(random.Next(100, (int)ClusterSettings.MaxFault.TotalMilliseconds));
        await (random.Next(9) switch
        {
            < 3 => SiloFaults.KillAsync(silo, name, faultLog, random),
            3 => SiloFaults.TerminateAsync(silo, name, faultLog, random),
            < 6 => SiloFaults.PauseAsync(silo, name, faultLog, length),
            6 => SlowDiskAsync(index, faultLog, length, length),
            _ => CutAsync(index, faultLog, length),
        });
        _failing.TryRemove(index, out _);
    }

    private async Task SlowDiskAsync(int silo, FaultLog faultLog, TimeSpan flush, TimeSpan length)
    {
        faultLog.Fault("slow disk", $"at {Name(silo)}: {flush.TotalMilliseconds} ms per flush for {length.TotalMilliseconds} ms");
        File.CreateSymbolicLink(DiskOf(ensemble, silo), $"{(long)flush.TotalMicroseconds}");
        await Task.Delay(length);
        File.Delete(DiskOf(ensemble, silo));
    }

    private async Task BlockOrleansAsync(FaultLog faultLog, Random random, CancellationToken stopping)
    {
        var (silo, length) = (random.Next(ensemble.Silos.Count), random.NextDouble() * s_maxFirewall);
        faultLog.Fault("ports of Orleans blocked", $"at {Name(silo)} for {length.TotalMilliseconds:0} ms");
        await networks.FilterAsync(silo, ensemble.PeerPorts, Task.Delay(length, stopping));
    }

    private async Task CutAsync(int silo, FaultLog faultLog, TimeSpan length)
    {
        faultLog.Fault("network silent among silos", $"at {Name(silo)} for {length.TotalMilliseconds} ms");
        networks.CutFromSilos(silo);
        await Task.Delay(length);
        networks.JoinToSilos(silo);
        faultLog.Note($"{Name(silo)} and the other servers reach each other again");
    }
}
