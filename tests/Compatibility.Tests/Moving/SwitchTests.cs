using System.Net;
using System.Net.Sockets;
using Coordination.Client;
using Coordination.Compatibility.Tests.Moving.Clients;
using Coordination.Compatibility.Tests.Moving.Models;
using Coordination.Compatibility.Tests.Moving.Servers;
using Coordination.Migration.Files;

namespace Coordination.Compatibility.Tests.Moving;

/// <summary>Silos take the places of the servers of a real ZooKeeper ensemble.</summary>
[Trait("Length", "long")]
public sealed partial class SwitchTests
{
    private const string Waits = "the switch needs the folders of";
    private const string Discard = "--discard-writes-since-switch";
    private const string Changed = "The folder of the replaced ZooKeeper server has changed";

    private static SiloOptions ZooKeeper => new() { Command = ApacheZooKeeper.Command, Arguments = ServerDump.SuperDigest };

    [Theory]
    [InlineData(3, 0)]
    [InlineData(3, 1)]
    [InlineData(3, 2)]
    [InlineData(5, 3)]
    public async Task Clients_keep_locks_and_writes_while_servers_are_replaced_in_turn(int count, int placeOfLeader)
    {
        await using var ensemble = new ZooKeeperEnsemble(ZooKeeper, count: count);
        var leader = await ensemble.FindLeaderAsync();
        var order = ensemble.Servers.Where(server => server != leader).ToList();
        order.Insert(placeOfLeader, leader);
        await using var holders = new Holders { SessionSeconds = 30 };
        await using (var first = await RawZooKeeperClient.ConnectAsync(leader.ClientEndPoint))
        {
            Assert.True((await first.CreateAsync("/counter", [0])).IsOk);
            await holders.StartAsync(first, ensemble.ConnectionString, (await first.GetAclAsync("/")).Value.Entries);
        }
        var held = await Holders.ReadHeldAsync(leader);
        using var ending = new CancellationTokenSource();
        var writing = WriteAsync(ensemble.ConnectionString, ending.Token);

        foreach (var server in order[..(count / 2)])
        {
            await ReplaceAsync(server);
            await server.ExpectOutputAsync(Waits);
            await Wait.UntilAsync(() => IsOkAsync(server));
            Assert.DoesNotContain("Mode:", await FourLetterWord.AskAsync(server.ClientEndPoint, "srvr", Wait.Timeout));
            await ExpectWorkAsync(holders, order[^1]);
        }
        await ReplaceAsync(order[count / 2]);
        await ExpectWorkAsync(holders, order[0]);
        foreach (var server in order[((count / 2) + 1)..])
        {
            int id = Array.IndexOf(ensemble.Servers, server) + 1;
            await ExpectStatusAsync(order[0], text => text.Contains($"Server {id} at 127.0.0.1 has not been replaced"));
            await ReplaceAsync(server);
            await ExpectWorkAsync(holders, server);
        }
        await ExpectStatusAsync(order[0], static text => !text.Contains("has not been replaced"));

        await ending.CancelAsync();
        var written = await writing;
        await using var last = await RawZooKeeperClient.ConnectAsync(order[^1].ClientEndPoint);
        Assert.True((await last.SyncAsync("/")).IsOk);
        var stats = await Task.WhenAll(written.Select(write => last.ExistsAsync(write.Path)));
        Assert.Equal(written.Select(static write => write.Token), stats.Select(static stat => stat.Value.Czxid));
        Assert.Equal(written.OrderBy(static write => write.Token), written);
        Assert.True(written[0].Token >> 32 < 100 && written[^1].Token >> 32 > 100, "only one of the two services has written");
        Assert.True(written[^1].Token < 1L << 53);
        Assert.Equal(held, await Holders.ReadHeldAsync(order[^1]));
        await holders.EndAsync(last);
        Assert.All(order, static server => Assert.DoesNotContain("--ensemble-secret-file", server.Output));
        Assert.All(order, static server => Assert.DoesNotContain(Changed, server.Output));
    }

