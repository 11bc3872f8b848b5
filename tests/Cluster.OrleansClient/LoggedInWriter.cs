using Coordination.Client;
using Coordination.Client.Recipes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Cluster.OrleansClient;

/// <summary>An application whose login is in a JSON file that can change. It holds a lock, writes, and takes numbers, for which it
/// needs a ticket if the silos require logins. Any error ends it.</summary>
internal static class LoggedInWriter
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(20);

    internal static async Task RunAsync(string settings, string name)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddJsonFile(settings, optional: false, reloadOnChange: true);
        builder.AddCoordinationOrleansClient("Coordination");
        using var host = builder.Build();
        await host.StartAsync();
        var session = host.Services.GetRequiredService<OrleansSession>();
        await using (var held = await new DistributedLock(session.Client, $"/{name}-lock").AcquireAsync())
        {
            await session.Client.CreateAsync($"/{name}", CreateOptions.Ephemeral);
            var stopped = Task.Run(Console.ReadLine);
            for (int count = 0; !stopped.IsCompleted; count++)
            {
                // The version fails a write if an earlier one was lost or applied twice. The data shows the test what was reloaded.
                await session.Client.SetDataAsync($"/{name}", builder.Configuration["Generation"]!, version: count);
                Console.WriteLine($"writes {count}");
                await session.TakeNumbersAsync(name, 1);
                Console.WriteLine($"numbers {count}");
                held.LostToken.ThrowIfCancellationRequested();
                await Task.Delay(s_pause);
            }
        }
        await host.StopAsync();
    }
}
