using Coordination.Cluster.Tests.Ensembles;
using Coordination.Storage.Sqlite;

namespace Coordination.Cluster.Tests.Disks;

/// <summary>Cleaning up never needs the space that it frees.</summary>
[Trait("Length", "release")]
[Trait("Part", "disks")]
public sealed class MarginTests
{
    private const int Tree = 20;
    private const int MoreThanTheDisk = SmallDisks.Megabytes + 40;

    public static TheoryData<ClusterMode> Services => [ClusterMode.Standalone, ClusterMode.Ensemble];

    [Theory]
    [MemberData(nameof(Services))]
    public async Task Only_the_tree_can_fill_a_disk_and_deletions_free_it(ClusterMode mode)
    {
        await using var disks = await SmallDisks.StartAsync(mode);
        Assert.Equal(Tree, await disks.GrowAsync(0, Tree));
        await disks.RewriteAsync(Tree, MoreThanTheDisk);

        // The tree gets the room that the log had.
        int znodes = Tree + await disks.GrowAsync(Tree, SmallDisks.Megabytes);
        Assert.InRange(znodes, SmallDisks.Megabytes * 3 / 4, SmallDisks.Megabytes);
        await disks.RewriteAsync(Tree, megabytes: 15);
        await UseSessionAsync(disks);
        disks.AssertAllRun();

        await disks.KillAllAsync();
        await disks.StartAllAgainAsync();
        await UseSessionAsync(disks);
        await using (var client = await disks.ConnectAsync())
        {
            for (int i = 0; i < 2 * Tree; i++)
                Assert.Equal(ErrorCode.Ok, (await client.DeleteAsync($"/{i}")).Error);
        }
        await disks.AwaitGrowthAsync(name: 0);
        Assert.Equal(Tree, await disks.GrowAsync(1, Tree));
        disks.AssertAllRun();
        Assert.All(disks.Silos, static silo => Assert.DoesNotContain("Cannot trim", silo.Output));
    }

    [Theory]
    [MemberData(nameof(Services))]
    public async Task Log_makes_room_after_a_kill_on_a_disk_without_a_free_byte(ClusterMode mode)
    {
        await using var disks = await SmallDisks.StartAsync(mode);
        Assert.Equal(Tree, await disks.GrowAsync(0, Tree));
        await disks.RewriteAsync(Tree, megabytes: 50);
        await disks.KillAllAsync();
        for (int silo = 0; silo < disks.Silos.Count; silo++)
            disks.AddBallast(silo, leftFree: 0);

        await disks.StartAllAgainAsync();

        await disks.AwaitGrowthAsync(name: Tree);
        await disks.RewriteAsync(Tree, megabytes: 50);
        disks.AssertAllRun();
    }

    [Fact]
    public async Task Start_on_an_almost_full_disk_keeps_the_last_rows_for_a_server_that_lacks_them()
    {
        await using var disks = await SmallDisks.StartAsync(ClusterMode.Ensemble);
        Assert.Equal(Tree, await disks.GrowAsync(0, Tree));
        await disks.RewriteAsync(Tree, megabytes: 30, silo: 2);
        await disks.Silos[2].TerminateAsync(Wait.Timeout);
        await UseSessionAsync(disks);
        // A clean stop adds the rows of that session to the checkpoint, so a trim could delete them.
        await Task.WhenAll(disks.Silos.Take(2).Select(static silo => silo.TerminateAsync(Wait.Timeout)));
        for (int silo = 0; silo < 2; silo++)
            disks.AddBallast(silo, leftFree: 30 << 20);

        await disks.StartAllAgainAsync();

        Assert.All(disks.Silos.Take(2), static silo => Assert.Contains("while this server catches up", silo.Output));
        Assert.DoesNotContain("Installed the checkpoint", disks.Silos[2].Output);
        Assert.Equal(1, await disks.GrowAsync(Tree, count: 1, silo: 2));
    }

