using Coordination.Compatibility.Tests.Moving.Models;
using Coordination.Compatibility.Tests.Moving.Servers;

namespace Coordination.Compatibility.Tests.Moving;

/// <summary>ZooKeeper's last log is missing at a switch, which only the zxids of its clients can show.</summary>
[Trait("Length", "long")]
public sealed class LostLogTests
{
    private const string Report = "The import lacks acknowledged writes";

    private static readonly ConnectParameters s_longSession = new() { SessionTimeout = TimeSpan.FromMinutes(3) };

    private static SiloOptions ZooKeeper =>
        RandomHistories.WithLongSessions(new() { Command = ApacheZooKeeper.Command, Arguments = ServerDump.SuperDigest });

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Only_a_session_that_has_seen_a_lost_zxid_expires(int count)
    {
        await using var ensemble = count > 1 ? new ZooKeeperEnsemble(ZooKeeper) : null;
        await using var single = count > 1 ? null : await SiloProcess.StartAsync(ZooKeeper);
        var servers = ensemble?.Servers ?? [single!];
        await Task.WhenAll(servers.Select(static server => server.WaitUntilReadyAsync()));
        var first = servers[0];
        await using var holder = await RawZooKeeperClient.ConnectAsync(first.ClientEndPoint, s_longSession);
        await using var bystander = await RawZooKeeperClient.ConnectAsync(first.ClientEndPoint, s_longSession);
        Assert.True((await holder.CreateAsync("/kept", [], CreateMode.Ephemeral)).IsOk);
        long imported = holder.LastZxidSeen;
        await Task.WhenAll(servers.Select(static server => server.KillAsync()));

        // After its restart, ZooKeeper begins another log.
        string[] files = ListFiles(servers);
        await Task.WhenAll(servers.Select(static server => server.StartAgainAsync()));
        long lost;
        await using (var returned = await AttachAsync(first, holder, imported))
            lost = (await returned.Create2Async("/lost", [], CreateMode.Ephemeral)).Value.Stat.Czxid;
        await Task.WhenAll(servers.Select(static server => server.KillAsync()));
        foreach (string log in ListFiles(servers).Except(files).Where(static file => Path.GetFileName(file).StartsWith("log.")))
            File.Delete(log);
        foreach (var server in servers)
            server.LaunchSiloInPlace();
        await first.WaitUntilReadyAsync();

        // An election alone shows clients the start of an epoch.
        await using var continued = await AttachAsync(first, bystander, seen: ((lost >> 32) + 1) << 32);
        await Assert.ThrowsAsync<SessionExpiredException>(() => RawZooKeeperClient.ConnectAsync(
            first.ClientEndPoint, s_longSession with { SessionId = holder.SessionId, LastZxidSeen = lost }));
        Assert.True((await continued.ExistsAsync("/kept")).IsOk);
        Assert.DoesNotContain(Report, first.Output);

        await Assert.ThrowsAsync<SessionExpiredException>(() => AttachAsync(first, holder, lost));

        await first.ExpectOutputAsync(Report);
        Assert.Equal(ErrorCode.NoNode, (await continued.ExistsAsync("/kept")).Error);
        // kazoo keeps the lost zxid in its next session.
        await using var next = await RawZooKeeperClient.ConnectAsync(first.ClientEndPoint, new() { LastZxidSeen = lost });
        await using var moved = await AttachAsync(first, next, lost);
        Assert.True((await moved.CreateAsync("/new", [])).IsOk);
    }

    private static string[] ListFiles(SiloProcess[] servers) =>
        [.. servers.SelectMany(static server => Directory.GetFiles(Path.Combine(server.DataDirectory, "version-2")))];

    private static Task<RawZooKeeperClient> AttachAsync(SiloProcess server, RawZooKeeperClient client, long seen) =>
        RawZooKeeperClient.ConnectAsync(
            server.ClientEndPoint,
            s_longSession with { SessionId = client.SessionId, Password = client.Password, LastZxidSeen = seen });
}
