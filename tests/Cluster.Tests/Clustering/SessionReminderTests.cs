namespace Coordination.Cluster.Tests.Clustering;

/// <summary>Sessions with the real period of their reminders, which is a minute.</summary>
[Trait("Length", "release"), Trait("Part", "soak")]
public sealed class SessionReminderTests
{
    // Orleans reads the table of reminders every five minutes.
    private static readonly TimeSpan s_maxRemoval = TimeSpan.FromMinutes(7);

    [Fact]
    public async Task Sessions_of_a_killed_silo_expire_and_leave_no_reminder()
    {
        await using var cluster = await PostgresCluster.StartAsync(
            ClusterOptions.LongTimeouts with { Silos = 2, ForwardsWrites = true });
        await using var old = await RegisterAsync("/old");
        await using var closing = await RegisterAsync("/closing");
        await Wait.UntilAsync(async () => await CountAsync("orleans_reminder") >= 2, () => cluster.Output);
        await using var young = await RegisterAsync("/young");

        Task interrupted = closing.CloseSessionAsync();
        await cluster.Silos[0].KillAsync();
        await interrupted.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        await Wait.UntilAsync(async () => await CountAsync("orleans_reminder") == 0, s_maxRemoval, () => cluster.Output);
        await Wait.UntilAsync(async () => await CountAsync("session") == 0, () => cluster.Output);
        await using var reader = await cluster.ConnectAsync(1);
        Assert.Equal(["zookeeper"], (await reader.GetChildrenAsync("/")).Value);

        Task<long> CountAsync(string table) =>
            DatabaseQuery.QueryAsync<long>(cluster.Database, $"SELECT count(*) FROM cluster.{table}");

        async Task<RawZooKeeperClient> RegisterAsync(string path)
        {
            var client = await cluster.ConnectAsync(0, new ConnectParameters { SessionTimeout = TimeSpan.FromSeconds(15) });
            client.KeepAlive(TimeSpan.FromSeconds(1));
            Assert.True((await client.CreateAsync(path, null, CreateMode.Ephemeral)).IsOk);
            return client;
        }
    }
}
