using Coordination.Server.Activity;
using Coordination.Server.Background;
using Coordination.Server.Backups;
using Coordination.Server.Checkpoints;
using Coordination.Server.Cluster;
using Coordination.Server.Fairness;
using Coordination.Server.History;
using Coordination.Server.Memory;
using Coordination.Server.Sessions;
using Coordination.Server.Sweeping;
using Coordination.Server.Writing;
using Coordination.Storage;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Server;

internal static class ServerServices
{
    /// <summary>Adds the services that every silo has. The host adds their settings and a <see cref="ClusterView"/>.</summary>
    public static IServiceCollection AddServer(
        this IServiceCollection services, IDataStore store, Replica replica, SessionTracker tracker, ServingPermission permission)
    {
        services.AddSingleton(store.Log).AddSingleton(store.Checkpoint).AddSingleton(store.Notices);
        services.AddSingleton(replica).AddSingleton(tracker).AddSingleton(permission).AddSingleton<BackgroundTasks>();
        services.AddSingleton(replica.Idle);
        services.AddSingleton<CommitLoop>().AddSingleton<SiloWriter>().AddSingleton<QuotaLog>();
        services.AddSingleton<WriteAdmission>().AddSingleton<GrainAdmission>().AddSingleton<SlowedClients>();
        services.AddSingleton<SessionAdmission>();
        services.AddSingleton(provider =>
        {
            tracker.Memory = ActivatorUtilities.CreateInstance<MemoryBudget>(provider);
            return tracker.Memory;
        });
        services.AddSingleton<LogTailReader>().AddSingleton<UpdateHistory>();
        services.AddSingleton(new HistoryLimits()).AddSingleton<ChangeHistory>();
        services.AddSingleton(static provider => provider.GetRequiredService<MemoryBudget>().LogReads);
        services.AddSingleton<SessionWriter>().AddSingleton<SessionCalls>().AddSingleton<SessionExpiry>();
        services.AddSingleton<LostSessions>();
        services.AddSingleton<GrainReadiness>().AddSingleton<ExtensionsPublisher>().AddSingleton<ConfigPublisher>();
        services.AddSingleton<Checkpointer>().AddSingleton<Sweeper>().AddSingleton<ActivityRecorder>();
        services.AddSingleton(provider => ActivatorUtilities.CreateInstance<DiskSpaceMonitor>(provider, () => store.MeasureDisk()));
        services.AddSingleton<IProcessMemory, ProcessMemory>().AddSingleton<MemoryMonitor>();
        return services.AddSingleton(provider => new BackupProducer(
            store.Log, store.Checkpoint, provider.GetRequiredService<TimeProvider>())
        {
            Replica = replica,
            Room = provider.GetRequiredService<MemoryBudget>().Backups,
        });
    }

    /// <summary>Adds the services of a silo whose log other silos append to.</summary>
    public static IServiceCollection AddSharedLog(this IServiceCollection services, ISiloTable silos, TimeSpan syncLimit) =>
        services.AddSingleton(silos).AddSingleton<SiloLiveness>().AddSingleton<LeaseGuard>().AddSingleton<IsolationDetector>()
            .AddSingleton<VanishedSilos>().AddSingleton<SiloTableTimes>()
            .AddSingleton(provider => ActivatorUtilities.CreateInstance<LogFollower>(provider, syncLimit));
}
