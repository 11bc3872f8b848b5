using System.Diagnostics;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Coordination.Cluster.Tests.Ensembles;
using Coordination.Storage.Sqlite;
using Coordination.Testing.Following;

namespace Coordination.Cluster.Tests.Disks;

/// <summary>Silos share their volumes with other programs, and with backups.</summary>
[Trait("Length", "release")]
[Trait("Part", "disks")]
public sealed class SharedVolumeTests
{
    private const string Remedy = "Enlarge the volume, or free space and inodes";

    private static readonly TimeSpan s_recovery = TimeSpan.FromSeconds(15);

    [Theory]
    [InlineData(ClusterMode.Standalone, "ext4", "backups")]
    [InlineData(ClusterMode.Standalone, "btrfs", "backups")]
    [InlineData(ClusterMode.Standalone, "ext4", "data/backups")]
    [InlineData(ClusterMode.Standalone, "btrfs", "data/backups")]
    [InlineData(ClusterMode.Ensemble, "ext4", "backups")]
    [InlineData(ClusterMode.Ensemble, "btrfs", "backups")]
    public async Task Flood_costs_no_server_and_no_moment_of_the_backup(
        ClusterMode mode, string fileSystem, string backupFolder)
    {
        await using var disks = await SmallDisks.StartAsync(
            mode, fileSystem: fileSystem,
            arguments: root => ["--backup-dir", Path.Combine(root, backupFolder), "--backup-changes", "20s"]);
        string backups = disks.PathOf(backupFolder);
        Assert.Equal(1, await disks.GrowAsync(0, 1));
        await Wait.UntilAsync(() => Directory.Exists(backups) && Directory.GetFiles(backups, "*.start").Length > 0, disks.Describe);
        // The history is worth a trim, and the last writes have no change file.
        await disks.RewriteAsync(znodes: 1, megabytes: 10);
        await Wait.UntilAsync(() => Directory.GetFiles(backups, "*.changes").Sum(LengthOf) >= 10_000_000, disks.Describe);
        var moments = new List<long>();
        for (int i = 0; i < 20; i++)
            moments.Add(await WriteAsync(disks));

        var flood = disks.FloodAsync(TimeSpan.FromSeconds(15));
        for (; !flood.IsCompleted; await Task.Delay(100))
        {
            if (await TryWriteAsync(disks) is { } zxid)
                moments.Add(zxid);
        }
        await flood;

        await Wait.UntilAsync(async () => await TryWriteAsync(disks, creates: true) is not null, s_recovery, disks.Describe);
        moments.Add(await WriteAsync(disks));
        disks.AssertAllRun();
        await Task.WhenAll(disks.Silos.Select(static silo => silo.TerminateAsync(Wait.Timeout)));
        // A restore of the last moment from the first backup passes through all others.
        Assert.True(Directory.GetFiles(backups, "*.backup").Length == 1, disks.Describe());
        foreach (long zxid in (long[])[moments[10], moments[^2], moments[^1]])
        {
            var run = await ToolRun.RunAsync(
                "", "restore", backups, "--data-dir", disks.PathOf($"restored-{zxid}"), "--until", $"0x{zxid:x}", "--wait", "0");
            Assert.True(run.ExitCode == 0 && run.Text.Contains($"0x{zxid:x}", StringComparison.Ordinal), run.Text + run.Error);
        }
    }

    [Theory]
    [InlineData("+m")]
    [InlineData("+c")]
    public async Task Full_btrfs_ends_no_silo_with_either_setting_for_compression(string attribute)
    {
        await using var disks = await SmallDisks.StartAsync(ClusterMode.Standalone, fileSystem: "btrfs");
        var silo = disks.Silos[0];
        Assert.Equal(1, await disks.GrowAsync(0, 1));
        Assert.Equal(0, await silo.TerminateAsync(Wait.Timeout));
        await SmallDisks.RunAsync("sh", "-c", "cd \"$0\" && rm -f ./*-shm && chattr $1 .", silo.DataDirectory, attribute);
        await silo.StartAgainAsync();
        // Without the attribute C, the next change of a mapped page would need space.
        await SmallDisks.RunAsync("sh", "-c", "cd \"$0\" && ! lsattr ./*-shm | grep -v '^[^ ]*C'", silo.DataDirectory);

        // The flood consists of zeros, which a compressing volume stores without limit.
        await SmallDisks.RunAsync("chattr", "-c", silo.DataDirectory);
        var flood = disks.FloodAsync(TimeSpan.FromSeconds(5));
        for (; !flood.IsCompleted; await Task.Delay(100))
            await TryWriteAsync(disks);
        await flood;

        disks.AssertAllRun();
        await disks.AwaitGrowthAsync(name: 1);
    }

