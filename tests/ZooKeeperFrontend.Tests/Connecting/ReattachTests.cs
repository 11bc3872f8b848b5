using System.Buffers.Binary;
using System.Globalization;
using Coordination.ZooKeeperFrontend.Tests.Wire;

namespace Coordination.ZooKeeperFrontend.Tests.Connecting;

/// <summary>Sessions that are attached to another connection.</summary>
[Collection(SessionSiloCollection.Name)]
public sealed class ReattachTests(SessionSilo silo)
{
    [Fact(Timeout = 120_000)]
    public async Task Session_and_ephemerals_survive_connection_loss()
    {
        await using var first = await silo.ConnectAsync();
        await first.CreateAsync("/lost", null);
        var created = await first.Create2Async("/lost/ephemeral", [1], CreateMode.Ephemeral);
        Assert.Equal(first.SessionId, created.Value.Stat.EphemeralOwner);
        first.Disconnect();

        await using var second = await silo.ReattachAsync(first);
        Assert.Equal(first.SessionId, second.SessionId);
        Assert.Equal(first.Password, second.Password);
        Assert.Equal(created.Value.Stat, (await second.GetDataAsync("/lost/ephemeral")).Value.Stat);
        await second.CloseSessionAsync();
    }

    [Fact(Timeout = 120_000)]
    public async Task Reattachment_negotiates_the_timeout_again()
    {
        await using var first = await silo.ConnectAsync(
            new ConnectParameters { SessionTimeout = TimeSpan.FromSeconds(2) });
        await using var second = await silo.ReattachAsync(first, TimeSpan.FromSeconds(7));
        Assert.Equal(TimeSpan.FromSeconds(7), second.SessionTimeout);
        await using var third = await silo.ReattachAsync(second, TimeSpan.FromDays(1));
        Assert.Equal(SessionSilo.MaxTimeout, third.SessionTimeout);
        await third.CloseSessionAsync();
    }

    [Fact(Timeout = 120_000)]
    public async Task Watches_end_with_their_connection()
    {
        await using var first = await silo.ConnectAsync();
        await first.CreateAsync("/watched", null);
        await first.GetDataAsync("/watched", watch: true);
        await using var second = await silo.ReattachAsync(first);
        await second.SetDataAsync("/watched", [1]);
        await second.SyncAsync("/");
        Assert.False(second.Notifications.TryRead(out _));
        await second.CloseSessionAsync();
    }

    [Theory(Timeout = 120_000)]
    [InlineData(null, 36)]
    [InlineData(false, 37)]
    public async Task Unknown_session_is_reported_as_expired(bool? readOnly, int expectedLength)
    {
        using var wire = await silo.OpenWireAsync();
        await wire.SendAsync(Frames.Connect(sessionId: 0x1234_5678_9abc_def0, readOnly: readOnly));
        await ExpectExpiredAsync(wire, expectedLength);
    }

    [Fact(Timeout = 120_000)]
    public async Task Closed_session_is_reported_as_expired()
    {
        await using var client = await silo.ConnectAsync();
        await client.CloseSessionAsync();
        using var wire = await silo.OpenWireAsync();
        await wire.SendAsync(Frames.Connect(client.SessionId, client.Password));
        await ExpectExpiredAsync(wire, 37);
    }

    [SiloFact(Timeout = 120_000)]
    public async Task Wrong_password_is_reported_as_expired_session()
    {
        await using var client = await silo.ConnectAsync();
        await using var other = await silo.ConnectAsync();
        byte[] almost = [.. client.Password];
        almost[^1] ^= 1;
        byte[][] wrong = [almost, new byte[16], [], [.. client.Password, 0], client.Password[..15], other.Password];
        foreach (byte[] password in wrong)
        {
            using var wire = await silo.OpenWireAsync();
            await wire.SendAsync(Frames.Connect(client.SessionId, password));
            await ExpectExpiredAsync(wire, 37);
        }

        // ZooKeeper would close the session's connection.
        Assert.True((await client.ExistsAsync("/")).IsOk);
        await client.CloseSessionAsync();
        await other.CloseSessionAsync();
    }

