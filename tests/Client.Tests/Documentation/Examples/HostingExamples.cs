using System.Text;
using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;
using Orleans;
using static Coordination.Client.Tests.Documentation.Examples.ExampleWork;

namespace Coordination.Client.Tests.Documentation.Examples;

/// <summary>The examples of hosted applications in docs/develop.</summary>
internal static class HostingExamples
{
    public static async Task HostAsync(string servers)
    {
        // example: host
        // Configuration is loaded before services exist, so create the client first and use it for both.
        await using var client = new CoordinationClient(new CoordinationClientOptions { ConnectionString = servers });
        var builder = Host.CreateApplicationBuilder();
        builder.Configuration.AddCoordination(client, "/taier/conf");
        builder.Services.Configure<JobOptions>(builder.Configuration.GetSection("jobs"));

        builder.Services.AddCoordination(client);
        builder.Services.AddLeaderElectedService<Janitor>();
        builder.Services.AddHealthChecks().AddCoordination();
        using var host = builder.Build();
        // end
        Assert.NotNull(host.Services.GetRequiredService<IOptionsMonitor<JobOptions>>());
        Assert.NotNull(host.Services.GetRequiredService<HealthCheckService>());
    }

    public static void Live(IHostApplicationBuilder builder)
    {
        // example: live
        builder.AddCoordinationOrleansClient("Coordination"); // Or AddCoordinationClient.
        builder.Configuration.AddCoordination("/conf");
        builder.Services.Configure<JobOptions>(builder.Configuration.GetSection("jobs"));
        // end
    }

    public static async Task ConfiguredAsync(string servers)
    {
        // example: configured
        var builder = Host.CreateApplicationBuilder();
        builder.AddCoordinationClient("Coordination");
        using var host = builder.Build();
        // end
        builder.Configuration["ConnectionStrings:Coordination"] = servers;
        await host.Services.GetRequiredService<ICoordinationClient>().ConnectedAsync();
    }

    public static async Task SettingsAsync(string servers)
    {
        string json = await DocumentationPage.ReadBlockAsync("docs/develop/client.md", "\"ConnectionStrings\"");
        using var settings = new MemoryStream(Encoding.UTF8.GetBytes(json.Replace("zoo1:2181,zoo2:2181/taier", servers)));
        var builder = Host.CreateApplicationBuilder();
        builder.Configuration.AddJsonStream(settings);
        builder.AddCoordinationClient("Coordination");
        using var host = builder.Build();
        var session = await host.Services.GetRequiredService<ICoordinationClient>().ConnectedAsync();
        Assert.Equal(TimeSpan.FromSeconds(15), session.Timeout);
    }

    public static void Telemetry()
    {
        var builder = Host.CreateApplicationBuilder();
        // example: telemetry
        builder.Services.AddOpenTelemetry()
            .WithTracing(static tracing => tracing.AddSource(CoordinationClient.ActivitySourceName))
            .WithMetrics(static metrics => metrics.AddMeter(CoordinationClient.MeterName));
        // end
        using var host = builder.Build();
        Assert.NotNull(host.Services.GetRequiredService<TracerProvider>());
        Assert.NotNull(host.Services.GetRequiredService<MeterProvider>());
    }

    public static void Clusters(string servers, string billingServers)
    {
        // example: clusters
        var builder = Host.CreateApplicationBuilder();
        builder.AddCoordinationClient("Coordination");
        builder.AddKeyedCoordinationClient("billing");
        builder.Services.AddSingleton<Invoices>(); // class Invoices([FromKeyedServices("billing")] ICoordinationClient client)
        using var host = builder.Build();
        // end
        builder.Configuration["ConnectionStrings:Coordination"] = servers;
        builder.Configuration["ConnectionStrings:Billing"] = billingServers;
        var billing = host.Services.GetRequiredKeyedService<ICoordinationClient>("billing");
        Assert.Same(billing, host.Services.GetRequiredService<Invoices>().Client);
        Assert.NotSame(billing, host.Services.GetRequiredService<ICoordinationClient>());
    }

    public static async Task GrainsAsync(IClusterClient grains)
    {
        // example: grains
        var options = new CoordinationClientOptions { ConnectionString = "/" }.UseOrleans(grains);
        await using var client = await CoordinationClient.ConnectAsync(options);
        await client.EnsurePathAsync("/quota/daily-clean");

        // In an application with an Orleans client among its services:
        var builder = Host.CreateApplicationBuilder();
        builder.Services.AddCoordination(
            "/", (services, connecting) => connecting.UseOrleans(services.GetRequiredService<IClusterClient>()));
        // end
        builder.Services.AddSingleton(grains);
        using var host = builder.Build();
        Assert.NotNull(await host.Services.GetRequiredService<ICoordinationClient>().ExistsAsync("/quota/daily-clean"));
    }

    // example: elected
    private sealed class Janitor(ICoordinationClient client) : LeaderElectedService(client, "/janitor")
    {
        protected override async Task LeadAsync(Leadership lead, CancellationToken cancellationToken)
        {
            while (true)
            {
                await CleanAsync(lead.FencingToken, cancellationToken);
                await Task.Delay(TimeSpan.FromHours(24), cancellationToken);
            }
        }
    }
    // end

    private sealed class Invoices([FromKeyedServices("billing")] ICoordinationClient client)
    {
        public ICoordinationClient Client => client;
    }

    private sealed class JobOptions
    {
        public int Timeout { get; set; }
    }
}
