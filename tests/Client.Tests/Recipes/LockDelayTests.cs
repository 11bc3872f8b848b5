using System.Diagnostics;
using Coordination.Client.Recipes;
using Coordination.Client.Tests.Sessions;

namespace Coordination.Client.Tests.Recipes;

/// <summary>The lock delay applies after the loss of a holder, but not after a release.</summary>
[Trait("Length", "long")]
public sealed class LockDelayTests(Servers servers) : ClientTest(servers)
{
    private static readonly TimeSpan s_delay = TimeSpan.FromSeconds(1);

    // A test that waited for this delay would fail.
    private static readonly TimeSpan s_long = TimeSpan.FromHours(1);

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    [InlineData(ServerKind.Grains)]
    public async Task Next_holder_waits_for_delay_of_lost_holder(ServerKind kind)
    {
        await using var proxy = Network(kind);
        await using var victim = await ConnectAsync(Options(proxy));
        await using var client = await ConnectAsync(kind);
        string path = NewPath();
        // The delay of the lost holder applies, although the next one has none.
        var lost = await new DistributedLock(victim, path) { LockDelay = s_delay }.AcquireAsync();
        var mutex = new DistributedLock(client, path);
        var waiting = mutex.AcquireAsync();
        await Wait.UntilAsync(async () => (await mutex.GetContendersAsync()).Count == 2, "the contender is queued");
        var clock = Stopwatch.StartNew();
        await SessionEnder.EndAsync(proxy, lost.Session);
        var next = await waiting.WaitAsync(Soon);
        Assert.True(clock.Elapsed >= s_delay, $"it was followed after {clock.Elapsed}");
        Assert.True(next.FencingToken > lost.FencingToken);
        // The next holder has deleted the marker, so the delay is over for all.
        Assert.Equal([next.Path], (await client.GetChildrenAsync(path)).Names.Select(name => $"{path}/{name}"));
        await next.DisposeAsync();

        // The delay also applies if no contender was waiting when the holder was lost.
        var again = await new DistributedLock(victim, path) { LockDelay = s_delay }.AcquireAsync();
        await SessionEnder.EndAsync(proxy, again.Session);
        await Wait.UntilAsync(async () => (await mutex.GetContendersAsync()).Count == 0, "the holder is gone");
        clock.Restart();
        await using var last = await mutex.AcquireAsync().WaitAsync(Soon);
        Assert.True(clock.Elapsed >= s_delay, $"it was followed after {clock.Elapsed}");
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    [InlineData(ServerKind.Grains)]
    public async Task Released_lock_has_no_delay(ServerKind kind)
    {
        await using var proxy = Network(kind);
        await using var client = await ConnectAsync(Options(proxy));
        string path = NewPath();
        var mutex = new DistributedLock(client, path) { LockDelay = s_long };
        for (int i = 0; i < 3; i++)
        {
            var held = await mutex.AcquireAsync().WaitAsync(Soon);
            var waiting = mutex.AcquireAsync();
            await Wait.UntilAsync(async () => (await mutex.GetContendersAsync()).Count == 2, "the contender is queued");
            // The responses to the release may be lost.
            proxy.Cut();
            await held.DisposeAsync();
            await (await waiting.WaitAsync(Soon)).DisposeAsync();
        }
        await using (var several = await new DistributedMultiLock(client, [path, path + "-b"]) { LockDelay = s_long }.AcquireAsync().WaitAsync(Soon))
            Assert.True(several.IsHeld);
        Assert.Empty((await client.GetChildrenAsync(path)).Names);
        Assert.Throws<ArgumentOutOfRangeException>(() => new DistributedLock(client, path) { LockDelay = TimeSpan.FromHours(2) });
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    [InlineData(ServerKind.Grains)]
    public async Task Delay_of_lost_reader_blocks_only_writers(ServerKind kind)
    {
        await using var proxy = Network(kind);
        await using var victim = await ConnectAsync(Options(proxy));
        await using var client = await ConnectAsync(kind);
        string path = NewPath();
        var lost = await new DistributedReadWriteLock(victim, path) { LockDelay = s_long }.AcquireReadAsync();
        await SessionEnder.EndAsync(proxy, lost.Session);
        var both = new DistributedReadWriteLock(client, path);
        await (await both.AcquireReadAsync().WaitAsync(Soon)).DisposeAsync();
        Assert.Null(await both.TryAcquireWriteAsync(TimeSpan.FromMilliseconds(200)));
        Assert.Single((await client.GetChildrenAsync(path)).Names);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    [InlineData(ServerKind.Grains)]
    public async Task Next_leader_waits_for_delay_of_lost_leader(ServerKind kind)
    {
        await using var proxy = Network(kind);
        await using var victim = await ConnectAsync(Options(proxy));
        await using var client = await ConnectAsync(kind);
        string path = NewPath();
        var first = new LeaderLatch(victim, path, "first") { LockDelay = s_delay };
        var lead = await first.LeadAsync().WaitAsync(Soon);
        await using var second = new LeaderLatch(client, path, "second") { LockDelay = s_long };
        var next = second.LeadAsync();
        await Wait.UntilAsync(
            async () => (await LeaderLatch.GetCandidatesAsync(client, path)).Count == 2, "both candidates are queued");
        var clock = Stopwatch.StartNew();
        await SessionEnder.EndAsync(proxy, lead.Session);
        Assert.True((await next.WaitAsync(Soon)).FencingToken > lead.FencingToken);
        Assert.True(clock.Elapsed >= s_delay, $"it was followed after {clock.Elapsed}");
        await using var observer = await LeaderObserver.StartAsync(client, path);
        Assert.Equal("second", observer.Leader);
        // After a resignation, there is no delay.
        var again = first.LeadAsync();
        await second.DisposeAsync();
        await again.WaitAsync(Soon);
        await first.DisposeAsync();
    }

    [Fact]
    public void Marker_is_parsed_only_from_valid_name()
    {
        const string Holder = "_c_2b8c4d5e-6f70-4a81-92b3-c4d5e6f70819-lock-0000000007";
        var mark = LockDelayMarker.For(Holder, TimeSpan.FromSeconds(15), isShared: true);
        Assert.Equal("held-2b8c4d5e-6f70-4a81-92b3-c4d5e6f70819-15000s", mark.Name);
        Assert.True(LockDelayMarker.TryParse(mark.Name, out var read));
        Assert.Equal(mark, read);
        Assert.StartsWith(mark.Holder, Holder);
        Assert.False(SequentialName.TryGetNumber(mark.Name, out _));
        foreach (string other in (string[])[Holder, "held-", "held-x", "held-1-x", mark.Name[..^1], mark.Name.Replace("15000", "3600001"), mark.Name.Replace("15000", "")])
            Assert.False(LockDelayMarker.TryParse(other, out _), other);
    }
}
