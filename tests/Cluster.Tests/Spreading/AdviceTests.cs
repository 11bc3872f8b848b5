using System.Diagnostics;
using Coordination.Cluster.Tests.Upgrading;

namespace Coordination.Cluster.Tests.Spreading;

/// <summary>When silos let a client leave, and when they let it come.</summary>
[Trait("Length", "long")]
public sealed class AdviceTests
{
    // Longer than an excess must last.
    private static readonly TimeSpan s_observation = TimeSpan.FromSeconds(7);

    [Theory]
    [ClusteredModes]
    public async Task Few_clients_move_and_none_in_a_balanced_cluster_during_a_drain_or_an_outage(ClusterMode mode)
    {
        await using var cluster = await TestCluster.StartAsync(mode, ClusterOptions.LongTimeouts);
        var (other, otherAddress) = (cluster.EndPoints[1], cluster.Silos[1].HostAndPort);
        await using var client = await cluster.ConnectAsync(0);
        // Until then, a silo that the others do not know yet counts as an outage.
        await Wait.UntilAsync(async () => (await ToolRun.RunAsync(otherAddress, "rebalance")).ExitCode == 0);
        Assert.Equal(0, await CountMovesAsync(client));
        Assert.Equal(0, await RawMove.ProbeAsync(other, client));

        await using RawZooKeeperClient second = await cluster.ConnectAsync(0), third = await cluster.ConnectAsync(0);
        await Wait.UntilAsync(async () => (await RawMove.AskAsync(client)).Value == RawMove.Move);
        await Wait.UntilAsync(async () => await RawMove.ProbeAsync(other, client) == 3);
        long began = Stopwatch.GetTimestamp();
        int moves = await CountMovesAsync(client);
        Assert.InRange(moves, 0, Stopwatch.GetElapsedTime(began).TotalSeconds + 1);
        Assert.Equal(0, await RawMove.ProbeAsync(other, client, password: new byte[16]));
        Assert.Equal(0, await RawMove.ProbeAsync(cluster.EndPoints[0], client));

        Assert.Equal(0, (await ToolRun.RunAsync(otherAddress, "drain", otherAddress)).ExitCode);
        Assert.Equal(0, await RawMove.ProbeAsync(other, client));
        Assert.Equal(0, (await ToolRun.RunAsync(otherAddress, "drain", "--end", otherAddress)).ExitCode);
        await Wait.UntilAsync(async () => await RawMove.ProbeAsync(other, client) > 0);

        // The end of a leader would disconnect the client.
        int failed = await cluster.FindLeaderAsync() == 2 ? 1 : 2;
        await cluster.Silos[failed].KillAsync();
        await Wait.UntilAsync(async () => await RawMove.ProbeAsync(cluster.EndPoints[3 - failed], client) == 0);
        await Wait.UntilAsync(async () => await CountMovesAsync(client) == 0);
    }

    [Fact]
    public async Task Standalone_silo_is_not_asked_again()
    {
        await using var cluster = await StandaloneCluster.StartAsync();
        await using var client = await cluster.ConnectAsync(0);

        Assert.Equal(RawMove.StayForGood, (await RawMove.AskAsync(client)).Value);
    }

    [Fact]
    public async Task Released_silos_reject_both_requests_without_an_effect_or_a_warning()
    {
        var released = await ReleasedVersion.LatestAsync();
        await using var cluster = await EnsembleCluster.StartAsync(released.Cluster with { Silos = 2 });
        await using var client = await cluster.ConnectAsync(0);

        Assert.Equal(ErrorCode.BadArguments, (await RawMove.AskAsync(client)).Error);
        Assert.Null(await RawMove.ProbeAsync(cluster.EndPoints[1], client));

        Assert.True((await client.CreateAsync("/still-attached", null)).IsOk);
        await cluster.Silos[1].ExpectOutputAsync("it has seen zxid 0x7fffffff7fff7009");
        Assert.DoesNotMatch("warn.*Closing connection", cluster.Output);
    }

    private static async Task<int> CountMovesAsync(RawZooKeeperClient client)
    {
        int moves = 0;
        for (var asking = Stopwatch.StartNew(); asking.Elapsed < s_observation; await Task.Delay(100))
            moves += (await RawMove.AskAsync(client)).Value == RawMove.Move ? 1 : 0;
        return moves;
    }
}
