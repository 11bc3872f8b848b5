using Coordination.Client.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Client.Contender;

/// <summary>An application with an Orleans client that catches no exception of its start, as in the manual.</summary>
internal sealed class WaitingHost : IHostedService
{
    public const string Argument = "--waiting-host";

    public static Task RunAsync(string gateways, bool waitsForSilo)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.AddCoordinationOrleansClient(gateways);
        builder.Services.Configure<CoordinationHostOptions>(options => options.WaitForSilo = waitsForSilo);
        builder.Services.AddHostedService<WaitingHost>();
        return builder.Build().RunAsync();
    }

    // As a web server does.
    public Task StartAsync(CancellationToken cancellationToken) => Task.Delay(1, cancellationToken);

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
