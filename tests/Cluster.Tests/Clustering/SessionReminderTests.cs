using System.Globalization;
using System.Text.Json.Nodes;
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
        var upgraded = cluster.Silos[0];
        Assert.Equal(0, await upgraded.TerminateAsync(Wait.Timeout));
        upgraded.Version = SiloVersion.Current;
        await upgraded.StartAgainAsync();
        // Silos serve sessions before their Orleans has started.
        await Task.WhenAll(cluster.Silos.Select(static silo => silo.ExpectOutputAsync(SiloProcess.StartedText)));

        await using var reader = await cluster.ConnectAsync(1);
        await using var closed = await cluster.ConnectAsync(0);
        await using var abandoned = await cluster.ConnectAsync(0);
        Assert.True((await abandoned.CreateAsync("/abandoned", null, CreateMode.Ephemeral)).IsOk);

        // Each version gets a session whose grain is on the other one. A busy released silo opens sessions without grains, but
        // calls the grain for an attachment.
        await using var onNew = await cluster.ConnectAsync(0);
        await using var openedOnOld = await cluster.ConnectAsync(1);
        await using var onOld = await cluster.MoveAsync(openedOnOld, 1);
        await Task.Delay(s_untilGrain);
        await using var movedToOld = await cluster.MoveAsync(onNew, 1);
        await using var movedToNew = await cluster.MoveAsync(onOld, 0);
        await Task.Delay(TimeSpan.FromMinutes(1) + s_untilGrain);
        await ExpectRemindersAsync([closed, abandoned, movedToOld, movedToNew], exist: true, s_maxRegistration);
        // A released silo logs this for a method that it does not know.
        Assert.DoesNotContain("Exception reading message", cluster.Output, StringComparison.Ordinal);

        RawZooKeeperClient[] closing = [closed, movedToOld, movedToNew];
        foreach (var client in closing)
            Assert.True((await client.CloseSessionAsync()).IsOk);
        await ExpectRemindersAsync(closing, exist: false, s_maxRemoval);
        await upgraded.KillAsync();
        await ExpectRemindersAsync([abandoned], exist: false, s_maxRemoval);
        await Wait.UntilAsync(async () => (await reader.ExistsAsync("/abandoned")).Error == ErrorCode.NoNode);

        Task ExpectRemindersAsync(RawZooKeeperClient[] clients, bool exist, TimeSpan within)
        {
            List<long> found = [];
            return Wait.UntilAsync(
                async () =>
                {
                    found = await ReadRemindersAsync(reader);
                    return clients.All(client => found.Contains(client.SessionId) == exist);
                },
                within,
                () => $"of the sessions {string.Join(' ', clients.Select(static client => client.SessionId))}, "
                    + $"the table has {string.Join(' ', found)}:{cluster.Output}");
        }
    }

    // Returns the ids of the sessions that have a reminder in an ensemble.
    private static async Task<List<long>> ReadRemindersAsync(RawZooKeeperClient reader)
    {
        const string Table = "/zookeeper/orleans/reminders";
        var sessions = new List<long>();
        var children = await reader.GetChildrenAsync(Table);
        foreach (string name in children.Error == ErrorCode.NoNode ? [] : children.Value)
        {
            var row = await reader.GetDataAsync($"{Table}/{name}");
            if (row.Error == ErrorCode.NoNode)
                continue;
            string grain = JsonNode.Parse(row.Value.Data)!["grain"]!.ToString();
            sessions.Add(long.Parse(grain["session/".Length..], NumberStyles.HexNumber, CultureInfo.InvariantCulture));
        }
        return sessions;
    }
}
