using System.Diagnostics;
using Coordination.Client.Recipes;

namespace Coordination.Client.Benchmark;

/// <summary>The consumers of queues.py. QueueLoad.java is the equivalent with Curator.</summary>
internal static class QueueLoad
{
    /// <summary>Prints the number of completed elements and the seconds, and keeps its connections until it is killed.</summary>
    public static async Task RunAsync(string[] servers, int consumers, int elements, TimeSpan limit)
    {
        var clients = await Task.WhenAll(
            Enumerable.Range(0, consumers).Select(consumer => CoordinationClient.ConnectAsync(servers[consumer % servers.Length])));
        int done = 0;
        var clock = Stopwatch.StartNew();
        await Task.WhenAll(clients.Select(async client =>
        {
            var queue = new DistributedQueue(client, "/queue", "/claims");
            for (int i = 0; i < elements / consumers && clock.Elapsed < limit; i++)
            {
                if (await (await queue.TakeAsync()).CompleteAsync())
                    Interlocked.Increment(ref done);
            }
        }));
        Console.WriteLine(FormattableString.Invariant($"{done} {clock.Elapsed.TotalSeconds}"));
        await Task.Delay(Timeout.Infinite);
    }
}
