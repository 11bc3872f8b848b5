using Coordination.Protocol;
using Coordination.Ensemble.Copies;
using Coordination.Ensemble.Members;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Servers;
using Coordination.Storage;

namespace Coordination.Ensemble.Leading;

/// <summary>Changes the servers. A new one is listed first, then its folder is admitted as a learner, and it becomes a voter when
/// it has caught up.</summary>
internal sealed class ServerChanges(RaftDriver raft, StateWriter state, Contacts contacts, PeerScreen screen)
{
    private readonly long _since = raft.Now;
    private readonly ProbeRounds _rounds = new(raft);

    private static Outcome BadVersion => new(ErrorCode.BadVersion, "the servers have changed since that version");

    // A new leader does not know yet which members respond.
    private bool IsNew => raft.Now - _since < raft.Options.ElectionTimeout;

    public Outcome Add(EnsembleServer server, long? version)
    {
        var latest = state.Latest;
        var known = latest.Find(server.Id);
        server = server with
        {
            ListedAddress = server.ClientAddress,
            // Another address in the line applies until the silo starts again.
            AdvertisedAddress = server.ClientAddress is "" || server.ClientAddress == known?.AdvertisedAddress
                ? known?.AdvertisedAddress
                : "",
            SecureAddress = known?.SecureAddress,
            Folder = known?.Folder ?? 0,
            FormatLevel = (known ?? server).FormatLevel,
            IsVoter = known is { IsVoter: true } && server.Role == SiloRole.Participant,
        };
        if (version is not null && version != latest.VisibleVersion)
            return BadVersion;
        if (latest.Servers.FirstOrDefault(other => other.Id != server.Id && ServerList.HaveSameAddress(other, server)) is { } same)
        {
            if (known is not { IsWildcard: false } || !screen.AllowsSwap(server))
                return Taken(server, same, isListed: known is not null);
            latest = latest.With(same with { Host = known.Host, Port = known.Port });
        }
        if (known is null && latest.Servers.Count >= ServerList.MaxServers)
            return new Outcome(ErrorCode.BadArguments, $"an ensemble has at most {ServerList.MaxServers} servers");
        return known is { IsVoter: true } && !server.IsVoter
            ? RemoveVote(known, latest.With(server))
            : state.Write(latest.With(server));
    }

    public Outcome Remove(int id, long? version) =>
        version is not null && version != state.Latest.VisibleVersion ? BadVersion
        : state.Latest.Find(id) is { } server ? RemoveVote(server, state.Latest.Without(id))
        : Outcome.Ok;

    /// <summary>Gives up the folder of a server, so that its next one is admitted.</summary>
    public Outcome Replace(int id, long folder)
    {
        if (state.Latest.Find(id) is not { } server)
            return Unknown(id);
        if (server.Folder != folder || folder == 0)
            return Outcome.Ok;
        if (contacts.IsActive(server.Member))
            return new Outcome(ErrorCode.BadArguments, $"server {id} runs with its data folder, so there is nothing to replace");
        return IsNew ? Outcome.Busy : RemoveVote(server, state.Latest.With(server with { Folder = 0, IsVoter = false }));
    }

    public Outcome Transfer(int id)
    {
        if (state.Latest.Find(id) is not { } server)
            return Unknown(id);
        if (server.Member == raft.Id)
            return Outcome.Ok;
        if (!server.IsVoter)
            return new Outcome(ErrorCode.BadArguments, $"server {id} cannot lead, because it does not vote");
        if (!contacts.IsActive(server.Member))
            return IsNew ? Outcome.Busy : new Outcome(ErrorCode.BadArguments, $"server {id} does not respond");
        raft.Node.TransferLeadership(server.Member);
        raft.Drain();
        // The command is complete when its repetition reaches the new leader.
        return Outcome.Busy;
    }

    /// <inheritdoc cref="Leader.TryTransfer"/>
    public bool TryTransfer()
    {
        var candidates = raft.Node.Members.Where(each => raft.Node.Membership.IsVoter(each.Key) && contacts.IsActive(each.Key))
            .ToList();
        if (candidates.Count == 0)
            return false;
        raft.Node.TransferLeadership(candidates.MaxBy(static each => each.Value.Match).Key);
        raft.Drain();
        return true;
    }

