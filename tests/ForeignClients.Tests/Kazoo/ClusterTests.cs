namespace Coordination.ForeignClients.Tests.Kazoo;

/// <summary>What a stock client makes of a silo whose database is away.</summary>
[Trait("Length", "long")]
public sealed class ClusterTests(ITestOutputHelper output)
{
    [Fact(Timeout = 300_000)]
    public async Task Reads_continue_without_the_database()
    {
        var options = ClusterOptions.LongTimeouts with { Silos = 1 };
        await using var cluster = await PostgresCluster.StartAsync(options);
        await using var scenario = await Scenario.StartAsync(
            "cluster", "reads_go_on", cluster.Silos[0].HostAndPort, options.TickTime);
        while (await scenario.NextLineAsync() is { } line)
        {
            switch (line)
            {
                case "take the database away":
                    await cluster.Database.KillAsync();
                    scenario.Tell("done");
                    break;
                case "bring the database back":
                    await cluster.Database.StartAgainAsync();
                    scenario.Tell("done");
                    break;
            }
        }

        output.WriteLine(await scenario.FinishAsync());
    }
}
