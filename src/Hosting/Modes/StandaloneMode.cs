using System.Net;
using Coordination.Hosting.Clustering;
using Coordination.Hosting.Diagnosing;
using Coordination.Hosting.Monitoring;
using Coordination.Hosting.Options;
using Coordination.Server;
using Coordination.Server.Cluster;
using Coordination.Server.Sessions;
using Coordination.Storage;
using Coordination.ZooKeeperFrontend;
using Coordination.ZooKeeperFrontend.Serving;
using Orleans;
using Orleans.Hosting;
using EndpointOptions = Orleans.Configuration.EndpointOptions;

namespace Coordination.Hosting.Modes;

/// <summary>One silo with a data folder. It exits after any failure.</summary>
internal class StandaloneMode(SiloSetup setup) : SiloMode(setup)
{
    public override Type[] ServicesForOrleans => [];

    protected override ImportTarget? ImportTarget => ImportTarget.OfFolder(Options, OpenStoreAsync);

    public override async Task<IDataStore> OpenStoreAsync(CancellationToken cancellationToken)
    {
        var folder = SiloStore.OpenFolder(Options, Setup.Report);
        return await SiloStore.PrepareAsync(folder, () =>
        {
            SiloStore.ExpectStandaloneFolder(Options, folder.SegmentLog.ReadRaft());
            folder.SegmentLog.RevokeFounding();
            return SiloStore.BeginAtAsync(folder, Options.FirstZxid, cancellationToken);
        });
    }

    // Orleans clients have a gateway, but a silo port, if one is configured, accepts no peer. Reminders need not be durable: they
    // move the sessions of a dead silo, and this one takes over all sessions when it starts.
    public override void ConfigureOrleans(ISiloBuilder silo, SiloOptions options)
    {
        int port = options.SiloPort == 0 ? EndpointOptions.DEFAULT_SILO_PORT : options.SiloPort;
        var self = new IPEndPoint(options[KnownOptions.SiloAddress], port);
        silo.UseLocalhostClustering(port, options.GatewayPort, self, options.Cluster, options.Cluster);
        silo.Configure<EndpointOptions>(endpoint => endpoint.AdvertisedIPAddress = self.Address);
        SiloProof.AcceptNoPeer(silo.Services);
        silo.AddReminders().Services.AddSingleton<IReminderTable, MemoryReminderTable>();
    }

    public override void AddServices(IServiceCollection services) =>
        services.AddSessionsOnFullDisk().AddSingleton<ModeHealth>().AddChecks<DamageChecks>();

    public override Task<ClusterView> JoinAsync(LoadedState state, CancellationToken cancellationToken) =>
        Task.FromResult<ClusterView>(new StandaloneView(state.Replica.Identity));

    public override void StartTasks(SiloTasks tasks)
    {
        // No other silo owns a session. Each gets its full timeout.
        foreach (var session in tasks.Get<Replica>().State.Sessions.Values)
            tasks.Get<SessionTracker>().Adopt(session);
        tasks.RunOnce(tasks.Get<ConfigPublisher>().WithdrawAsync);
        tasks.Run(tasks.Get<FullDiskMonitor>().RunAsync);
        SiloLifecycle.StartWriting(tasks);
    }
}
