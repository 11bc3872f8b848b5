using Coordination.Ensemble.Members;
using Coordination.Ensemble.Repairing;
using Coordination.Ensemble.Servers;

namespace Coordination.Ensemble.Copies;

/// <summary>The addresses that a member dials, and those at which it expects the other servers.</summary>
internal sealed class AddressBook(RaftDriver raft, PeerReports reports, CopyRules rules)
{
    // By server: what it has announced when it was last dialled, and when it was last accepted.
    private readonly Dictionary<int, EnsembleServer> _aliases = [];
    private readonly Dictionary<int, NewPeer> _accepted = [];

    public EnsembleServer Self => raft.Options.Servers.First(server => server.Id == raft.Id.Server);

    /// <summary>The addresses of the other servers. A stored one is outdated if its server has moved, and one in the options if a
    /// reconfig has changed it.</summary>
    public ILookup<int, EnsembleServer> ToDial => Current.Where(server => server.Id != raft.Id.Server)
        .DistinctBy(static server => (server.Id, server.Address)).ToLookup(static server => server.Id);

    /// <summary>The addresses for the report of this member.</summary>
    public IReadOnlyList<string> Named => [.. Current.Select(NameOf).Distinct()];

    private IEnumerable<EnsembleServer> Stored => raft.Log.LatestState?.Servers ?? [];

    private bool HasMoved => !Self.IsWildcard && raft.Log.LatestState?.Find(raft.Id.Server) is { IsWildcard: false } stored
        && !ServerList.HaveSameAddress(stored, Self);

    private IEnumerable<EnsembleServer> Current => (rules.DialsStoredAddresses(HasMoved) ? Stored : [])
        .Concat(raft.Options.Servers).Where(static server => !server.IsWildcard);

    /// <summary>The addresses for a further connection to a connected server, such as that of a transfer. The server may have
    /// opened the first one itself, from an address that this member accepts but does not dial.</summary>
    public IReadOnlyList<EnsembleServer> FindConnected(int server)
    {
        var dialled = ToDial[server].ToList();
        if (!_accepted.TryGetValue(server, out var peer))
            return dialled;
        if (peer.Announced is { } announced && IsNamed(announced))
            return [.. dialled.Append(announced).DistinctBy(static each => each.Address)];
        return dialled.Count > 0 ? dialled : [.. Stored.Where(each => each.Id == server && !each.IsWildcard)];
    }

    public void LearnAlias(NewPeer peer)
    {
        if (peer.Dialled == peer.Id.Server && peer.Announced is { } announced && rules.LearnsAliases)
            _aliases[peer.Id.Server] = announced;
    }

    public void RecordAccepted(NewPeer peer) => _accepted[peer.Id.Server] = peer;

    /// <inheritdoc cref="CopyRules.AcceptsAddress"/>
    public bool Accepts(NewPeer peer)
    {
        if (peer.Announced is not { } announced)
            return true;
        bool isKnown = raft.Log.LatestState?.Contains(peer.Id) == true || raft.Log.CommittedState?.Contains(peer.Id) == true;
        bool isAlias = _aliases.TryGetValue(announced.Id, out var alias) && ServerList.HaveSameAddress(alias, announced);
        bool hasOnlyWildcards = FindOwnEntries(announced.Id).All(static server => server.IsWildcard);
        return rules.AcceptsAddress(isKnown, isAlias || hasOnlyWildcards || IsNamed(announced));
    }

    /// <summary>Whether a server has an address that this member dials, under any id.</summary>
    public bool IsAtListedAddress(NewPeer peer) => peer.Dialled is not null || (peer.Announced is { } announced
        && Current.Any(server => server.Id != raft.Id.Server && ServerList.HaveSameAddress(server, announced)));

    private static string NameOf(EnsembleServer server) => $"{server.Id}={server.Address}";

    private IEnumerable<EnsembleServer> FindOwnEntries(int id) =>
        raft.Options.Servers.Concat(Stored).Concat(raft.Log.CommittedState?.Servers ?? []).Where(server => server.Id == id);

    private bool IsNamed(EnsembleServer announced) =>
        FindOwnEntries(announced.Id).Any(server => ServerList.HaveSameAddress(server, announced))
        || (rules.TrustsListedPeers && IsNamedByListedPeer(announced));

    private bool IsNamedByListedPeer(EnsembleServer announced) => reports.Latest
        .Where(response => response.From.Server != announced.Id && raft.Log.LatestState?.Contains(response.From) == true)
        .SelectMany(static response => response.Report.Addresses ?? [])
        .Contains(NameOf(announced), StringComparer.OrdinalIgnoreCase);
}