    [Fact]
    public async Task ZooKeeper_returns_before_the_majority_and_only_by_an_export_after_it()
    {
        await using var ensemble = new ZooKeeperEnsemble(ZooKeeper);
        await CreateAsync(await ensemble.FindLeaderAsync(), "/before");
        var (first, second, third) = (ensemble.Servers[0], ensemble.Servers[1], ensemble.Servers[2]);
        await first.TerminateAsync(Wait.Timeout);
        string[] files = Migrate.Fingerprint(VersionFolderOf(first));
        first.LaunchSiloInPlace(ServerDump.SuperDigest);
        await first.ExpectOutputAsync("To go back, stop this silo and start ZooKeeper");
        Assert.Equal(0, await first.TerminateAsync(Wait.Timeout));
        Assert.Equal(files, Migrate.Fingerprint(VersionFolderOf(first)));
        first.LaunchZooKeeperAgain();
        await CreateAsync(first, "/after-rollback");

        await ReplaceAsync(first);
        await ReplaceAsync(second);
        await CreateAsync(first, "/on-silos");
        await ensemble.KillAsync();
        foreach (var server in (SiloProcess[])[first, second])
        {
            server.LaunchZooKeeperAgain();
            Assert.NotEqual(0, await server.WaitForExitAsync(Wait.Timeout));
            Assert.Contains($"{ServerFolder.LockLogName} has invalid magic number", server.Output);
            Assert.Contains("migrate export", (await Migrate.ExpectAsync(1, null, "unlock", server.DataDirectory)).Error);
        }

        using var back = new TemporaryDirectory();
        await Migrate.ExpectAsync(0, null, "export", back.Path, "--data-dir", FolderOf(first), "--data-dir", FolderOf(second));
        foreach (var server in ensemble.Servers)
        {
            Directory.Delete(VersionFolderOf(server), recursive: true);
            Directory.CreateDirectory(VersionFolderOf(server));
            foreach (string file in Directory.GetFiles(back.Combine("version-2")))
                File.Copy(file, Path.Combine(VersionFolderOf(server), Path.GetFileName(file)));
            server.LaunchZooKeeperAgain();
        }
        await CreateAsync(third, "/back");
        await ExpectZnodesAsync(third, "/before", "/after-rollback", "/on-silos");
    }

    [Fact]
    public async Task All_servers_are_replaced_at_once_and_old_sessions_get_extra_time()
    {
        await using var ensemble = new ZooKeeperEnsemble(ZooKeeper);
        var leader = await ensemble.FindLeaderAsync();
        await using var holder = await RawZooKeeperClient.ConnectAsync(
            leader.ClientEndPoint, new ConnectParameters { SessionTimeout = TimeSpan.FromSeconds(4) });
        Assert.True((await holder.CreateAsync("/lock", [], CreateMode.Ephemeral)).IsOk);
        await ensemble.KillAsync();

        foreach (var server in ensemble.Servers)
            server.LaunchSiloInPlace();
        await CreateAsync(leader, "/on-silos");
        // The session's timeout and a tick have passed, but not ZooKeeper's syncLimit of 30 s.
        await Task.Delay(TimeSpan.FromSeconds(8));
        await ExpectZnodesAsync(leader, "/lock");
        await using (var client = await RawZooKeeperClient.ConnectAsync(leader.ClientEndPoint))
            await Wait.UntilAsync(async () => (await client.ExistsAsync("/lock")).Error == ErrorCode.NoNode);

        await Task.WhenAll(ensemble.Servers.Select(static server => server.WaitUntilReadyAsync()));
        await ensemble.KillAsync();
        await Task.WhenAll(ensemble.Servers.Select(static server => server.StartAgainAsync()));
        await ExpectZnodesAsync(leader, "/on-silos");
        File.Delete(Path.Combine(VersionFolderOf(leader), "acceptedEpoch"));
        await ExpectStatusAsync(leader, static text => text.Contains("acceptedEpoch was removed"));
        await leader.ExpectOutputAsync(Changed);
        Directory.Move(VersionFolderOf(leader), VersionFolderOf(leader) + ".old");
        await ExpectStatusAsync(leader, static text => !text.Contains("changed-zookeeper"));
    }

    [Fact]
    public async Task Silos_without_their_volumes_pass_no_probe_and_serve_only_an_import_by_hand()
    {
        await using var ensemble = new ZooKeeperEnsemble(ZooKeeper);
        await CreateAsync(await ensemble.FindLeaderAsync(), "/before");
        await ensemble.KillAsync();
        foreach (var server in ensemble.Servers)
        {
            Directory.CreateDirectory(Path.Combine(server.DataDirectory, "old"));
            Directory.Move(VersionFolderOf(server), Path.Combine(server.DataDirectory, "old", "version-2"));
            server.LaunchSiloInPlace();
        }

        foreach (var server in ensemble.Servers)
            await server.ExpectOutputAsync("it can only join an ensemble of other silos, because the dataDir");
        await Task.Delay(TimeSpan.FromSeconds(3));
        Assert.DoesNotContain(true, await Task.WhenAll(ensemble.Servers.Select(IsOkAsync)));

        var first = ensemble.Servers[0];
        await first.KillAsync();
        Directory.Delete(FolderOf(first), recursive: true);
        var folders = ensemble.Folders.Select(static folder => Path.Combine(folder, "old"));
        await Migrate.ExpectAsync(0, null, ["import", .. folders, "--data-dir", FolderOf(first)]);
        first.LaunchAgain();
        await ExpectZnodesAsync(ensemble.Servers[2], "/before");
        await Wait.UntilAsync(() => IsOkAsync(ensemble.Servers[2]));
    }

