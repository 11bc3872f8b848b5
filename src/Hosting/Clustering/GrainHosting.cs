using Coordination.Hosting.Http.ConsoleHosting;
using Coordination.Hosting.Modes;
using Coordination.Hosting.Options;
using Coordination.Hosting.Ports;
using Coordination.Server.Cluster;
using Coordination.Silo.Clustering;
using Coordination.Silo.Http.ConsoleHosting;
using Orleans.Configuration;
using Orleans.Dashboard;
using Orleans.Hosting;
using Orleans.Runtime;
using SiloOptions = Coordination.Hosting.Options.SiloOptions;

namespace Coordination.Hosting.Clustering;

/// <summary>Configures what Orleans has in common in several modes.</summary>
internal static class GrainHosting
{
    private const int DirectoryCacheSize = 10_000;

    public static void AddOrleans(this WebApplicationBuilder builder, SiloMode mode, ListenEndpoints ports)
    {
        var (options, first) = (ports.Options, builder.Services.Count);
        builder.UseOrleans(silo =>
        {
            silo.Configure<ClusterOptions>(cluster => cluster.ClusterId = cluster.ServiceId = options.Cluster);
            // Orleans allocates the cache when it starts: 18 MB for the default of a million entries.
            silo.Configure<GrainDirectoryOptions>(static directory => directory.CacheSize = DirectoryCacheSize);
            silo.Services.AddSingleton<IFatalErrorHandler, OrleansFailure>();
            OrleansListeners.Install(silo.Services, ports);
            if (options.SiloTls is { } tls)
                SiloTls.Install(silo, tls, options.Cluster);
            mode.ConfigureOrleans(silo, options);
            // Its trace would show the silo's log to every reader.
            if (options.Console.HasOrleansDashboard)
                silo.AddDashboard(static dashboard => dashboard.HideTrace = true);
        });
        OrleansStart.Install(builder.Services, first);
    }

    /// <summary>Forms an Orleans cluster with the other silos. The caller has added the table of reminders.</summary>
    public static void UseCluster<TMembershipTable>(this ISiloBuilder silo, SiloOptions options)
        where TMembershipTable : class, Orleans.IMembershipTable
    {
        silo.Configure<EndpointOptions>(endpoint =>
        {
            endpoint.AdvertisedIPAddress = options[KnownOptions.SiloAddress];
            endpoint.SiloPort = options.SiloPort;
            endpoint.GatewayPort = options.GatewayPort;
        });
        silo.Configure<ClusterMembershipOptions>(membership => Tune(membership, options[KnownOptions.SiloLease]));
        silo.Services.AddSingleton<StartRetry>().AddSingleton<IServingSilos, ServingSilos>();
        ShutdownMembershipTable.Install<TMembershipTable>(silo.Services);
        SharedReminderTable.Install(silo.Services);
        silo.Services.AddGrainService<IServingService, ServingService>();
        // The console of another silo asks this one, even if it has no console itself.
        silo.Services.AddGrainService<IReportService, ReportService>();
    }

    // A silo is declared dead after three to five seconds: it misses three probes, one per second, and two other silos agree. A
    // longer lease allows longer pauses, so it increases the number of probes. ZooKeeper clients do not wait for this, since their
    // requests do not use grains.
    private static void Tune(ClusterMembershipOptions membership, TimeSpan lease)
    {
        membership.ProbeTimeout = TimeSpan.FromSeconds(1);
        // Orleans would halve the timeout on a fast network, and probe twice as often.
        membership.MinProbeTimeout = membership.ProbeTimeout;
        membership.MaxProbeTimeout = TimeSpan.FromSeconds(1.3);
        membership.NumMissedProbesLimit = Math.Max(3, (int)Math.Ceiling(lease.TotalSeconds * 3 / 10));
        membership.NumVotesForDeathDeclaration = 2;
        membership.TableRefreshTimeout = TimeSpan.FromSeconds(10);
        // Longer, since it compares clocks of different machines. A starting silo waits this long if all others have died and none
        // of them was declared dead.
        membership.IAmAliveTablePublishTimeout = TimeSpan.FromSeconds(5);
        membership.NumMissedTableIAmAliveLimit = 4;
    }
}

/// <summary>Shuts the silo down after a fatal error of Orleans, which would otherwise abort the process.</summary>
internal sealed class OrleansFailure(SiloTasks tasks) : IFatalErrorHandler
{
    public bool IsUnexpected(Exception exception) => true;

    // If there is no exception, other silos have declared this one dead.
    public void OnFatalException(object? sender, string? context, Exception? exception) =>
        tasks.Fail(exception ?? new SiloDeclaredDeadException());
}
