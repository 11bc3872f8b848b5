using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using Coordination.Cluster.Tests.Histories.Faults;
using Coordination.Cluster.Tests.Load;
using Coordination.Storage.Folders;
using Coordination.Storage.Sqlite;

namespace Coordination.Cluster.Tests.Ensembles;

/// <summary>Servers whose folders are damaged or lost, with real processes and files.</summary>
[Trait("Length", "release")]
[Trait("Part", "disks")]
public sealed class RepairTests(ITestOutputHelper output)
{
    private readonly int[] _httpPorts = [FreePort.Take(), FreePort.Take(), FreePort.Take()];

    [Fact]
    public async Task Random_damage_is_repaired_under_load()
    {
        output.WriteLine($"COORDINATION_CLUSTER_SEED={ClusterSettings.Seed}");
        var random = new Random(ClusterSettings.Seed);
        await using var ensemble = await StartAsync("--verify-rate", "50");
        await using var load = await WriteLoad.StartAsync(
            ensemble, new LoadOptions { ClientsPerSilo = 1, HasFailingClients = true });
        var folders = new FolderFaults(ensemble, HttpOf);
        for (int round = 0; round < ClusterSettings.Damages; round++)
        {
            int victim = random.Next(ensemble.Silos.Count);
            if (random.Next(2) == 0)
                await EnsembleChecks.RunToolAsync("ensemble", "transfer", $"{victim + 1}", "--servers", $"{ensemble.EndPoints[0]}");
            await folders.DamageAsync(victim, load.Faults, random);
            await load.WaitUntilAllWriteAsync();
            output.WriteLine($"{round}: {load.Faults.Lines.Last()}");
        }
        output.WriteLine(await load.VerifyAsync(archive: folders.Archive));
        for (int silo = 0; silo < ensemble.Silos.Count; silo++)
            Assert.Equal(0, await ReadMetricAsync(silo, "digest_mismatch"));
    }

    [Fact]
    public async Task Damaged_leader_does_not_spread_its_files()
    {
        await using var ensemble = await StartAsync("--verify-rate", "0", "--log-retention", "16");
        var (leader, behind) = (ensemble.Silos[1], ensemble.Silos[2]);
        await ensemble.OperateAsync(0, 0, "transfer", "2");
        await behind.KillAsync();
        await WriteAsync(ensemble, "/in-the-log", "<OLD ROW>", megabytes: 6);
        DataFiles.DamageLog(leader.DataDirectory, "<OLD ROW>");
        behind.LaunchAgain();
        await leader.ExpectOutputAsync("Repaired the data");
        Assert.Contains("in-the-log", await behind.ListAsync());
        Assert.True(File.Exists(Path.Combine(leader.DataDirectory, "damaged", "1", "log.db")));

        await ensemble.HealthyRolesAsync(0);
        await ensemble.OperateAsync(0, 0, "transfer", "2");
        await behind.KillAsync();
        Directory.Delete(behind.DataDirectory, recursive: true);
        Spoil(leader.DataDirectory, "checkpoint.db", "<OLD ROW>");
        behind.LaunchAgain();
        await behind.ExpectOutputAsync("had another data folder");
        await ensemble.OperateAsync(0, 0, "replace", "3");
        await Wait.UntilAsync(async () => await ReadMetricAsync(1, "repairs_total") == 2, () => ensemble.Output);
        await ensemble.HealthyRolesAsync(0);
        Assert.Contains("in-the-log", await behind.ListAsync());
        Assert.DoesNotContain("damaged", behind.Output);
        Assert.Equal(["2"], Directory.GetDirectories(Path.Combine(leader.DataDirectory, "damaged")).Select(Path.GetFileName));
    }

    [Fact]
    public async Task Files_that_cannot_be_opened_are_kept_and_replaced()
    {
        await using var ensemble = await StartAsync("--auto-replace", "true");
        var (first, second, third) = (ensemble.Silos[0], ensemble.Silos[1], ensemble.Silos[2]);
        await ensemble.CreateAsync(0, "/kept");
        await Task.WhenAll(ensemble.Silos.Select(static silo => silo.KillAsync()));
        File.WriteAllText(Path.Combine(second.DataDirectory, "checkpoint.db"), "no database");
        File.WriteAllText(Path.Combine(third.DataDirectory, "log.db"), "no database");
        third.LaunchAgain();
        await third.ExpectOutputAsync("start the other servers: a healthy majority repairs it");
        await Wait.UntilAsync(async () => await ReadMetricAsync(2, "damaged") == 1, () => third.Output);
        Assert.Equal("no database", File.ReadAllText(Path.Combine(third.DataDirectory, "log.db")));

        // The majority needs the vote of the server without a checkpoint.
        first.LaunchAgain();
        second.LaunchAgain();
        Assert.Contains("kept", await second.ListAsync());
        Assert.Contains("kept", await third.ListAsync());
        Assert.Equal("no database", File.ReadAllText(Path.Combine(third.DataDirectory, "damaged", "1", "log.db")));
        await ensemble.HealthyRolesAsync(0);

        await first.KillAsync();
        Directory.Delete(first.DataDirectory, recursive: true);
        first.LaunchAgain();
        Assert.Contains("kept", await first.ListAsync());
        await ensemble.HealthyRolesAsync(0);
    }

