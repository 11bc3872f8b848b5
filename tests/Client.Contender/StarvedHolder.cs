using System.Globalization;
using Coordination.Client.Recipes;

namespace Coordination.Client.Contender;

/// <summary>Holds two locks while all threads of the pool are blocked for good, and reports the loss of each.</summary>
internal static class StarvedHolder
{
    /// <summary>The name of the resource that selects this behaviour.</summary>
    public const string Resource = "starved";

    public static async Task RunAsync(CoordinationClient client, IContenderChannel channel)
    {
        var first = await new DistributedLock(client, $"/{Resource}").AcquireAsync(channel.Stopped);
        var second = await new DistributedLock(client, $"/{Resource}-too").AcquireAsync(channel.Stopped);
        string holder = string.Create(CultureInfo.InvariantCulture, $"{Resource} {first.FencingToken}");
        // Each callback blocks, which must not hide the loss from the others.
        foreach (var token in new[] { first.Session.Ended, first.LostToken, second.LostToken })
        {
            token.Register(() =>
            {
                channel.Send($"lost {holder}");
                Thread.Sleep(Timeout.Infinite);
            });
        }
        StarvePool(() => channel.Send($"holds {holder}"));
        await Task.Delay(Timeout.Infinite, channel.Stopped);
    }

    /// <summary>Blocks all threads of the pool for good, and then calls an action.</summary>
    public static void StarvePool(Action starved)
    {
        int threads = Environment.ProcessorCount;
        if (!ThreadPool.SetMinThreads(threads, threads) || !ThreadPool.SetMaxThreads(threads, threads))
            throw new InvalidOperationException("the thread pool has rejected its limit");
        int blocked = 0;
        // The pool may have more threads already.
        for (int i = ThreadPool.ThreadCount + threads; i >= 0; i--)
        {
            ThreadPool.QueueUserWorkItem(_ =>
            {
                if (Interlocked.Increment(ref blocked) == threads)
                    starved();
                Thread.Sleep(Timeout.Infinite);
            });
        }
    }
}
