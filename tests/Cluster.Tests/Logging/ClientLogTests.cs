using System.Text.RegularExpressions;
using Coordination.Cluster.Tests.Clustering;
using Coordination.Cluster.Tests.Gateways;
using Coordination.Grains;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Coordination.Cluster.Tests.Logging;

/// <summary>The log of an application with our Orleans client.</summary>
[Trait("Length", "long")]
public sealed class ClientLogTests
{
    private const int Calls = 1000;

    [Fact]
    public async Task Only_the_messages_of_the_Orleans_client_are_limited()
    {
        await using var cluster = await StandaloneCluster.StartAsync(ClusterOptions.Default with { UsesDefaults = false });
        var scheduler = await Scheduler.StartAsync($"{cluster.Gateways[0]}");
        var znode = scheduler.Grains.GetGrain<IZnodeGrain>("/");
        await znode.ExistsAsync();
        var own = scheduler.Services.GetRequiredService<ILoggerFactory>().CreateLogger("Orleans.OfTheApplication");
        var failure = await Record.ExceptionAsync(static () => throw new TimeoutException());

        for (int i = 0; i < Calls; i++)
            own.Log(LogLevel.Warning, default, "own", failure, static (text, _) => text);
        // Orleans logs each call that times out.
        cluster.Silos[0].Pause();
        await Task.WhenAll(Enumerable.Range(0, Calls).Select(_ => OrleansClient.TryAsync(() => znode.ExistsAsync())));
        await cluster.Silos[0].KillAsync();
        await scheduler.DisposeAsync();

        Assert.Equal(Calls, Regex.Count(scheduler.Output, @"OfTheApplication.*   at "));
        Assert.Matches(@"warn: Orleans\.\S+ Omitted \d+ repetitions", scheduler.Output);
        Assert.InRange(Regex.Count(scheduler.Output, @"warn: Orleans\.(Messaging|Runtime)"), 1, Calls / 2);
    }
}
