using Coordination.Cluster.Tests.Upgrading;

namespace Coordination.Cluster.Tests;

/// <summary>A silo that starts after all silos of its cluster were killed.</summary>
[Trait("Length", "long")]
public sealed class RestartTests
{
    // Orleans waits up to 20 s for the killed silos, which is longer than the session timeout.
    private static readonly TimeSpan s_maxStart = TimeSpan.FromSeconds(60);

    [Fact]
    public Task Sessions_survive_when_all_silos_are_killed() => KillAllAsync(new ClusterOptions());

    [ReleasedFact]
    public async Task Sessions_survive_when_all_released_silos_are_killed() =>
        await KillAllAsync((await ReleasedVersion.GetAsync()).Cluster);

    private static async Task KillAllAsync(ClusterOptions options)
    {
        await using var cluster = await PostgresCluster.StartAsync(options with { Silos = 2, ReadyWithin = s_maxStart });
        await using var client = await cluster.ConnectAsync(0);
        Assert.True((await client.CreateAsync("/session", null, CreateMode.Ephemeral)).IsOk);
        await Task.WhenAll(cluster.Silos.Select(silo => silo.KillAsync()));

        cluster.Silos[0].Version = SiloVersion.Current;
        await cluster.Silos[0].StartAgainAsync();
        await using var reattached = await cluster.MoveAsync(client, 0);
        Assert.Equal(["/session"], (await reattached.GetEphemeralsAsync("/")).Value);
    }
}