    [Fact]
    public async Task Writes_get_a_change_file_before_their_trim()
    {
        await using var disks = await SmallDisks.StartAsync(
            ClusterMode.Standalone,
            arguments: static root => ["--backup-dir", Path.Combine(root, "backups"), "--backup-changes", "1h"]);
        var silo = disks.Silos[0];
        // That is too little for a margin file, whose room would end the shortage.
        disks.AddBallast(0, leftFree: 100 << 20);
        Assert.Equal(1, await disks.GrowAsync(0, 1));
        await silo.ExpectOutputAsync("Wrote the backup");
        await disks.RewriteAsync(znodes: 1, megabytes: 20);

        disks.AddBallast(0, leftFree: 15 << 20);

        await silo.ExpectOutputAsync("Trimming the log to");
        long last = await WriteAsync(disks);
        Assert.Equal(0, await silo.TerminateAsync(Wait.Timeout));
        Assert.Single(Directory.GetFiles(disks.PathOf("backups"), "*.backup"));
        var run = await ToolRun.RunAsync(
            "", "restore", disks.PathOf("backups"), "--data-dir", disks.PathOf("restored"), "--wait", "0");
        Assert.True(run.ExitCode == 0 && run.Text.Contains($"0x{last:x}", StringComparison.Ordinal), run.Text + run.Error);
    }

    [Fact]
    public async Task Backup_that_does_not_fit_costs_no_history_and_leaves_no_file()
    {
        await using var disks = await SmallDisks.StartAsync(
            ClusterMode.Standalone, fileSystem: "ext4",
            arguments: static root =>
                ["--backup-dir", Path.Combine(root, "data/backups"), "--backup-interval", "1h", "--backup-changes", "false"]);
        var (silo, backups) = (disks.Silos[0], disks.PathOf("data/backups"));
        await silo.ExpectOutputAsync("Wrote the backup");
        Assert.Equal(50, await disks.GrowAsync(0, 50));
        Assert.Equal(0, await silo.TerminateAsync(Wait.Timeout));
        Directory.Delete(backups, recursive: true);
        string ballast = disks.AddBallast(0, leftFree: 100 << 20);

        await silo.StartAgainAsync();

        await silo.ExpectOutputAsync("the backup does not fit");
        var run = await ToolRun.RunAsync("", "backup", Path.Combine(backups, "single"), "--data-dir", silo.DataDirectory);
        Assert.True(run.ExitCode != 0 && run.Error.Contains("the backup does not fit", StringComparison.Ordinal), run.Error);
        await Wait.UntilAsync(() => Directory.GetFiles(backups).Length == 0);
        Assert.DoesNotMatch("Trimming the log|Full disk", silo.Output);
        File.Delete(ballast);
        await Wait.UntilAsync(() => Directory.GetFiles(backups, "*.backup").Length == 1, disks.Describe);
    }