    [Fact(Timeout = 120_000)]
    public async Task Reattachment_closes_the_old_connection()
    {
        await using var first = await silo.ConnectAsync();
        await first.ExistsAsync("/", watch: true);
        Assert.True(await HasWatchesAsync());
        await using var second = await silo.ReattachAsync(first);
        await first.Ended.WaitAsync(RunningSilo.Soon);
        Assert.True((await second.ExistsAsync("/")).IsOk);
        // The end of the old connection does not affect the new one. Its last step removes the watches.
        await Wait.UntilAsync(async () => !await HasWatchesAsync());
        Assert.True((await second.ExistsAsync("/")).IsOk);
        await second.CloseSessionAsync();

        async Task<bool> HasWatchesAsync() =>
            !(await FourLetterWord.AskAsync(silo.EndPoint, "mntr", RunningSilo.Soon)).Contains("zk_watch_count\t0\n");
    }

    [Trait("Length", "long")]
    [Fact(Timeout = 180_000)]
    public async Task Writes_of_old_connection_fail_after_reattachment()
    {
        for (int round = 0; round < 10; round++)
        {
            string parent = $"/moved-{round}";
            await using var first = await silo.ConnectAsync();
            await first.CreateAsync(parent, null);
            var writing = WriteUntilTheEndAsync(first, parent);
            await using var second = await silo.ReattachAsync(first);
            var mark = await second.Create2Async($"{parent}/mark", null);
            var acknowledged = await writing.WaitAsync(RunningSilo.Soon);

            var children = (await second.GetChildrenAsync(parent)).Value;
            foreach (string child in children.Where(static child => child != "mark"))
            {
                var stat = (await second.ExistsAsync($"{parent}/{child}")).Value;
                Assert.True(stat.Czxid < mark.Value.Stat.Czxid, $"{child} was created after the session had moved");
            }

            Assert.All(acknowledged, child => Assert.Contains(child, children));
            Assert.Equal(children.Count, (await second.GetChildrenAsync(parent)).Value.Count);
            await second.CloseSessionAsync();
        }
    }

    // In ZooKeeper, the last connection may be closed too.
    [SiloFact(Timeout = 120_000)]
    public async Task One_of_many_concurrent_reattachments_succeeds()
    {
        await using var first = await silo.ConnectAsync();
        await first.CreateAsync("/fought-over", null, CreateMode.Ephemeral);
        var attempts = await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => TryReattachAsync(first)));
        var clients = attempts.OfType<RawZooKeeperClient>().ToList();
        Assert.NotEmpty(clients);
        await Wait.UntilAsync(() => clients.Count(static client => client.EndReason is null) == 1);
        var last = clients.Single(static client => client.EndReason is null);
        Assert.Equal(first.SessionId, (await last.ExistsAsync("/fought-over")).Value.EphemeralOwner);
        await last.CloseSessionAsync();
        foreach (var client in clients)
            await client.DisposeAsync();
    }

    // Returns the names of the children whose creation succeeded.
    private static async Task<List<string>> WriteUntilTheEndAsync(RawZooKeeperClient client, string parent)
    {
        var acknowledged = new List<string>();
        var inFlight = new Queue<(string Name, Task<Reply<string>> Reply)>();
        for (int number = 0; ; number++)
        {
            string name = number.ToString(CultureInfo.InvariantCulture);
            inFlight.Enqueue((name, client.CreateAsync($"{parent}/{name}", null)));
            if (inFlight.Count < 50 && client.EndReason is null)
                continue;
            while (inFlight.TryDequeue(out var oldest))
            {
                try
                {
                    var reply = await oldest.Reply;
                    if (reply.IsOk)
                        acknowledged.Add(oldest.Name);
                    else
                        Assert.Equal(ErrorCode.SessionMoved, reply.Error);
                }
                catch (ConnectionLostException)
                {
                    return acknowledged;
                }
            }
        }
    }

    // Returns null if another connection attached the session first.
    private async Task<RawZooKeeperClient?> TryReattachAsync(RawZooKeeperClient client)
    {
        try
        {
            return await silo.ReattachAsync(client);
        }
        catch (Exception exception) when (exception is ConnectionLostException or SessionExpiredException)
        {
            return null;
        }
    }

    private static async Task ExpectExpiredAsync(WireConnection wire, int expectedLength)
    {
        byte[] response = await wire.ReadFrameAsync();
        byte[] expected = new byte[expectedLength];
        BinaryPrimitives.WriteInt32BigEndian(expected.AsSpan(16), 16);
        Assert.Equal(expected, response);
        await wire.ExpectCloseAsync();
    }
}
