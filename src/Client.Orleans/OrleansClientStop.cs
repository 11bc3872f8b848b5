using Coordination.Client.Gateways;
using Coordination.Client.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orleans;

namespace Coordination.Client;

/// <summary>Closes the clients of an application before the Orleans client through which they connect stops.</summary>
/// <remarks>The application disposes its services only afterwards. The sessions could not be closed then, and would keep their
/// locks until their timeout.</remarks>
internal sealed class OrleansClientStop(IServiceProvider services) : ILifecycleParticipant<IClusterClientLifecycle>, IOrleansClients
{
    private readonly List<ICoordinationClient> _clients = [];

    /// <summary>Adds an action that receives each client that the application creates.</summary>
    /// <remarks>Coordination.Client.Hosting calls this method by its name, because it must not depend on Orleans.</remarks>
    public static void Register(IServiceCollection services)
    {
        services.TryAddSingleton<OrleansClientStop>();
        services.TryAddSingleton<IOrleansClients>(static provider => provider.GetRequiredService<OrleansClientStop>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<ILifecycleParticipant<IClusterClientLifecycle>, OrleansClientStop>(
            static provider => provider.GetRequiredService<OrleansClientStop>()));
        services.TryAddSingleton<Action<CoordinationClientOptions, ICoordinationClient>>(
            static provider => provider.GetRequiredService<OrleansClientStop>().Add);
    }

    // The last stage stops first.
    public void Participate(IClusterClientLifecycle lifecycle) => lifecycle.Subscribe(
        nameof(OrleansClientStop), ServiceLifecycleStage.Last, static _ => Task.CompletedTask, CloseAllAsync);

    public bool Contains(ICoordinationClient client)
    {
        if (services.GetService<SeparateOrleansClient>()?.Sessions.Contains(client) == true)
            return true;
        lock (_clients)
            return _clients.Contains(client);
    }

    // Each client waits at most for its CloseTimeout.
    public async Task CloseAllAsync(CancellationToken cancellationToken)
    {
        ICoordinationClient[] clients;
        lock (_clients)
            clients = [.. _clients];
        await Task.WhenAll(clients.Select(static client => client.DisposeAsync().AsTask())).WaitAsync(cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void Add(CoordinationClientOptions options, ICoordinationClient client)
    {
        if (options.Transport is not GrainTransport { Factory: { } factory })
            return;
        if (services.GetService<SeparateOrleansClient>() is { } separate && factory == separate.Grains)
        {
            separate.Sessions.Add(options, client);
        }
        else if (factory == services.GetService<IClusterClient>() || factory == services.GetService<IGrainFactory>())
        {
            lock (_clients)
                _clients.Add(client);
        }
    }
}
