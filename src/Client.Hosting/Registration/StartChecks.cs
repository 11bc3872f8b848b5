using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Client.Hosting;

/// <summary>Checks of the final configuration. They fail the start of the host, although a client is created only when it is first
/// requested.</summary>
internal sealed class StartChecks
{
    internal static void Add(IServiceCollection services, Action<IServiceProvider> check) =>
        services.AddOptions<StartChecks>().Configure<IServiceProvider>((_, provider) => check(provider)).ValidateOnStart();
}
