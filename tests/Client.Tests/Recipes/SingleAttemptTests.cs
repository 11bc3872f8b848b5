using System.Diagnostics;
using Coordination.Client.Recipes;
using Coordination.Client.Tests.Sessions;

namespace Coordination.Client.Tests.Recipes;

/// <summary>A timeout of zero makes a single attempt.</summary>
public sealed class SingleAttemptTests(Servers servers) : ClientTest(servers)
{
    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Zero_timeout_acquires_free_lock(ServerKind kind)
    {
        string path = NewPath();
        // The client has not connected yet.
        await using var client = new CoordinationClient(Options(kind));
        var mutex = new DistributedLock(client, path + "/lock");
        var both = new DistributedReadWriteLock(client, path + "/both");
        var several = new DistributedMultiLock(client, [path + "/a", path + "/b"]);
        var slots = new DistributedSemaphore(client, path + "/slots", 1);
        Func<Task<IAsyncDisposable?>>[] attempts =
        [
            async () => await mutex.TryAcquireAsync(TimeSpan.Zero),
            async () => await both.TryAcquireReadAsync(TimeSpan.Zero),
            async () => await both.TryAcquireWriteAsync(TimeSpan.Zero),
            async () => await several.TryAcquireAsync(TimeSpan.Zero),
            async () => await slots.TryAcquireAsync(TimeSpan.Zero),
        ];
        foreach (var attempt in attempts)
        {
            for (int i = 0; i < 3; i++)
            {
                var held = await attempt().WaitAsync(Soon);
                Assert.NotNull(held);
                await held.DisposeAsync();
            }
        }
        await using var other = await ConnectAsync(kind);
        await using var holder = await mutex.AcquireAsync();
        await using var reader = await both.AcquireReadAsync();
        await using var one = await new DistributedLock(client, path + "/b").AcquireAsync();
        await using var lease = await slots.AcquireAsync();
        Assert.Null(await new DistributedLock(other, path + "/lock").TryAcquireAsync(TimeSpan.Zero));
        Assert.Null(await attempts[2]());
        Assert.Null(await attempts[3]());
        Assert.Null(await attempts[4]());
        // The attempts leave no znodes, which would block the next one.
        foreach (string queue in (string[])["/lock", "/both", "/b", "/slots/leases"])
            await Wait.UntilAsync(
                async () => (await client.GetChildrenAsync(path + queue)).Names.Count == 1, $"{queue} has one holder");
        Assert.Empty((await client.GetChildrenAsync(path + "/a")).Names);
    }

    [Fact]
    public async Task Zero_timeout_takes_last_lease_once()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        string path = NewPath();
        for (int i = 0; i < 20; i++)
        {
            var slots = new DistributedSemaphore(client, $"{path}/{i}", 2);
            await using var first = await slots.AcquireAsync();
            var attempts = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => slots.TryAcquireAsync(TimeSpan.Zero)));
            var second = Assert.Single(attempts, static lease => lease is not null)!;
            await second.DisposeAsync();
        }
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Lock_delay_ends_for_repeated_short_attempts()
    {
        var delay = TimeSpan.FromSeconds(1);
        await using var proxy = Network(ServerKind.Silo);
        await using var victim = await ConnectAsync(Options(proxy));
        await using var client = await ConnectAsync(ServerKind.Silo);
        string path = NewPath();
        var lost = await new DistributedLock(victim, path) { LockDelay = delay }.AcquireAsync();
        var clock = Stopwatch.StartNew();
        await SessionEnder.EndAsync(proxy, lost.Session);
        LockHandle? next = null;
        await Wait.UntilAsync(
            async () => (next = await new DistributedLock(client, path).TryAcquireAsync(TimeSpan.Zero)) is not null,
            "the lock is acquired");
        await using (next)
            Assert.True(clock.Elapsed >= delay, $"it was acquired after {clock.Elapsed}");
    }
}
