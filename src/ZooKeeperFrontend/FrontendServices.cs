using Coordination.Server;
using Coordination.Server.Sessions;
using Coordination.ZooKeeperFrontend.Auditing;
using Coordination.ZooKeeperFrontend.Authentication;
using Coordination.ZooKeeperFrontend.ChangeStreams;
using Coordination.ZooKeeperFrontend.Connections;
using Coordination.ZooKeeperFrontend.Control;
using Coordination.ZooKeeperFrontend.FourLetterWords;
using Coordination.ZooKeeperFrontend.History;
using Coordination.ZooKeeperFrontend.Requests;
using Coordination.ZooKeeperFrontend.Serving;
using Coordination.ZooKeeperFrontend.Sharing;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.ZooKeeperFrontend;

internal static class FrontendServices
{
    /// <summary>Adds the services for ZooKeeper's protocol. The host adds the <see cref="FrontendOptions"/>, the
    /// <see cref="Administrators"/>, the <see cref="Drain"/>, and further <see cref="IControlHandler"/>s.</summary>
    public static IServiceCollection AddFrontend(this IServiceCollection services)
    {
        services.AddSingleton<ZooKeeperConnectionHandler>().AddSingleton<ConnectRequestHandler>().AddSingleton<FrontendLog>();
        services.AddSingleton<ClientConnectionFactory>().AddSingleton<AttachedSession.Factory>();
        services.AddSingleton<ConnectionReads.Factory>().AddSingleton<ConnectionWrites.Factory>();
        services.AddSingleton<RequestExecutor.Factory>().AddSingleton<UpdateWatches.Factory>().AddSingleton<SaslLogin.Factory>();
        services.AddSingleton<ConnectionTable>().AddSingleton<ConnectionThrottle>().AddSingleton<SessionIds>();
        services.AddSingleton<ChildListCache>().AddSingleton<ClientBackups>().AddSingleton<LargeRequests>();
        services.AddSingleton<PastSearches>().AddSingleton<OperatorAudit>();
        services.AddSingleton<ServingState>().AddSingleton<ServingMonitor>().AddSingleton<ReadOnlySessions>();
        services.AddSingleton<FourLetterWordHandler>().AddSingleton<ServerMonitor>().AddSingleton<ServerListings>();
        services.AddSingleton<ConnectRejections>().AddSingleton<ControlTable>().AddSingleton<IControlHandler, BalanceControl>();
        services.AddSingleton<SharedCapacity>().AddSingleton<TimeSliceScheduler>().AddSingleton<ClientRestrictions>();
        services.AddSingleton<EventSender>().AddSingleton<SpreadAdvisor>().AddSingleton<IControlHandler, TicketControl>();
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
