using Coordination.Grains;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans;
using Orleans.Hosting;

namespace Coordination.Server.Tests.Hosting;

/// <summary>An Orleans client that is connected to the gateway port of a silo.</summary>
internal sealed class GatewayClient : IAsyncDisposable
{
    private readonly IHost _host;

    private GatewayClient(IHost host) => _host = host;

    public IClusterClient Grains => _host.Services.GetRequiredService<IClusterClient>();

    public static async Task<GatewayClient> ConnectAsync(SiloInProcess silo)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleansClient(client => client.UseLocalhostClustering(silo.GatewayPort));
        var host = builder.Build();
        await host.StartAsync();
        return new GatewayClient(host);
    }

    public IZnodeGrain Znode(string path) => Grains.GetGrain<IZnodeGrain>(path);

    public ISessionGrain Session(long id) => Grains.GetGrain<ISessionGrain>(id);

    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        _host.Dispose();
    }
}
