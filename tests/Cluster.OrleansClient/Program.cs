using System.Globalization;
using System.Net;
using Coordination.Client;
using Coordination.Cluster.OrleansClient;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans;
using Orleans.Configuration;
using Orleans.Hosting;

// A client of Orleans that writes until its standard input says "stop". It is compiled against this version and against the latest
// release. Arguments: the database or the gateways, the cluster, the session timeout in milliseconds, and a name. With only a
// file of settings and a name, it is an application with a login.
if (args is [var settings, var application])
{
    await LoggedInWriter.RunAsync(settings, application);
    return;
}
var (silos, cluster, timeout, name) =
    (args[0], args[1], TimeSpan.FromMilliseconds(int.Parse(args[2], CultureInfo.InvariantCulture)), args[3]);

var builder = Host.CreateEmptyApplicationBuilder(null);
builder.Logging.ClearProviders();
builder.UseOrleansClient(client =>
{
    client.Configure<ClusterOptions>(options => options.ClusterId = options.ServiceId = cluster);
    client.Configure<ClientMessagingOptions>(options => options.ResponseTimeout = timeout / 3);
    client.Configure<GatewayOptions>(options => options.GatewayListRefreshPeriod = TimeSpan.FromSeconds(1));
    if (silos.Contains('='))
    {
        client.UseAdoNetClustering(options =>
        {
            options.Invariant = "Npgsql";
            options.ConnectionString = $"{silos};Search Path={cluster}";
        });
    }
    else
    {
        client.UseGatewayDiscovery(silos.Split(',').Select(IPEndPoint.Parse));
    }
});
using var host = builder.Build();
await host.StartAsync();
var grains = host.Services.GetRequiredService<IClusterClient>();
using var stopping = new CancellationTokenSource();
_ = Task.Run(() =>
{
    while (Console.ReadLine() is { } line && line != "stop")
    {
    }

    stopping.Cancel();
});
await using (var grainSession = await GrainWriterSession.OpenAsync(grains, Random.Shared.NextInt64(1, long.MaxValue), timeout))
await using (var clientSession = await ClientWriterSession.OpenAsync(grains, timeout, $"/{name}-lock"))
{
    Task[] writers =
    [
        new Writer($"{name}-grains", grainSession).RunAsync(stopping.Token),
        new Writer($"{name}-client", clientSession).RunAsync(stopping.Token),
    ];
    // A failure of either ends the program at once.
    await await Task.WhenAny(writers);
    await Task.WhenAll(writers);
}

await host.StopAsync();
