using Coordination.Cluster.Tests.Upgrading;

namespace Coordination.Cluster.Tests.Ensembles;

/// <summary><c>--leader-priority</c> in real processes. The simulation has the other cases.</summary>
public sealed class PriorityTests
{
    [Fact]
    [Trait("Length", "long")]
    public async Task Server_with_a_priority_takes_over_from_a_leader_of_the_latest_release()
    {
        await using var ensemble = await EnsembleCluster.StartAsync(ClusterOptions.LongTimeouts with
        {
            Version = (await ReleasedVersion.LatestAsync()).Silo,
            ElectionTimeout = TimeSpan.FromMilliseconds(600),
        });
        int preferred = (await ensemble.FindLeaderAsync() + 1) % 3;
        var silo = ensemble.Silos[preferred];
        Assert.Equal(0, await silo.TerminateAsync(Wait.Timeout));
        silo.Version = new SiloVersion(null, ["--leader-priority", "7"]);
        await silo.StartAgainAsync();

        await Wait.UntilAsync(async () => await ensemble.TryFindLeaderAsync() == preferred, () => ensemble.Output);
        Assert.Equal("leader", (await ensemble.HealthyRolesAsync(preferred))[preferred + 1]);
        Assert.Matches(@"(?m)leader +serving .* 7\r?$", await ensemble.OperateAsync(preferred, 0, "status"));
    }
}
