using System.Net;
using System.Net.Sockets;
using Coordination.Compatibility.Tests.Moving.Models;
using Coordination.Compatibility.Tests.Moving.Servers;
using Coordination.Ensemble.Switching;
using Coordination.Migration.Files;
using Coordination.Migration.Switching;

namespace Coordination.Compatibility.Tests.Moving;

// ZooKeeper comes back during the switch, or the silos lose their folders after it.
public sealed partial class SwitchTests
{
    private const string Withholds = "this one does not take part";

    [Fact]
    public async Task Client_port_is_never_free_from_the_wait_until_the_service()
    {
        await using var ensemble = new ZooKeeperEnsemble(ZooKeeper);
        await CreateAsync(await ensemble.FindLeaderAsync(), "/before");
        var first = ensemble.Servers[0];
        await ReplaceAsync(first);
        await first.ExpectOutputAsync(Waits);

        var serving = ReplaceSecondAsync();
        while (await Task.WhenAny(serving, Task.Delay(20)) != serving)
            Assert.False(CanListen(first.ClientEndPoint), first.Output);

        await serving;
        await ExpectZnodesAsync(first, "/before");

        async Task ReplaceSecondAsync()
        {
            await Wait.UntilAsync(() => IsOkAsync(first));
            await ReplaceAsync(ensemble.Servers[1]);
            await first.WaitUntilReadyAsync();
        }
    }

    [Fact]
    public async Task Silos_with_proof_of_lost_writes_give_no_vote_and_an_import_saves_the_writes()
    {
        await using var ensemble = new ZooKeeperEnsemble(ZooKeeper);
        var importer = await ensemble.FindLeaderAsync();
        var late = ensemble.Servers.First(server => server != importer);
        await CreateAsync(importer, "/before");
        await ensemble.KillAsync();
        // The third server has promised, and its ZooKeeper has then served with that of the late one.
        var origin = BeginImport(importer);
        WriteLaterLog(late);

        importer.LaunchSiloInPlace();
        await importer.ExpectOutputAsync("needs an answer from a majority");
        late.LaunchSiloInPlace();

        Assert.Equal(1, await late.WaitForExitAsync(Wait.Timeout));
        Assert.Contains(Withholds, late.Output);
        Assert.DoesNotContain(SiloProcess.StartedText, importer.Output);
        WriteLaterLog(importer);
        Assert.Equal(1, await importer.WaitForExitAsync(Wait.Timeout));
        Assert.Contains(Withholds, importer.Output);
        importer.LaunchAgain();
        Assert.Equal(1, await importer.WaitForExitAsync(Wait.Timeout));

        Directory.Delete(FolderOf(importer), recursive: true);
        Directory.Delete(FolderOf(late), recursive: true);
        await Migrate.ExpectAsync(0, null, ["import", .. ensemble.Folders, "--data-dir", FolderOf(importer), Discard]);
        foreach (var server in ensemble.Servers)
        {
            Directory.Move(VersionFolderOf(server), VersionFolderOf(server) + ".old");
            server.LaunchSiloInPlace();
        }
        await ExpectZnodesAsync(late, "/on-zookeeper");

        void WriteLaterLog(SiloProcess server)
        {
            using var files = new ServerFiles();
            var returned = new ModelServer();
            returned.BeginEpoch((int)origin.Epoch + 1);
            returned.Create("/on-zookeeper");
            string log = files.WriteLog(returned.Transactions);
            string copy = Path.Combine(server.DataDirectory, "copy");
            File.Copy(log, copy);
            File.Move(copy, Path.Combine(VersionFolderOf(server), Path.GetFileName(log)));
        }
    }

