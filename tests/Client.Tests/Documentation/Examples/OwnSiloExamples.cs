using System.Net;
using Coordination.Client.Hosting;
using Coordination.Grains;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans;
using Orleans.Hosting;
using Orleans.Runtime;

namespace Coordination.Client.Tests.Documentation.Examples;

/// <summary>An application with its own silo calls Coordination's grains.</summary>
[Trait("Length", "long")]
public sealed class OwnSiloExamples
{
    [Fact]
    public async Task Grain_of_the_application_calls_the_grains_through_a_second_host()
    {
        int gateway = FreePort.Take();
        // In another process, the silo does not know the application's types.
        await using var server = await SiloProcess.StartAsync(new SiloOptions { Arguments = ["--gateway-port", $"{gateway}"] });
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["ConnectionStrings:Coordination"] = server.HostAndPort;
        builder.Configuration["ConnectionStrings:Gateways"] = $"127.0.0.1:{gateway}";
        builder.AddCoordinationClient("Coordination");
        builder.UseOrleans(static silo =>
            silo.ConfigureEndpoints(IPAddress.Loopback, FreePort.Take(), gatewayPort: 0).UseCoordinationClustering());
        var rejection = Assert.Throws<InvalidOperationException>(() => builder.AddCoordinationOrleansClient("Gateways"));
        Assert.Contains("in a second host", rejection.Message);
        var started = new TaskCompletionSource<IGrainFactory>(TaskCreationOptions.RunContinuationsAsynchronously);
        builder.Services.AddSingleton(started).AddHostedService<StartSignal>();

        await using var running = new Running(stop => RunAsync(builder, stop));

        var grain = (await Wait.ForAsync(started.Task)).GetGrain<IInvoiceGrain>("a");
        RequestContext.Set("tenant", new InvoiceTenant("a"));
        Assert.Equal("0 1 1", await Wait.ForAsync(grain.NumberAsync()));
    }

    private static async Task RunAsync(HostApplicationBuilder builder, CancellationToken cancellationToken)
    {
        // example: ownsilo
        var second = Host.CreateEmptyApplicationBuilder(null);
        second.Configuration.AddConfiguration(builder.Configuration);
        second.AddCoordinationOrleansClient("Gateways"); // ConnectionStrings:Gateways, such as "silo1:30000,silo2:30000"
        using var coordination = second.Build();
        await coordination.StartAsync(cancellationToken);

        builder.Services.AddSingleton(coordination.Services.GetRequiredService<OrleansSession>());
        builder.Services.AddKeyedSingleton("coordination", coordination.Services.GetRequiredService<IClusterClient>());
        await builder.Build().RunAsync(cancellationToken);
        await coordination.StopAsync(CancellationToken.None);
        // end
        cancellationToken.ThrowIfCancellationRequested();
    }

    private sealed class StartSignal(
        TaskCompletionSource<IGrainFactory> started, IGrainFactory grains, IHostApplicationLifetime lifetime) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken)
        {
            lifetime.ApplicationStarted.Register(() => started.SetResult(grains));
            return Task.CompletedTask;
        }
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
        RequestContext.Clear();
        var first = await session.TakeNumbersAsync("shop-invoices", 1);
        var second = await grains.GetGrain<ISequencerGrain>(0).TakeAsync("shop-invoices", 1, await session.GetTicketAsync());
        await session.Client.EnsurePathAsync("/invoices");
        var stat = await session.Znode("/invoices").SetAsync([1]);
        return $"{first.First} {second.First} {stat.Version}";
    }
}
