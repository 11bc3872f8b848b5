using Coordination.Hosting.Activity;
using Coordination.Hosting.Clustering;
using Coordination.Hosting.Diagnosing;
using Coordination.Hosting.Http;
using Coordination.Hosting.Http.ConsoleHosting;
using Coordination.Hosting.Logging;
using Coordination.Hosting.Modes;
using Coordination.Hosting.Monitoring;
using Coordination.Hosting.Options;
using Coordination.Hosting.Ports;
using Coordination.Hosting.Reports;
using Coordination.Server;
using Coordination.ZooKeeperFrontend;
using Coordination.ZooKeeperFrontend.Control;

namespace Coordination.Hosting;

/// <summary>Combines the services of the libraries and of the mode.</summary>
internal static class SiloServices
{
    /// <summary>Creates a builder that reads no settings and handles no signals.</summary>
    public static WebApplicationBuilder CreateBuilder()
    {
        // Other builders watch the working directory for changed settings, and would be notified of every write to the data there.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton<IHostLifetime, EmbeddedLifetime>().AddSingleton(TimeProvider.System);
        builder.Services.AddRoutingCore().AddMetrics();
        return builder;
    }

    public static WebApplicationBuilder Configure(SiloMode mode, LoadedState state, ListenEndpoints ports, Action<Exception> fail)
    {
        var (builder, options) = (CreateBuilder(), ports.Options);
        builder.Configuration.AddConfiguration(options.Values);
        mode.Setup.AddLogging(builder.Logging);
        builder.Services.AddSingleton<PlannedStops>().AddSingleton<ILoggerFactory, SiloLogFilter>();
        // The exception that prevents a start is reported in a single line by the program.
        builder.Logging.AddFilter("Microsoft.Extensions.Hosting.Internal.Host", LogLevel.None);
        builder.Services
            .AddSingleton(mode).AddSingleton(options).AddSingleton(provider => new SiloTasks(provider, fail))
            .AddServer(state.Store, state.Replica, state.Tracker, state.Permission).AddFrontend()
            .AddSettings(options, mode, state).AddDiagnosis(mode, options, state.Store).AddHttpPages(state.Store);
        builder.Services.AddSingleton(mode.Drain).AddSingleton<Administrators>().AddSingleton<LocalSuperuser>();
        builder.Services.AddControl<TopControl>().AddControl<SessionControl>().AddControl<RestrictionControl>();
        builder.Services.AddSingleton<StoredRestrictions>();
        builder.Services.AddSingleton<OwnReports>().AddSingleton<GrainPeerReports>().AddSingleton(mode.GetPeerReports);
        builder.AddOrleansSupervisor(ports);
        builder.WebHost.Listen(ports, mode.HeldPorts);
        mode.AddServices(builder.Services);
        mode.Setup.ConfigureServices?.Invoke(builder.Services);
        return builder;
    }

    /// <param name="builder">The result of <see cref="Configure"/>.</param>
    /// <param name="ending">Cancelled when the silo begins to stop.</param>
    public static WebApplication Create(WebApplicationBuilder builder, CancellationToken ending)
    {
        var app = builder.Build();
        ending.Register(app.Lifetime.StopApplication);
        ending.Register(app.Services.GetRequiredService<PlannedStops>().BeginStop);
        var options = app.Services.GetRequiredService<SiloOptions>();
        if (options.HttpPort != 0)
        {
            app.MapSiloPages();
            app.MapAdminPages();
            app.MapConsole();
        }
        // The histograms count from their creation on.
        if (options.HttpPort != 0 || options.MetricsEndPoint is not null)
            app.Services.GetServices<IMetricSource>();
        return app;
    }

    public static IServiceCollection AddControl<T>(this IServiceCollection services)
        where T : class, IControlHandler =>
        services.AddSingleton<T>().AddSingleton<IControlHandler>(static provider => provider.GetRequiredService<T>());

    private static IServiceCollection AddHttpPages(this IServiceCollection services, Storage.IDataStore store) => services
        .AddSingleton(new StoreMonitor(store)).AddSingleton<ConfigurationReport>()
        .AddSingleton<AdminListings>().AddSingleton<ClusterCommands>().AddSingleton<AdminCommands>()
        .AddSingleton<AdminVisitors>().AddControl<ConsoleLinks>()
        .AddSingleton(provider => new ConsoleHost(provider, provider.GetRequiredService<SiloOptions>(), store.TicketKey));
}
