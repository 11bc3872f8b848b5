using Coordination.Consensus;
using Coordination.Ensemble.Members;
using Coordination.Ensemble.Servers;

namespace Coordination.Ensemble.Copies;

/// <summary>The servers that a member has recently rejected, or that have rejected it. A running one calls again and again, so an
/// entry expires only when it has stopped.</summary>
internal sealed class Strangers(RaftDriver raft)
{
    private const int MaxCount = 64;
    private const int ElectionsUntilExpiry = 75;

    private readonly List<Stranger> _all = [];

    public IEnumerable<Stranger> Recent => _all
        .Where(stranger => raft.Now - stranger.Time <= ElectionsUntilExpiry * raft.Options.ElectionTimeout)
        .OrderBy(static stranger => stranger.Description, StringComparer.Ordinal);

    /// <param name="own">None if only the other side objects.</param>
    public Stranger Add(NewPeer peer, Objection own, EnsembleServer self)
    {
        Remove(peer);
        if (_all.Count == MaxCount)
            _all.RemoveAt(0);
        _all.Add(Stranger.Of(peer, own, self, raft.Log.LatestState?.Servers ?? [], raft.Leader != MemberId.None) with
        {
            Time = raft.Now,
        });
        return _all[^1];
    }

    public void Remove(NewPeer peer) => _all.RemoveAll(stranger => stranger.Is(peer));
}

/// <param name="Address">Null if it has announced none.</param>
/// <param name="Objection">None if it rejects the address of this server.</param>
internal sealed record Stranger(MemberId Id, string? Address, Objection Objection, string Remedy)
{
    /// <summary>The tick of its last connection.</summary>
    public long Time { get; init; }

    public string Name => Address is null ? $"server {Id.Server}" : $"server {Id.Server} at {Address}";

    public string Description => Objection switch
    {
        Objection.UnnamedAddress => $"{Name} has the data folder of a member, but no list names that address",
        Objection.OtherHistory => $"{Name} has committed other writes than this server",
        Objection.Predecessor => $"{Name} belongs to the ensemble from which this one was recovered",
        Objection.Successor => $"{Name} belongs to an ensemble that was recovered from this one",
        _ => $"{Name} knows this data folder at another address",
    };

    public string Text => $"{Description}. {Remedy}";

    /// <param name="listed">The servers whose roles are known.</param>
    /// <param name="hasLeader">Whether this server has one.</param>
    public static Stranger Of(
        NewPeer peer, Objection objection, EnsembleServer self, IReadOnlyList<EnsembleServer> listed, bool hasLeader)
    {
        string remedy = objection switch
        {
            Objection.UnnamedAddress => $"If it is a copy, stop it. If it has moved, {Advise(peer.Announced!, self.Id, hasLeader)}",
            Objection.OtherHistory => "A server has started from a copy of a folder. Stop the wrong side, and keep its files",
            Objection.Predecessor => "Stop the old servers, and empty their folders. While they serve, a lock can have two holders",
            Objection.Successor => "Stop one of the two ensembles. While both serve, a lock can have two holders",
            _ => $"If server {self.Id} has moved and is no copy, "
                + Advise(self, peer.Id.Server, peer.Introduction is { HasLeader: true }),
        };
        return new Stranger(peer.Id, peer.Announced?.Address, objection, remedy);

        string Advise(EnsembleServer moved, int rejecting, bool rejectingHasLeader)
        {
            var role = listed.FirstOrDefault(server => server.Id == moved.Id)?.Role;
            return MovedServer.Advise(moved.Id, moved.Address, role, rejectingHasLeader, $"server {rejecting}");
        }
    }

    public bool Is(NewPeer peer) => peer.Id == Id && peer.Announced?.Address == Address;
}
