using Coordination.Compatibility.Tests.Moving.Models;
using Coordination.Compatibility.Tests.Moving.Servers;
using Coordination.Migration.Files;

namespace Coordination.Compatibility.Tests.Moving;

/// <summary>A single Apache ZooKeeper with random data, which moves to a silo and back.</summary>
[Trait("Length", "long")]
public sealed class ZooKeeperTests : IAsyncLifetime
{
    private readonly TemporaryDirectory _folder = new();
    private readonly RandomHistories _histories = new();
    private SiloProcess _zooKeeper = null!;

    public async ValueTask InitializeAsync() =>
        _zooKeeper = await SiloProcess.StartAsync(RandomHistories.WithLongSessions(ZooKeeperEnsemble.Options));

    public async ValueTask DisposeAsync()
    {
        await _zooKeeper.DisposeAsync();
        await _histories.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task Znodes_and_sessions_survive_import_and_export()
    {
        await using var holder = await Migrate.HoldAsync(_zooKeeper, "/lock");
        await _histories.PlayAsync(_zooKeeper, sequences: 24);
        var check = await ToolRun.RunAsync("", "migrate", "check", _zooKeeper.HostAndPort, "--digest", "super:secret");
        Assert.StartsWith("The server reports only some of its settings.", check.Error);
        Assert.DoesNotContain("no such option", check.Text);
        string data = _folder.Combine("data");
        var follow = await Migrate.ExpectAsync(
            1, null, "follow", _zooKeeper.HostAndPort, "--data-dir", data, "--client-port", $"{FreePort.Take()}");
        Assert.Contains("a standalone server accepts no observer", follow.Error);
        Assert.Contains("is not a silo that follows", (await Migrate.ExpectAsync(4, _zooKeeper, "takeover")).Error);
        var expected = await ServerDump.ReadAsync(_zooKeeper.ClientEndPoint);
        await _zooKeeper.KillAsync();
        var snapshot = ServerFolder.Open(_zooKeeper.DataDirectory, null).Snapshots[0];
        Assert.True(snapshot.Zxid > 0);
        Assert.EndsWith(".snappy", snapshot.Path);

        string[] files = Migrate.Fingerprint(_zooKeeper.DataDirectory);
        var import = await Migrate.ExpectAsync(0, null, "import", _zooKeeper.DataDirectory, "--data-dir", data);
        Assert.DoesNotContain("warning", import.Error);
        await using var silo = await SiloProcess.StartAsync(Migrate.Silo with { DataDirectory = data });
        await ServerDump.ExpectAsync(expected, silo);
        await Migrate.ExpectAsync(0, silo, "verify", _zooKeeper.DataDirectory, "--digest", "super:secret");
        Assert.Equal(files, Migrate.Fingerprint(_zooKeeper.DataDirectory));
        await using var imported = await Migrate.MoveAsync(holder, silo);
        Assert.Equal(["/lock"], (await imported.GetEphemeralsAsync("/")).Value);
        Assert.True((await imported.Create2Async("/new", [])).Value.Stat.Czxid > holder.LastZxidSeen);

        await GoBackAsync(silo, imported);
    }

    private async Task GoBackAsync(SiloProcess silo, RawZooKeeperClient holder)
    {
        string back = _folder.Combine("back");
        await Migrate.ExpectAsync(5, silo, "export", back);
        var export = await Migrate.ExpectAsync(0, silo, "export", back, "--digest", "super:secret");
        Assert.Contains("its later writes are not in the snapshot", export.Error);
        await using var restored = await SiloProcess.StartAsync(ZooKeeperEnsemble.Options with { DataDirectory = back });
        await ServerDump.ExpectAsync(await ServerDump.ReadAsync(silo.ClientEndPoint), restored);
        await using var exported = await Migrate.MoveAsync(holder, restored);
        Assert.Equal(["/lock"], (await exported.GetEphemeralsAsync("/")).Value);
        Assert.True((await exported.SetDataAsync("/new", [2])).Value.Mzxid > holder.LastZxidSeen);
        var verify = await Migrate.ExpectAsync(4, silo, "verify", restored.HostAndPort, "--digest", "super:secret");
        Assert.Equal("/new: the data differs from byte 0 on\n", verify.Text);
    }
}
