using Coordination.Client.Recipes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Client.Contender;

/// <summary>Leads through Orleans with default settings and without a log, while 500 calls block threads of the pool. It reports
/// what has happened to its lead and to the pool's minimum.</summary>
internal static class BlockingLeader
{
    public const string Argument = "blocking-leader";
    public const int OwnMinimum = 7;

    private const int Calls = 500;

    public static async Task RunAsync(string gateways, bool setsMinimum)
    {
        int original = ReadMinimum();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.AddCoordinationOrleansClient(gateways);
        using var host = builder.Build();
        await host.StartAsync();
        var client = host.Services.GetRequiredService<ICoordinationClient>();
        await using var latch = new LeaderLatch(client, "/leader");
        var lead = await latch.LeadAsync();

        using var released = new SemaphoreSlim(0);
        // The pool knows nothing of a sleep, whereas it replaces a thread that waits for a task.
        var calls = Task.WhenAll(Enumerable.Range(0, Calls).Select(_ => Task.Run(() =>
        {
            while (released.CurrentCount == 0)
                Thread.Sleep(500);
        })));
        Thread.Sleep(client.Session!.Timeout * 1.5);
        Console.WriteLine($"held {lead.IsHeld}, minimum {ReadMinimum()}");
        released.Release();
        await calls;

        if (setsMinimum)
        {
            ThreadPool.SetMinThreads(OwnMinimum, 1);
            await host.StopAsync();
            Console.WriteLine($"minimum {ReadMinimum()}");
            return;
        }
        while (ReadMinimum() != original)
            await Task.Delay(100);
        Console.WriteLine($"held {lead.IsHeld}, restored");
        await host.StopAsync();
    }

    private static int ReadMinimum()
    {
        ThreadPool.GetMinThreads(out int workers, out _);
        return workers;
    }
}
