namespace Coordination.Cluster.Tests.Ensembles;

/// <summary>Servers that get other addresses. Each test follows the advice that the servers give.</summary>
[Trait("Length", "long")]
public sealed class MoveTests
{
    [Fact]
    public async Task Server_that_has_missed_a_move_serves_after_the_advised_restart()
    {
        await using var ensemble = await EnsembleCluster.StartAsync(ClusterOptions.LongTimeouts);
        var (first, third) = (ensemble.Silos[0], ensemble.Silos[2]);
        string line = $"2=127.0.0.1:{FreePort.Take()}";
        string present = $"{ensemble.LineOf(0)},{line},{ensemble.LineOf(2)}";
        await ensemble.Silos[1].KillAsync();
        await using var moved = ensemble.LaunchWithList(1, present);
        await first.ExpectFindingAsync("other-ensemble", $"run 'coordination ensemble add {line}'");
        string status = await ensemble.OperateAsync(0, 1, "status");
        Assert.Contains($"run 'coordination ensemble add {line}'", status);
        Assert.DoesNotContain("replace", status);

        // Back to the old address, and then the steps of the manual while the third server is down.
        await moved.KillAsync();
        await ensemble.Silos[1].StartAgainAsync();
        await third.KillAsync();
        await ensemble.CreateAsync(0, "/without-third");
        await ensemble.OperateAsync(0, 0, "add", line);
        await first.ExpectFindingAsync("moved-server", $"Otherwise restart it with {line} in its --ensemble");
        await ensemble.Silos[1].KillAsync();
        await moved.StartAgainAsync();
        await first.KillAsync();
        third.LaunchAgain();

        string advice = $"restart server 3 with the present addresses in --ensemble, including {line}";
        await third.ExpectOutputAsync(advice);
        await moved.ExpectOutputAsync(advice);
        await third.ExpectFindingAsync("other-ensemble", advice, "--all");
        await third.KillAsync();
        await using var restarted = ensemble.LaunchWithList(2, present);
        Assert.Contains("without-third", await restarted.ListAsync());
    }

    [Fact]
    public async Task Swapped_addresses_are_reported_until_they_are_stored()
    {
        await using var ensemble = await EnsembleCluster.StartAsync(ClusterOptions.LongTimeouts);
        string[] lines = [$"1={ensemble.LineOf(1)[2..]}", $"2={ensemble.LineOf(0)[2..]}", ensemble.LineOf(2)];
        Assert.Contains($"start server 1 at {lines[0][2..]}, and repeat", await ensemble.OperateAsync(0, 4, "add", lines[0]));
        await Task.WhenAll(ensemble.Silos.Select(static silo => silo.KillAsync()));
        await using var first = ensemble.LaunchWithList(0, string.Join(',', lines));
        await using var second = ensemble.LaunchWithList(1, string.Join(',', lines));
        await first.WaitUntilReadyAsync();

        foreach (string line in lines[..2])
            await first.ExpectFindingAsync("moved-server", $"run 'coordination ensemble add {line}'");
        Assert.Contains("warning: server 1 announces the address", (await OperateAsync("status")).Output);
        foreach (string line in lines[..2])
            Assert.Equal(0, (await OperateAsync("add", line)).ExitCode);

        await using var client = await RawZooKeeperClient.ConnectAsync(first.ClientEndPoint);
        string stored = System.Text.Encoding.UTF8.GetString((await client.GetDataAsync("/zookeeper/config")).Value.Data!);
        Assert.All(lines, line => Assert.Contains($"server.{line}:", stored));
        Assert.DoesNotContain("moved-server", (await EnsembleChecks.RunToolAsync("status", "--servers", first.HostAndPort)).Output);

        Task<(int ExitCode, string Output)> OperateAsync(params string[] arguments) =>
            EnsembleChecks.RunToolAsync(["ensemble", .. arguments, "--servers", first.HostAndPort]);
    }
}
