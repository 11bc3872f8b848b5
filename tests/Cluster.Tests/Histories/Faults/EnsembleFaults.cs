using System.Collections.Concurrent;

namespace Coordination.Cluster.Tests.Histories.Faults;

/// <summary>Three silos without a database, each in its own network namespace. Half of the faults hit the leader.</summary>
internal sealed class EnsembleFaults(EnsembleCluster ensemble, SiloNetworks networks) : IFaults
{
    private const int MaxFaultsAtOnce = 2;

    private readonly ConcurrentDictionary<int, bool> _failing = [];

    public ITestCluster Cluster => ensemble;

    public static Task<IFaults> StartAsync() => StartAsync(IFaults.Options);

    public static async Task<IFaults> StartAsync(ClusterOptions options)
    {
        var networks = await SiloNetworks.MakeAsync(options.Silos);
        try
        {
            return new EnsembleFaults(await EnsembleCluster.StartAsync(options with { Networks = networks }), networks);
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
        while (!stopping.IsCancellationRequested)
        {
            await Task.Delay(random.Next(500, 3000), CancellationToken.None);
            await Task.WhenAll(faults.Where(static fault => fault.IsCompleted));
            faults.RemoveAll(static fault => fault.IsCompletedSuccessfully);
            ExpectNoExit();
            if (faults.Count == 0 && random.Next(10) == 0)
                await Task.WhenAll(
                    ensemble.Silos.Select((silo, index) => SiloFaults.KillAsync(silo, Name(index), faultLog, new Random(index))));
            else if (faults.Count < MaxFaultsAtOnce)
                faults.Add(FailOnceAsync(faultLog, new Random(random.Next())));
        }
        await Task.WhenAll(faults);
        await ensemble.WaitUntilReadyAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await ensemble.DisposeAsync();
        await networks.DisposeAsync();
    }

    private static string Name(int silo) => $"server {silo + 1}";

    // A silo that is declared dead starts again in its process, which continues to vote.
    private void ExpectNoExit()
    {
        foreach (var (index, silo) in ensemble.Silos.Index().Where(each => _failing.TryAdd(each.Index, true)))
        {
            Assert.False(silo.HasExited, $"{Name(index)} has exited:\n{silo.Output}");
            _failing.TryRemove(index, out _);
        }
    }

    private async Task FailOnceAsync(FaultLog faultLog, Random random)
    {
        int? leader = random.Next(2) == 0 ? await ensemble.TryFindLeaderAsync(silo => !_failing.ContainsKey(silo)) : null;
        int index = leader ?? random.Next(ensemble.Silos.Count);
        if (!_failing.TryAdd(index, true))
            return;
        var (silo, name) = (ensemble.Silos[index], Name(index) + (leader is null ? "" : ", the leader,"));
        var length = TimeSpan.FromMilliseconds(random.Next(100, (int)ClusterSettings.MaxFault.TotalMilliseconds));
        await (random.Next(8) switch
        {
            < 3 => SiloFaults.KillAsync(silo, name, faultLog, random),
            3 => SiloFaults.TerminateAsync(silo, name, faultLog, random),
            < 6 => SiloFaults.PauseAsync(silo, name, faultLog, length),
            _ => CutAsync(index, faultLog, length),
        });
        _failing.TryRemove(index, out _);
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