    [Fact]
    public async Task Transfer_that_does_not_fit_is_reported_and_leaves_the_margin()
    {
        await using var disks = await SmallDisks.StartAsync(
            ClusterMode.Ensemble, smallDisks: 1, arguments: static _ => ["--log-retention", "1"]);
        var small = disks.Silos[0];
        await small.TerminateAsync(Wait.Timeout);
        Assert.Equal(40, await disks.GrowAsync(0, 40, silo: 1));
        await using var client = await disks.ConnectAsync(silo: 1);
        long missed = (await client.ExistsAsync("/")).Zxid;
        await disks.RewriteAsync(znodes: 40, megabytes: 20, silo: 1);
        foreach (var running in disks.Silos.Skip(1))
            await TrimmedLog.UntilItBeginsAfterAsync(running.ClientEndPoint, missed);
        string ballast = disks.AddBallast(0, leftFree: 45 << 20);

        small.LaunchAgain();

        long least = long.MaxValue;
        await Wait.UntilAsync(
            () =>
            {
                least = Math.Min(least, disks.AvailableOf(0));
                return Regex.Count(small.Output, "Cannot transfer .* beside its margin") >= 3;
            },
            disks.Describe);
        Assert.InRange(least, 20 << 20, 45 << 20);
        File.Delete(ballast);
        await small.WaitUntilStartedAsync();
        Assert.Contains("39", await small.ListAsync());
    }

    [Fact]
    public async Task Server_waits_for_room_to_install_a_transferred_checkpoint()
    {
        using var disk = new FaultInjection();
        await using var disks = await SmallDisks.StartAsync(
            ClusterMode.Ensemble, smallDisks: 1, disk.Environment,
            arguments: static _ => ["--log-retention", "1"]);
        var small = disks.Silos[0];
        await small.TerminateAsync(Wait.Timeout);
        Assert.Equal(40, await disks.GrowAsync(0, 40, silo: 1));
        // A leader sends its checkpoint only if its log lacks the rows that the server has missed.
        await using var client = await disks.ConnectAsync(silo: 1);
        long missed = (await client.ExistsAsync("/")).Zxid;
        foreach (var running in disks.Silos.Skip(1))
            await TrimmedLog.UntilItBeginsAfterAsync(running.ClientEndPoint, missed);
        disk.Hang(FileCalls.Rename, Path.Combine(small.DataDirectory, CheckpointFile.Name));
        small.LaunchAgain();
        await Wait.UntilAsync(() => disk.Hits > 0, disks.Describe);
        // The links keep the replaced files from freeing any space.
        string other = Directory.CreateDirectory(Path.Combine(small.DataDirectory, "other")).FullName;
        await SmallDisks.RunAsync(
            "sh", "-c", "cd \"$0\" && cp -al ../*.db* ../segments-* . && cat /dev/zero >file 2>/dev/null; true", other);

        disk.Heal();

        await small.ExpectOutputAsync("this server stores no writes until there is room");
        Assert.Equal(1, await disks.GrowAsync(40, 1, silo: 1));
        disks.AssertAllRun();
        Directory.Delete(other, recursive: true);
        await small.WaitUntilStartedAsync();
        await Wait.UntilAsync(async () => (await small.ListAsync()).Contains("40"), s_recovery, disks.Describe);
    }

    [Theory]
    [InlineData("cat /dev/zero >file", "no free space")]
    [InlineData("touch $(seq 32)", "no free inodes")]
    public async Task Start_and_backup_on_a_full_volume_name_the_cause_and_a_remedy(string fill, string cause)
    {
        await using var disks = await SmallDisks.StartAsync(ClusterMode.Standalone);
        var silo = disks.Silos[0];
        Assert.Equal(1, await disks.GrowAsync(0, 1));
        Assert.Equal(0, await silo.TerminateAsync(Wait.Timeout));
        string other = Directory.CreateDirectory(Path.Combine(silo.DataDirectory, "other")).FullName;
        await SmallDisks.RunAsync("mount", "-o", "remount,nr_inodes=32", silo.DataDirectory);
        await SmallDisks.RunAsync("sh", "-c", $"cd \"$0\" && {fill} 2>/dev/null; true", other);

        silo.LaunchAgain();
        Assert.Equal(1, await silo.WaitForExitAsync(Wait.Timeout));
        var run = await ToolRun.RunAsync("", "backup", disks.PathOf("single"), "--data-dir", silo.DataDirectory);

        Assert.All([silo.StandardError, run.Error], message => Assert.Matches($"{cause}. {Remedy}", message));
        Directory.Delete(other, recursive: true);
        await silo.StartAgainAsync();
        Assert.Contains("0", await silo.ListAsync());
    }