    [Fact]
    public async Task Folder_that_does_not_count_withholds_its_vote_only_with_proof_of_lost_writes()
    {
        await using var ensemble = new ZooKeeperEnsemble(ZooKeeper);
        var importer = await ensemble.FindLeaderAsync();
        var late = ensemble.Servers.First(server => server != importer);
        await CreateAsync(importer, "/before");
        await ExpectZnodesAsync(late, "/");
        await ensemble.KillAsync();
        string damaged = Directory.CreateDirectory(Path.Combine(late.DataDirectory, "damaged")).FullName;
        foreach (string file in Directory.GetFiles(VersionFolderOf(late)))
            File.Copy(file, Path.Combine(damaged, Path.GetFileName(file)));
        File.WriteAllText(Directory.GetFiles(damaged, "log.*")[0], "no transaction log");
        // The third server has promised, and its ZooKeeper then serves with that of the late one.
        BeginImport(importer);
        foreach (var server in ensemble.Servers.Where(server => server != importer))
            server.LaunchAgain();
        await CreateAsync(late, "/on-zookeeper");
        await ensemble.KillAsync();
        foreach (var snapshot in ServerFolder.Open(late.DataDirectory, null).Snapshots)
            File.WriteAllText(snapshot.Path, "no snapshot");
        late.LaunchSiloInPlace();
        await late.ExpectOutputAsync("it can only join an ensemble of other silos");

        importer.LaunchSiloInPlace();

        Assert.Equal(1, await late.WaitForExitAsync(Wait.Timeout));
        Assert.Contains(Withholds, late.Output);
        Assert.DoesNotContain(SiloProcess.StartedText, importer.Output);

        Directory.Move(VersionFolderOf(late), VersionFolderOf(late) + ".proof");
        Directory.Move(damaged, VersionFolderOf(late));
        late.LaunchAgain();
        await ExpectZnodesAsync(late, "/before");
        Assert.False(new ZooKeeperLock(late.DataDirectory, null).IsRecorded);
        Assert.False(File.Exists(Path.Combine(FolderOf(late), "late-join")));
    }

    [Fact]
    public async Task Late_silo_says_that_its_folder_is_ahead_of_the_import()
    {
        await using var ensemble = new ZooKeeperEnsemble(ZooKeeper);
        // After a restart, each server begins a second log.
        foreach (var server in ensemble.Servers)
            await CreateAsync(server, $"/before-{server.ClientEndPoint.Port}");
        await ensemble.KillAsync();
        Array.ForEach(ensemble.Servers, static server => server.LaunchAgain());
        foreach (var server in ensemble.Servers)
            await CreateAsync(server, $"/later-{server.ClientEndPoint.Port}");
        await ensemble.KillAsync();
        foreach (var server in ensemble.Servers[..2])
        {
            File.Delete(ServerFolder.Open(server.DataDirectory, null).Logs[^1].Path);
            server.LaunchSiloInPlace();
        }
        await ensemble.Servers[0].WaitUntilReadyAsync();

        ensemble.Servers[2].LaunchSiloInPlace();

        await ensemble.Servers[2].ExpectOutputAsync("is ahead of the import");
    }

    [Fact]
    public async Task Silos_that_have_lost_their_folders_name_the_recovery_which_keeps_the_writes()
    {
        await using var ensemble = new ZooKeeperEnsemble(ZooKeeper);
        await CreateAsync(await ensemble.FindLeaderAsync(), "/before");
        var (kept, lost, late) = (ensemble.Servers[0], ensemble.Servers[1], ensemble.Servers[2]);
        await ReplaceAsync(kept);
        await ReplaceAsync(lost);
        await CreateAsync(kept, "/on-silos");
        await ensemble.KillAsync();
        Directory.Delete(FolderOf(lost), recursive: true);

        lost.LaunchAgain();
        await lost.ExpectOutputAsync("they lack all writes since the switch");
        kept.LaunchAgain();
        late.LaunchSiloInPlace();
        await kept.ExpectOutputAsync("coordination ensemble recover");
        await late.ExpectOutputAsync("coordination ensemble recover");

        await ensemble.KillAsync();
        var recovery = await ToolRun.RunAsync(
            "", "ensemble", "recover", "--data-dir", FolderOf(kept), "--allow-founding", "--wait", "0");
        Assert.True(recovery.ExitCode == 0, recovery.Error);
        Array.ForEach(ensemble.Servers, static server => server.LaunchAgain());
        await ExpectZnodesAsync(late, "/before", "/on-silos");
    }

    // As if another server had promised.
    private static SwitchOrigin BeginImport(SiloProcess importer)
    {
        var folder = ServerFolder.Open(importer.DataDirectory, null);
        var origin = new SwitchOrigin(folder.ReadLastTransaction().Zxid, folder.Epoch, ExtraSessionMilliseconds: 0);
        var locked = new ZooKeeperLock(importer.DataDirectory, null);
        locked.Store(new SwitchState(SwitchStage.Importing, "1, 2, 3")
        {
            Lock = locked.Lock("1, 2, 3", isSingle: false),
            Zxid = origin.Zxid,
            Origin = origin,
            AwaitsService = true,
        });
        return origin;
    }

    /// <summary>Listens as ZooKeeper does. On Linux, both .NET and Java reuse the address.</summary>
    internal static bool CanListen(IPEndPoint endPoint)
    {
        try
        {
            using var listener = new TcpListener(endPoint);
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
