using Coordination.Cluster.Tests.Upgrading;

namespace Coordination.Cluster.Tests.Clustering;

/// <summary>Sessions with the real period of their reminders, which is a minute.</summary>
[Trait("Length", "release"), Trait("Part", "soak")]
public sealed class SessionReminderTests
{
    // Orleans reads the table of reminders every five minutes.
    private static readonly TimeSpan s_maxRemoval = TimeSpan.FromMinutes(7);
    private static readonly TimeSpan s_untilGrain = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan s_maxRegistration = TimeSpan.FromMinutes(3);

    [Fact]
    public async Task Sessions_of_a_killed_silo_expire_and_leave_no_reminder()
    {
        await using var cluster = await PostgresCluster.StartAsync(
            ClusterOptions.LongTimeouts with { Silos = 2, ForwardsWrites = true });
        await using var old = await RegisterAsync("/old");
        await using var closing = await RegisterAsync("/closing");
        await Wait.UntilAsync(async () => await CountAsync("orleans_reminder") >= 2, () => cluster.Output);
        await using var withGrain = await RegisterAsync("/with-grain");
        await Task.Delay(s_untilGrain);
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

    [Fact]
    public async Task Sessions_get_and_lose_their_reminders_beside_released_silos()
    {
        var released = (await ReleasedVersion.LatestAsync()).Silo;
        await using var cluster = await TestCluster.StartAsync(
            ClusterMode.Ensemble, ClusterOptions.LongTimeouts with { Version = released });
        var (upgraded, old) = (cluster.Silos[0], cluster.Silos[1]);
        Assert.Equal(0, await upgraded.TerminateAsync(Wait.Timeout));
        upgraded.Version = SiloVersion.Current;
        await upgraded.StartAgainAsync();
        await upgraded.WaitUntilStartedAsync();
        await old.WaitUntilStartedAsync();

        // Each version owns sessions whose grains are on the other one.
        await using var reader = Keep(await cluster.ConnectAsync(1));
        await using var closed = Keep(await cluster.ConnectAsync(0));
        await using var abandoned = Keep(await cluster.ConnectAsync(0));
        Assert.True((await abandoned.CreateAsync("/abandoned", null, CreateMode.Ephemeral)).IsOk);
        await using var onNew = Keep(await cluster.ConnectAsync(0));
        await using var onOld = Keep(await cluster.ConnectAsync(1));
        await Task.Delay(s_untilGrain);
        await using var movedToOld = Keep(await cluster.MoveAsync(onNew, 1));
        await using var movedToNew = Keep(await cluster.MoveAsync(onOld, 0));
        await Task.WhenAll(Task.Delay(TimeSpan.FromMinutes(1) + s_untilGrain), ExpectRemindersAsync(5, s_maxRegistration));

        // An earlier version logs this for a method that it does not know.
        Assert.DoesNotContain("Exception reading message", cluster.Output, StringComparison.Ordinal);
        foreach (var client in (RawZooKeeperClient[])[closed, movedToOld, movedToNew])
            Assert.True((await client.CloseSessionAsync()).IsOk);
        await ExpectRemindersAsync(2, s_maxRemoval);
        await upgraded.KillAsync();
        await ExpectRemindersAsync(1, s_maxRemoval);
        Assert.Equal(["zookeeper"], (await reader.GetChildrenAsync("/")).Value);

        Task ExpectRemindersAsync(int count, TimeSpan within) => Wait.UntilAsync(
            async () => await reader.GetAllChildrenNumberAsync("/zookeeper/orleans/reminders") is { IsOk: true } reply
                && reply.Value == count,
            within, () => $"the table does not have {count} reminders:{cluster.Output}");

        static RawZooKeeperClient Keep(RawZooKeeperClient client)
        {
            client.KeepAlive(TimeSpan.FromSeconds(1));
            return client;
        }
    }
}
