using Coordination.Hosting.Diagnosing;
using Coordination.Hosting.Options;
using Coordination.Hosting.Reports;
using Coordination.Hosting.Switching;
using Coordination.Server;
using Coordination.Server.Cluster;
using Coordination.Storage;
using Coordination.Storage.Addresses;
using Coordination.ZooKeeperFrontend.Serving;
using Orleans.Hosting;

namespace Coordination.Hosting.Modes;

/// <summary>A way to deploy a silo. <see cref="SiloLifecycle"/> calls its methods in their order here.</summary>
/// <remarks>A mode outlives the restarts of its silo. Other code asks it for capabilities, never for its type.</remarks>
internal abstract class SiloMode(SiloSetup setup) : IDisposable
{
    private readonly Lazy<ILoggerFactory> _logging = new(() => LoggerFactory.Create(setup.AddLogging));
    private bool? _awaitsImport;

    public SiloSetup Setup => setup;

    public SiloOptions Options { get; protected set; } = setup.Options;

    public Drain Drain { get; } = new();

    public SampleHistory Samples { get; } = new();

    public HeldPorts HeldPorts { get; } = new();

    /// <summary>Null without <c>--replace-zookeeper</c>.</summary>
    public ReplacedServer? Replaced { get; private set; }

    /// <summary>The log for what outlives a silo. It is created at the first use, so that it does not delay the start.</summary>
    public ILoggerFactory Logging => _logging.Value;

    /// <summary>How long the replica may be behind the log; null if no other silo appends to it.</summary>
    public virtual TimeSpan? SyncLimit => null;

    /// <summary>Whether the first write of a silo incarnation begins an epoch.</summary>
    public virtual bool BeginsEpoch => Options.PeerType == SiloRole.Participant;

    /// <summary>The time after the beginning of an epoch in which a silo begins no other.</summary>
    public virtual TimeSpan MinEpochLength => TimeSpan.Zero;

    /// <summary>Whether the tool needs the <see cref="LocalSuperuser"/> even if a superuser is configured.</summary>
    public virtual bool NeedsLocalSuperuser => false;

    /// <summary>Whether the silo forwards its writes to the log grain. Valid when the store is open.</summary>
    public virtual bool UsesLogGrain => false;

    /// <summary>The services of <see cref="AddServices"/> that Orleans and the grains use, beside those of every mode. Orleans has
    /// a container of its own, whose creation fails if the silo lacks one of them. Valid when the store is open.</summary>
    public abstract Type[] ServicesForOrleans { get; }

    /// <summary>Why the silo accepts no writes, whenever that is so, and what the operator can do.</summary>
    public virtual (string ForHealthCheck, string ForConsole, string Remedy) ReadOnlyCause => (
        "the lease expired or the log cannot be read", "accepts no writes: its lease has expired, or it cannot read the log",
        "Check the network, and the database or the other servers of the ensemble.");

    /// <summary>What the start waits for; null if that is not known.</summary>
    public virtual string? Obstacle => null;

    /// <summary>Where the data of <c>--zoo-cfg</c> belongs; null if it is not imported.</summary>
    protected abstract ImportTarget? ImportTarget { get; }

    /// <summary>Whether ZooKeeper has data that this server must receive from the others.</summary>
    protected bool AwaitsImport => _awaitsImport is true;

    /// <exception cref="OptionException">The options contradict each other.</exception>
    public static SiloMode Select(SiloSetup setup)
    {
        if (setup.ZooCfg is { } zooCfg)
        {
            var options = ZooCfgEnsemble.Apply(
                zooCfg.File, setup.Options, finding => setup.Report($"{zooCfg.File.Path}: {finding.Subject}: {finding.Problem}"));
            setup = setup with { Options = options };
        }
        return setup.Options[KnownOptions.Ensemble] is not null ? new EnsembleMode(setup)
            : setup.Options[KnownOptions.Database] is { } database
                ? new PostgresMode(setup, ConnectionStringCheck.ExpectValid(
                    database, setup.Options.Cluster, warning => setup.Report($"warning: {warning}")))
            : new StandaloneMode(setup);
    }

    /// <returns><see cref="AwaitsImport"/>.</returns>
    public async Task<bool> ImportAsync(CancellationToken cancellationToken) =>
        _awaitsImport ??= await PrepareZooKeeperDataAsync(cancellationToken);

    public abstract Task<IDataStore> OpenStoreAsync(CancellationToken cancellationToken);

    public abstract void AddServices(IServiceCollection services);

    /// <summary>Returns the way to ask the other silos.</summary>
    public virtual IPeerReports GetPeerReports(IServiceProvider services) => services.GetRequiredService<GrainPeerReports>();

    public abstract Task<ClusterView> JoinAsync(LoadedState state, CancellationToken cancellationToken);

    public abstract void StartTasks(SiloTasks tasks);

    /// <summary>Returns the generation for the next start of Orleans; null to let Orleans choose it.</summary>
    public virtual Task<int?> TakeOrleansGenerationAsync(IServiceProvider services, CancellationToken cancellationToken) =>
        Task.FromResult<int?>(null);

    /// <summary>Called for each start of Orleans, which has a service container of its own.</summary>
    /// <param name="silo">Orleans.</param>
    /// <param name="options">The options, with the ports that the silo has opened.</param>
    public abstract void ConfigureOrleans(ISiloBuilder silo, SiloOptions options);

    /// <summary>Returns the reason for the log if a restart in this process remedies a failure; otherwise null.</summary>
    public virtual string? FindRestartReason(Exception failure, bool isStarting) => (failure as SiloRestartException)?.Message;

    /// <summary>Whether the program should end after a failure without waiting for the stop.</summary>
    public virtual bool ExitsAtOnce(Exception failure) => false;

    /// <summary>Called before the stop if the log may have lost rows that the silo has applied.</summary>
    public virtual Task RecordLossAsync(Replica replica, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Called first when the silo stops, while it still serves.</summary>
    public virtual void BeginStop(IServiceProvider services)
    {
    }

    public virtual Task LeaveAsync(IServiceProvider services, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Closes what has outlived the restarts.</summary>
    public virtual Task CloseAsync() => Task.CompletedTask;

    /// <summary>Returns the exception for the operator after a failure.</summary>
    public virtual Exception Explain(Exception failure) => failure;

    public virtual void Dispose()
    {
        HeldPorts.Dispose();
        if (_logging.IsValueCreated)
            Logging.Dispose();
    }

    /// <summary>Begins the switch in place, and disposes the server when that has ended.</summary>
    protected virtual async Task ReplaceAsync(ReplacedServer server, ImportTarget target, CancellationToken cancellationToken)
    {
        using (server)
            await SingleSwitch.RunAsync(server, await target.HasDataAsync(cancellationToken), cancellationToken);
    }

    private async Task<bool> PrepareZooKeeperDataAsync(CancellationToken cancellationToken)
    {
        if (setup.ZooCfg is not { } zooCfg || ImportTarget is not { } target)
            return false;
        var start = new ZooCfgStart(zooCfg, Options, target, setup.Report);
        ZooCfgStart.ExpectOwnFolder(zooCfg.File, target.Folder);
        if (Options[KnownOptions.ReplaceZooKeeper])
        {
            Replaced = ReplacedServer.Open(zooCfg, Options, HeldPorts, setup.Report, cancellationToken);
            await ReplaceAsync(Replaced, target, cancellationToken);
        }
        return await start.PrepareAsync(cancellationToken);
    }
}
