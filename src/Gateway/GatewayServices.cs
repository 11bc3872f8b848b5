using Coordination.Gateway.Auditing;
using Coordination.Gateway.Authentication;
using Coordination.Gateway.Connections;
using Coordination.Gateway.Control;
using Coordination.Gateway.FourLetterWords;
using Coordination.Gateway.History;
using Coordination.Gateway.Requests;
using Coordination.Gateway.Serving;
using Coordination.Gateway.Sharing;
using Coordination.Gateway.Updates;
using Coordination.Server;
using Coordination.Server.Sessions;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Gateway;

internal static class GatewayServices
{
    /// <summary>Adds the services for ZooKeeper's protocol. The host adds the <see cref="GatewayOptions"/>, the
    /// <see cref="Administrators"/>, the <see cref="Drain"/>, and further <see cref="IControlHandler"/>s.</summary>
    public static IServiceCollection AddGateway(this IServiceCollection services)
    {
        services.AddSingleton<ZooKeeperConnectionHandler>().AddSingleton<ConnectRequestHandler>().AddSingleton<GatewayLog>();
        services.AddSingleton<ClientConnectionFactory>().AddSingleton<AttachedSession.Factory>();
        services.AddSingleton<ConnectionReads.Factory>().AddSingleton<ConnectionWrites.Factory>();
        services.AddSingleton<RequestExecutor.Factory>().AddSingleton<UpdateWatches.Factory>().AddSingleton<SaslLogin.Factory>();
        services.AddSingleton<ConnectionTable>().AddSingleton<ConnectionThrottle>().AddSingleton<SessionIds>();
        services.AddSingleton<ChildListCache>().AddSingleton<ClientBackups>().AddSingleton<LargeRequests>();
        services.AddSingleton<PastSearches>().AddSingleton<OperatorAudit>();
        services.AddSingleton<ServingState>().AddSingleton<ServingMonitor>().AddSingleton<ReadOnlySessions>();
        services.AddSingleton<FourLetterWordHandler>().AddSingleton<ServerMonitor>().AddSingleton<ServerListings>();
        services.AddSingleton<ConnectRejections>().AddSingleton<ControlTable>().AddSingleton<IControlHandler, BalanceControl>();
        services.AddSingleton<SharedCapacity>().AddSingleton<TurnScheduler>().AddSingleton<ClientRestrictions>();
        services.AddSingleton<EventSender>().AddSingleton<IControlHandler, TicketControl>();
        return services.AddSingleton<ServerVersion>().AddSingleton<ServerStatistics>();
    }

    /// <summary>Lets clients open sessions while the disk is full. No other silo may write the log.</summary>
    public static IServiceCollection AddSessionsOnFullDisk(this IServiceCollection services) => services
        .AddSingleton<FullDiskMonitor>()
        .AddSingleton(static provider => new ReadOnlySessions(
            provider.GetRequiredService<SessionTracker>(), provider.GetRequiredService<SessionLimits>(),
            provider.GetRequiredService<Replica>())
        {
            NextId = provider.GetRequiredService<SessionIds>().Next,
        });
}
