using Coordination.Storage;

namespace Coordination.Server.Cluster;

/// <summary>The silos that share a log, as last read from their table, and which of them is the leader.</summary>
/// <remarks>The leader does what one silo is enough for, such as updating the checkpoint. Two silos may both consider themselves
/// the leader for a while: each of these tasks tolerates that.</remarks>
internal class ClusterView
{
    // A silo reads the table at each of its heartbeats, but the heartbeats of the others are not in step with its own.
    private const int ReadingsUntilSilent = 3;

    private readonly Guid _identity;
    private readonly Queue<IReadOnlyList<SiloRecord>> _readings = [];
    private volatile bool _hasSilentSilo;
    private volatile Table _table = Table.Of([], SiloAddresses.Empty);

    /// <param name="identity">The identity of this silo incarnation.</param>
    /// <param name="entered">All silos in the table, including this one.</param>
    public ClusterView(Guid identity, SiloRole role, IReadOnlyList<SiloRecord> entered)
    {
        _identity = identity;
        Role = role;
        Update(entered);
        (ServerId, Order) = (Self?.Number ?? 0, Self?.Order ?? 0);
    }

    /// <summary>The number of this silo, like ZooKeeper's server id; 0 without a table of silos.</summary>
    public int ServerId { get; }

    /// <summary>The <see cref="SiloRecord.Order"/> that this silo has received.</summary>
    public long Order { get; }

    public virtual SiloRole Role { get; }

    /// <summary>Whether reports contain roles and members, which those of a standalone ZooKeeper server lack.</summary>
    public virtual bool ReportsMembers => true;

    /// <summary>The servers in ZooKeeper's terms.</summary>
    public virtual IReadOnlyList<ClusterMember> Members => [.. Present.Select(ConfigText.MemberOf)];

    /// <summary>The value for <c>/zookeeper/config</c> that the servers have agreed on; null if it follows the silos.</summary>
    public virtual string? AgreedConfiguration => null;

    /// <summary>All silos by number.</summary>
    public IReadOnlyList<SiloRecord> Silos => _table.Silos;

    /// <summary>The silos that clients can connect to, by number. If a silo has restarted before its previous incarnation was
    /// declared dead, which the equal address shows, only the new one is included.</summary>
    public IReadOnlyList<SiloRecord> Present => _table.Present;

    /// <summary>The number of an ensemble's servers whose silos are not in the table.</summary>
    public int MissingServers => Members.Count(member => Silos.All(silo => silo.Number != member.Id));

    /// <summary>Whether a silo has missed several heartbeats, long before it is declared dead.</summary>
    public bool HasSilentSilo => _hasSilentSilo;

    /// <summary>The participant that entered first; null if the table has none.</summary>
    public virtual SiloRecord? Leader => _table.Leader;

    /// <summary>This silo; null if it is not in the table.</summary>
    public SiloRecord? Self => Silos.FirstOrDefault(silo => silo.Identity == _identity);

    public virtual bool IsLeader => Leader?.Identity == _identity;

    /// <summary>Whether this silo is the one to update its checkpoint.</summary>
    public virtual bool OwnsCheckpoint => IsLeader;

    /// <summary>Whether the silo with this <see cref="SiloRecord.Order"/> is still in the table, although an operator has removed
    /// its server from the ensemble.</summary>
    public virtual bool IsOfRemovedServer(long order) => false;

    /// <summary>The client address that the last silo of a server had; null if this silo has seen none.</summary>
    public virtual string? LastAddressOf(int server) => null;

    public virtual void Update(IReadOnlyList<SiloRecord> entered)
    {
        _table = Table.Of(entered, _table.Addresses.After(entered));
        _readings.Enqueue(Present);
        if (_readings.Count <= ReadingsUntilSilent)
            return;
        var earlier = _readings.Dequeue();
        _hasSilentSilo = Present.Any(silo => earlier.Any(old => old.Identity == silo.Identity && old.Heartbeat == silo.Heartbeat));
    }

    private sealed record Table(
        IReadOnlyList<SiloRecord> Silos, IReadOnlyList<SiloRecord> Present, SiloRecord? Leader, SiloAddresses Addresses)
    {
        public static Table Of(IReadOnlyList<SiloRecord> entered, SiloAddresses addresses) => new(
            entered, [.. entered.Where(silo => !entered.Any(other => IsRestarted(other, silo, addresses)))],
            entered.Where(silo => silo.Entry.Role == SiloRole.Participant).MinBy(silo => silo.Order), addresses);

        private static bool IsRestarted(SiloRecord newer, SiloRecord silo, SiloAddresses addresses) =>
            newer.Order > silo.Order && newer.Entry.ClientAddress == silo.Entry.ClientAddress
            && addresses.IdentifiesSilo(silo.Entry.ClientAddress);
    }
}

/// <summary>The view of a silo with a log of its own.</summary>
internal sealed class StandaloneView(Guid identity) : ClusterView(identity, SiloRole.Participant, [])
{
    public override bool ReportsMembers => false;

    public override bool IsLeader => true;
}

/// <summary>A server as ZooKeeper reports it.</summary>
/// <param name="Role">The configured role.</param>
/// <param name="PeerAddress">The host and port for other servers.</param>
/// <param name="ElectionAddress">The host and port that ZooKeeper would use for elections.</param>
/// <param name="ClientAddress">The host and port for clients; empty if they are not known.</param>
/// <param name="FormatLevel">The highest format level that it supports.</param>
/// <param name="IsSynced">Whether the server receives the log. Only the leader of an ensemble knows this.</param>
/// <param name="SecureAddress">See <see cref="SiloEntry.SecureAddress"/>.</param>
internal sealed record ClusterMember(
    int Id, SiloRole Role, string PeerAddress, string ElectionAddress, string ClientAddress, int FormatLevel, bool IsSynced,
    string? SecureAddress = null);
