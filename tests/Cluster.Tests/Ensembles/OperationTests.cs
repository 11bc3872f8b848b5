using System.Net;
using Coordination.Cluster.Tests.Load;
using static Coordination.Cluster.Tests.Ensembles.EnsembleChecks;

namespace Coordination.Cluster.Tests.Ensembles;

/// <summary>The procedures of docs/operate/ensemble.md, with real processes.</summary>
[Trait("Length", "long")]
public sealed class OperationTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Empty_folder_does_not_vote_until_it_is_replaced()
    {
        await using var ensemble = await EnsembleCluster.StartAsync(ClusterOptions.LongTimeouts);
        var (first, second, third) = (ensemble.Silos[0], ensemble.Silos[1], ensemble.Silos[2]);
        Assert.Contains("nothing to replace", await ensemble.OperateAsync(0, 4, "replace", "2"));
        await third.KillAsync();
        await ensemble.CreateAsync(0, "/only-on-1-and-2");
        await Task.WhenAll(first.KillAsync(), second.KillAsync());
        Directory.Delete(second.DataDirectory, recursive: true);

        // Together, these two would be a majority without the write.
        second.LaunchAgain();
        third.LaunchAgain();
        await second.ExpectOutputAsync("run 'coordination ensemble replace 2'");
        await third.ExpectOutputAsync("no leader is elected");
        Assert.DoesNotContain("leads the ensemble", second.Output + third.Output);

        await first.StartAgainAsync();
        Assert.Contains("server 2 does not respond", await ensemble.OperateAsync(0, 1, "status"));
        await ensemble.OperateAsync(0, 0, "replace", "2");
        Assert.Equal("follower", (await ensemble.HealthyRolesAsync(0))[2]);
        await first.KillAsync();
        Assert.Contains("only-on-1-and-2", await second.ListAsync());
    }

    [Fact]
    public async Task Transfer_shows_no_healthy_server_as_down()
    {
        await using var ensemble = await EnsembleCluster.StartAsync(ClusterOptions.LongTimeouts);
        await ensemble.HealthyRolesAsync(0);
        // Without a wait for the followers, about every third response lacks one of them.
        for (int i = 0; i < 15; i++)
            Assert.DoesNotContain(" down ", await ensemble.OperateAsync(0, 0, "transfer", $"{1 + (i % 3)}"));
    }

    [Fact]
    public async Task Old_copy_of_a_folder_is_given_up_and_only_clients_cause_change_files()
    {
        using var backups = new TemporaryDirectory();
        await using var ensemble = await EnsembleCluster.StartAsync(
            ClusterOptions.LongTimeouts with { Arguments = _ => ["--backup-dir", backups.Path, "--backup-changes", "1s"] });
        var (copied, other) = (ensemble.Silos[1], ensemble.Silos[2]);
        // Having led the empty service must not make this server write a further backup when it leads again.
        await ensemble.OperateAsync(0, 0, "transfer", "3");
        await other.ExpectOutputAsync("Writing no backup until a client has written");
        await ensemble.OperateAsync(0, 0, "transfer", "1");
        await copied.KillAsync();
        using var copy = new TemporaryDirectory();
        DataFiles.Copy(copied.DataDirectory, copy.Path);
        await copied.StartAgainAsync();
        Assert.Empty(FindBackups("*"));
        await ensemble.CreateAsync(1, "/after-the-copy");
        await Wait.UntilAsync(() => IsSaved("/after-the-copy") && FindBackups("*.start").Length > 0);
        string[] saved = FindBackups("*.changes");
        await copied.KillAsync();
        await ensemble.OperateAsync(0, 0, "transfer", "3");
        Directory.Delete(copied.DataDirectory, recursive: true);
        Directory.Move(copy.Path, copied.DataDirectory);

        copied.LaunchAgain();
        await copied.ExpectOutputAsync("the data folder is an older copy");
        Assert.Contains("after-the-copy", await copied.ListAsync());
        Assert.Contains("after-the-copy", await other.ListAsync());

        // The election, the repair and the sessions have added rows to the log, but no file.
        await ensemble.CreateAsync(2, "/after-the-repair");
        await Wait.UntilAsync(() => IsSaved("/after-the-repair"));
        Assert.Single(FindBackups("*.changes").Except(saved));
        Assert.Single(FindBackups("*.backup"));

        string[] FindBackups(string pattern) => Directory.GetFiles(backups.Path, pattern);

        bool IsSaved(string path) =>
            FindBackups("*.changes").Any(file => File.ReadAllText(file).Contains(path, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Former_leader_saves_the_writes_of_its_last_interval(bool hasSuccessor)
    {
        using var backups = new TemporaryDirectory();
        await using var ensemble = await EnsembleCluster.StartAsync(ClusterOptions.LongTimeouts with
        {
            Arguments = silo => ["--backup-dir", backups.Combine($"{silo}"), "--backup-changes", "1h"],
        });
        string folder = Directory.CreateDirectory(backups.Combine("0")).FullName;
        await ensemble.OperateAsync(0, 0, "transfer", "1");
        await ensemble.CreateAsync(0, "/first");
        await Wait.UntilAsync(() => IsSaved("/first") && Directory.GetFiles(folder, "*.start").Length > 0);
        await ensemble.CreateAsync(0, "/last");
        Assert.False(IsSaved("/last"));

        if (hasSuccessor)
            await ensemble.OperateAsync(0, 0, "transfer", "2");
        else
            await Task.WhenAll(ensemble.Silos.Skip(1).Select(static silo => silo.KillAsync()));

        await Wait.UntilAsync(() => IsSaved("/last"));
        Assert.DoesNotContain("Cannot write a change file", ensemble.Silos[0].Output);

        bool IsSaved(string path) =>
            Directory.GetFiles(folder, "*.changes").Any(file => File.ReadAllText(file).Contains(path, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Waiting_server_answers_health_checks()
    {
        int port = FreePort.Take();
        await using var ensemble = new EnsembleCluster(
            ClusterOptions.LongTimeouts with { Arguments = silo => ["--http-port", silo == 0 ? $"{port}" : "0"] });
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}") };
        var first = ensemble.Launch();
        await first.ExpectOutputAsync("Answering only health checks");
        await first.ExpectOutputAsync("has none from 2, 3");
        Assert.Equal("live\n", await http.GetStringAsync("/healthz/live"));
        using var ready = await http.GetAsync("/healthz/ready");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, ready.StatusCode);
        Assert.Contains("has none from 2, 3", await ready.Content.ReadAsStringAsync());
        Assert.Equal("imok", await AskAsync("ruok"));
        Assert.Contains("not currently serving requests", await AskAsync("srvr"));
        Assert.Contains("not in the whitelist", await AskAsync("dump"));
        await Assert.ThrowsAsync<ConnectionLostException>(() => RawZooKeeperClient.ConnectAsync(first.ClientEndPoint));

        await ensemble.StartAllAsync();
        Assert.Equal("ready\n", await Readiness.ReadAfterStartAsync(http));

        Task<string> AskAsync(string word) => FourLetterWord.AskAsync(first.ClientEndPoint, word, Wait.Timeout);
    }

    [Fact]
    public async Task Servers_are_added_and_removed_under_load()
    {
        await using var ensemble = await EnsembleCluster.StartAsync(ClusterOptions.LongTimeouts with { Silos = 2 });
        await using var load = await WriteLoad.StartAsync(ensemble);
        await ensemble.Launch(":observer").ExpectOutputAsync("Add it with 'coordination ensemble add'");
        await ensemble.OperateAsync(0, 0, "add", $"{ensemble.LineOf(2)}:observer");
        Assert.Equal("observer", (await ensemble.HealthyRolesAsync(1))[3]);
        Assert.Contains("Mode: observer", await FourLetterWord.AskAsync(ensemble.EndPoints[2], "srvr", Wait.Timeout));
        await ensemble.CreateAsync(2, "/by-the-observer");
        Assert.Contains("it does not vote", await ensemble.OperateAsync(0, 4, "transfer", "3"));

        await ensemble.OperateAsync(0, 0, "add", ensemble.LineOf(2));
        await ensemble.HealthyRolesAsync(0);
        await ensemble.OperateAsync(0, 0, "transfer", "3");
        Assert.Equal(2, await ensemble.FindLeaderAsync());
        string figures = await FourLetterWord.AskAsync(ensemble.EndPoints[2], "mntr", Wait.Timeout);
        Assert.Contains("zk_quorum_size\t3\n", figures);
        Assert.Contains("zk_synced_followers\t2\n", figures);

        await ensemble.OperateAsync(0, 0, "remove", "3");
        await ensemble.Silos[2].ExpectOutputAsync("server 3 is not a member");
        await ensemble.OperateAsync(0, 3, "remove", "3");
        await using var client = await ensemble.ConnectAsync(0);
        Assert.Matches(
            $@"^server\.{ensemble.LineOf(0)}:3888:participant\nserver\.2=.*\nversion=[0-9a-f]+$",
            System.Text.Encoding.UTF8.GetString((await client.GetDataAsync("/zookeeper/config")).Value.Data!));
        output.WriteLine(await load.VerifyAsync(ensemble.Silos.Take(2)));
    }

    [Fact]
    public async Task Server_behind_the_retained_log_receives_the_checkpoint()
    {
        await using var ensemble = await EnsembleCluster.StartAsync(TrimmingExceptFounder);
        await ensemble.OperateAsync(0, 0, "transfer", "2");
        await using var load = await WriteLoad.StartAsync(ensemble);
        var lagging = ensemble.Silos[2];
        lagging.Pause();
        await using var client = await ensemble.ConnectAsync(0);
        await client.CreateAsync("/large", []);
        // More than the socket buffers and the leader's window hold, and enough for checkpoints under load.
        for (int i = 0; i < 150; i++)
            Assert.True((await client.SetDataAsync("/large", new byte[500_000])).IsOk);
        await Wait.UntilAsync(
            () => FirstPosition(ensemble.FolderOf(1)) > 150, () => "the leader does not trim its log");
        lagging.Continue();

        await lagging.ExpectOutputAsync("Starting the silo again");
        await Wait.UntilAsync(
            () => Task.FromResult(lagging.Output.Split("Started version").Length > 2),
            () => $"the silo does not start again:\n{lagging.Output}");
        Assert.Contains("up to zxid", lagging.Output[lagging.Output.IndexOf("Started version", StringComparison.Ordinal)..]);
        await load.WaitUntilAllWriteAsync();
        await lagging.KillAsync();
        lagging.LaunchAgain();
        output.WriteLine(await load.VerifyAsync());
        Assert.All(
            ensemble.Silos,
            static silo => Assert.Contains("segments-", Assert.Single(Directory.GetDirectories(silo.DataDirectory))));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Standalone_folder_founds_an_ensemble_and_is_recovered(bool hasRaisedLevel)
    {
        await using var ensemble = new EnsembleCluster(ClusterOptions.LongTimeouts);
        string folder = ensemble.FolderOf(1);
        var standalone = new SiloOptions { DataDirectory = folder };
        await using (var silo = await SiloProcess.StartAsync(standalone))
        {
            await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
            await client.CreateAsync("/standalone", []);
            if (hasRaisedLevel)
            {
                await LargeRows.WriteAsync(silo.ClientEndPoint);
                await silo.ExpectOutputAsync("Raised the format level of the log to 7");
            }
        }
        await ensemble.StartAllAsync();
        await ensemble.CreateAsync(1, "/ensemble");
        Assert.Contains("is in use", (await RunToolAsync("ensemble", "recover", "--data-dir", folder)).Output);
        await Task.WhenAll(ensemble.Silos.Select(static silo => silo.KillAsync()));
        await using (var refused = SiloProcess.Launch(standalone))
            await refused.ExpectOutputAsync("is the data folder of server 2 of an ensemble");

        Assert.Contains(
            "nothing was changed", (await RunToolAsync("ensemble", "recover", "--data-dir", folder, "--dry-run")).Output);
        Assert.Contains(
            "only the servers 1, 3 have are lost",
            (await RunToolAsync("ensemble", "recover", "--data-dir", folder, "--wait", "0")).Output);
        await using (var silo = await SiloProcess.StartAsync(standalone))
        {
            Assert.Equal(["ensemble", "standalone", "zookeeper"], (await silo.ListAsync()).Order());
            await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
            await Wait.UntilAsync(
                async () => (await client.ExistsAsync("/zookeeper/config")).Value.DataLength == 0,
                () => "the old servers are listed");
        }

        Directory.Delete(ensemble.FolderOf(0), recursive: true);
        foreach (var silo in ensemble.Silos)
            silo.LaunchAgain();
        await ensemble.Silos[1].ExpectOutputAsync("has other data. If this folder was recovered or restored, keep it");
        await ensemble.Silos[2].KillAsync();
        Directory.Delete(ensemble.FolderOf(2), recursive: true);
        ensemble.Silos[2].LaunchAgain();
        Assert.Equal(["ensemble", "standalone", "zookeeper"], (await ensemble.Silos[0].ListAsync()).Order());
    }

    private static long FirstPosition(string folder)
    {
        using var log = Storage.Reading.IStoredLog.Open(folder, isInUse: true);
        return log.ReadLastTrimmed().Position + 1;
    }
}
