using System.Diagnostics;

namespace Coordination.Compatibility.Tests.Released;

/// <summary>Today's silo opens what the released version wrote before it was killed.</summary>
public abstract class ReleasedDataTests : IAsyncLifetime
{
    /// <summary>How long the silo may take until it serves sessions, on a busy machine.</summary>
    protected static readonly TimeSpan MaxStart = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan s_sessionTimeout = TimeSpan.FromSeconds(40);
    // The tick, a lease in a cluster, and what a busy machine adds.
    private static readonly TimeSpan s_maxExpiryDelay = TimeSpan.FromSeconds(30);

    private protected ReleasedDataTests(string contents) => Contents = ReleasedContents.Read(contents);

    /// <summary>How a silo is started on the data.</summary>
    protected abstract SiloOptions Options { get; }

    private protected ReleasedContents Contents { get; }

    private ConnectParameters Session =>
        new() { SessionId = Contents.SessionId, Password = Contents.Password, SessionTimeout = s_sessionTimeout };

    /// <summary>Restores the data.</summary>
    public abstract ValueTask InitializeAsync();

    public abstract ValueTask DisposeAsync();

    /// <remarks>The checks share one start, which takes an ensemble far longer than they do.</remarks>
    [Fact]
    public async Task Znodes_session_and_counters_continue()
    {
        await using var silo = await StartAsync();
        await Assert.ThrowsAsync<SessionExpiredException>(
            () => RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint, Session with { Password = new byte[16] }));
        await using var session = await ReattachAsync(silo);
        await Contents.ExpectAsync(silo);

        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        await ExpectCountersToContinueAsync(client);
        await ExpectEphemeralsUntilCloseAsync(session, client);
    }

    [Fact]
    [Trait("Length", "release")]
    [Trait("Part", "upgrades")]
    public async Task Unclaimed_session_expires_after_its_full_timeout()
    {
        long started = Stopwatch.GetTimestamp();
        await using var silo = await StartAsync();
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        client.KeepAlive(TimeSpan.FromSeconds(1));
        foreach (string path in Contents.Ephemerals)
            Assert.True((await client.ExistsAsync(path, watch: true)).IsOk, $"{path} is missing");
        foreach (string _ in Contents.Ephemerals)
        {
            var deleted = await client.NextNotificationAsync(s_sessionTimeout + s_maxExpiryDelay);
            Assert.Equal(WatchEventType.NodeDeleted, deleted.Type);
            Assert.True(Stopwatch.GetElapsedTime(started) >= s_sessionTimeout, $"{deleted.Path} is deleted too early");
        }

        await Assert.ThrowsAsync<SessionExpiredException>(() => ReattachAsync(silo));
    }

    protected virtual Task<SiloProcess> StartAsync() => SiloProcess.StartAsync(Options);

    private protected async Task<RawZooKeeperClient> ReattachAsync(SiloProcess silo)
    {
        var session = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint, Session);
        session.KeepAlive(TimeSpan.FromSeconds(1));
        return session;
    }

    private async Task ExpectCountersToContinueAsync(RawZooKeeperClient client)
    {
        var created = (await client.Create2Async("/taier/queue/item-", null, CreateMode.PersistentSequential)).Value;
        // Five were created, and the last of them was deleted.
        Assert.Equal("/taier/queue/item-0000000005", created.Path);
        Assert.True(created.Stat.Czxid > Contents.Znodes.Values.Max(znode => Math.Max(znode.Stat.Mzxid, znode.Stat.Pzxid)));
    }

    private async Task ExpectEphemeralsUntilCloseAsync(RawZooKeeperClient session, RawZooKeeperClient other)
    {
        Assert.Equal(s_sessionTimeout, session.SessionTimeout);
        Assert.Equal(2, Contents.Ephemerals.Count);
        Assert.Equal(
            Contents.Ephemerals.Order(StringComparer.Ordinal),
            (await session.GetEphemeralsAsync("/")).Value.Order(StringComparer.Ordinal));
        await session.CloseSessionAsync();

        foreach (string path in Contents.Ephemerals)
            Assert.Equal(ErrorCode.NoNode, (await other.ExistsAsync(path)).Error);
    }
}
