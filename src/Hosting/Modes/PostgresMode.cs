using Coordination.Engine.Checkpoint;
using Coordination.Ensemble.Transport;
using Coordination.Hosting.Clustering;
using Coordination.Hosting.Diagnosing;
using Coordination.Hosting.Monitoring;
using Coordination.Hosting.Options;
using Coordination.Server;
using Coordination.Server.Background;
using Coordination.Server.Cluster;
using Coordination.Server.LogGrain;
using Coordination.Server.Sessions;
using Coordination.Storage;
using Coordination.Storage.Backups;
using Coordination.Storage.Postgres;
using Orleans.Hosting;
using Orleans.Runtime;
using Orleans.Runtime.MembershipService;

namespace Coordination.Hosting.Modes;

/// <summary>Silos that share a database, which also has Orleans' tables. A silo exits after a failure of its own.</summary>
internal sealed class PostgresMode(SiloSetup setup, string connectionString) : SiloMode(setup)
{
    private const string Invariant = "Npgsql";

    private PostgresDatabase _database = null!;

    public override TimeSpan? SyncLimit => SharedLog.SyncLimitOf(Options);

    public override TimeSpan MinEpochLength => EpochSkip.MinEpochLength;

    public override bool UsesLogGrain => Options[KnownOptions.ForwardWrites];

    public override Type[] ServicesForOrleans => UsesLogGrain
        ? [.. SharedLog.ServicesForOrleans, typeof(LogGrainEndpoint), typeof(SequencerEndpoint), typeof(TermDriver)]
        : SharedLog.ServicesForOrleans;

    protected override ImportTarget ImportTarget => new(
        token => PostgresDatabase.ExistsAsync(connectionString, SchemaName.Of(Options.Cluster), token), OpenStoreAsync,
        (content, token) => DatabaseRestore.RunAsync(connectionString, Options.Cluster, content, token),
        $"import its data into a new cluster in place of {Options.Cluster}");

    public override async Task<IDataStore> OpenStoreAsync(CancellationToken cancellationToken)
    {
        // Npgsql does not always observe the cancellation token while it connects, hence WaitAsync.
        _database = await PostgresDatabase.OpenAsync(
            connectionString, Options.Cluster, SiloStore.GenesisOf(Options), Genesis.Znodes(Options.FirstFormatLevel),
            Options[KnownOptions.DatabaseAssumeDurable], cancellationToken).WaitAsync(cancellationToken);
        return await SiloStore.PrepareAsync(_database, async () =>
        {
            await SharedLog.CheckVersionsAsync(_database.Silos, Options, cancellationToken);
            await _database.TryEnableCompressionAsync(cancellationToken);
            await SiloStore.BeginAtAsync(_database, Options.FirstZxid, cancellationToken);
        });
    }

    // Orleans' own generations count seconds. After the clock was set back, it would take a new start for the older one.
    public override async Task<int?> TakeOrleansGenerationAsync(IServiceProvider services, CancellationToken cancellationToken) =>
        await _database.TakeSiloGenerationAsync(Options.Cluster, SiloAddress.AllocateNewGeneration(), cancellationToken)
            .AsTask().WaitAsync(cancellationToken);

    public override void ConfigureOrleans(ISiloBuilder silo, SiloOptions options)
    {
        silo.UseAdoNetClustering(table => (table.Invariant, table.DataSource) = (Invariant, _database.OrleansSource));
        silo.UseAdoNetReminderService(table => (table.Invariant, table.DataSource) = (Invariant, _database.OrleansSource));
        silo.AddAdoNetGrainStorageAsDefault(
            table => (table.Invariant, table.DataSource, table.DeleteStateOnClear) = (Invariant, _database.OrleansSource, true));
        silo.UseCluster<AdoNetClusteringTable>(options);
        if (options.SiloTls is null)
            SiloProof.RequireKey(silo.Services, new SecretTls(new TicketSigner(_database.TicketKey).DeriveKey("silo port"u8)));
    }

    public override void AddServices(IServiceCollection services)
    {
        services.AddSharedLog(_database.Silos, SyncLimit!.Value).AddSingleton<ModeHealth, DatabaseHealth>();
        services.AddSingleton(_database).AddChecks<DatabaseChecks>().AddSingleton<LogGrainStatus>().AddSingleton<StoredTime>();
        if (UsesLogGrain)
            services.AddSingleton(_database.Commits).AddLogGrainWriting(_database.TicketKey);
    }

    public override async Task<ClusterView> JoinAsync(LoadedState state, CancellationToken cancellationToken) => new(
        state.Replica.Identity, Options.PeerType,
        await SharedLog.RegisterAsync(_database.Silos, state, this, Options.AdvertisedClientAddress, cancellationToken));

    public override void StartTasks(SiloTasks tasks)
    {
        SharedLog.StartTasks(tasks);
        tasks.Get<BackgroundTasks>().Add(_database.PausedSessions.Health);
        tasks.Run(_database.PausedSessions.RunAsync);
        tasks.Run(tasks.Get<DatabaseChecks>().RunAsync);
        tasks.Run(tasks.Get<StoredTime>().RunAsync);
        if (UsesLogGrain)
        {
            tasks.Run(tasks.Get<RowPoller>().RunAsync);
            tasks.Run(tasks.Get<LogGrainChecks>().RunAsync);
        }
        SiloLifecycle.StartWriting(tasks);
    }

    // An isolated silo serves no clients, and its stop would only wait for the database. The other silos move its grains when it is
    // gone.
    public override bool ExitsAtOnce(Exception failure) => failure is SiloIsolatedException;

    public override Task RecordLossAsync(Replica replica, CancellationToken cancellationToken) =>
        _database.SkipAboveAsync(replica.LastZxid, cancellationToken).WaitAsync(cancellationToken);

    public override void BeginStop(IServiceProvider services) => services.GetService<LogGrainEndpoint>()?.Leave();

    // The other silos then take over its sessions before its lease expires.
    public override Task LeaveAsync(IServiceProvider services, CancellationToken cancellationToken) =>
        services.GetRequiredService<SiloLiveness>().LeaveAsync(cancellationToken);
}
