using Coordination.Storage;

namespace Coordination.Server.Cluster;

/// <summary>Remembers the silos that have disappeared from the table without leaving, until they are back or replaced.</summary>
/// <remarks>The table does not say why a row is gone. But a silo that stops in order sends heartbeats until just before it leaves,
/// while the heartbeat of a dead one stands still for the whole timeout. So every silo can tell, not only the one that removes the
/// row.</remarks>
internal sealed class VanishedSilos(SiloLease lease, TimeProvider time)
{
    // An operator who has killed a silo on purpose need not restart the others.
    private static readonly TimeSpan _maxAge = TimeSpan.FromDays(1);

    private readonly Dictionary<Guid, Observation> _observed = [];
    // The silos whose heartbeat has never changed here. They may have died before this silo started.
    private readonly HashSet<Guid> _neverAlive = [];
    private volatile VanishedSilo[] _all = [];
    private SiloAddresses _addresses = SiloAddresses.Empty;
    private bool _hasObserved;

    /// <summary>The oldest first.</summary>
    public IReadOnlyList<VanishedSilo> All => _all;

    /// <summary>Receives each reading of the table, from one thread at a time.</summary>
    public void Observe(IReadOnlyList<SiloRecord> silos)
    {
        long now = time.GetTimestamp();
        _addresses = _addresses.After(silos);
        var vanished = new List<VanishedSilo>(_all);
        foreach (var (identity, last) in _observed.Where(pair => silos.All(silo => silo.Identity != pair.Key)).ToList())
        {
            _observed.Remove(identity);
            int size = _neverAlive.Contains(identity) ? _neverAlive.Count : last.ClusterSize;
            if (IsSilent(last))
                vanished.Add(new VanishedSilo(last.Silo.Number, last.Silo.Entry.ClientAddress, last.Changed, size));
        }
        foreach (var silo in silos)
        {
            bool isKnown = _observed.TryGetValue(silo.Identity, out var last);
            bool isUnchanged = isKnown && last.Silo.Heartbeat == silo.Heartbeat;
            _observed[silo.Identity] = isUnchanged ? last with { Seen = now } : new Observation(silo, now, now, last.ClusterSize);
            if (!_hasObserved)
                _neverAlive.Add(silo.Identity);
            else if (!isUnchanged)
                _neverAlive.Remove(silo.Identity);
        }
        _hasObserved = true;
        var alive = _observed.Values.Where(each => !IsSilent(each)).ToList();
        vanished.RemoveAll(silo => time.GetElapsedTime(silo.LastHeartbeat, now) > _maxAge
            || (_addresses.IdentifiesSilo(silo.Address) && alive.Exists(each => each.Silo.Entry.ClientAddress == silo.Address)));
        // A replacement can have any address, so only the number of silos shows it.
        int missing = vanished.Count == 0 ? 0 : vanished.Max(static silo => silo.ClusterSize) - alive.Count;
        _all = [.. vanished.TakeLast(missing)];
        foreach (var each in alive.Where(each => each.Changed == now))
            _observed[each.Silo.Identity] = each with { ClusterSize = CountAddresses(alive) + _all.Length };
    }

    // A silo that has restarted is in the table twice for a while.
    private int CountAddresses(List<Observation> alive) => alive.Select(static each => each.Silo)
        .DistinctBy(silo => _addresses.IdentifiesSilo(silo.Entry.ClientAddress) ? silo.Entry.ClientAddress : $"{silo.Identity}")
        .Count();

    // Half of the timeout, because this silo reads the table at other moments than the one that removes the row.
    private bool IsSilent(Observation each) =>
        time.GetElapsedTime(each.Changed, each.Seen) >= lease.Of(each.Silo).HeartbeatTimeout / 2;

    private readonly record struct Observation(SiloRecord Silo, long Changed, long Seen, int ClusterSize);
}

/// <param name="Number">Its number in the table; in an ensemble, the server id.</param>
/// <param name="Address">Its address for clients.</param>
/// <param name="LastHeartbeat">The timestamp at which its last heartbeat was seen.</param>
/// <param name="ClusterSize">The number of silos at that time, including itself and those that had vanished before.</param>
internal sealed record VanishedSilo(int Number, string Address, long LastHeartbeat, int ClusterSize);