    [Fact]
    public async Task Running_silo_names_a_lack_of_inodes_and_no_false_size()
    {
        await using var disks = await SmallDisks.StartAsync(ClusterMode.Standalone);
        var silo = disks.Silos[0];
        string other = Directory.CreateDirectory(Path.Combine(silo.DataDirectory, "other")).FullName;
        // The larger volume has room for the margin file, which needs an inode.
        await SmallDisks.RunAsync("mount", "-o", "remount,size=1g,nr_inodes=32", silo.DataDirectory);
        await SmallDisks.RunAsync("sh", "-c", "cd \"$0\" && touch $(seq 32) 2>/dev/null; true", other);

        int created = await disks.GrowAsync(0, 30);

        await silo.ExpectOutputAsync("Full disk: ");
        Assert.Matches("Full disk: .* no free inodes", silo.Output);
        Assert.Contains("no free inodes", await FourLetterWord.AskAsync(silo.ClientEndPoint, "diag", Wait.Timeout));
        Directory.Delete(other, recursive: true);
        await disks.AwaitGrowthAsync(name: created);
        Assert.DoesNotContain("MB are free", silo.Output);
    }

    [SiloFact]
    public async Task Start_names_a_quota_that_leaves_no_room_for_the_WAL_index()
    {
        using var disk = new FaultInjection();
        await using var silo = await SiloProcess.StartAsync(new SiloOptions { Environment = disk.Environment });
        Assert.Equal(0, await silo.TerminateAsync(Wait.Timeout));
        disk.ExceedQuota(FaultInjection.Checkpoint);

        silo.LaunchAgain();

        Assert.Equal(1, await silo.WaitForExitAsync(Wait.Timeout));
        Assert.Contains($"the disk quota is exceeded. {Remedy}", silo.StandardError);
    }

    [SiloFact]
    public async Task WAL_that_outgrows_its_index_on_a_full_disk_ends_no_silo()
    {
        using var disk = new FaultInjection();
        await using var silo = await SiloProcess.StartAsync(new SiloOptions { Environment = disk.Environment });
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        client.KeepAlive(TimeSpan.FromSeconds(1));
        int created = 0;
        using (var reader = SqliteDatabase.Open(Path.Combine(silo.DataDirectory, CheckpointFile.Name), SqliteAccess.Read, 64))
        {
            reader.Execute("BEGIN; SELECT count(*) FROM state");
            disk.FillDiskOf("*-shm");
            while (created < 150 && (await client.CreateAsync($"/{created}", new byte[1_000_000])).IsOk)
                created++;
            await silo.ExpectOutputAsync("no room for the index of its WAL");
            disk.Heal();
            await Wait.UntilAsync(async () => (await client.CreateAsync("/last", [1])).IsOk, s_recovery, () => silo.Output);
            await silo.ExpectOutputAsync("Checkpoint updates work again");
        }

        await silo.KillAsync();
        await silo.StartAgainAsync();
        Assert.Equal(created, (await silo.ListAsync()).Count(static name => char.IsDigit(name[0])));
    }

    private static long LengthOf(string file) => new FileInfo(file).Length;

    // Returns the zxid.
    private static async Task<long> WriteAsync(SmallDisks disks)
    {
        await using var client = await disks.ConnectAsync();
        var reply = await client.SetDataAsync("/0", [1]);
        Assert.True(reply.IsOk, disks.Describe());
        return reply.Value.Mzxid;
    }

    // Returns the zxid. On full disks, the write or its session can fail or hang.
    private static async Task<long?> TryWriteAsync(SmallDisks disks, bool creates = false)
    {
        try
        {
            return await AttemptAsync().WaitAsync(TimeSpan.FromSeconds(3));
        }
        catch (Exception failure) when (failure is ConnectionLostException or TimeoutException or SocketException)
        {
            return null;
        }

        async Task<long?> AttemptAsync()
        {
            await using var client = await disks.ConnectAsync();
            if (creates && !(await client.CreateAsync($"/{Stopwatch.GetTimestamp()}", [1])).IsOk)
                return null;
            return await client.SetDataAsync("/0", [1]) is { IsOk: true } reply ? reply.Value.Mzxid : null;
        }
    }
}