    public void Tick()
    {
        if (raft.Log.LastChange != 0)
            return;
        bool isProbeDue = _rounds.IsDue;
        if (isProbeDue)
            _rounds.Begin();
        // No other server names an address, and a new container has another host.
        if (state.Latest.Servers is [{ IsWildcard: true } only])
        {
            var named = WildcardHosts.Resolve(only, [only], raft.Options.Servers.Select(AddressBook.NameOf));
            state.Write(state.Latest.With(WildcardHosts.Assume(named, raft.Options.AssumedHost)));
        }
        foreach (var server in state.Latest.Servers)
        {
            if (server.AdvertisedAddress is null && server.Member == raft.Id)
                state.Write(state.Latest.With(state.Latest.Find(server.Id)!.Advertising(raft.Options.ClientAddress)));
            else if (isProbeDue && (server.Folder == 0 || server.AdvertisedAddress is null || !contacts.IsActive(server.Member)))
                raft.SendProbe(server.Member, _rounds.Current);
            else if (server is { Role: SiloRole.Participant, IsVoter: false } && contacts.HasCaughtUp(server.Member))
                state.Write(state.Latest.With(state.Latest.Find(server.Id)! with { IsVoter = true }));
        }
    }

    /// <summary>Makes the folder of a listed server a learner, unless it has other data or a damaged log. For a member, records
    /// the advertised address if the stored list lacks it.</summary>
    public void Admit(ProbeResponse response)
    {
        var report = response.Report;
        bool isUsable = report.Kind == FolderKind.Member
            ? report.Ensemble == state.Latest.Id && !report.Damage.HasFlag(Damage.Log)
            : report.Kind != FolderKind.Standalone;
        if (!_rounds.IsRecent(response.Number) || !isUsable || state.Latest.Find(response.From.Server) is not { } server)
            return;
        if (server.Folder == 0 || (server.AdvertisedAddress is null && server.Member == response.From))
            state.Write(state.Latest.With(server.Advertising(report.ClientAddress) with { Folder = response.From.Folder }));
    }

    /// <summary>Replaces a stored host 0.0.0.0 by the address that this server or the reporting one has for that server.</summary>
    public void ResolveWildcard(FolderReport report)
    {
        var latest = state.Latest;
        if (raft.Log.LastChange != 0 || report.Ensemble != latest.Id)
            return;
        var named = raft.Options.Servers.Select(AddressBook.NameOf).Concat(report.Addresses ?? []);
        var resolved = latest.Servers.Where(static server => server.IsWildcard)
            .Select(server => WildcardHosts.Resolve(server, latest.Servers, named));
        if (resolved.FirstOrDefault(static server => !server.IsWildcard) is { } next)
            state.Write(latest.With(next));
    }

    private static Outcome Taken(EnsembleServer server, EnsembleServer holder, bool isListed) => new(
        ErrorCode.BadArguments,
        $"server {holder.Id} already has the address {server.Address}. If it has moved, add its new address first"
        + (isListed ? $". To swap their addresses, start server {server.Id} at {server.Address}, and repeat the command" : ""));

    private static Outcome Unknown(int id) => new(ErrorCode.BadArguments, $"the ensemble has no server {id}");

    /// <summary>Writes a state in which a server does not vote, if the ensemble can continue without its vote.</summary>
    private Outcome RemoveVote(EnsembleServer server, EnsembleState next)
    {
        var members = next.Membership;
        if (members.Voters.IsEmpty)
            return new Outcome(ErrorCode.BadArguments, $"server {server.Id} is the only one that votes");
        if (members.Voters.Count(contacts.IsActive) < members.Quorum)
        {
            return IsNew
                ? Outcome.Busy
                : new Outcome(ErrorCode.NewConfigNoQuorum, $"without server {server.Id}, the running voters would be no majority");
        }
        // Otherwise the others would have to wait for an election.
        return server.Member == raft.Id && TryTransfer() ? Outcome.Busy : state.Write(next);
    }
}
