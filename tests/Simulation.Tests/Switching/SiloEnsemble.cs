using Coordination.Ensemble.Servers;
using Coordination.Ensemble.Switching;

namespace Coordination.Simulation.Tests.Switching;

/// <summary>An ensemble of silos, reduced to its list of servers. The other simulations test what it does with that list.</summary>
/// <param name="Data">The zxids of ZooKeeper with which it has begun.</param>
/// <param name="Origin">Null if it has begun empty.</param>
/// <param name="Servers">Its servers, by id.</param>
internal sealed record SiloEnsemble(List<long> Data, SwitchOrigin? Origin, Dictionary<int, EnsembleServer> Servers)
{
    public List<SwitchedServer> FindRunningVoters(IEnumerable<SwitchedServer> servers) =>
        [.. servers.Where(each => each.Silo is not null && ReferenceEquals(each.Ensemble, this) && Servers[each.Id].IsVoter)];

    public bool HasMajority(IEnumerable<SwitchedServer> servers) =>
        2 * FindRunningVoters(servers).Count > Servers.Values.Count(static server => server.IsVoter);
}
