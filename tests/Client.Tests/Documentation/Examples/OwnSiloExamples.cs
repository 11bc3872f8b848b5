using System.Net;
using Coordination.Client.Hosting;
using Coordination.Grains;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans;
using Orleans.Hosting;
using Orleans.Runtime;
using EndpointOptions = Orleans.Configuration.EndpointOptions;

namespace Coordination.Client.Tests.Documentation.Examples;

/// <summary>An application with its own silo calls Coordination's grains.</summary>
[Trait("Length", "long")]
public sealed class OwnSiloExamples
{
    [Fact]
    public async Task Grain_of_the_application_calls_the_grains_through_the_keyed_client()
    {
        int gateway = FreePort.Take();
        // In another process, the silo does not know the application's types.
        await using var server = await SiloProcess.StartAsync(new SiloOptions { Arguments = ["--gateway-port", $"{gateway}"] });
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["ConnectionStrings:Coordination"] = server.HostAndPort;
        builder.Configuration["ConnectionStrings:Gateways"] = $"127.0.0.1:{gateway}";
        builder.Services.Configure<EndpointOptions>(static ports =>
            (ports.AdvertisedIPAddress, ports.SiloPort, ports.GatewayPort) = (IPAddress.Loopback, FreePort.Take(), 0));
        // example: ownsilo
        builder.AddCoordinationClient("Coordination");
        builder.UseOrleans(silo => silo.UseCoordinationClustering());
        builder.AddCoordinationOrleansClient("Gateways"); // ConnectionStrings:Gateways, such as "silo1:30000,silo2:30000"
        // end
        using var host = builder.Build();
        await Wait.ForAsync(host.StartAsync());

        var grain = host.Services.GetRequiredService<IGrainFactory>().GetGrain<IInvoiceGrain>("a");
        RequestContext.Set("tenant", new InvoiceTenant("a"));
        Assert.Equal("0 1 1", await Wait.ForAsync(grain.NumberAsync()));
        await Wait.ForAsync(host.StopAsync());
    }
}

[GenerateSerializer]
public sealed record InvoiceTenant([property: Id(0)] string Name);

public interface IInvoiceGrain : IGrainWithStringKey
{
    Task<string> NumberAsync();
}

public sealed class InvoiceGrain(OrleansSession session, [FromKeyedServices("coordination")] IClusterClient grains)
    : Grain, IInvoiceGrain
{
    public async Task<string> NumberAsync()
    {
        var first = await session.TakeNumbersAsync("shop-invoices", 1);
        var second = await grains.GetGrain<ISequencerGrain>(0).TakeAsync("shop-invoices", 1, await session.GetTicketAsync());
        await session.Client.EnsurePathAsync("/invoices");
        var stat = await session.Znode("/invoices").SetAsync([1]);
        return $"{first.First} {second.First} {stat.Version}";
    }
}
