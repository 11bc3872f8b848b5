using System.Collections.Concurrent;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Servers;

namespace Coordination.Ensemble.Copies;

/// <summary>Keeps copies away from a member that cannot use its folder, by their addresses alone. It also lets the others recognize
/// a suspended copy, whose report would cost them a voter. Thread-safe.</summary>
/// <param name="known">The servers in its options, and in the last list that its process has read.</param>
internal sealed class SuspendedScreen(EnsembleServer self, IReadOnlyList<EnsembleServer> known, CopyRules rules) : IPeerScreen
{
    // By server: the addresses in its last report.
    private readonly ConcurrentDictionary<int, IReadOnlyList<string>> _reported = [];

    /// <inheritdoc cref="CopyRules.TrustsListedPeers"/>
    public void Receive(ProbeResponse response)
    {
        if (rules.TrustsListedPeers)
            _reported[response.From.Server] = response.Report.Addresses ?? [];
    }

    public Introduction Introduce() => new(self.Host, self.Port);

    /// <inheritdoc cref="CopyRules.AcceptsAddressWhileSuspended"/>
    public Objection Examine(NewPeer peer)
    {
        if (peer.Announced is not { } announced || peer.Dialled == announced.Id)
            return Objection.None;
        var entries = known.Where(server => server.Id == announced.Id && !server.IsWildcard).ToList();
        var reported = _reported.Where(each => each.Key != announced.Id).SelectMany(static each => each.Value);
        bool isNamed = entries.Select(AddressBook.NameOf).Concat(reported)
            .Contains(AddressBook.NameOf(announced), StringComparer.OrdinalIgnoreCase);
        return rules.AcceptsAddressWhileSuspended(entries.Count > 0, isNamed) ? Objection.None : Objection.UnnamedAddress;
    }

    public string? Conclude(NewPeer peer, Objection own, Objection received) =>
        own == Objection.None && received == Objection.None ? null : Stranger.Of(peer, own, self, known, hasLeader: false).Text;
}
