using System.Collections.Concurrent;
using Coordination.Ensemble.Store;
using Coordination.Server.Cluster;
using Coordination.Storage;

namespace Coordination.Hosting.Ensembles;

/// <summary>The view of an ensemble: its servers are members whether or not their silos run, and Raft elects the leader.</summary>
internal sealed class EnsembleView(Guid identity, SiloRole role, IReadOnlyList<SiloRecord> entered, EnsembleStore store)
    : ClusterView(identity, role, entered)
{
    // A silo that stops in order leaves the table, and its address is stored only if it is published.
    private readonly ConcurrentDictionary<int, string> _lastAddresses = new();

    /// <summary>A reconfig can change it.</summary>
    public override SiloRole Role => store.State.Find(ServerId)?.Role ?? base.Role;

    // Reports also show the addresses that are not published.
    public override IReadOnlyList<ClusterMember> Members => [.. store.State.Servers.Select(server => new ClusterMember(
        server.Id, server.Role, server.Address, server.WithPort(server.ElectionPort),
        server.ClientAddress is "" ? SiloOf(server.Id)?.Entry.ClientAddress ?? "" : server.ClientAddress,
        server.FormatLevel, store.IsInSyncWith(server), server.SecureAddress))];

    public override string AgreedConfiguration => store.State.Configuration;

    public override SiloRecord? Leader => SiloOf(store.LeaderId);

    /// <summary>Each server has a checkpoint of its own.</summary>
    public override bool OwnsCheckpoint => true;

    public override bool IsOfRemovedServer(long order) =>
        Silos.Any(silo => silo.Order == order && store.State.Find(silo.Number) is null);

    public override string? LastAddressOf(int server) => _lastAddresses.GetValueOrDefault(server);

    public override void Update(IReadOnlyList<SiloRecord> entered)
    {
        base.Update([.. entered.Select(WithHost)]);
        foreach (var silo in Silos)
            _lastAddresses[silo.Number] = silo.Entry.ClientAddress;
    }

    private SiloRecord? SiloOf(int? server) => Silos.LastOrDefault(silo => silo.Number == server);

    // A silo that listens on all addresses is also reached at the host of its server.
    private SiloRecord WithHost(SiloRecord silo)
    {
        string address = silo.Entry.ClientAddress;
        if (ConfigText.IsReachable(address) || store.State.Find(silo.Number) is not { } server)
            return silo;
        string host = server.Address[..server.Address.LastIndexOf(':')];
        return silo with { Entry = silo.Entry with { ClientAddress = host + address[address.LastIndexOf(':')..] } };
    }
}
