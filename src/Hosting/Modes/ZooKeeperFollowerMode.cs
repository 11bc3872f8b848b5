using Coordination.Engine.Checkpoint;
using Coordination.Engine.Log;
using Coordination.Hosting.Following;
using Coordination.Hosting.Options;
using Coordination.Migration;
using Coordination.Migration.Following;
using Coordination.Server;
using Coordination.Storage;
using Coordination.Storage.Backups;
using Coordination.Storage.Folders;
using Coordination.Storage.Segments;
using Coordination.ZooKeeperFrontend.Serving;
using FindServers = System.Func<
    System.Threading.CancellationToken, System.Threading.Tasks.Task<Coordination.Migration.Following.QuorumServer[]>>;

namespace Coordination.Hosting.Modes;

/// <summary>A read-only silo that follows the servers of ZooKeeper, and is standalone after the takeover. If their leader sends a
/// snapshot, the silo starts again with it. It exits after any failure.</summary>
/// <param name="setup">The setup.</param>
/// <param name="file">Marks the data folder as a copy.</param>
/// <param name="findServers">Asks ZooKeeper for its servers. Throws an <see cref="IOException"/> if it lists none.</param>
internal sealed class ZooKeeperFollowerMode(SiloSetup setup, FollowerFile file, FindServers findServers) : StandaloneMode(setup)
{
    private FollowedServers _servers = null!;
    private ZooKeeperObserver? _observer;

    public override (string ForHealthCheck, string ForConsole, string Remedy) ReadOnlyCause =>
        ("following ZooKeeper", "follows ZooKeeper and accepts no writes", "Run coordination migrate takeover when you are ready.");

    // The operator of a takeover may not know the password of the superuser in the zoo.cfg.
    public override bool NeedsLocalSuperuser => true;

    protected override ImportTarget? ImportTarget => null;

    public static SiloMode Select(SiloSetup setup, FindServers findServers)
    {
        var options = setup.Options;
        if (KnownOptions.IsCluster(options.Values) || options.FirstZxid != 0
            || options[KnownOptions.FormatLevel] < LogFormat.InitialLevel)
        {
            throw new OptionException("migrate follow cannot be used with --database, --ensemble, --first-zxid or --format-level");
        }
        var file = new FollowerFile(options.DataDir);
        // A service manager repeats the same command.
        if (file.HasTakenOver)
            return Select(setup);
        options.Values[KnownOptions.ReadOnlyMode.Name] = "true";
        return new ZooKeeperFollowerMode(setup, file, findServers);
    }

    public override async Task<IDataStore> OpenStoreAsync(CancellationToken cancellationToken)
    {
        if (_observer is null)
        {
            var security = new QuorumSecurity(Setup.ZooCfg?.File, Options, Setup.Report);
            _servers = await ListServersAsync(cancellationToken);
            // The rest blocks, and must leave the thread that polls the sockets.
            await Task.Yield();
            long zxid = await ReadZxidAsync(Options.DataDir, cancellationToken);
            _observer = new ZooKeeperObserver(_servers, security, zxid, Logging.CreateLogger<ZooKeeperObserver>());
            if (zxid == LeaderConnection.NoData)
                await _observer.Received.WaitAsync(cancellationToken);
        }
        if (_observer.Received.TryTake(out ServerState? snapshot))
            await ReplaceAsync(Options.DataDir, snapshot, cancellationToken);
        return Open(Options.DataDir);
    }

    public override void AddServices(IServiceCollection services) => base.AddServices(services
        .AddSingleton(file).AddSingleton(_servers).AddSingleton(_observer!)
        .AddSingleton<FollowedLog>().AddSingleton<ZooKeeperFollower>().AddControl<FollowerControl>()
        .AddSingleton<IFollowerLag>(static provider => provider.GetRequiredService<FollowerControl>()));

    public override void StartTasks(SiloTasks tasks)
    {
        // Not in the background: it makes the silo read-only before clients are accepted.
        var following = tasks.Get<ZooKeeperFollower>().FollowAsync(tasks.Stopping);
        tasks.RunOnce(async stopping =>
        {
            using var readOnly = CancellationTokenSource.CreateLinkedTokenSource(stopping);
            var monitoring = tasks.Get<ServingMonitor>().RunAsync(readOnly.Token);
            bool hasTakenOver = await following;
            await readOnly.CancelAsync();
            await monitoring;
            stopping.ThrowIfCancellationRequested();
            if (!hasTakenOver)
                throw new SiloRestartException("ZooKeeper sends a snapshot");
            // Before the monitor of the disk starts, which would write these sessions to the log.
            tasks.Get<ReadOnlySessions>().EndAll();
            base.StartTasks(tasks);
            tasks.Get<ZooKeeperFollower>().AdmitClients();
        });
    }

    public override async Task CloseAsync() => await (_observer?.DisposeAsync() ?? ValueTask.CompletedTask);

    private async Task<FollowedServers> ListServersAsync(CancellationToken stop)
    {
        var servers = file.Exists ? new FollowedServers(file) : null;
        QuorumServer[] found = [.. Setup.ZooCfg?.File.QuorumServers ?? []];
        // A follower must also start after the ensemble has stopped.
        if (found.Length == 0 && servers is null or { All.Count: 0 })
            found = [.. await findServers(stop)];
        if (servers is null)
        {
            file.Create();
            servers = new FollowedServers(file);
        }
        servers.Add(found);
        return servers;
    }

    private DataFolder Open(string folder) =>
        DataFolder.Open(folder, Genesis.State, Genesis.Znodes(), new LogOptions { Report = Setup.Report });

    private async Task<long> ReadZxidAsync(string folder, CancellationToken stop)
    {
        if (FolderRestore.IsInterrupted(folder) || !DataFolder.HasData(folder))
            return LeaderConnection.NoData;
        await using var store = Open(folder);
        return (await store.Log.ReadTailAsync(stop)).LastZxid;
    }

    private async Task ReplaceAsync(string folder, ServerState snapshot, CancellationToken stop)
    {
        using (snapshot)
        {
            // An ensemble without any transaction is at zxid 0, where no row of a log can be.
            var import = new ServerImport(snapshot, Math.Max(snapshot.LastZxid, 2), DateTimeOffset.UtcNow);
            FolderRestore.Discard(folder);
            await FolderRestore.RunAsync(folder, import.Content, stop);
            foreach (string warning in import.FindWarnings())
                Setup.Report($"warning: {warning}");
        }
    }
}
