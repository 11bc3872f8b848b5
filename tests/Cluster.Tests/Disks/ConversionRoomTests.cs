using Coordination.Cluster.Tests.Upgrading;

namespace Coordination.Cluster.Tests.Disks;

/// <summary>The first start on a folder of 0.8.0, whose volume has no room for a copy of the log.</summary>
[Trait("Length", "release")]
[Trait("Part", "disks")]
public sealed class ConversionRoomTests
{
    private const int History = 40;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Start_gives_up_the_oldest_history_and_says_so(bool isQuota)
    {
        var released = (await ReleasedVersion.LatestAsync()).Silo;
        var figures = isQuota ? FaultInjection.ReportingVolume(1_000_000, 900_000) : null;
        await using var disks = await SmallDisks.StartAsync(ClusterMode.Standalone, environment: figures, version: released);
        var silo = await WriteAndStopAsync(disks);
        disks.AddBallast(0, leftFree: 30 << 20);

        silo.Version = SiloVersion.Current;
        await silo.StartAgainAsync();

        Assert.Contains("the disk has no room for a copy of the whole log", silo.Output);
        await ExpectAllWritesAsync(disks);
    }

    [Fact]
    public async Task Start_changes_nothing_until_the_rows_fit_that_a_continuous_backup_lacks()
    {
        var released = (await ReleasedVersion.LatestAsync()).Silo;
        await using var disks = await SmallDisks.StartAsync(
            ClusterMode.Standalone, version: released,
            arguments: static root => ["--backup-dir", Path.Combine(root, "backups"), "--backup-changes", "1s"]);
        Assert.Equal(1, await disks.GrowAsync(1, 1));
        await Wait.UntilAsync(() => Directory.Exists(disks.PathOf("backups")) && Find("*.start").Length > 0, disks.Describe);
        var silo = await WriteAndStopAsync(disks);
        Array.ForEach(Find("*.changes"), File.Delete);
        string ballast = disks.AddBallast(0, leftFree: 20 << 20);
        string[] before = Directory.GetFileSystemEntries(silo.DataDirectory);

        silo.Version = SiloVersion.Current;
        silo.LaunchAgain();

        Assert.Equal(1, await silo.WaitForExitAsync(Wait.Timeout));
        Assert.Matches(@"is unchanged: the disk lacks about [23]\d{7} bytes.*Enlarge the volume", silo.StandardError);
        Assert.Equal(before.Order(), Directory.GetFileSystemEntries(silo.DataDirectory).Order());
        File.Delete(ballast);
        await silo.StartAgainAsync();
        await ExpectAllWritesAsync(disks);

        string[] Find(string pattern) => Directory.GetFiles(disks.PathOf("backups"), pattern);
    }

    private static async Task<SiloProcess> WriteAndStopAsync(SmallDisks disks)
    {
        Assert.Equal(1, await disks.GrowAsync(0, 1));
        await disks.RewriteAsync(znodes: 1, History);
        Assert.Equal(0, await disks.Silos[0].TerminateAsync(Wait.Timeout));
        return disks.Silos[0];
    }

    private static async Task ExpectAllWritesAsync(SmallDisks disks)
    {
        await using var client = await disks.ConnectAsync();
        Assert.Equal(History, (await client.ExistsAsync("/0")).Value.Version);
    }
}