    [Fact]
    public async Task Disk_that_fills_during_a_backup_has_room_after_it()
    {
        await using var disks = await SmallDisks.StartAsync(ClusterMode.Standalone);
        Assert.Equal(Tree, await disks.GrowAsync(0, Tree));
        int znodes;
        string file = Path.Combine(disks.Silos[0].DataDirectory, CheckpointFile.Name);
        // A backup reads one state of the checkpoint in the same way.
        using (var reader = SqliteDatabase.Open(file, SqliteAccess.Read, cacheKilobytes: 64))
        {
            reader.Execute("BEGIN; SELECT count(*) FROM state");
            znodes = Tree + await disks.GrowAsync(Tree, SmallDisks.Megabytes);
            Assert.InRange(znodes, 2 * Tree, SmallDisks.Megabytes - 1);
        }

        await disks.AwaitGrowthAsync(name: znodes);
        await disks.RewriteAsync(Tree, megabytes: 50);
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(1000, 0)]
    [InlineData((1L << 43) - 1, (1L << 43) - 1)]
    [InlineData((1L << 44) - 1, (1L << 44) - 1)]
    public async Task Wrong_figures_of_a_healthy_disk_reject_no_write(long size, long available)
    {
        await using var disks = await SmallDisks.StartAsync(
            ClusterMode.Standalone, environment: FaultInjection.ReportingVolume(size, available));
        Assert.Equal(5, await disks.GrowAsync(0, 5));
        await disks.RewriteAsync(znodes: 5, megabytes: 15);
        await disks.Silos[0].KillAsync();
        await disks.Silos[0].StartAgainAsync();
        Assert.Equal(5, await disks.GrowAsync(5, 5));
        Assert.Equal(size == 1000, disks.Silos[0].Output.Contains("Low disk space", StringComparison.Ordinal));
    }

    [Theory]
    [MemberData(nameof(Services))]
    public async Task Log_does_not_keep_a_quota_exceeded_that_no_figure_shows(ClusterMode mode)
    {
        await using var disks = await SmallDisks.StartAsync(
            mode, environment: FaultInjection.ReportingVolume(1_000_000, 900_000));
        Assert.Equal(Tree, await disks.GrowAsync(0, Tree));
        await disks.RewriteWithRetriesAsync(Tree, MoreThanTheDisk);
        disks.AssertAllRun();
    }

    [Fact]
    public async Task Full_disk_is_reported_until_another_file_is_deleted()
    {
        await using var disks = await SmallDisks.StartAsync(ClusterMode.Standalone);
        var silo = disks.Silos[0];
        string ballast = disks.AddBallast(0, leftFree: 10 << 20);
        await silo.ExpectOutputAsync("Full disk: ");
        Assert.Equal(0, await disks.GrowAsync(0, 1));
        Assert.Contains("is full", await FourLetterWord.AskAsync(silo.ClientEndPoint, "diag", Wait.Timeout));

        File.Delete(ballast);

        await disks.AwaitGrowthAsync(name: 0);
        await silo.ExpectOutputAsync("The disk has room again");
    }

    [Fact]
    public async Task Majority_serves_while_one_disk_is_full()
    {
        await using var disks = await SmallDisks.StartAsync(ClusterMode.Ensemble, smallDisks: 1);
        if (await disks.Ensemble.FindLeaderAsync() is not 0 and var leader)
            await disks.Ensemble.OperateAsync(leader, 0, "transfer", "1");
        string ballast = disks.AddBallast(0, leftFree: 15 << 20);
        await disks.Silos[0].ExpectOutputAsync("Full disk: ");
        await Wait.UntilAsync(async () => await disks.Ensemble.FindLeaderAsync() != 0);
        Assert.Equal(1, await disks.GrowAsync(0, 1, silo: 0));

        // That is more than the follower can store.
        Assert.Equal(Tree, await disks.GrowAsync(1, Tree, silo: 1));
        await disks.RewriteAsync(Tree, megabytes: 100, silo: 1);
        Assert.All(disks.Silos.Skip(1), static silo => Assert.DoesNotContain("Trimming the log to", silo.Output));

        await disks.Silos[0].KillAsync();
        File.Delete(ballast);
        await disks.Silos[0].StartAgainAsync();
        await disks.AwaitGrowthAsync(name: Tree + 1);
    }

    [Fact]
    public async Task Returning_server_catches_up_with_more_rows_than_its_disk_holds()
    {
        await using var disks = await SmallDisks.StartAsync(ClusterMode.Ensemble, smallDisks: 1);
        Assert.Equal(Tree, await disks.GrowAsync(0, Tree));
        await disks.Silos[0].TerminateAsync(Wait.Timeout);
        await disks.RewriteAsync(Tree, MoreThanTheDisk, silo: 1);

        await disks.Silos[0].StartAgainAsync();

        await using var client = await disks.ConnectAsync();
        Assert.Equal(MoreThanTheDisk / Tree, (await client.ExistsAsync($"/{Tree - 1}")).Value.Version);
        // Its checkpoint is complete.
        await disks.Silos[0].KillAsync();
        await disks.Silos[0].StartAgainAsync();
        await disks.AwaitGrowthAsync(name: Tree);
    }

    private static async Task UseSessionAsync(SmallDisks disks)
    {
        await using var client = await disks.ConnectAsync();
        Assert.Equal(ErrorCode.Ok, (await client.CreateAsync("/lock", [1], CreateMode.Ephemeral)).Error);
        Assert.Equal(ErrorCode.Ok, (await client.CloseSessionAsync()).Error);
    }
}
