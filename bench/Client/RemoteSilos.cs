using System.Diagnostics;
using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans;
using Orleans.Configuration;
using Orleans.Hosting;

namespace Coordination.Client.Benchmark;

/// <summary>An Orleans client of silos in other processes.</summary>
internal sealed class RemoteSilos(IHost host) : IAsyncDisposable
{
    private static readonly TimeSpan s_maxStart = TimeSpan.FromSeconds(60);

    public IClusterClient Grains => host.Services.GetRequiredService<IClusterClient>();

    public static async Task<RemoteSilos> ConnectAsync(IEnumerable<string> gateways)
    {
        var clock = Stopwatch.StartNew();
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.UseOrleansClient(orleans => orleans
            .Configure<ClusterOptions>(static options => options.ClusterId = options.ServiceId = "coordination")
            .UseStaticClustering([.. gateways.Select(IPEndPoint.Parse)])
            // A silo serves ZooKeeper clients before it has started Orleans.
            .UseConnectionRetryFilter(async (_, cancellationToken) =>
            {
                await Task.Delay(TimeSpan.FromMilliseconds(200), cancellationToken);
                return clock.Elapsed < s_maxStart;
            }));
        var host = builder.Build();
        await host.StartAsync();
        return new RemoteSilos(host);
    }

    public async ValueTask DisposeAsync()
    {
        await host.StopAsync();
        host.Dispose();
    }
}
