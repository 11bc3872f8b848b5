using System.Diagnostics;

namespace Coordination.Cluster.Tests;

[Trait("Length", "long")]
public sealed class IdleTests
{
    // A busy silo reads the tail ten times per second, and an idle one twice. Both send about four other statements.
    private const int MaxStatementsPerSecond = 9;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Silos_with_quiet_clients_become_idle_and_miss_nothing(bool forwardsWrites)
    {
        await using var cluster = await PostgresCluster.StartAsync(new ClusterOptions
        {
            ForwardsWrites = forwardsWrites,
            // The silo's defaults.
            TickTime = TimeSpan.FromSeconds(2),
            Lease = TimeSpan.FromSeconds(10),
        });
        if (forwardsWrites)
            await LogGrainTerms.FindWriterAsync(cluster.Silos);
        await using var owner = await cluster.ConnectAsync(0);
        await using var reader = await cluster.ConnectAsync(1);
        owner.KeepAlive(TimeSpan.FromSeconds(1));
        reader.KeepAlive(TimeSpan.FromSeconds(1));
        Assert.True((await owner.CreateAsync("/quiet", [1])).IsOk);
        await reader.SyncAsync("/");

        await Wait.UntilAsync(async () => await MeasureStatementsAsync(cluster) <= MaxStatementsPerSecond * cluster.Silos.Count);
        Assert.True((await owner.SetDataAsync("/quiet", [2])).IsOk);
        await Wait.UntilAsync(async () => (await reader.GetDataAsync("/quiet")).Value.Data is [2]);
        await Wait.UntilAsync(async () =>
        {
            Assert.True((await owner.SetDataAsync("/quiet", [3])).IsOk);
            return await MeasureStatementsAsync(cluster) > MaxStatementsPerSecond * cluster.Silos.Count;
        });
    }

    // Per second. PostgreSQL publishes its statistics about once per second.
    private static async Task<double> MeasureStatementsAsync(PostgresCluster cluster)
    {
        const string query = "SELECT sum(xact_commit)::bigint FROM pg_stat_database";
        long before = await DatabaseQuery.QueryAsync<long>(cluster.Database, query);
        var clock = Stopwatch.StartNew();
        await Task.Delay(TimeSpan.FromSeconds(4));
        return (await DatabaseQuery.QueryAsync<long>(cluster.Database, query) - before) / clock.Elapsed.TotalSeconds;
    }
}
