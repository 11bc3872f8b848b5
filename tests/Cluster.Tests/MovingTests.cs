namespace Coordination.Cluster.Tests;

/// <summary>Sessions that a client moves to another silo.</summary>
[Trait("Length", "long")]
public sealed class MovingTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private static readonly TimeSpan s_maxWait = TimeSpan.FromSeconds(60);

    [Theory]
    [AllModes]
    public async Task Write_over_the_old_connection_fails_after_a_move(ClusterMode mode)
    {
        var cluster = await shared.OfAsync(mode);
        await using var old = await cluster.ConnectAsync(0);
        await old.CreateAsync("/mine", null, CreateMode.Ephemeral);
        await using var moved = await cluster.MoveAsync(old, cluster.Silos.Count - 1);
        // The old silo may not know of the move yet.
        var late = await Assert.ThrowsAnyAsync<Exception>(async () => (await old.CreateAsync("/late", null)).Value.ToString());
        Assert.True(
            late is ConnectionLostException or ZooKeeperErrorException { Error: ErrorCode.SessionMoved }, late.ToString());
        await old.Ended.WaitAsync(s_maxWait);
        Assert.Equal(ErrorCode.NoNode, (await moved.ExistsAsync("/late")).Error);
        Assert.Equal(moved.SessionId, (await moved.ExistsAsync("/mine")).Value.EphemeralOwner);
        await moved.SyncAsync("/");
        Assert.Equal(ErrorCode.NoNode, (await moved.ExistsAsync("/late")).Error);
        Assert.True((await moved.SetDataAsync("/mine", [1])).IsOk);
    }

    [Theory]
    [ClusteredModes]
    public async Task Old_connection_receives_no_events_after_a_move(ClusterMode mode)
    {
        var cluster = await shared.OfAsync(mode);
        await using var old = await cluster.ConnectAsync(0);
        await old.CreateAsync("/told", null);
        await old.GetDataAsync("/told", watch: true);
        await using var writer = await cluster.ConnectAsync(1);
        // The paused silo later reads the move and the change together.
        cluster.Silos[0].Pause();
        await using var moved = await cluster.MoveAsync(old, 1);
        await writer.SetDataAsync("/told", [1]);
        cluster.Silos[0].Continue();
        await old.Ended.WaitAsync(s_maxWait);
        Assert.False(old.Notifications.TryRead(out _));
    }

    [Theory]
    [AllModes]
    public async Task Writes_in_flight_are_committed_at_most_once_during_moves(ClusterMode mode)
    {
        var cluster = await shared.OfAsync(mode);
        var client = await cluster.ConnectAsync(0);
        await client.CreateAsync("/round", null);
        var acknowledged = new List<string>();
        for (int move = 1; move <= 9; move++)
        {
            var sent = Enumerable.Range(0, 20)
                .Select(i => client.CreateAsync($"/round/{move}-{i}", null)).ToList();
            var next = await cluster.MoveAsync(client, move % cluster.Silos.Count);
            foreach (var write in sent)
            {
                if (await ReplyOrNullAsync(write) is { IsOk: true } reply)
                    acknowledged.Add(reply.Value);
            }
            await client.DisposeAsync();
            client = next;
            var there = (await client.GetChildrenAsync("/round")).Value.Select(name => $"/round/{name}").ToHashSet();
            Assert.Subset(there, acknowledged.ToHashSet());
            await Task.WhenAll(cluster.EndPoints.Select(async endPoint =>
            {
                await using var other = await RawZooKeeperClient.ConnectAsync(endPoint);
                await other.SyncAsync("/");
                Assert.Equal(there, (await other.GetChildrenAsync("/round")).Value.Select(name => $"/round/{name}").ToHashSet());
            }));
        }
        await client.DisposeAsync();
    }

    [Theory]
    [AllModes]
    public async Task Numbered_write_is_committed_once_despite_moves_and_kills(ClusterMode mode)
    {
        const int Writes = 20;
        var cluster = await shared.OfAsync(mode);
        var client = await cluster.ConnectAsync(0);
        await client.CreateAsync("/numbered", null);
        var names = new List<string>();
        for (int move = 1; move <= 9; move++)
        {
            int last = move * Writes, firstOpen = last - Writes + 1;
            var sent = Enumerable.Range(firstOpen, Writes).Select(i => CreateAsync(client, i, firstOpen)).ToList();
            var left = cluster.Silos[(move - 1) % cluster.Silos.Count];
            if (move % 3 == 0)
                await left.KillAsync();
            if (move % 3 == 0 && mode == ClusterMode.Standalone)
                await left.StartAgainAsync();
            var next = await cluster.MoveAsync(client, move % cluster.Silos.Count);
            // Twice, since further repeats must return the same response.
            foreach (int number in Enumerable.Range(firstOpen, Writes).Concat(Enumerable.Range(firstOpen, Writes)))
            {
                var again = await CreateAsync(next, number, firstOpen);
                if (await ReplyOrNullAsync(sent[number - firstOpen]) is { IsOk: true } first)
                    Assert.Equal(first.Value, again.Value);
                if (names.Count < number)
                    names.Add(again.Value.Path);
                Assert.Equal(names[number - 1], again.Value.Path);
            }
            await client.DisposeAsync();
            client = next;
            if (left.HasExited)
                await left.StartAgainAsync();
        }
        await client.SyncAsync("/");
        Assert.Equal(
            names.Order(StringComparer.Ordinal),
            (await client.GetChildrenAsync("/numbered")).Value.Select(name => $"/numbered/{name}").Order(StringComparer.Ordinal));
        Assert.Equal(9 * Writes, names.Distinct().Count());
        await client.DisposeAsync();

        static Task<Reply<CreatedZnode>> CreateAsync(RawZooKeeperClient client, int number, int firstOpen) =>
            client.CreateOnceAsync(number, firstOpen, "/numbered/s-", null, CreateMode.PersistentSequential);
    }

    [Theory]
    [AllModes]
    public async Task Moved_watches_report_missed_and_later_changes(ClusterMode mode)
    {
        var cluster = await shared.OfAsync(mode);
        await using var writer = await cluster.ConnectAsync(cluster.Silos.Count / 2);
        foreach (string path in (string[])["/kept", "/set", "/deleted", "/parent"])
            await writer.CreateAsync(path, null);
        var watching = await cluster.ConnectAsync(0);
        await watching.SyncAsync("/");
        await watching.GetDataAsync("/kept", watch: true);
        await watching.GetDataAsync("/set", watch: true);
        await watching.GetDataAsync("/deleted", watch: true);
        await watching.ExistsAsync("/created", watch: true);
        await watching.GetChildrenAsync("/parent", watch: true);
        long seen = watching.LastZxidSeen;
        await watching.DisposeAsync();

        await writer.SetDataAsync("/set", [1]);
        await writer.DeleteAsync("/deleted");
        await writer.CreateAsync("/created", null);
        var last = await writer.Create2Async("/parent/child", null);
        // The client has seen this zxid, so the silo must not respond before it has applied it.
        await using var moved = await RawZooKeeperClient.ConnectAsync(cluster.EndPoints[^1], new ConnectParameters
        {
            SessionId = watching.SessionId,
            Password = watching.Password,
            LastZxidSeen = last.Value.Stat.Czxid,
        });
        moved.KeepAlive(TimeSpan.FromSeconds(1));
        Assert.True((await moved.SetWatchesAsync(seen, ["/kept", "/set", "/deleted"], ["/created"], ["/parent"])).IsOk);
        var missed = new List<string>();
        for (int i = 0; i < 4; i++)
            missed.Add(Text(await moved.NextNotificationAsync(s_maxWait)));
        Assert.Equal(
            ["NodeChildrenChanged /parent", "NodeCreated /created", "NodeDataChanged /set", "NodeDeleted /deleted"],
            missed.Order(StringComparer.Ordinal));

        await writer.SetDataAsync("/set", [2]);
        await writer.SetDataAsync("/kept", [2]);
        Assert.Equal("NodeDataChanged /kept", Text(await moved.NextNotificationAsync(s_maxWait)));
        Assert.True((await moved.SyncAsync("/")).IsOk);
        Assert.False(moved.Notifications.TryRead(out _));
    }

    [Theory]
    [AllModes]
    public async Task Moved_session_never_reads_older_state(ClusterMode mode)
    {
        var cluster = await shared.OfAsync(mode);
        await using var client = await cluster.ConnectAsync(0);
        await client.CreateAsync("/seen", [0]);
        var current = client;
        for (int move = 1; move <= 30; move++)
        {
            Assert.True((await current.SetDataAsync("/seen", [(byte)move])).IsOk);
            var next = await cluster.MoveAsync(current, move % cluster.Silos.Count);
            var (data, stat) = (await next.GetDataAsync("/seen")).Value;
            Assert.Equal(((byte)move, move), (data![0], stat.Version));
            await current.DisposeAsync();
            current = next;
        }
        await current.DisposeAsync();
    }

    [Theory]
    [ClusteredModes]
    public async Task Close_over_the_old_connection_does_not_close_a_moved_session(ClusterMode mode)
    {
        var cluster = await shared.OfAsync(mode);
        int earlierOutput = cluster.Silos[0].Output.Length;
        for (int round = 0; round < 3; round++)
        {
            await using var old = await cluster.ConnectAsync(0);
            string path = (await old.CreateAsync("/mine", null, CreateMode.EphemeralSequential)).Value;
            // The paused silo does not know of the move when the request arrives.
            cluster.Silos[0].Pause();
            await using var moved = await cluster.MoveAsync(old, 1);
            var closing = old.CloseSessionAsync();
            cluster.Silos[0].Continue();
            await ReplyOrNullAsync(closing);
            await old.Ended.WaitAsync(s_maxWait);
            await moved.SyncAsync("/");
            Assert.Equal(moved.SessionId, (await moved.ExistsAsync(path)).Value.EphemeralOwner);
        }
        await cluster.Silos[0].TerminateAsync(s_maxWait);
        // Orleans logs the probes that failed during the pause.
        Assert.DoesNotContain(
            cluster.Silos[0].Output[earlierOutput..].Split('\n'),
            static line => line.Contains("failed", StringComparison.Ordinal) && !line.Contains(": Orleans.", StringComparison.Ordinal));
        await cluster.Silos[0].StartAgainAsync();
    }

    [Theory]
    [AllModes]
    public async Task Wrong_password_does_not_move_the_session(ClusterMode mode)
    {
        var cluster = await shared.OfAsync(mode);
        await using var client = await cluster.ConnectAsync(0);
        await client.CreateAsync("/own", null, CreateMode.Ephemeral);
        await Assert.ThrowsAsync<SessionExpiredException>(() => RawZooKeeperClient.ConnectAsync(
            cluster.EndPoints[^1], new ConnectParameters { SessionId = client.SessionId, Password = new byte[16] }));
        Assert.True((await client.SetDataAsync("/own", [1])).IsOk);
    }

    private static string Text(Notification notification) => $"{notification.Type} {notification.Path}";

    private static async Task<Reply<T>?> ReplyOrNullAsync<T>(Task<Reply<T>> asked)
    {
        try
        {
            return await asked;
        }
        catch (ConnectionLostException)
        {
            return null;
        }
    }
}
