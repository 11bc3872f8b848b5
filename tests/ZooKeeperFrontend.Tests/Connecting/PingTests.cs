using Coordination.ZooKeeperFrontend.Tests.Wire;

namespace Coordination.ZooKeeperFrontend.Tests.Connecting;

/// <summary>Pings and other requests that keep a session alive.</summary>
[Collection(SessionSiloCollection.Name)]
public sealed class PingTests(SessionSilo silo)
{
    [Fact(Timeout = 120_000)]
    public async Task Ping_response_has_the_ping_xid_and_the_last_zxid()
    {
        using var wire = await silo.ConnectWireAsync();
        await wire.SendAsync(Frames.Create(1, "/pinged"), Frames.Ping());
        var created = await wire.ReadReplyAsync();
        var pong = await wire.ReadReplyAsync();
        Assert.Equal(Frames.PingXid, pong.Xid);
        Assert.Equal(ErrorCode.Ok, pong.Error);
        Assert.True(pong.Zxid >= created.Zxid);
        Assert.Empty(pong.Body);
    }

    [Theory(Timeout = 120_000)]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(77)]
    [InlineData(-1)]
    public async Task Ping_with_any_xid_gets_the_ping_xid(int xid)
    {
        using var wire = await silo.ConnectWireAsync();
        byte[] ping = Frames.Request(xid, OperationCode.Ping);
        // Alone, and after a write in flight.
        await wire.SendAsync(ping);
        Assert.Equal(Frames.PingXid, (await wire.ReadReplyAsync()).Xid);
        await wire.SendAsync(Frames.SetData(5, "/", null), ping);
        Assert.Equal(5, (await wire.ReadReplyAsync()).Xid);
        Assert.Equal(Frames.PingXid, (await wire.ReadReplyAsync()).Xid);
    }

    [Fact(Timeout = 120_000)]
    public async Task Ping_after_writes_in_flight_is_answered()
    {
        await using var client = await silo.ConnectAsync();
        await client.CreateAsync("/busy", null);
        var writes = new List<Task<Reply<string>>>();
        var pings = new List<Task<Reply<Nothing>>>();
        for (int i = 0; i < 100; i++)
        {
            for (int j = 0; j < 20; j++)
                writes.Add(client.CreateAsync("/busy/n-", new byte[100], CreateMode.PersistentSequential));
            pings.Add(client.PingAsync());
        }

        foreach (var pong in await Task.WhenAll(pings).WaitAsync(RunningSilo.Soon))
            Assert.True(pong.IsOk);
        foreach (var reply in await Task.WhenAll(writes))
            Assert.True(reply.IsOk);
        await client.CloseSessionAsync();
    }

    [Trait("Length", "long")]
    [Fact(Timeout = 120_000)]
    public async Task Pings_keep_a_session_alive()
    {
        await ShortSessions.RunAsync(SessionSilo.MinTimeout, async () =>
        {
            await using var client = await ConnectWithMinTimeoutAsync();
            client.KeepAlive(SessionSilo.MinTimeout / 4);
            await Task.Delay(3 * SessionSilo.MinTimeout);
            Assert.True((await client.ExistsAsync("/")).IsOk);
            await client.CloseSessionAsync();
        });
    }

    [Trait("Length", "long")]
    [Theory(Timeout = 120_000)]
    [InlineData(OperationCode.Exists)]
    [InlineData(OperationCode.SetData)]
    [InlineData(OperationCode.Sync)]
    public async Task Requests_keep_a_session_alive(OperationCode operation)
    {
        await ShortSessions.RunAsync(SessionSilo.MinTimeout, async () =>
        {
            await using var client = await ConnectWithMinTimeoutAsync();
            string path = (await client.CreateAsync("/alive-", null, CreateMode.PersistentSequential)).Value;
            var end = DateTime.UtcNow + (3 * SessionSilo.MinTimeout);
            while (DateTime.UtcNow < end)
            {
                ErrorCode error = operation switch
                {
                    OperationCode.Exists => (await client.ExistsAsync(path)).Error,
                    OperationCode.SetData => (await client.SetDataAsync(path, [1])).Error,
                    _ => (await client.SyncAsync(path)).Error,
                };
                Assert.Equal(ErrorCode.Ok, error);
                await Task.Delay(SessionSilo.MinTimeout / 4);
            }

            await client.CloseSessionAsync();
        });
    }

    private Task<RawZooKeeperClient> ConnectWithMinTimeoutAsync() => silo.ConnectAsync(
        new ConnectParameters { SessionTimeout = SessionSilo.MinTimeout });
}
