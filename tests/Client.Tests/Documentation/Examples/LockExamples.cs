using Coordination.Client.Recipes;
using Medallion.Threading;
using static Coordination.Client.Tests.Documentation.Examples.ExampleWork;

namespace Coordination.Client.Tests.Documentation.Examples;

/// <summary>The examples of docs/develop/locks.md.</summary>
internal static class LockExamples
{
    public static async Task LockAsync(ICoordinationClient client, CancellationToken cancellationToken)
    {
        // example: lock
        var mutex = new DistributedLock(client, "/locks/daily-clean", holder: "worker-7");
        await using var held = await mutex.TryAcquireAsync(TimeSpan.FromSeconds(10), cancellationToken);
        if (held is null)
            return; // Another process has the lock.

        using var work = CancellationTokenSource.CreateLinkedTokenSource(held.LostToken, cancellationToken);
        await CleanAsync(held.FencingToken, work.Token);
        // end
    }

    public static async Task ProviderAsync(ICoordinationClient client, CancellationToken cancellationToken)
    {
        // example: provider
        IDistributedLockProvider locks = new CoordinationDistributedSynchronizationProvider(client);
        await using var handle = await locks.TryAcquireLockAsync("daily-report", TimeSpan.FromSeconds(10), cancellationToken);
        // end
        Assert.NotNull(handle);
    }

    public static async Task DelayAsync(ICoordinationClient client, CancellationToken cancellationToken)
    {
        // example: delay
        var export = new DistributedLock(client, "/locks/export", holder: "worker-7") { LockDelay = TimeSpan.FromSeconds(15) };
        await using (var held = await export.AcquireAsync(cancellationToken))
        {
            // When the token is cancelled, the work has 15 s to stop.
            await CleanAsync(held.FencingToken, held.LostToken);
        }

        // The lock was released, so the next holder does not wait.
        await using var next = await export.AcquireAsync(cancellationToken);
        // end
        Assert.True(next.IsHeld);
    }

    public static async Task ReadWriteLockAsync(ICoordinationClient client, CancellationToken cancellationToken)
    {
        await client.EnsurePathAsync("/catalogue", cancellationToken: cancellationToken);
        // example: readwrite
        var catalogue = new DistributedReadWriteLock(client, "/locks/catalogue");
        await using (await catalogue.AcquireReadAsync(cancellationToken))
        await using (await catalogue.AcquireReadAsync(cancellationToken))
        {
            if (await catalogue.TryAcquireWriteAsync(TimeSpan.FromMilliseconds(100), cancellationToken) is null)
                Console.WriteLine("two readers have the lock");
        }

        await using (var writing = await catalogue.AcquireWriteAsync(cancellationToken))
        {
            try
            {
                await client.SetDataAsync("/catalogue", "prices of July"u8.ToArray(), writing, cancellationToken: cancellationToken);
            }
            catch (LockLostException)
            {
                Console.WriteLine("the lock was lost and nothing was written: acquire it again");
            }
        }
        // end
        Assert.Equal("prices of July", (await client.GetDataAsync("/catalogue", cancellationToken)).Text);
    }

    public static async Task SemaphoreAsync(ICoordinationClient client, CancellationToken cancellationToken)
    {
        // example: semaphore
        var slots = new DistributedSemaphore(client, "/slots/gpu", count: 2); // All processes pass the same count.
        await using (await slots.AcquireAsync(cancellationToken))
        await using (await slots.AcquireAsync(cancellationToken))
        {
            if (await slots.TryAcquireAsync(TimeSpan.FromMilliseconds(100), cancellationToken) is null)
                Console.WriteLine("both slots are taken");
        }

        await using var lease = await slots.AcquireAsync(cancellationToken);
        using var work = CancellationTokenSource.CreateLinkedTokenSource(lease.LostToken, cancellationToken);
        await TrainAsync(work.Token);
        // end
        Assert.True(lease.IsHeld);
    }

    public static async Task MultiLockAsync(ICoordinationClient client, CancellationToken cancellationToken)
    {
        await client.EnsurePathAsync("/accounts/alice", cancellationToken: cancellationToken);
        await client.EnsurePathAsync("/accounts/bob", cancellationToken: cancellationToken);
        // example: multilock
        var accounts = new DistributedMultiLock(client, ["/locks/bob", "/locks/alice"]);
        await using var held = await accounts.TryAcquireAsync(TimeSpan.FromSeconds(10), cancellationToken);
        if (held is null)
            return; // Another process has one of the locks.

        var transfer = client.BeginTransaction();
        foreach (var handle in held.Handles)
            transfer.CheckHeld(handle);
        try
        {
            await transfer
                .SetData("/accounts/alice", "90"u8.ToArray())
                .SetData("/accounts/bob", "110"u8.ToArray())
                .CommitAsync(cancellationToken);
        }
        catch (TransactionFailedException exception) when (exception.Reason is LockLostException)
        {
            Console.WriteLine("a lock was lost and nothing was transferred");
        }
        // end
        Assert.Equal("90", (await client.GetDataAsync("/accounts/alice", cancellationToken)).Text);
    }
}