    [Fact]
    public async Task Server_that_has_joined_without_its_volume_starts_with_it_unless_ZooKeeper_has_served_since()
    {
        await using var ensemble = new ZooKeeperEnsemble(ZooKeeper);
        var leader = await ensemble.FindLeaderAsync();
        SiloProcess[] followers = [.. ensemble.Servers.Where(server => server != leader)];
        await CreateAsync(leader, "/before");
        await using var client = await RawZooKeeperClient.ConnectAsync(leader.ClientEndPoint);
        Array.ForEach(followers, static server => server.Pause());
        long acknowledged = LastZxidOf(leader);
        _ = client.CreateAsync("/unacknowledged", []).ContinueWith(static lost => lost.Exception, TaskScheduler.Default);
        await Wait.UntilAsync(() => LastZxidOf(leader) > acknowledged);
        await ensemble.KillAsync();
        Array.ForEach(followers, static server => server.LaunchSiloInPlace());
        await CreateAsync(followers[0], "/on-silos");
        var status = await ToolRun.RunAsync(followers[0].HostAndPort, "ensemble", "status");
        Assert.Contains("has not been replaced yet", status.Text + status.Error);

        Directory.Move(VersionFolderOf(leader), VersionFolderOf(leader) + ".unmounted");
        leader.LaunchSiloInPlace();
        await ExpectZnodesAsync(leader, "/before", "/on-silos");
        await leader.KillAsync();
        Directory.Move(VersionFolderOf(leader) + ".unmounted", VersionFolderOf(leader));
        leader.LaunchAgain();

        await ExpectZnodesAsync(leader, "/before", "/on-silos");

        await leader.KillAsync();
        using var later = new ServerFiles();
        var returned = new ModelServer();
        returned.BeginEpoch((int)(acknowledged >> 32) + 10);
        returned.Create("/on-zookeeper");
        string log = later.WriteLog(returned.Transactions);
        File.Copy(log, Path.Combine(VersionFolderOf(leader), Path.GetFileName(log)));
        leader.LaunchAgain();
        Assert.Equal(1, await leader.WaitForExitAsync(Wait.Timeout));
        Assert.Contains($"ZooKeeper has written up to zxid 0x{returned.Zxid:x}", leader.Output);
        Assert.Contains("set --zoo-cfg-accept-data true", leader.Output);
        leader.LaunchSiloInPlace("--zoo-cfg-accept-data", "true");
        await ExpectZnodesAsync(leader, "/before", "/on-silos");

        static long LastZxidOf(SiloProcess server) => ServerFolder.Open(server.DataDirectory, null).ReadLastTransaction().Zxid;
    }

    [Fact]
    public async Task Port_of_another_address_does_not_prevent_the_switch()
    {
        await using var server = await SiloProcess.StartAsync(ZooKeeper);
        await CreateAsync(server, "/before");
        await server.KillAsync();
        using var neighbour = new TcpListener(IPAddress.Parse("127.0.0.2"), server.ClientEndPoint.Port);
        neighbour.Start();

        server.LaunchSiloInPlace();

        await ExpectZnodesAsync(server, "/before");
    }

    [Fact]
    public async Task Standalone_server_is_locked_and_never_imported_again()
    {
        await using var server = await SiloProcess.StartAsync(ZooKeeper);
        await using var holder = await Migrate.HoldAsync(server, "/lock");

        await ReplaceAsync(server);
        await server.WaitUntilReadyAsync();
        await using var moved = await Migrate.MoveAsync(holder, server);
        Assert.Equal(["/lock"], (await moved.GetEphemeralsAsync("/")).Value);
        await CreateAsync(server, "/on-silo");
        await server.ExpectOutputAsync(SiloProcess.StartedText);
        Assert.Contains($"importing {server.DataDirectory}", server.Output);
        Assert.DoesNotContain(Changed, server.Output);
        await server.KillAsync();
        await server.StartAgainAsync();
        await ExpectZnodesAsync(server, "/on-silo");

        await server.KillAsync();
        server.LaunchZooKeeperAgain();
        Assert.NotEqual(0, await server.WaitForExitAsync(Wait.Timeout));
        Assert.Contains("invalid magic number", server.Output);
        Directory.Delete(FolderOf(server), recursive: true);
        server.LaunchSiloInPlace("--replace-zookeeper", "false", "--data-dir", FolderOf(server));
        Assert.Equal(1, await server.WaitForExitAsync(Wait.Timeout));
        Assert.Contains("Set --replace-zookeeper true", server.Output);
        server.LaunchSiloInPlace();
        Assert.Equal(1, await server.WaitForExitAsync(Wait.Timeout));
        Assert.Contains("run 'coordination migrate import'", server.Output);
        string[] import = ["import", server.DataDirectory, "--data-dir", FolderOf(server), Discard];
        await Migrate.ExpectAsync(0, null, [.. import, "--accept-loss"]);
        server.LaunchAgain();
        await ExpectZnodesAsync(server, "/lock");
    }

