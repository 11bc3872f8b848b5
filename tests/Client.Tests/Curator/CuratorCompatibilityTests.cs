using System.Text;
using Coordination.Client.Recipes;
using Coordination.Client.Tests.Sessions;

namespace Coordination.Client.Tests.Curator;

/// <summary>The recipes work together with Curator's.</summary>
[Trait("Length", "long")]
public sealed class CuratorCompatibilityTests(Servers servers) : ClientTest(servers)
{
    private static readonly TimeSpan s_while = TimeSpan.FromMilliseconds(100);

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Locks_are_compatible(ServerKind kind)
    {
        await using var curator = await CuratorProcess.StartAsync(Server(kind));
        await using var client = await ConnectAsync(kind);
        string path = NewPath();
        await MutexIsSharedAsync(curator, client, path + "/mutex");
        await ReadWriteLockIsSharedAsync(curator, client, path + "/both");
        await SemaphoreIsSharedAsync(curator, client, path + "/semaphore");
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Leader_latches_are_compatible(ServerKind kind)
    {
        await using var curator = await CuratorProcess.StartAsync(Server(kind));
        await using var client = await ConnectAsync(kind);
        string path = NewPath();
        var ours = new LeaderLatch(client, path, "ours");
        await ours.LeadAsync().WaitAsync(Soon);
        Assert.Equal("done", await curator.ExecuteAsync($"stand {path} theirs"));
        await Wait.UntilAsync(
            async () => (await LeaderLatch.GetCandidatesAsync(client, path)).SequenceEqual(["ours", "theirs"]),
            "both candidates are queued");
        Assert.Equal("ours", await curator.ExecuteAsync($"leader {path}"));
        await ours.DisposeAsync();
        Assert.Equal("true", await curator.ExecuteAsync($"lead {path}"));
        await using var again = new LeaderLatch(client, path, "again");
        var leading = again.LeadAsync();
        await Wait.UntilAsync(
            async () => (await LeaderLatch.GetCandidatesAsync(client, path)).SequenceEqual(["theirs", "again"]),
            "both candidates are queued");
        Assert.False(again.IsLeader);
        Assert.Equal("done", await curator.ExecuteAsync($"resign {path}"));
        await leading.WaitAsync(Soon);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Leader_selectors_are_compatible(ServerKind kind)
    {
        await using var curator = await CuratorProcess.StartAsync(Server(kind));
        await using var client = await ConnectAsync(kind);
        string path = NewPath();
        var ours = new LeaderSelector(client, path, "ours");
        await ours.LeadAsync(async (_, cancellationToken) =>
        {
            Assert.Equal("done", await curator.ExecuteAsync($"contend {path} theirs"));
            await Wait.UntilAsync(
                async () => (await ours.GetCandidatesAsync(cancellationToken)).SequenceEqual(["ours", "theirs"]),
                "both candidates are queued");
        });
        Assert.Equal("true", await curator.ExecuteAsync($"turn {path}"));
        await using var observer = await LeaderObserver.StartAsync(client, path);
        Assert.Equal("theirs", observer.Leader);
        var led = ours.LeadAsync(static (lead, _) => Task.FromResult(lead.FencingToken));
        await Wait.UntilAsync(
            async () => (await ours.GetCandidatesAsync()).SequenceEqual(["theirs", "ours"]), "both candidates are queued");
        Assert.False(led.IsCompleted);
        Assert.Equal("done", await curator.ExecuteAsync($"end {path}"));
        await led.WaitAsync(Soon);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Curator_ignores_lock_delay(ServerKind kind)
    {
        await using var curator = await CuratorProcess.StartAsync(Server(kind));
        await using var proxy = Network(kind);
        await using var victim = await ConnectAsync(Options(proxy));
        await using var client = await ConnectAsync(kind);
        string path = NewPath();
        var delaying = new DistributedLock(victim, path) { LockDelay = TimeSpan.FromHours(1) };
        var held = await delaying.AcquireAsync();
        Assert.Equal("false", await curator.ExecuteAsync($"lock {path} 100"));
        await held.DisposeAsync();
        Assert.Equal("true", await curator.ExecuteAsync($"lock {path} 10000"));
        Assert.Equal("done", await curator.ExecuteAsync($"unlock {path}"));
        var lost = await delaying.AcquireAsync();
        await SessionEnder.EndAsync(proxy, lost.Session);
        // Curator ignores the marker; this library does not.
        Assert.Equal("true", await curator.ExecuteAsync($"lock {path} 10000"));
        Assert.Equal("done", await curator.ExecuteAsync($"unlock {path}"));
        Assert.Null(await new DistributedLock(client, path).TryAcquireAsync(s_while));
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Barriers_are_compatible(ServerKind kind)
    {
        await using var curator = await CuratorProcess.StartAsync(Server(kind));
        await using var client = await ConnectAsync(kind);
        string path = NewPath();
        Assert.Equal("done", await curator.ExecuteAsync($"set {path}/one"));
        var barrier = new DistributedBarrier(client, path + "/one");
        var waiting = barrier.WaitAsync().AsTask();
        await client.SyncAsync();
        Assert.False(waiting.IsCompleted);
        Assert.Equal("done", await curator.ExecuteAsync($"lift {path}/one"));
        await waiting.WaitAsync(Soon);
        await barrier.SetAsync();
        var theirs = curator.ExecuteAsync($"wait {path}/one");
        await barrier.LiftAsync();
        Assert.Equal("true", await theirs);

        var both = new DoubleBarrier(client, path + "/two", 2);
        var entering = curator.ExecuteAsync($"enter {path}/two 2");
        await both.EnterAsync().WaitAsync(Soon);
        Assert.Equal("true", await entering);
        var leaving = both.LeaveAsync();
        Assert.Equal("true", await curator.ExecuteAsync($"leave {path}/two"));
        await leaving.WaitAsync(Soon);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Queues_are_compatible(ServerKind kind)
    {
        await using var curator = await CuratorProcess.StartAsync(Server(kind));
        await using var client = await ConnectAsync(kind);
        string path = NewPath();
        var queue = new DistributedQueue(client, path + "/queue", path + "/claims");
        Assert.Equal("done", await curator.ExecuteAsync($"put {path}/queue {path}/claims theirs"));
        Assert.Equal("theirs", await TakeAsync(queue));
        Assert.Equal("done", await curator.ExecuteAsync($"prefer {path}/queue 5 last"));
        Assert.Equal("done", await curator.ExecuteAsync($"prefer {path}/queue -5 first"));
        await queue.PutWithPriorityAsync("middle"u8.ToArray(), 0);
        Assert.Equal(["first", "middle", "last"], [await TakeAsync(queue), await TakeAsync(queue), await TakeAsync(queue)]);

        Assert.Equal("done", await curator.ExecuteAsync($"delay {path}/delayed 500 later"));
        Assert.Equal("done", await curator.ExecuteAsync($"delay {path}/delayed 0 sooner"));
        var delayed = new DistributedQueue(client, path + "/delayed", path + "/delayed-claims");
        await delayed.PutDelayedAsync("first"u8.ToArray(), DateTimeOffset.UtcNow - TimeSpan.FromMinutes(1));
        Assert.Equal(["first", "sooner", "later"], [await TakeAsync(delayed), await TakeAsync(delayed), await TakeAsync(delayed)]);

        var toThem = new DistributedQueue(client, path + "/to", path + "/to-claims", new() { MaxAttempts = 1 });
        await toThem.PutAsync("put back"u8.ToArray());
        await toThem.PutAsync("retried"u8.ToArray());
        await toThem.PutAsync("ours"u8.ToArray());
        await (await toThem.TakeAsync()).FailAsync("down");
        await (await toThem.TakeAsync()).ReleaseAsync();
        await toThem.DeadLetters.PutBackAllAsync();
        Assert.Equal("done", await curator.ExecuteAsync($"consume {path}/to {path}/to-claims"));
        foreach (string text in (string[])["ours", "put back", "retried"])
            Assert.Equal(text, await curator.ExecuteAsync($"consumed {path}/to"));
        await Wait.UntilAsync(async () => (await client.GetChildrenAsync(path + "/to")).Names.Count == 0, "the element is removed");
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Counters_and_groups_are_compatible(ServerKind kind)
    {
        await using var curator = await CuratorProcess.StartAsync(Server(kind));
        await using var client = await ConnectAsync(kind);
        string path = NewPath();
        var counter = new AtomicCounter(client, path + "/count");
        Assert.Equal(3, await counter.AddAsync(3));
        Assert.Equal("10", await curator.ExecuteAsync($"add {path}/count 7"));
        Assert.Equal(10, await counter.GetAsync());

        await using var member = await GroupMember.JoinAsync(client, path + "/group", "ours", "x"u8.ToArray());
        Assert.Equal("done", await curator.ExecuteAsync($"join {path}/group theirs load=1"));
        await Wait.UntilAsync(
            () => member.Members.TryGetValue("theirs", out var said)
                && said.Span.SequenceEqual("load=1"u8),
            "this client knows Curator");
        await Wait.UntilAsync(
            async () => await curator.ExecuteAsync($"members {path}/group") == "ours,theirs", "Curator knows this client");
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Values_and_persistent_znodes_are_compatible(ServerKind kind)
    {
        await using var curator = await CuratorProcess.StartAsync(Server(kind));
        await using var client = await ConnectAsync(kind);
        string path = NewPath();
        var value = new AtomicValue(client, path + "/value");
        Assert.Equal("true", await curator.ExecuteAsync($"change {path}/value theirs"));
        var read = await value.GetAsync();
        Assert.Equal("theirs", read?.Text);
        Assert.True(await value.TrySetAsync("ours"u8.ToArray(), read));
        Assert.Equal("true", await curator.ExecuteAsync($"change {path}/value again"));
        Assert.False(await value.TrySetAsync("never"u8.ToArray(), read));

        await using var cached = await CachedValue.StartAsync(client, path + "/shared");
        Assert.True(await cached.TrySetAsync("ours"u8.ToArray()));
        Assert.Equal("done", await curator.ExecuteAsync($"share {path}/shared"));
        await Wait.UntilAsync(
            async () => await curator.ExecuteAsync($"shared {path}/shared") == "ours", "Curator reads this client's value");
        Assert.Equal("true", await curator.ExecuteAsync($"reshare {path}/shared theirs"));
        await Wait.UntilAsync(() => cached.Current?.Text == "theirs", "this client reads Curator's value");

        // Each client waits until the other one's znode is deleted.
        Assert.Equal("true", await curator.ExecuteAsync($"keep {path}/node theirs"));
        await using var node = new PersistentNode(client, path + "/node", "ours"u8.ToArray());
        Assert.Equal("theirs", (await client.GetDataAsync(path + "/node")).Text);
        Assert.False(node.CreatedAsync().IsCompleted);
        Assert.Equal("done", await curator.ExecuteAsync($"leave-off {path}/node"));
        await node.CreatedAsync().WaitAsync(Soon);
        Assert.Equal("ours", (await client.GetDataAsync(path + "/node")).Text);
    }

    private static async Task MutexIsSharedAsync(CuratorProcess curator, CoordinationClient client, string path)
    {
        var mutex = new DistributedLock(client, path);
        Assert.Equal("true", await curator.ExecuteAsync($"lock {path} 10000"));
        Assert.Null(await mutex.TryAcquireAsync(s_while));
        var waiting = mutex.AcquireAsync();
        Assert.Equal("done", await curator.ExecuteAsync($"unlock {path}"));
        var handle = await waiting.WaitAsync(Soon);
        Assert.Equal("false", await curator.ExecuteAsync($"lock {path} 100"));
        await handle.DisposeAsync();
        Assert.Equal("true", await curator.ExecuteAsync($"lock {path} 10000"));
        Assert.Equal("done", await curator.ExecuteAsync($"unlock {path}"));
    }

    private static async Task ReadWriteLockIsSharedAsync(CuratorProcess curator, CoordinationClient client, string path)
    {
        var both = new DistributedReadWriteLock(client, path);
        Assert.Equal("true", await curator.ExecuteAsync($"read {path} 10000"));
        var reading = await both.AcquireReadAsync();
        Assert.Null(await both.TryAcquireWriteAsync(s_while));
        Assert.Equal("done", await curator.ExecuteAsync($"unread {path}"));
        Assert.Equal("false", await curator.ExecuteAsync($"write {path} 100"));
        await reading.DisposeAsync();
        Assert.Equal("true", await curator.ExecuteAsync($"write {path} 10000"));
        Assert.Null(await both.TryAcquireReadAsync(s_while));
        Assert.Equal("done", await curator.ExecuteAsync($"unwrite {path}"));
        var writing = await both.TryAcquireWriteAsync(Soon);
        Assert.Equal("false", await curator.ExecuteAsync($"read {path} 100"));
        await writing!.DisposeAsync();
    }

    private static async Task SemaphoreIsSharedAsync(CuratorProcess curator, CoordinationClient client, string path)
    {
        var semaphore = new DistributedSemaphore(client, path, 2);
        Assert.Equal("true", await curator.ExecuteAsync($"lease {path} 2 10000"));
        var ours = await semaphore.AcquireAsync();
        Assert.Null(await semaphore.TryAcquireAsync(s_while));
        Assert.Equal("false", await curator.ExecuteAsync($"lease {path} 2 100"));
        await ours.DisposeAsync();
        Assert.Equal("true", await curator.ExecuteAsync($"lease {path} 2 10000"));
        var waiting = semaphore.AcquireAsync();
        Assert.Equal("done", await curator.ExecuteAsync($"return {path}"));
        await (await waiting.WaitAsync(Soon)).DisposeAsync();
    }

    private static async Task<string> TakeAsync(DistributedQueue queue)
    {
        await using var item = await queue.TakeAsync().WaitAsync(Soon);
        await item.CompleteAsync();
        return Encoding.UTF8.GetString(item.Data.Span);
    }
}
