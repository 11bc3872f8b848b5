using System.Collections.Concurrent;
using System.Net;
using Coordination.Cluster.Tests.Histories.Logs;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Engine.Log;
using Coordination.Storage.Backups;

namespace Coordination.Cluster.Tests.Histories.Faults;

/// <summary>Three silos without a database, each in its own network namespace. Half of the faults hit the leader.</summary>
internal sealed class EnsembleServers(EnsembleCluster ensemble, SiloNetworks networks, TimeSpan maxFault) : IServers
{
    private const int MaxFaultsAtOnce = 2;

    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_stopTimeout = TimeSpan.FromSeconds(120);

    private readonly ConcurrentDictionary<int, bool> _failing = [];

    public IReadOnlyList<IPEndPoint> EndPoints => ensemble.EndPoints;

    public TimeSpan MaxStaleness => s_lease;

    public bool MayLoseWrites => false;

    public Loss? Loss => null;

    public static async Task<IServers> StartAsync(TimeSpan tick, TimeSpan maxFault)
    {
        var options = new ClusterOptions { TickTime = tick, Lease = s_lease, Arguments = _ => SingleServer.Arguments };
        var networks = await SiloNetworks.MakeAsync(options.Silos);
        try
        {
            var ensemble = await EnsembleCluster.StartAsync(options with
            {
                Networks = networks,
            });
            return new EnsembleServers(ensemble, networks, maxFault);
        }
        catch
        {
            await networks.DisposeAsync();
            throw;
        }
    }

    public async Task InjectFaultsAsync(FaultLog faultLog, Random random, CancellationToken stopping)
    {
        // Each run isolates the leader once, for longer than its lease. The reading clients detect whether it serves stale data.
        int leader = await ensemble.FindLeaderAsync();
        await CutAsync(leader, faultLog, 2.5 * s_lease);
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

    public async Task<bool> AnyIsOpenAsync(IReadOnlyCollection<long> sessions, CancellationToken cancellationToken)
    {
        var entries = (await ReadFolderAsync(0, cancellationToken)).Entries;
        return SessionsOf(EntryKind.OpenSession).Except(SessionsOf(EntryKind.CloseSession)).Intersect(sessions).Any();

        IEnumerable<long> SessionsOf(EntryKind kind) =>
            entries.Where(entry => entry.Change.Kind == kind).Select(static entry => entry.Change.SessionId);
    }

    // The founder's log begins with the first row. That of the others begins with their checkpoint.
    public async Task<CommittedLog> ReadLogAsync(CancellationToken cancellationToken)
    {
        await ensemble.Silos[0].TerminateAsync(s_stopTimeout);
        await using var founder = StoreReader.OpenFolder(ensemble.FolderOf(0));
        var tail = await founder.Log.ReadTailAsync(cancellationToken);
        for (int silo = 1; silo < ensemble.Silos.Count; silo++)
        {
            await ensemble.Silos[silo].TerminateAsync(s_stopTimeout);
            await using var other = StoreReader.OpenFolder(ensemble.FolderOf(silo));
            // The read throws unless the last committed row of one log, whose checksum covers all rows, is in the other.
            var its = await other.Log.ReadTailAsync(cancellationToken);
            var (longer, shorter) = its.Position >= tail.Position ? (other.Log, tail) : (founder.Log, its);
            await longer.ReadAsync(shorter, cancellationToken).CountAsync(cancellationToken);
        }
        return await CommittedLog.ReadAsync(founder.Log, cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        await ensemble.DisposeAsync();
        await networks.DisposeAsync();
    }

    private static string Name(int silo) => $"server {silo + 1}";

    private async Task<CommittedLog> ReadFolderAsync(int silo, CancellationToken cancellationToken)
    {
        await using var folder = StoreReader.OpenFolder(ensemble.FolderOf(silo));
        return await CommittedLog.ReadAsync(folder.Log, cancellationToken);
    }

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
        var length = TimeSpan.FromMilliseconds(random.Next(100, (int)maxFault.TotalMilliseconds));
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
