using System.Text;
using Coordination.Compatibility.Tests.Moving.Clients;
using Coordination.Compatibility.Tests.Moving.Servers;

namespace Coordination.Compatibility.Tests.Moving;

/// <summary>An ensemble is killed under load, and a silo takes over its addresses.</summary>
[Trait("Length", "long")]
public sealed class TakeoverTests : IAsyncLifetime
{
    private readonly ZooKeeperEnsemble _ensemble = new(ZooKeeperEnsemble.Options);
    private readonly Holders _holders = new();
    private TcpProxy[] _addresses = [];

    public ValueTask InitializeAsync()
    {
        _addresses = [.. _ensemble.Servers.Select(static server => new TcpProxy(server.ClientEndPoint))];
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        await _holders.DisposeAsync();
        foreach (var address in _addresses)
            await address.DisposeAsync();
        await _ensemble.DisposeAsync();
    }

    [Fact]
    public async Task Clients_keep_sessions_locks_and_watches()
    {
        var leader = await _ensemble.FindLeaderAsync();
        await using var writer = await Migrate.HoldAsync(leader, "/counter");
        string servers = string.Join(',', _addresses.Select(static address => address.EndPoint));
        await _holders.StartAsync(writer, servers, AclEntry.OpenUnsafe);
        var held = await Holders.ReadHeldAsync(leader);
        var counting = CountAsync(writer);
        await using var silo = Migrate.Follow(_ensemble);
        await Migrate.CatchUpAsync(silo, leader);
        Assert.StartsWith(
            "the digests are equal at zxid", (await Migrate.ExpectAsync(0, silo, "verify", _ensemble.ConnectionString)).Text);

        await _ensemble.KillAsync();
        foreach (var address in _addresses)
            address.Redirect(silo.ClientEndPoint);
        // The silo has a configured superuser too. With a login of its own, the tool does not use the file.
        await Migrate.ExpectAsync(5, silo, "takeover", "--digest", "application:secret");
        Assert.Contains("--accept-loss", (await Migrate.ExpectAsync(1, silo, "takeover")).Error);
        await Migrate.ExpectAsync(0, silo, ["takeover", .. _ensemble.Folders]);

        await using var moved = await Migrate.MoveAsync(writer, silo);
        int acknowledged = await counting;
        Assert.InRange((await moved.ExistsAsync("/counter")).Value.Version, acknowledged, acknowledged + 1);
        // Clients in Node and PHP read zxids as doubles.
        Assert.InRange(moved.LastZxidSeen, writer.LastZxidSeen + (1L << 32), (1L << 53) - 1);
        await _holders.ExpectWorkAsync(moved);
        Assert.Equal(held, await Holders.ReadHeldAsync(silo));
        await _holders.EndAsync(moved);
    }

    // Returns the last version that was acknowledged before the connection was lost.
    private static async Task<int> CountAsync(RawZooKeeperClient writer)
    {
        int version = 0;
        try
        {
            for (; ; await Task.Delay(10))
                version = (await writer.SetDataAsync("/counter", Encoding.UTF8.GetBytes($"{version}"))).Value.Version;
        }
        catch (ConnectionLostException)
        {
            return version;
        }
    }
}
