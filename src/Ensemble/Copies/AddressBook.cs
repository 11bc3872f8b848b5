using Coordination.Consensus;
using Coordination.Ensemble.Members;
using Coordination.Ensemble.Messages;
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
        bool hasOnlyWildcards = FindOwnEntries(announced.Id).All(static server => server.IsWildcard);
        return rules.AcceptsAddress(isKnown, IsAlias(announced) || hasOnlyWildcards || IsNamed(announced));
    }

    /// <summary>Whether a server has an address that this member dials, under any id.</summary>
    public bool IsAtListedAddress(NewPeer peer) => peer.Dialled is not null || (peer.Announced is { } announced
        && Current.Any(server => server.Id != raft.Id.Server && ServerList.HaveSameAddress(server, announced)));

    /// <summary>Whether the folder of a listed server is accepted and connected, and announces the address of this entry.</summary>
    public bool HasAnnounced(EnsembleServer server) =>
        FindAnnounced(server.Member) is { } announced && ServerList.HaveSameAddress(announced, server);

    /// <inheritdoc cref="CopyRules.ReportsOtherAddress"/>
    public IEnumerable<MovedServer> FindMoved()
    {
        foreach (var stored in Stored.Where(static server => !server.IsWildcard))
        {
            if (FindAnnounced(stored.Member) is { } announced && !ServerList.HaveSameAddress(announced, stored)
                && rules.ReportsOtherAddress(IsTranslated(announced)))
            {
                yield return new MovedServer(stored, announced.Address, HasLeader: raft.Leader != MemberId.None);
            }
        }
    }

    /// <summary>An address as reports have it.</summary>
    public static string NameOf(EnsembleServer server) => $"{server.Id}={server.Address}";

    private EnsembleServer? FindAnnounced(MemberId member)
    {
        if (member == raft.Id)
            return Self.IsWildcard ? null : Self;
        return _accepted.TryGetValue(member.Server, out var peer) && peer.Id == member
            && reports.Current.Any(response => response.From == member)
            ? peer.Announced
            : null;
    }

    private bool IsAlias(EnsembleServer announced) =>
        _aliases.TryGetValue(announced.Id, out var alias) && ServerList.HaveSameAddress(alias, announced);

    // Other servers accept the address although none of them names it, so they reach that server at another one.
    private bool IsTranslated(EnsembleServer announced) => announced.Id == raft.Id.Server
        ? FindListedPeers(announced).Any() && !IsNamedByListedPeer(announced)
        : IsAlias(announced) && !IsNamed(announced);

    private IEnumerable<EnsembleServer> FindOwnEntries(int id) =>
        raft.Options.Servers.Concat(Stored).Concat(raft.Log.CommittedState?.Servers ?? []).Where(server => server.Id == id);

    private bool IsNamed(EnsembleServer announced) =>
        FindOwnEntries(announced.Id).Any(server => ServerList.HaveSameAddress(server, announced))
        || (rules.TrustsListedPeers && IsNamedByListedPeer(announced));

    private IEnumerable<ProbeResponse> FindListedPeers(EnsembleServer except) => reports.Latest
        .Where(response => response.From.Server != except.Id && raft.Log.LatestState?.Contains(response.From) == true);

    private bool IsNamedByListedPeer(EnsembleServer announced) => FindListedPeers(announced)
        .SelectMany(static response => response.Report.Addresses ?? [])
        .Contains(NameOf(announced), StringComparer.OrdinalIgnoreCase);
}
