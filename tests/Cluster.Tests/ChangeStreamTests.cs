using Coordination.Cluster.Tests.Following;
using Coordination.Testing.Following;

namespace Coordination.Cluster.Tests;

/// <summary>Watches that continue from a zxid, with silos that stop and start.</summary>
[Trait("Length", "long")]
public sealed class ChangeStreamTests(ITestOutputHelper output)
{
    private const string Top = "/followed";
    // About as many rows as a silo reads before the requested ones.
    private const int RowsToTrim = 1000;

    // The test waits for the end of the sessions that the writers have lost, which takes 20 ticks.
    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_ping = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan s_maxWait = TimeSpan.FromSeconds(60);

    [Theory]
    [AllModes]
    public async Task Moving_watch_receives_every_change_once_despite_killed_silos(ClusterMode mode)
    {
        await using var cluster = await TestCluster.StartAsync(mode, ClusterOptions.LongTimeouts with { TickTime = s_tick });
        await using var writers = await TreeWriters.StartAsync(cluster.EndPoints, Top);
        TreeFollower[] followers =
        [
            .. new[] { 100, 200, 400, int.MaxValue }.Select(most => new TreeFollower(cluster.EndPoints, Top, writers.Start, most)),
        ];
        var end = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        var following = Task.WhenAll(followers.Select(follower => Task.Run(() => follower.RunAsync(end.Task))));
        for (int kill = 0; kill < ClusterSettings.Kills; kill++)
        {
            var silo = cluster.Silos[Random.Shared.Next(cluster.Silos.Count)];
            await silo.KillAsync();
            if (mode != ClusterMode.Standalone)
                await WaitForChangesAsync(followers, following, writers, 100);
            await silo.StartAgainAsync();
            await WaitForChangesAsync(followers, following, writers, 200);
        }
        await writers.StopAsync();
        cluster.AssertAllRun();
        await using var client = await RawZooKeeperClient.ConnectAsync(cluster.EndPoints[0]);
        // The followers can need longer than a session timeout to catch up.
        client.KeepAlive(s_ping);
        end.SetResult((await client.SyncAsync("/")).Zxid);
        await following.WaitAsync(s_maxWait);
        foreach (var follower in followers)
        {
            var story = follower.Story;
            output.WriteLine($"{story.Changes} changes, {story.PreviousKnown} with what was before, {follower.Moves} moves");
            Assert.DoesNotContain(writers.Acknowledged, write => !story.HasToldOf(write.Key));
            await story.CompareAsync(client);
        }
        output.WriteLine($"{writers.Acknowledged.Count} writes acknowledged");
    }

    [Theory]
    [AllModes]
    public async Task Watch_reports_trimmed_history_and_receives_all_later_changes(ClusterMode mode)
    {
        await using var forgetful = await TestCluster.StartAsync(mode, TrimmedLog.Options);
        var silos = forgetful.EndPoints;
        await using var writers = await TreeWriters.StartAsync(silos, Top);
        await TrimmedLog.UntilItBeginsAfterAsync(forgetful, writers.Start);
        var told = silos.Select(silo => FollowedTail.BeginAsync(silo, Top, writers.Start)).ToList();
        var first = await told[0];
        Assert.NotNull(first.LostThrough);
        // Everything after the reported loss is in the log or arrives as an event, so a second watch reports no loss.
        // In an ensemble, that holds only for the log of the same silo.
        told.Add(FollowedTail.BeginAsync(mode == ClusterMode.Ensemble ? silos[0] : silos[^1], Top, first.LostThrough.Value));
        var tails = await Task.WhenAll(told);
        int enough = writers.Acknowledged.Count + 500;
        await Wait.UntilAsync(() => writers.Acknowledged.Count >= enough, s_maxWait, () => "nothing more is written");
        await writers.StopAsync();
        await using var client = await RawZooKeeperClient.ConnectAsync(silos[0]);
        long end = (await client.SyncAsync("/")).Zxid;
        foreach (var tail in tails)
        {
            Assert.Equal(tail == tails[^1], tail.LostThrough is null);
            long after = tail.LostThrough ?? first.LostThrough.Value;
            var zxids = await tail.ReadThroughAsync(end);
            output.WriteLine($"{zxids.Count} zxids after 0x{after:x}");
            Assert.All(zxids, zxid => Assert.True(zxid > after));
            Assert.DoesNotContain(writers.Acknowledged, write => write.Key > after && !zxids.Contains(write.Key));
            await tail.DisposeAsync();
        }
    }