    [Fact]
    public async Task Server_whose_running_log_is_zeroed_keeps_its_id_until_a_majority_repairs_it()
    {
        await using var ensemble = await StartAsync("--verify-rate", "50");
        var (failing, third) = (ensemble.Silos[1], ensemble.Silos[2]);
        await ensemble.HealthyRolesAsync(0);
        await third.KillAsync();
        await ensemble.CreateAsync(0, "/kept");
        long id = MemberFile.Read(failing.DataDirectory)!.Folder;
        foreach (string segment in DataFiles.Segments(failing.DataDirectory))
            DataFiles.Write(segment, 0, new byte[new FileInfo(segment).Length]);

        await failing.ExpectOutputAsync(".segment is damaged");
        Assert.Equal(id, MemberFile.Read(failing.DataDirectory)!.Folder);

        third.LaunchAgain();
        await failing.ExpectOutputAsync("Repaired the data");
        Assert.Contains("kept", await failing.ListAsync());
    }

    [Fact]
    public async Task Different_tree_shows_in_health_and_metrics()
    {
        await using var ensemble = await StartAsync();
        var changed = ensemble.Silos[2];
        await ensemble.CreateAsync(2, "/changed");
        await changed.TerminateAsync(Wait.Timeout);
        // With a valid checksum, like a page that the disk has returned to an older state.
        using (var file = SqliteDatabase.Open(Path.Combine(changed.DataDirectory, "checkpoint.db"), SqliteAccess.WriteSynced, 64))
        {
            int checksum = CheckpointChecksums.OfAcl(RowChecksum.Of("/changed"u8), [], aversion: 7);
            var update = file.Prepare($"UPDATE znode SET aversion = 7, acl_checksum = {checksum} WHERE path = '/changed'");
            Assert.Equal(1, update.RunAndCount());
        }
        await changed.StartAgainAsync();
        string health = "";
        await Wait.UntilAsync(
            async () => (health = await HealthPages.GetAsync(HttpOf(2), "/healthz/ready")).Contains("server 1 and 2"),
            () => health);
        Assert.StartsWith("degraded: comparison of the trees", health);
        Assert.Equal(1, await ReadMetricAsync(0, "digest_mismatch"));
        var (exitCode, status) = await EnsembleChecks.RunToolAsync("status", "--servers", changed.HostAndPort);
        Assert.Equal(1, exitCode);
        Assert.Contains($"the tree of {changed.HostAndPort} differs", status);

        await changed.KillAsync();
        await Wait.UntilAsync(async () => await ReadMetricAsync(0, "digest_mismatch") == 0);
    }

    [Fact]
    public async Task Founder_that_has_lost_its_folder_founds_no_second_ensemble()
    {
        string[] extra = [];
        await using var ensemble = await EnsembleCluster.StartAsync(new ClusterOptions { Silos = 1, Arguments = _ => extra });
        var founder = ensemble.Silos[0];
        extra = ["--no-founding", "true"];
        var second = await ensemble.AddSiloAsync();
        await ensemble.HealthyRolesAsync(0);
        await founder.KillAsync();
        Directory.Delete(founder.DataDirectory, recursive: true);
        founder.LaunchAgain();
        await founder.ExpectOutputAsync("run 'coordination ensemble replace 1'");
        Assert.DoesNotContain("leads the ensemble", founder.Output);

        await Task.WhenAll(founder.KillAsync(), second.KillAsync());
        await founder.StartAgainAsync();
        second.LaunchAgain();
        await founder.ExpectOutputAsync("Waiting for the ensemble: server 2 belongs to another ensemble");
        await Assert.ThrowsAsync<ConnectionLostException>(() => RawZooKeeperClient.ConnectAsync(founder.ClientEndPoint));

        await Task.WhenAll(founder.KillAsync(), second.KillAsync());
        Directory.Delete(second.DataDirectory, recursive: true);
        second.LaunchAgain();
        await second.ExpectOutputAsync("--no-founding forbids");
    }

    private static void Spoil(string folder, string name, string mark)
    {
        int changed = 0;
        foreach (string path in Directory.GetFiles(folder, $"{name}*"))
        {
            using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
            byte[] bytes = new byte[RandomAccess.GetLength(file)];
            RandomAccess.Read(file, bytes, 0);
            foreach (var match in Regex.EnumerateMatches(Encoding.Latin1.GetString(bytes), mark))
            {
                RandomAccess.Write(file, "?"u8, match.Index);
                changed++;
            }
        }
        Assert.True(changed > 0, $"{name} does not contain {mark}");
    }

    // Afterwards the row with the mark is no longer in memory, but in the checkpoint of server 2.
    private static async Task WriteAsync(EnsembleCluster ensemble, string path, string mark, int megabytes)
    {
        await using var client = await ensemble.ConnectAsync(1);
        // On pages of its own, which SQLite does not write again from its cache.
        Assert.True((await client.CreateAsync(path, Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat(mark, 2000))))).IsOk);
        Assert.True((await client.CreateAsync("/filler", [])).IsOk);
        for (int i = 0; i < 2 * megabytes; i++)
            Assert.True((await client.SetDataAsync("/filler", new byte[500_000])).IsOk);
        using var file = SqliteDatabase.Open(Path.Combine(ensemble.FolderOf(1), "checkpoint.db"), SqliteAccess.Read, 64);
        await Wait.UntilAsync(() => file.QueryText("SELECT version FROM znode WHERE path = '/filler'") == $"{2 * megabytes}");
    }

    private Task<EnsembleCluster> StartAsync(params string[] arguments) => EnsembleCluster.StartAsync(
        ClusterOptions.LongTimeouts with { Arguments = silo => ["--http-port", $"{_httpPorts[silo]}", .. arguments] });

    private Task<long?> ReadMetricAsync(int silo, string name) => HealthPages.ReadMetricAsync(HttpOf(silo), $"ensemble_{name}");

    private IPEndPoint HttpOf(int silo) => new(IPAddress.Loopback, _httpPorts[silo]);
}
