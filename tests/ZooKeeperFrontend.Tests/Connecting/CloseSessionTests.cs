using Coordination.ZooKeeperFrontend.Tests.Wire;

namespace Coordination.ZooKeeperFrontend.Tests.Connecting;

/// <summary>The operation closeSession.</summary>
[Collection(SessionSiloCollection.Name)]
public sealed class CloseSessionTests(SessionSilo silo)
{
    [Fact(Timeout = 120_000)]
    public async Task CloseSession_is_answered_before_the_connection_closes()
    {
        using var wire = await silo.ConnectWireAsync();
        await wire.SendAsync(Frames.CloseSession(7));
        var reply = await wire.ReadReplyAsync();
        Assert.Equal((7, ErrorCode.Ok), (reply.Xid, reply.Error));
        Assert.True(reply.Zxid > 0);
        Assert.Empty(reply.Body);
        await wire.ExpectCloseAsync();
    }

    [Fact(Timeout = 120_000)]
    public async Task CloseSession_follows_earlier_writes()
    {
        using var wire = await silo.ConnectWireAsync();
        await wire.SendAsync(
            Frames.Create(1, "/before-close"),
            Frames.Create(2, "/before-close/ephemeral", null, CreateMode.Ephemeral),
            Frames.Create(3, "/before-close/kept"),
            Frames.CloseSession(4));
        for (int xid = 1; xid <= 4; xid++)
        {
            var reply = await wire.ReadReplyAsync();
            Assert.Equal((xid, ErrorCode.Ok), (reply.Xid, reply.Error));
        }

        await wire.ExpectCloseAsync();
        await using var other = await silo.ConnectAsync();
        Assert.Equal(["kept"], (await other.GetChildrenAsync("/before-close")).Value);
        await other.CloseSessionAsync();
    }

    // ZooKeeper may answer some of them.
    [SiloFact(Timeout = 120_000)]
    public async Task Requests_after_closeSession_are_ignored()
    {
        using var wire = await silo.ConnectWireAsync();
        await wire.SendAsync(Frames.CloseSession(1), Frames.Create(2, "/after-close"), Frames.Exists(3, "/"));
        Assert.Equal(1, (await wire.ReadReplyAsync()).Xid);
        await wire.ExpectCloseAsync();
        await using var other = await silo.ConnectAsync();
        Assert.Equal(ErrorCode.NoNode, (await other.ExistsAsync("/after-close")).Error);
        await other.CloseSessionAsync();
    }

    [Trait("Length", "long")]
    [Fact(Timeout = 120_000)]
    public async Task CloseSession_works_when_the_client_disconnects_at_once()
    {
        // The sessions do not expire during the test.
        const int SessionTimeout = 600_000;
        await using var own = await SiloProcess.StartAsync(
            new SiloOptions { Arguments = ["--max-session-timeout", $"{SessionTimeout}"] });
        await using var other = await RawZooKeeperClient.ConnectAsync(own.ClientEndPoint);
        await other.CreateAsync("/hasty", null);
        for (int round = 0; round < 50; round++)
        {
            string path = $"/hasty/{round}";
            using (var wire = await WireConnection.OpenAsync(own.ClientEndPoint))
            {
                await wire.SendAsync(Frames.Connect(timeout: SessionTimeout));
                await wire.ReadFrameAsync();
                // Like ZooKeeper's C client, but with writes in flight.
                await wire.SendAsync(
                    Frames.Create(1, path, null, CreateMode.Ephemeral),
                    Frames.Create(2, $"{path}-kept"),
                    Frames.Sync(3, path),
                    Frames.CloseSession(4));
                wire.EndSending();
            }

            await Wait.UntilAsync(
                async () => (await other.ExistsAsync($"{path}-kept")).IsOk && !(await other.ExistsAsync(path)).IsOk,
                $"the session of round {round} is closed");
        }

        await other.CloseSessionAsync();
    }

    [Fact(Timeout = 120_000)]
    public async Task CloseSession_deletes_ephemerals_in_one_zxid_and_fires_watches()
    {
        await using var owner = await silo.ConnectAsync();
        await using var watcher = await silo.ConnectAsync();
        string[] parents = ["/closing-a", "/closing-b"];
        foreach (string parent in parents)
        {
            await owner.CreateAsync(parent, null);
            await owner.CreateAsync($"{parent}/ephemeral", null, CreateMode.Ephemeral);
            Assert.True((await watcher.ExistsAsync($"{parent}/ephemeral", watch: true)).IsOk);
            Assert.Single((await watcher.GetChildrenAsync(parent, watch: true)).Value);
        }

        await owner.CloseSessionAsync();

        var events = new List<Notification>();
        for (int i = 0; i < 4; i++)
            events.Add(await watcher.NextNotificationAsync(RunningSilo.Soon));
        Assert.Equal(
            parents.Select(static parent => (WatchEventType.NodeChildrenChanged, parent))
                .Concat(parents.Select(static parent => (WatchEventType.NodeDeleted, $"{parent}/ephemeral")))
                .OrderBy(static item => item.Item2, StringComparer.Ordinal),
            events.Select(static item => (item.Type, item.Path)).OrderBy(static item => item.Path, StringComparer.Ordinal));
        Assert.Single(events.Select(static item => item.Zxid).Distinct());
        long[] pzxids =
        [
            .. await Task.WhenAll(parents.Select(async parent => (await watcher.ExistsAsync(parent)).Value.Pzxid)),
        ];
        Assert.Equal(pzxids[0], pzxids[1]);
        await watcher.CloseSessionAsync();
    }

    // The test client fails if a frame follows the response.
    [Trait("Length", "long")]
    [Fact(Timeout = 180_000)]
    public async Task No_event_follows_the_response_to_closeSession()
    {
        await using var writer = await silo.ConnectAsync();
        await writer.CreateAsync("/watched-busy", null);
        using var stopping = new CancellationTokenSource();
        var writing = Task.Run(async () =>
        {
            while (!stopping.IsCancellationRequested)
                await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => writer.SetDataAsync("/watched-busy", null)));
        });
        for (int round = 0; round < 100; round++)
        {
            await using var watcher = await silo.ConnectAsync();
            await watcher.AddWatchAsync("/watched-busy", AddWatchMode.Persistent);
            await watcher.CloseSessionAsync();
        }

        await stopping.CancelAsync();
        await writing;
        await writer.CloseSessionAsync();
    }

    [Fact(Timeout = 120_000)]
    public async Task CloseSession_deletes_ephemerals_of_creates_in_flight()
    {
        await using var other = await silo.ConnectAsync();
        await other.CreateAsync("/in-flight", null);
        await using var owner = await silo.ConnectAsync();
        var creates = Enumerable.Range(0, 500)
            .Select(_ => owner.CreateAsync("/in-flight/e-", null, CreateMode.EphemeralSequential)).ToList();
        await owner.CloseSessionAsync();
        Assert.All(await Task.WhenAll(creates), static reply => Assert.True(reply.IsOk));
        Assert.Empty((await other.GetChildrenAsync("/in-flight")).Value);
        // The suffixes of deleted znodes are not reused.
        Assert.Equal(
            "/in-flight/p-0000000500",
            (await other.CreateAsync("/in-flight/p-", null, CreateMode.PersistentSequential)).Value);
        await other.CloseSessionAsync();
    }
}
