using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Messaging;

namespace Coordination.Client.Gateways;

/// <summary>Fails the start if the application has configured an Orleans client after Coordination's. Orleans merges both calls
/// into one client, which would dial the application's cluster and blame Coordination's silos.</summary>
internal sealed class ReplacedSettingsCheck : IHostedService
{
    /// <remarks>It compares registrations, and does so before the host constructs any other service. The application's list of
    /// gateways can depend on the session, which depends on that list.</remarks>
    public static void Add(IServiceCollection services)
    {
        var own = FindGatewayList(services);
        services.Insert(0, ServiceDescriptor.Singleton<IHostedService>(
            _ => FindGatewayList(services) == own ? new ReplacedSettingsCheck() : throw Failure("its list of gateways")));
    }

    public static InvalidOperationException Failure(string replaced) => new(
        $"a call after AddCoordinationOrleansClient has configured the same Orleans client, and has replaced {replaced}. Orleans "
        + "allows only one client in a host. Call UseOrleansClient first, and AddCoordinationOrleansClient after it, which then "
        + "keeps Coordination's client separate");

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private static ServiceDescriptor? FindGatewayList(IServiceCollection services) =>
        services.LastOrDefault(static service => service.ServiceType == typeof(IGatewayListProvider) && !service.IsKeyedService);
}
