using Coordination.Consensus;
using Coordination.Ensemble.Members;

namespace Coordination.Ensemble.Copies;

/// <summary>The servers that a member has recently rejected, or that have rejected it. A running one calls again and again, so an
/// entry expires only when it has stopped.</summary>
internal sealed class Strangers(RaftDriver raft)
{
    private const int MaxCount = 64;
    private const int ElectionsUntilExpiry = 75;

    private readonly List<Stranger> _all = [];

    public IEnumerable<Stranger> Recent => _all.Where(stranger => IsWithin(stranger, ElectionsUntilExpiry))
        .OrderBy(static stranger => stranger.Description, StringComparer.Ordinal);

    /// <param name="own">None if only the other side objects.</param>
    public Stranger Add(NewPeer peer, Objection own)
    {
        Remove(peer);
        if (_all.Count == MaxCount)
            _all.RemoveAt(0);
        _all.Add(new Stranger(peer.Id, peer.Announced?.Address, own, raft.Now));
        return _all[^1];
    }

    public void Remove(NewPeer peer) => _all.RemoveAll(stranger => stranger.Is(peer));

    public Stranger? Find(NewPeer peer, int elections) => _all.Find(stranger => stranger.Is(peer) && IsWithin(stranger, elections));

    private bool IsWithin(Stranger stranger, int elections) => raft.Now - stranger.Time <= elections * raft.Options.ElectionTimeout;
}

/// <param name="Address">Null if it has announced none.</param>
/// <param name="Objection">None if it rejects the address of this server.</param>
/// <param name="Time">The tick of its last connection.</param>
internal sealed record Stranger(MemberId Id, string? Address, Objection Objection, long Time)
{
    public string Name => Address is null ? $"server {Id.Server}" : $"server {Id.Server} at {Address}";

    public string Description => Objection switch
    {
        Objection.UnnamedAddress => $"{Name} has the data folder of a member, but no list names that address",
        Objection.OtherHistory => $"{Name} has committed other writes than this server",
        Objection.Predecessor => $"{Name} belongs to the ensemble from which this one was recovered",
        Objection.Successor => $"{Name} belongs to an ensemble that was recovered from this one",
        _ => $"{Name} knows this data folder at another address",
    };

    public string Remedy => Objection switch
    {
        Objection.UnnamedAddress =>
            $"If it is a copy, stop it. If it has moved, run 'coordination ensemble add {Id.Server}={Address}'",
        Objection.OtherHistory => "A server has started from a copy of a folder. Stop the wrong side, and keep its files",
        Objection.Predecessor => "Stop the old servers, and empty their folders. While they serve, a lock can have two holders",
        Objection.Successor => "Stop one of the two ensembles. While both serve, a lock can have two holders",
        _ => "If this server has moved, give its address to 'coordination ensemble add', or to the --ensemble of the others",
    };

    public bool Is(NewPeer peer) => peer.Id == Id && peer.Announced?.Address == Address;
}
