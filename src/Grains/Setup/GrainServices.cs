using Coordination.Grains.GatewayPort;
using Coordination.Grains.LogAccess;
using Coordination.Grains.Memory;
using Coordination.Grains.Sessions;
using Coordination.Grains.Subscriptions;
using Coordination.Grains.Znodes;
using Microsoft.Extensions.DependencyInjection;
using Orleans;
using Orleans.Hosting;
using Orleans.Serialization.Cloning;
using Orleans.Storage;

namespace Coordination.Grains.Setup;

internal static class GrainServices
{
    /// <summary>Adds what the grains use, after Orleans. The host adds the <see cref="GrainOptions"/>.</summary>
    public static IServiceCollection AddGrains(this IServiceCollection services)
    {
        ClientNameCheck.Install(services);
        services.AddPlacementDirector<NamedSiloPlacement, NamedSiloDirector>();
        // Orleans would copy each reply with rows twice before it serializes that, and no attribute exempts a result. This applies
        // to arrays that are results or elements of collections, so a grain must not keep or change those. Fields are still copied.
        services.AddSingleton<IDeepCopier<byte[]>, ShallowCopier<byte[]>>();
        return services.AddSingleton<ReplicaReader>().AddSingleton<TicketVerifier>().AddSingleton<SessionBackstop>()
            .AddSingleton<GrainWriter>().AddSingleton<SubscriptionHost>().AddSingleton<IIncomingGrainCallFilter, ClientCallFilter>()
            .AddSingleton<SiloChanges>().AddSingleton<SubscriberShares>().AddSingleton<IdleZnodes>()
            .AddSingleton<AbandonedRecords>().AddSingleton<GatewayList>().AddSingleton<ResponseWindows>()
            .AddSingleton<ActivationMemory>().AddSingleton<SessionCallRoom>().AddSingleton<TermGrains>()
            .AddHostedService(static provider => provider.GetRequiredService<IdleZnodes>());
    }

    /// <summary>Keeps subscribers in the default grain storage, which the caller adds.</summary>
    public static IServiceCollection AddStoredSubscribers(this IServiceCollection services) =>
        services.AddSingleton<IGrainStorageSerializer, SealedStateSerializer>().AddSingleton<SealedRecords>()
            .AddSingleton<SubscribedPaths>().AddHostedService<SubscriptionKeeper>();
}
