using Coordination.Client.Recipes;
using static Coordination.Client.Tests.Documentation.Examples.ExampleWork;

namespace Coordination.Client.Tests.Documentation.Examples;

/// <summary>The examples of docs/develop/recipes.md.</summary>
internal static class RecipeExamples
{
    public static async Task QueueAsync(ICoordinationClient client, CancellationToken cancellationToken)
    {
        // example: queue
        var runs = new DistributedQueue(client, "/runs/queue", "/runs/claims");
        await runs.PutAsync("daily-clean 2024-07-01"u8.ToArray(), cancellationToken);

        await using var run = await runs.TakeAsync(cancellationToken);
        await CleanAsync(run.FencingToken, run.LostToken);
        if (!await run.CompleteAsync(cancellationToken))
            Console.WriteLine("the claim was lost: another consumer processes the element again");
        // end
    }

    public static async Task OrderAsync(ICoordinationClient client, CancellationToken cancellationToken)
    {
        // example: order
        var urgent = new DistributedQueue(client, "/urgent/queue", "/urgent/claims");
        await urgent.PutWithPriorityAsync("report"u8.ToArray(), priority: 10, cancellationToken);
        await urgent.PutWithPriorityAsync("alarm"u8.ToArray(), priority: -10, cancellationToken); // Taken first.

        var retries = new DistributedQueue(client, "/retries/queue", "/retries/claims");
        await retries.PutDelayedAsync("daily-clean"u8.ToArray(), DateTimeOffset.UtcNow.AddSeconds(1), cancellationToken);
        await using var retry = await retries.TakeAsync(cancellationToken); // Returns after a second.
        await retry.CompleteAsync(cancellationToken);
        // end
        Assert.True(retry.Data.Span.SequenceEqual("daily-clean"u8));
    }

    public static async Task BarrierAsync(ICoordinationClient client, CancellationToken cancellationToken)
    {
        // example: barrier
        var maintenance = new DistributedBarrier(client, "/maintenance");
        await maintenance.SetAsync(cancellationToken);
        var waiting = maintenance.WaitAsync(cancellationToken); // In any number of processes.
        await maintenance.LiftAsync(cancellationToken);
        await waiting;
        // end
    }

    public static async Task DoubleBarrierAsync(ICoordinationClient client, CancellationToken cancellationToken)
    {
        await Task.WhenAll(Enumerable.Range(1, 3).Select(async _ =>
        {
            // example: doublebarrier
            // In each of three processes:
            var stage = new DoubleBarrier(client, "/stages/1", count: 3);
            await stage.EnterAsync(cancellationToken); // Returns when all three have entered.
            Console.WriteLine("computing this member's part");
            await stage.LeaveAsync(cancellationToken); // Returns when all three are done.
            // end
        }));
    }

    public static async Task CounterAndValueAsync(ICoordinationClient client, CancellationToken cancellationToken)
    {
        // example: counter
        var runs = new AtomicCounter(client, "/counters/runs");
        long number = await runs.AddAsync(1, cancellationToken);
        long highest = await runs.GetAsync(cancellationToken);

        var motto = new AtomicValue(client, "/motto");
        await motto.SetAsync("measure twice"u8.ToArray(), cancellationToken);

        var read = await motto.GetAsync(cancellationToken);
        if (!await motto.TrySetAsync("cut once"u8.ToArray(), read, cancellationToken))
            Console.WriteLine("another client has changed the value since the read");

        // Repeats the function until no other client changes the value in between.
        var now = await motto.UpdateAsync(static old => (byte[])[.. old.Span, (byte)'!'], cancellationToken);
        // end
        Assert.InRange(number, 1, highest);
        Assert.True(now.Span.SequenceEqual("cut once!"u8));
    }

    public static async Task ConfigurationAsync(ICoordinationClient client, CancellationToken cancellationToken)
    {
        // example: configuration
        var hourly = new VersionedConfiguration<Quota>(client, "/quota/hourly", ExampleJson.Default.Quota);
        await using var live = await hourly.FollowAsync(now => Console.WriteLine($"{now?.Cpu} CPUs"), cancellationToken);

        var (quota, version) = live.Current; // Or await hourly.GetAsync().
        if (!await hourly.TrySetAsync(new Quota((quota?.Cpu ?? 0) + 1), version, cancellationToken))
            Console.WriteLine("another client has changed the quota");
        var changed = await hourly.UpdateAsync(static old => (old ?? new Quota(1)) with { Cpu = 4 }, cancellationToken);
        // end
        Assert.Equal(4, changed.Cpu);
    }
}
