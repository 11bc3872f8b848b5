using Coordination.Consensus;
using Coordination.Ensemble.Members;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Repairing;
using Coordination.Ensemble.Servers;

namespace Coordination.Ensemble.Copies;

/// <summary>Keeps copies, predecessors and successors away from a member. <see cref="CopyRules"/> has the reasons.</summary>
internal sealed class PeerScreen(RaftDriver raft, AddressBook addresses, HistoryGuard guard, RepairOptions options) : IPeerScreen
{
    private bool _hasServed = options.IgnoresSuccessor;

    public Strangers Strangers { get; } = new(raft);

    private CopyRules Rules => options.CopyRules;

    /// <summary>From now on, a successor is only reported.</summary>
    public void BeginServing() => _hasServed = true;

    public Introduction Introduce() => new(addresses.Self.Host, addresses.Self.Port)
    {
        Ensemble = raft.Log.CommittedState?.Id ?? Guid.Empty,
        Predecessors = raft.Log.CommittedState?.Predecessors ?? [],
        Committed = raft.Node.Committed,
        HasLeader = raft.Leader != MemberId.None,
    };

    public Objection Examine(NewPeer peer)
    {
        if (peer.Introduction is not { } other)
            return Objection.None;
        addresses.LearnAlias(peer);
        if (!addresses.Accepts(peer))
            return Objection.UnnamedAddress;
        bool isFork = other.Ensemble == raft.Log.CommittedState?.Id && Contradicts(other.Committed);
        return isFork ? Objection.OtherHistory : FindRelation(other.Ensemble, other.Predecessors);
    }

    public string? Conclude(NewPeer peer, Objection own, Objection received)
    {
        if (own == Objection.None && received == Objection.None)
        {
            Strangers.Remove(peer);
            addresses.RecordAccepted(peer);
            return null;
        }
        var stranger = Strangers.Add(peer, own == Objection.None ? Mirror(received) : own, addresses.Self);
        if (peer.Introduction is { } other)
            StopIfDue(stranger, addresses.IsAtListedAddress(peer), other.HasLeader);
        return stranger.Text;
    }

    public ScreenReport Report() => new([.. Strangers.Recent], [.. addresses.FindMoved()]);

    /// <inheritdoc cref="CopyRules.SwapsAddresses"/>
    /// <param name="server">A listed server, with the address that another has in the list.</param>
    public bool AllowsSwap(EnsembleServer server) => Rules.SwapsAddresses(addresses.HasAnnounced(server) || Strangers.Recent.Any(
        stranger => stranger.Id == server.Member && stranger.Objection == Objection.UnnamedAddress
            && server.Address.Equals(stranger.Address, StringComparison.OrdinalIgnoreCase)));

    /// <summary>Examines a connected server again, since it can fork or join another ensemble later.</summary>
    /// <returns>False if it must be disconnected. The next connection then informs both sides.</returns>
    public bool Review(ProbeResponse response)
    {
        var report = response.Report;
        bool isFork = report.Ensemble == raft.Log.CommittedState?.Id && report.Committed is { } row
            && Contradicts(row, report.CommittedChecksum);
        return !isFork && FindRelation(report.Ensemble, report.Predecessors ?? []) == Objection.None;
    }

    /// <summary>Whether a committed row of another server proves that the two logs have forked.</summary>
    public bool Contradicts(EntryId row) => Contradicts(new LogMark(row.Term, row.Index), row.Checksum);

    private static Objection Mirror(Objection received) => received switch
    {
        Objection.OtherHistory => Objection.OtherHistory,
        Objection.Predecessor => Objection.Successor,
        Objection.Successor => Objection.Predecessor,
        _ => Objection.None,
    };

    private bool Contradicts(LogMark row, UInt128? checksum)
    {
        if (!Rules.ComparesHistories)
            return false;
        var last = raft.Node.Committed;
        if (row.Index == last.Index)
            return Differs(last);
        // Terms never decrease within a log.
        if (row.Index > last.Index ? row.Term < last.Term : row.Term > last.Term)
            return true;
        if (row.Index < 1 || row.Index > raft.Node.CommitIndex || raft.Log.Find(row.Index) is not { } own || !Differs(own))
            return false;
        // Only reading the whole row verifies it. Damage to this log is no proof of a fork.
        return raft.Log.Read(row.Index, row.Index, maxBytes: 1).Count > 0;

        bool Differs(EntryId id) => id.Term != row.Term || id.Checksum != (checksum ?? id.Checksum);
    }

    private Objection FindRelation(Guid ensemble, IReadOnlyList<Guid> predecessors)
    {
        if (raft.Log.CommittedState is not { } state || !Rules.RecognizesPredecessors)
            return Objection.None;
        if (state.Predecessors?.Contains(ensemble) == true)
            return Objection.Predecessor;
        return predecessors.Contains(state.Id) ? Objection.Successor : Objection.None;
    }

    private void StopIfDue(Stranger stranger, bool isListed, bool hasLeader)
    {
        if (stranger.Objection == Objection.OtherHistory && Rules.StopsForOtherHistory(isListed && hasLeader, raft.HasLostMajority))
        {
            guard.StopForFork(stranger.Name);
        }
        else if (stranger.Objection == Objection.Successor && Rules.WaitsForSuccessor(isListed, _hasServed))
        {
            guard.Stop(
                $"{stranger.Description}, so this server keeps its files and serves no clients. Stop it, and empty its folder. If "
                + "the recovery was a mistake, stop that ensemble and restart this server, or set --ignore-successor true");
        }
    }
}