    [Fact]
    public async Task Watch_reports_no_lost_history_during_a_trim_of_earlier_rows()
    {
        await using var cluster = await PostgresCluster.StartAsync(ClusterOptions.LongTimeouts with { Silos = 1 });
        await using var writer = await RawZooKeeperClient.ConnectAsync(cluster.EndPoints[0]);
        writer.KeepAlive(s_ping);
        await writer.CreateAsync(Top, null);
        for (int i = 0; i < RowsToTrim; i++)
            await writer.SetDataAsync(Top, [0]);
        await using var log = new TrimmedRows(cluster);
        await log.UntilCheckpointAsync(RowsToTrim, s_maxWait);
        using var timeout = new CancellationTokenSource(s_maxWait);
        var trimming = Task.Run(() => log.TrimOneByOneAsync(RowsToTrim, timeout.Token));
        int asked = 0;
        for (; !trimming.IsCompleted; asked++)
        {
            long known = (await writer.SetDataAsync(Top, [1])).Zxid;
            await writer.SetDataAsync(Top, [2]);
            await using var client = await RawZooKeeperClient.ConnectAsync(cluster.EndPoints[0]);
            await client.WatchZnodeFromAsync(1, Top, known);
            Assert.Equal(ToldUpdateKind.DataSet, (await client.Updates.ReadAsync(timeout.Token)).Kind);
            await client.CloseSessionAsync();
        }
        await trimming;
        output.WriteLine($"asked {asked} times");
    }

    [Fact]
    public async Task Watch_from_a_later_zxid_waits_for_the_database()
    {
        TcpProxy? proxy = null;
        await using var cluster = await PostgresCluster.StartAsync(new ClusterOptions
        {
            Silos = 2,
            Lease = ClusterOptions.LongTimeouts.Lease,
            ConnectionString = (silo, direct) => silo == 0 ? direct : DatabaseProxy.Through(direct, created => proxy = created),
        });
        await using var writer = await RawZooKeeperClient.ConnectAsync(cluster.EndPoints[0]);
        await using var client = await RawZooKeeperClient.ConnectAsync(cluster.EndPoints[1]);
        writer.KeepAlive(s_ping);
        await writer.CreateAsync(Top, null);
        await client.SyncAsync("/");
        proxy!.Refuse();
        long ahead = (await writer.SetDataAsync(Top, [1])).Zxid;
        Assert.Equal(ErrorCode.Ok, (await client.WatchTreeFromAsync(1, Top, ahead)).Error);
        for (int i = 0; i < 10; i++)
        {
            await client.PingAsync();
            await Task.Delay(s_ping / 5);
        }
        proxy.Restore();
        client.KeepAlive(s_ping);
        long last = (await writer.SetDataAsync(Top, [2])).Zxid;
        using var timeout = new CancellationTokenSource(s_maxWait);
        var told = new List<ToldUpdate>();
        while (told.Count == 0 || told[^1].Zxid < last)
            told.Add(await client.Updates.ReadAsync(timeout.Token));
        Assert.DoesNotContain(told, static update => update.Kind == ToldUpdateKind.HistoryLost);
        var change = Assert.Single(told, static update => update.Kind != ToldUpdateKind.Mark);
        Assert.Equal((last, ToldUpdateKind.DataSet, 2), (change.Zxid, change.Kind, change.Data![0]));
        await proxy.DisposeAsync();
    }

    // Waits until each follower has received a number of further changes.
    private static async Task WaitForChangesAsync(TreeFollower[] followers, Task following, TreeWriters writers, int changes)
    {
        int[] goals = [.. followers.Select(follower => follower.Story.Changes + changes)];
        await Wait.UntilAsync(
            () => following.IsFaulted || writers.Failure is not null
                || followers.Zip(goals).All(pair => pair.First.Story.Changes >= pair.Second),
            s_maxWait,
            () => $"a follower hears nothing more: {string.Join(", ", followers.Select(follower => follower.Story.Changes))}");
        Assert.Null(writers.Failure);
        if (following.IsFaulted)
            await following;
    }
}
