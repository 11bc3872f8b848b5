using Coordination.Compatibility.Tests.Moving.Models;
using Coordination.Compatibility.Tests.Moving.Servers;

namespace Coordination.Compatibility.Tests.Moving;

/// <summary>A silo follows three Apache ZooKeeper servers with random data through faults, takes over, and goes back.</summary>
[Trait("Length", "long")]
public sealed class FollowTests : IAsyncLifetime
{
    private readonly TemporaryDirectory _folder = new();
    private readonly RandomHistories _histories = new();
    private readonly ZooKeeperEnsemble _ensemble = new(RandomHistories.WithLongSessions(ZooKeeperEnsemble.Options));
    private SiloProcess _leader = null!;
    private SiloProcess _silo = null!;

    public async ValueTask InitializeAsync()
    {
        _leader = await _ensemble.FindLeaderAsync();
        await _histories.PlayAsync(_leader, sequences: 4);
        _silo = Migrate.Follow(_ensemble);
    }

    public async ValueTask DisposeAsync()
    {
        await _ensemble.DisposeAsync();
        await _silo.DisposeAsync();
        await _histories.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task Follower_stays_identical_through_faults_and_takes_over()
    {
        await ExpectIdenticalAfterAsync(sequences: 6);
        await ExpectReadOnlyAsync();
        var early = await Migrate.ExpectAsync(4, _silo, "takeover", "--timeout", "10");
        Assert.Contains("ZooKeeper still runs at 127.0.0.1:", early.Error);

        await ChangeLeaderAsync();
        await ExpectIdenticalAfterAsync(sequences: 6);
        await _silo.KillAsync();
        await MissAsync(writes: 10, _silo.LaunchAgain, " transactions up to");
        _silo.Pause();
        await ChangeLeaderAsync();
        await MissAsync(writes: 600, _silo.Continue, "received a snapshot");
        await ExpectIdenticalAfterAsync(sequences: 2);
        var each = await Migrate.ExpectAsync(0, _silo, "verify", _leader.HostAndPort, "--each", "--digest", "super:secret");
        Assert.Contains(" znodes are equal at zxid", each.Text);

        await TakeOverWithMissingWritesAsync();
    }

    private async Task ExpectIdenticalAfterAsync(int sequences)
    {
        await _histories.PlayAsync(_leader, sequences);
        var expected = await ServerDump.ReadAsync(_leader.ClientEndPoint);
        await Migrate.CatchUpAsync(_silo, _leader);
        await ServerDump.ExpectAsync(expected, _silo);
    }

    private async Task ExpectReadOnlyAsync()
    {
        await Assert.ThrowsAsync<ConnectionLostException>(() => RawZooKeeperClient.ConnectAsync(_silo.ClientEndPoint));
        await using var reader = await RawZooKeeperClient.ConnectAsync(_silo.ClientEndPoint, new ConnectParameters { ReadOnly = true });
        Assert.Equal(ErrorCode.NotReadOnly, (await reader.CreateAsync("/watched", [])).Error);
        Assert.Empty((await reader.GetDataAsync("/zookeeper/config")).Value.Data!);
        await reader.ExistsAsync("/watched", watch: true);
        await using var writer = await Migrate.HoldAsync(_leader, "/watched");
        Assert.Equal("/watched", (await reader.Notifications.ReadAsync().AsTask().WaitAsync(Wait.Timeout)).Path);
        Assert.Contains("zk_follow_lag_ms\t", await FourLetterWord.AskAsync(_silo.ClientEndPoint, "mntr", Wait.Timeout));
    }

    private async Task ChangeLeaderAsync()
    {
        await _leader.KillAsync();
        await _ensemble.FindLeaderAsync();
        _leader.LaunchAgain();
        _leader = await _ensemble.FindLeaderAsync();
    }

    private async Task MissAsync(int writes, Action resume, string output)
    {
        await using var writer = await Migrate.HoldAsync(_leader, $"/missed{writes}");
        await Task.WhenAll(Enumerable.Range(0, writes).Select(_ => writer.SetDataAsync($"/missed{writes}", [2])));
        resume();
        await _silo.ExpectOutputAsync(output);
        await Migrate.CatchUpAsync(_silo, _leader);
    }

    private async Task TakeOverWithMissingWritesAsync()
    {
        await _silo.KillAsync();
        await using var holder = await Migrate.HoldAsync(_leader, "/lock");
        Assert.True((await holder.CreateAsync("/large", new byte[300_000])).IsOk);
        var expected = await ServerDump.ReadAsync(_leader.ClientEndPoint);
        await _ensemble.KillAsync();
        string[] files = Migrate.Fingerprint(_ensemble.Folders);
        await using (var independent = SiloProcess.Launch(new SiloOptions { DataDirectory = _silo.DataDirectory }))
            await independent.ExpectOutputAsync("is the copy of a ZooKeeper ensemble");
        _silo.LaunchAgain();
        var takeover = await Migrate.ExpectAsync(0, _silo, ["takeover", .. _ensemble.Folders]);
        Assert.Matches(@"^took over after zxid 0x\w+ \(transactions added from files: [1-9]", takeover.Text);
        Assert.Equal("", takeover.Error);
        await ServerDump.ExpectAsync(expected, _silo);
        await Migrate.ExpectAsync(0, null, ["import", .. _ensemble.Folders, "--data-dir", _folder.Combine("imported")]);
        await using (var imported = await SiloProcess.StartAsync(Migrate.Silo with { DataDirectory = _folder.Combine("imported") }))
            await ServerDump.ExpectAsync(expected, imported);
        Assert.Equal(files, Migrate.Fingerprint(_ensemble.Folders));

        // The same command now starts an ordinary silo.
        await _silo.KillAsync();
        await _silo.StartAgainAsync();
        await using var moved = await Migrate.MoveAsync(holder, _silo);
        Assert.True((await moved.SetDataAsync("/lock", [2])).Value.Mzxid >> 32 > holder.LastZxidSeen >> 32);
        await GoBackAsync();
    }

    private async Task GoBackAsync()
    {
        await using var later = await Migrate.HoldAsync(_silo, "/later");
        var expected = await ServerDump.ReadAsync(_silo.ClientEndPoint);
        await _silo.KillAsync();
        await Migrate.ExpectAsync(0, null, "export", _folder.Path, "--data-dir", _silo.DataDirectory);
        string snapshot = Assert.Single(Directory.GetFiles(_folder.Combine("version-2")));
        foreach (var server in _ensemble.Servers)
        {
            string version = Path.Combine(server.DataDirectory, "version-2");
            Directory.Delete(version, recursive: true);
            File.Copy(snapshot, Path.Combine(Directory.CreateDirectory(version).FullName, Path.GetFileName(snapshot)));
            server.LaunchAgain();
        }
        var leader = await _ensemble.FindLeaderAsync();
        await using var back = await Migrate.MoveAsync(later, leader);
        await ServerDump.ExpectAsync(expected, leader);
        Assert.True((await back.SetDataAsync("/later", [2])).Value.Mzxid > later.LastZxidSeen);
    }
}
