using System.Runtime.CompilerServices;
using Coordination.Client.Recipes;
using Coordination.Client.Tests.Sessions;
using Medallion.Threading;

namespace Coordination.Client.Tests.Recipes;

/// <summary>The locks and semaphores of the package DistributedLock.Core.</summary>
public sealed class LockProviderTests(Servers servers) : ClientTest(servers)
{
    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Lock_has_one_holder(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        var provider = Provider(client);
        var mutex = provider.CreateLock("daily");
        await using (await mutex.AcquireAsync())
        {
            Assert.Null(await mutex.TryAcquireAsync());
            Assert.Null(await provider.CreateLock("daily").TryAcquireAsync(TimeSpan.FromMilliseconds(50)));
            await Assert.ThrowsAsync<TimeoutException>(async () => await mutex.AcquireAsync(TimeSpan.FromMilliseconds(50)));
            await using var other = await provider.CreateLock("Daily").TryAcquireAsync();
            Assert.NotNull(other);
        }
        using var next = mutex.TryAcquire();
        Assert.NotNull(next);
        Assert.Throws<TimeoutException>(() => mutex.Acquire(TimeSpan.Zero));
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Reader_writer_lock_has_readers_or_a_writer(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        var catalogue = Provider(client).CreateReaderWriterLock("catalogue");
        await using (await catalogue.AcquireReadLockAsync())
        using (catalogue.AcquireReadLock())
            Assert.Null(await catalogue.TryAcquireWriteLockAsync());
        await using (await catalogue.AcquireWriteLockAsync())
        {
            Assert.Null(catalogue.TryAcquireReadLock());
            Assert.Null(catalogue.TryAcquireWriteLock());
        }
        using var writer = catalogue.AcquireWriteLock();
        Assert.Null(await catalogue.TryAcquireReadLockAsync());
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Semaphore_has_a_maximum_of_holders(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        var provider = Provider(client);
        var slots = provider.CreateSemaphore("gpu", 2);
        Assert.Equal(2, slots.MaxCount);
        await using var first = await slots.AcquireAsync();
        using (slots.Acquire())
            Assert.Null(await slots.TryAcquireAsync());
        using var second = slots.TryAcquire();
        Assert.NotNull(second);
        Assert.Throws<ArgumentOutOfRangeException>(() => provider.CreateSemaphore("gpu", 0));
    }

    [Theory]
    [InlineData("")]
    [InlineData(".")]
    [InlineData("..")]
    [InlineData("invoices/2026 07")]
    [InlineData("a\0b\u007f\uffff")]
    [InlineData("🔒 名前")]
    public async Task Any_text_is_a_name(string name)
    {
        await using var client = await ConnectAsync(ServerKind.ZooKeeper);
        var provider = Provider(client);
        await using (await provider.AcquireLockAsync(name))
        {
            Assert.Null(await provider.TryAcquireLockAsync(name));
            await using var similar = await provider.TryAcquireLockAsync(name + "_");
            Assert.NotNull(similar);
        }
    }

    [Fact]
    public async Task Lock_is_that_of_the_client_with_its_fencing_token()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var provider = Provider(client);
        var mutex = provider.CreateLock("daily");
        Assert.Equal($"{provider.Root}/daily", mutex.Name);
        await using var handle = await mutex.AcquireAsync();
        var held = Assert.IsType<CoordinationSynchronizationHandle>(handle).Held;
        Assert.True(held.FencingToken > 0);
        Assert.Null(await new DistributedLock(client, mutex.Name).TryAcquireAsync(TimeSpan.Zero));
    }

    [Fact]
    public async Task Token_is_cancelled_when_the_lock_is_lost_and_not_when_it_is_released()
    {
        await using var network = Network(ServerKind.Silo);
        await using var client = await ConnectAsync(Options(network));
        var mutex = Provider(client).CreateLock("daily");
        var released = await mutex.AcquireAsync();
        var releasedToken = released.HandleLostToken;
        await released.DisposeAsync();
        await released.DisposeAsync();
        Assert.False(releasedToken.IsCancellationRequested);
        Assert.Throws<ObjectDisposedException>(() => released.HandleLostToken);

        await using var lost = await mutex.AcquireAsync();
        var lostToken = lost.HandleLostToken;
        Assert.False(lostToken.IsCancellationRequested);
        await SessionEnder.EndAsync(network, client.Session!);
        await Wait.UntilAsync(() => lostToken.IsCancellationRequested, "the token is cancelled");
    }

    [Fact]
    public async Task Invalid_timeouts_and_cancelled_tokens_are_rejected()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var mutex = Provider(client).CreateLock("daily");
        foreach (var timeout in new[] { TimeSpan.FromSeconds(-2), TimeSpan.FromDays(25) })
        {
            Assert.Throws<ArgumentOutOfRangeException>(() => mutex.Acquire(timeout));
            Assert.Throws<ArgumentOutOfRangeException>(() => mutex.TryAcquire(timeout));
            Assert.Throws<ArgumentOutOfRangeException>(() => { _ = mutex.AcquireAsync(timeout); });
            Assert.Throws<ArgumentOutOfRangeException>(() => { _ = mutex.TryAcquireAsync(timeout); });
        }
        var cancelled = new CancellationToken(canceled: true);
        Assert.ThrowsAny<OperationCanceledException>(() => mutex.Acquire(cancellationToken: cancelled));
        Assert.True(mutex.TryAcquireAsync(cancellationToken: cancelled).IsCanceled);
        await using var holder = await mutex.AcquireAsync(Timeout.InfiniteTimeSpan);
        using var cancellation = new CancellationTokenSource(TimeSpan.FromMilliseconds(50));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await mutex.AcquireAsync(null, cancellation.Token));
    }

    [Fact]
    public async Task Attempt_fails_without_a_connection()
    {
        await using var client = new CoordinationClient(
            new CoordinationClientOptions { ConnectionString = $"127.0.0.1:{FreePort.Take()}" });
        var mutex = Provider(client).CreateLock("daily");
        await Assert.ThrowsAsync<ConnectionLossException>(async () => await mutex.TryAcquireAsync(TimeSpan.FromMilliseconds(50)));
    }

    [Fact]
    public async Task Forgotten_handle_releases_the_lock()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var mutex = Provider(client).CreateLock("daily");
        Forget(mutex);
        await Wait.UntilAsync(async () =>
        {
            GC.Collect();
            GC.WaitForPendingFinalizers();
            await using var handle = await mutex.TryAcquireAsync();
            return handle is not null;
        });

        // Otherwise the handle could stay on the stack.
        [MethodImpl(MethodImplOptions.NoInlining)]
        static void Forget(IDistributedLock mutex) => mutex.Acquire();
    }

    private static CoordinationDistributedSynchronizationProvider Provider(ICoordinationClient client) =>
        new(client) { Root = NewPath() };
}