    [Fact]
    public async Task Silo_without_the_option_does_not_start_beside_a_running_ZooKeeper()
    {
        await using var ensemble = new ZooKeeperEnsemble(ZooKeeper);
        await ensemble.FindLeaderAsync();
        var first = ensemble.Servers[0];
        await first.KillAsync();

        await using var silo = SiloProcess.Launch(new SiloOptions
        {
            NeedsNewProcess = true,
            Arguments = ["--zoo-cfg", Path.Combine(first.DataDirectory, "zoo.cfg"), "--silo-port", $"{FreePort.Take()}"],
        });

        Assert.Equal(1, await silo.WaitForExitAsync(Wait.Timeout));
        Assert.Contains("set --replace-zookeeper true", silo.Output);
        first.LaunchSiloInPlace();
        await first.ExpectOutputAsync(Waits);
    }

    private static string VersionFolderOf(SiloProcess server) => Path.Combine(server.DataDirectory, "version-2");

    private static string FolderOf(SiloProcess server) => Path.Combine(server.DataDirectory, "coordination");

    private static async Task ReplaceAsync(SiloProcess server)
    {
        await server.TerminateAsync(Wait.Timeout);
        server.LaunchSiloInPlace(ServerDump.SuperDigest);
    }

    private static async Task<bool> IsOkAsync(SiloProcess server)
    {
        try
        {
            return await FourLetterWord.AskAsync(server.ClientEndPoint, "ruok", Wait.Timeout) == "imok";
        }
        catch (Exception failure) when (failure is SocketException or IOException)
        {
            return false;
        }
    }

    private static async Task CreateAsync(SiloProcess server, string path)
    {
        await server.WaitUntilReadyAsync();
        await using var client = await RawZooKeeperClient.ConnectAsync(server.ClientEndPoint);
        Assert.True((await client.CreateAsync(path, [])).IsOk);
    }

    private static async Task ExpectZnodesAsync(SiloProcess server, params string[] paths)
    {
        await server.WaitUntilReadyAsync();
        await using var client = await RawZooKeeperClient.ConnectAsync(server.ClientEndPoint);
        foreach (string path in paths)
            Assert.True((await client.ExistsAsync(path)).IsOk, path);
    }

    private static async Task ExpectWorkAsync(Holders holders, SiloProcess server)
    {
        await server.WaitUntilReadyAsync();
        await using var client = await RawZooKeeperClient.ConnectAsync(server.ClientEndPoint);
        Assert.True((await client.SetDataAsync("/counter", System.Text.Encoding.ASCII.GetBytes($"{client.SessionId}"))).IsOk);
        await holders.ExpectWorkAsync(client);
    }

    private static async Task ExpectStatusAsync(SiloProcess server, Func<string, bool> condition)
    {
        string text = "";
        await Wait.UntilAsync(
            async () => condition(text = await FourLetterWord.AskAsync(server.ClientEndPoint, "diag", Wait.Timeout)), () => text);
    }

    // Returns the acknowledged writes, with their fencing tokens.
    private static async Task<List<(string Path, long Token)>> WriteAsync(string servers, CancellationToken ending)
    {
        var options = new CoordinationClientOptions { ConnectionString = servers, SessionTimeout = TimeSpan.FromSeconds(30) };
        await using var client = await CoordinationClient.ConnectAsync(options, ending);
        List<(string, long)> written = [];
        for (int number = 0; !ending.IsCancellationRequested; number++)
        {
            try
            {
                var created = await client.CreateAsync($"/write-{number}", default, cancellationToken: CancellationToken.None);
                written.Add((created.Path, created.Stat.Czxid));
            }
            catch (ConnectionLossException)
            {
                // The outcome is unknown, so the write may or may not survive.
            }
            await Task.Delay(10, CancellationToken.None);
        }
        return written;
    }
}
