using System.Diagnostics;

namespace Coordination.ZooKeeperFrontend.Tests.Connecting;

/// <summary>The expiry of sessions whose clients are silent.</summary>
public sealed class ExpiryTests(ExpiringSilo silo) : IClassFixture<ExpiringSilo>
{
    // Tolerance for a busy machine.
    private static readonly TimeSpan s_slack = TimeSpan.FromSeconds(1);

    [Trait("Length", "long")]
    [Theory(Timeout = 180_000)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Session_expires_within_one_tick_after_its_timeout(bool isDisconnected)
    {
        string parent = isDisconnected ? "/expiring-disconnected" : "/expiring-silent";
        await using var watcher = await silo.ConnectAsync();
        watcher.KeepAlive(ExpiringSilo.TickTime);
        await watcher.CreateAsync(parent, null);
        int[] timeouts = [800, 801, 999, 1100, 1200, 1399, 1600];
        await ShortSessions.RunAsync(TimeSpan.FromMilliseconds(timeouts.Min()), async () =>
        {
            var sessions = await Task.WhenAll(timeouts.Select(BeginSilenceAsync));
            var delays = await Task.WhenAll(sessions.Select(ExpireAsync));
            Timing.ExpectAtMost(delays.Max(), ExpiringSilo.TickTime + s_slack);
        });
        await watcher.CloseSessionAsync();

        async Task<SilentSession> BeginSilenceAsync(int timeout)
        {
            var client = await ConnectAsync(timeout);
            Assert.Equal(timeout, client.SessionTimeout.TotalMilliseconds);
            string path = (await client.CreateAsync($"{parent}/n-", null, CreateMode.EphemeralSequential)).Value;
            // A random offset within the tick.
            await Task.Delay(Random.Shared.Next(400));
            long sent = Stopwatch.GetTimestamp();
            await client.PingAsync();
            long answered = Stopwatch.GetTimestamp();
            if (isDisconnected)
                client.Disconnect();
            return new SilentSession(client, path, sent, answered);
        }

        // Returns the time from the end of the timeout to the expiry.
        async Task<TimeSpan> ExpireAsync(SilentSession session)
        {
            await using var client = session.Client;
            await using var observer = await silo.ConnectAsync();
            observer.KeepAlive(ExpiringSilo.TickTime);
            await WaitUntilGoneAsync(observer, session.Path);
            var sinceSent = Stopwatch.GetElapsedTime(session.PingSent);
            var sinceAnswered = Stopwatch.GetElapsedTime(session.PingAnswered);
            Assert.True(sinceSent >= client.SessionTimeout, $"a timeout of {client.SessionTimeout} ended after {sinceSent}");
            if (!isDisconnected)
                await client.Ended.WaitAsync(RunningSilo.Soon);
            await Assert.ThrowsAsync<SessionExpiredException>(() => silo.ReattachAsync(client));
            await observer.CloseSessionAsync();
            return sinceAnswered - client.SessionTimeout;
        }
    }

    [Trait("Length", "long")]
    [Fact(Timeout = 180_000)]
    public async Task Reattached_session_has_its_full_new_timeout()
    {
        await using var watcher = await silo.ConnectAsync();
        watcher.KeepAlive(ExpiringSilo.TickTime);
        await ShortSessions.RunAsync(TimeSpan.FromMilliseconds(800), RenewAsync);
        await watcher.CloseSessionAsync();

        async Task RenewAsync()
        {
            await using var first = await ConnectAsync(2000);
            string path = (await first.CreateAsync("/renewed-", null, CreateMode.EphemeralSequential)).Value;
            first.Disconnect();
            await Task.Delay(500);
            await using var second = await silo.ReattachAsync(first, TimeSpan.FromMilliseconds(7000));
            second.Disconnect();
            await Task.Delay(2500);
            await using var third = await silo.ReattachAsync(second, TimeSpan.FromMilliseconds(800));
            Assert.Equal(third.SessionId, (await third.ExistsAsync(path)).Value.EphemeralOwner);
            var attached = Stopwatch.StartNew();
            third.Disconnect();

            // The new, shorter timeout applies.
            await WaitUntilGoneAsync(watcher, path);
            Timing.ExpectAtMost(attached.Elapsed, TimeSpan.FromSeconds(5));
        }
    }

    [Trait("Length", "long")]
    [Fact(Timeout = 180_000)]
    public async Task Events_do_not_keep_a_session_alive()
    {
        const int Nodes = 300;
        await using var writer = await silo.ConnectAsync();
        await writer.CreateAsync("/events", null);
        var creates = Enumerable.Range(0, Nodes).Select(i => writer.CreateAsync($"/events/{i}", null));
        Assert.All(await Task.WhenAll(creates), static reply => Assert.True(reply.IsOk));
        await using var silent = await ConnectAsync(3200);
        await silent.CreateAsync("/events/ephemeral", null, CreateMode.Ephemeral);
        for (int i = 0; i < Nodes; i++)
            await silent.GetDataAsync($"/events/{i}", watch: true);
        var silence = Stopwatch.StartNew();

        bool isGone = false;
        for (int i = 0; i < Nodes && !isGone; i++)
        {
            await writer.SetDataAsync($"/events/{i}", [1]);
            await Task.Delay(100);
            isGone = !(await writer.ExistsAsync("/events/ephemeral")).IsOk;
        }

        Assert.True(isGone, $"the session lives {silence.Elapsed.TotalSeconds:0.0} s after its client fell silent");
        await writer.CloseSessionAsync();
    }

    [Trait("Length", "long")]
    [Fact(Timeout = 180_000)]
    public async Task Expiry_deletes_all_ephemerals_in_one_zxid()
    {
        await using var watcher = await silo.ConnectAsync();
        watcher.KeepAlive(ExpiringSilo.TickTime);
        await watcher.CreateAsync("/many", null);
        await using var client = await ConnectAsync(6000);
        await Task.WhenAll(
            Enumerable.Range(0, 100).Select(i => client.CreateAsync($"/many/{i}", null, CreateMode.Ephemeral)));
        var watches = await Task.WhenAll(
            Enumerable.Range(0, 100).Select(i => watcher.GetDataAsync($"/many/{i}", watch: true)));
        Assert.All(watches, static watch => Assert.True(watch.IsOk));
        client.Disconnect();
        var zxids = new HashSet<long>();
        for (int i = 0; i < 100; i++)
        {
            var deletion = await watcher.NextNotificationAsync(RunningSilo.Soon);
            Assert.Equal(WatchEventType.NodeDeleted, deletion.Type);
            zxids.Add(deletion.Zxid);
        }

        Assert.Single(zxids);
        Assert.Equal(0, (await watcher.ExistsAsync("/many")).Value.NumChildren);
        await watcher.CloseSessionAsync();
    }

    // A watch, since the interval of polls would hide an early expiry.
    private static async Task WaitUntilGoneAsync(RawZooKeeperClient watcher, string path)
    {
        if ((await watcher.ExistsAsync(path, watch: true)).IsOk)
            Assert.Equal(WatchEventType.NodeDeleted, (await watcher.NextNotificationAsync(RunningSilo.Soon)).Type);
    }

    private Task<RawZooKeeperClient> ConnectAsync(int timeoutMilliseconds) => silo.ConnectAsync(
        new ConnectParameters { SessionTimeout = TimeSpan.FromMilliseconds(timeoutMilliseconds) });

    private sealed record SilentSession(RawZooKeeperClient Client, string Path, long PingSent, long PingAnswered);
}
