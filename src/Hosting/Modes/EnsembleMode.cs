using System.Diagnostics;
using System.Net.Sockets;
using Coordination.Ensemble;
using Coordination.Ensemble.Disk;
using Coordination.Ensemble.Repairing;
using Coordination.Ensemble.Servers;
using Coordination.Ensemble.Store;
using Coordination.Ensemble.Transport;
using Coordination.Hosting.Clustering;
using Coordination.Hosting.Diagnosing;
using Coordination.Hosting.Ensembles;
using Coordination.Hosting.Monitoring;
using Coordination.Hosting.Options;
using Coordination.Hosting.Ports;
using Coordination.Hosting.Reports;
using Coordination.Hosting.Switching;
using Coordination.Server;
using Coordination.Server.Checkpoints;
using Coordination.Server.Cluster;
using Coordination.Storage;
using Coordination.Storage.Folders;
using Orleans;
using Orleans.Hosting;
using Orleans.Providers;
using Orleans.Runtime.Hosting;

namespace Coordination.Hosting.Modes;

/// <summary>Servers that replicate the log among their data folders. Orleans' tables are in the tree.</summary>
/// <remarks>The member of a server votes all the time. Its silo starts again in the same process when it has lost its state or its
/// lease, because an exit would cost the ensemble a voter. After damage to the log or a read error, the member starts
/// again, too.</remarks>
internal sealed partial class EnsembleMode(SiloSetup setup) : SiloMode(setup)
{
    // Otherwise a disk that damages everything, or a row that no server can apply, would be repaired for ever.
    private const int MaxRepairsInARow = 10;

    private static readonly TimeSpan _poll = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan _healthyAfter = TimeSpan.FromMinutes(1);

    private readonly FolderHealth _health = new();
    private EnsembleNode? _node;
    private EnsembleStore _store = null!;
    // Null with --silo-tls, or without a secret.
    private SecretTls? _secret;
    private Exception? _memberFailure;
    // What has ended the last silo, if a repair is the remedy.
    private volatile Exception? _damage;
    // The read error or the unusable log that keeps the member from running.
    private Exception? _suspendedBy;
    // The servers in the log of the last member that was suspended while it ran.
    private IReadOnlyList<EnsembleServer> _lastServers = [];
    // Why this silo waits although its member has caught up.
    private volatile UnsupportedSiloException? _unsupported;
    private Suspension? _suspension;
    // Null without --replace-zookeeper.
    private EnsembleSwitch? _switch;
    private int _repairsInARow;
    private long _lastDamage;
    private bool _hasServed;

    public override TimeSpan? SyncLimit => SharedLog.SyncLimitOf(Options);

    /// <summary>Only a new leader begins one.</summary>
    public override bool BeginsEpoch => false;

    public override string? Obstacle => _node is { Stopped.IsCompleted: false } node ? _unsupported?.Message ?? node.Obstacle
        : _suspendedBy is { } cause ? Suspension.Explain(cause, _health) : _switch?.Obstacle;

    public override Type[] ServicesForOrleans => SharedLog.ServicesForOrleans;

    protected override ImportTarget ImportTarget =>
        ImportTarget.OfFolder(Options, _ => Task.FromResult<IDataStore>(SiloStore.OpenFolder(Options, Setup.Report))) with
        {
            ReceivesDataFromPeers = true,
            Remedy = "run 'coordination migrate import' into one silo after emptying the data folders of all",
        };

    private bool HasMemberFile => File.Exists(Path.Combine(Options.DataDir, MemberFile.Name));

    // Waits until this server is a member and has all committed rows. Meanwhile it answers only health checks.
    public override async Task<IDataStore> OpenStoreAsync(CancellationToken cancellationToken)
    {
        _health.Digests.Clear();
        await BeginRepairAsync();
        var opening = StartMemberAndCatchUpAsync(cancellationToken);
        if (_switch is not null)
            opening = _switch.GuardAsync(opening);
        while (_switch is { FailsProbes: true } && !opening.IsCompleted)
            await Task.WhenAny(opening, Task.Delay(_poll, CancellationToken.None));
        _store = await WaitAsync(opening, cancellationToken);
        new FoundingFile(Options.DataDir).Delete();
        await SiloStore.CheckFirstZxidAsync(_store, Options.FirstZxid, cancellationToken);
        return _store;
    }

    public override void ConfigureOrleans(ISiloBuilder silo, SiloOptions options)
    {
        silo.Services.AddSingleton(_store);
        silo.AddReminders().Services.AddSingleton<OrleansZnodes>().AddSingleton<IReminderTable, ZnodeReminderTable>();
        silo.Services.AddGrainStorage(
            ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME,
            static (provider, _) => ActivatorUtilities.CreateInstance<ZnodeGrainStorage>(provider));
        silo.UseCluster<ZnodeMembershipTable>(options);
        if (_secret is not null)
            SiloProof.RequireKey(silo.Services, _secret);
        else if (options.SiloTls is null)
            SiloProof.RequireOwnMachine(silo.Services);
    }

    public override Task<int?> TakeOrleansGenerationAsync(IServiceProvider services, CancellationToken cancellationToken) =>
        ZnodeMembershipTable.TakeGenerationAsync(services, cancellationToken);

    public override void AddServices(IServiceCollection services)
    {
        services.AddSharedLog(_store.Silos, SyncLimit!.Value)
            .AddChecks<EnsembleHealth>().AddSingleton<ModeHealth>(static provider => provider.GetRequiredService<EnsembleHealth>())
            .AddSingleton<IMetricSource, EnsembleMonitor>().AddSingleton<IEnsembleMonitor, EnsembleMonitor>()
            .AddSingleton(_store).AddSingleton(_store.Administration).AddControl<EnsembleControl>()
            .AddSingleton(_health).AddChecks<RepairMonitor>().AddChecks<AddressChecks>()
            .AddSingleton(_node!.ReportClient).AddSingleton(_node.ReportServer).AddSingleton<EnsemblePeerReports>();
        bool allowsFounding = KnownOptions.NoFounding.Text(Options.Values) is not null && !Options[KnownOptions.NoFounding];
        if (allowsFounding && _node.WasMemberAtStart)
            services.AddChecks<BootstrapChecks>();
    }

    public override IPeerReports GetPeerReports(IServiceProvider services) => services.GetRequiredService<EnsemblePeerReports>();

    public override async Task<ClusterView> JoinAsync(LoadedState state, CancellationToken cancellationToken)
    {
        RepairMonitor.RecordDigests(state.Replica, _health.Digests);
        state.Tracker.ZooKeeperHandover = TimeSpan.FromMilliseconds(_store.State.Origin?.ExtraSessionMilliseconds ?? 0);
        // Readers of the list replace a wildcard by the server's host, which is more reliable than a guess of this machine.
        string address = Options.PublishesClientAddress ? Options.AdvertisedClientAddress : $"{Options.ClientEndPoint}";
        var entered = await SharedLog.RegisterAsync(_store.Silos, state, this, address, cancellationToken);
        // As late as possible, which gives a successor the most time to be found.
        _node!.BeginServing();
        if (_node.Conflict is { } conflict)
            throw new SiloRestartException(conflict);
        _hasServed = true;
        return new EnsembleView(state.Replica.Identity, Options.PeerType, entered, _store);
    }

    public override void StartTasks(SiloTasks tasks)
    {
        SharedLog.StartTasks(tasks);
        tasks.Run(tasks.Get<EnsembleHealth>().RunAsync);
        SiloLifecycle.StartWriting(tasks);
        tasks.Run(tasks.Get<RepairMonitor>().RunAsync);
        tasks.Run(tasks.Get<EnsemblePeerReports>().RunAsync);
        tasks.Run(RestartWhenRemovedAsync);
    }

    public override string? FindRestartReason(Exception failure, bool isStarting) => failure switch
    {
        _ when _node is null => null,
        _ when _node.Stopped.IsCompleted => FindRepairReason(_node.Stopped.Result),
        LogCorruptException or DataFolderException => FindRepairReason(failure),
        SiloDeclaredDeadException => "the other silos have declared it dead",
        SiloIsolatedException => "it cannot reach a majority, but other silos serve clients",
        SiloRestartException or LogHistoryChangedException or UnsupportedSiloException => failure.Message,
        LogUnavailableException when isStarting => failure.Message,
        _ => null,
    };

    // The other silos then take over its sessions before its lease expires.
    public override Task LeaveAsync(IServiceProvider services, CancellationToken cancellationToken) =>
        services.GetRequiredService<SiloLiveness>().LeaveAsync(cancellationToken);

    // A leader hands over to another server first.
    public override async Task CloseAsync()
    {
        _memberFailure = _node is { Stopped.IsCompleted: true } ? await _node.Stopped : null;
        await (_node?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    // The usual advice, to restore a backup, is wrong for one server of an ensemble. But a folder that no other voter has a copy
    // of, such as a recovered one, must not be replaced.
    public override Exception Explain(Exception failure) => (_memberFailure ?? failure) switch
    {
        LogCorruptException damage when _node?.HasPeers ?? HasMemberFile => new DataFolderException(
            $"{damage.Message}. If a restart does not help while the other servers serve clients, move the data folder aside and "
            + $"run 'coordination ensemble replace {KnownOptions.ServerId.Text(Options.Values)}'",
            damage),
        var other => other,
    };

    public override void Dispose()
    {
        _switch?.Dispose();
        base.Dispose();
    }

    protected override Task ReplaceAsync(ReplacedServer server, ImportTarget target, CancellationToken cancellationToken)
    {
        _switch = new EnsembleSwitch(server, Options);
        return Task.CompletedTask;
    }

    private Socket Listen(EnsembleOptions ensemble) => QuorumPort.Listen(Options, ensemble.Self);

    private string? FindRepairReason(Exception failure)
    {
        if (_node!.MustSuspend(failure))
        {
            _node.Stop(failure);
            return failure.Message;
        }
        if (Stopwatch.GetElapsedTime(_lastDamage) > _healthyAfter)
            _repairsInARow = 0;
        if (!_node.CanRepair(failure) || _repairsInARow >= MaxRepairsInARow)
            return null;
        _damage = failure;
        return failure.Message;
    }

    private async Task BeginRepairAsync()
    {
        if (_node is { Stopped.IsCompleted: true } stopped && await stopped.Stopped is var error && stopped.MustSuspend(error))
            await SuspendAsync(stopped, error);
        if (_node is not { } node || _damage is not { } damage)
            return;
        (_damage, _repairsInARow, _lastDamage) = (null, _repairsInARow + 1, Stopwatch.GetTimestamp());
        if (!node.Stopped.IsCompleted)
        {
            node.Diagnose(damage);
            return;
        }
        var reason = await node.Stopped;
        if (!node.CanRepair(reason))
            return;
        if (!node.HasGivenUpId)
        {
            await SuspendAsync(node, new UnusableLogException(reason));
            return;
        }
        node.GiveUp(reason);
        _node = null;
        await node.DisposeAsync();
    }

    private async Task SuspendAsync(EnsembleNode stopped, Exception cause)
    {
        _lastServers = stopped.State?.Servers ?? [];
        (_node, _damage, _suspendedBy) = (null, null, cause);
        await stopped.DisposeAsync();
    }

    private Task<T> WaitAsync<T>(Task<T> task, CancellationToken cancellationToken) => WaitingServer.RunAsync(
        task, new WaitingReport(() => Obstacle, () => _node, Options), _health, Options, HeldPorts,
        Logging.CreateLogger<EnsembleNode>(), cancellationToken);

    private async Task<EnsembleStore> StartMemberAndCatchUpAsync(CancellationToken cancellationToken)
    {
        if (_node is null)
            _node = await StartMemberAsync(cancellationToken);
        else
            await Task.Delay(_poll, cancellationToken);
        Setup.Waiting?.Invoke();
        return await _node.OpenStoreAsync(
            new CatchUpCheckpoint().AdvanceAsync, silos => AreSilosSupportedAsync(silos, cancellationToken), cancellationToken);
    }

    // An exit would cost the ensemble a voter. The member continues to vote, so the older silos keep serving their clients.
    private async Task<bool> AreSilosSupportedAsync(ISiloTable silos, CancellationToken cancellationToken)
    {
        try
        {
            await SharedLog.CheckVersionsAsync(silos, Options, cancellationToken);
            _unsupported = null;
            return true;
        }
        catch (UnsupportedSiloException running)
        {
            if (_unsupported is null)
                LogUnsupported(Logging.CreateLogger<EnsembleNode>(), running.Message);
            _unsupported = running;
            return false;
        }
    }

    // Waits, as long as it takes, until the folder can be read or is given up.
    private async Task<EnsembleNode> StartMemberAsync(CancellationToken cancellationToken)
    {
        var ensemble = ReadEnsembleOptions();
        if (_switch is { FailsProbes: true })
            Setup.Waiting?.Invoke();
        if (_switch is not null)
            ensemble = await _switch.RunAsync(ensemble, Listen, Logging.CreateLogger<EnsembleNode>(), cancellationToken);
        while (true)
        {
            if (_suspendedBy is { } cause)
            {
                _suspension ??= new Suspension(Options.DataDir, _health, Logging.CreateLogger<EnsembleNode>());
                Setup.Waiting?.Invoke();
                using var listener = Listen(ensemble);
                await _suspension.RunAsync(cause, ensemble, _lastServers, listener, cancellationToken);
                _suspendedBy = null;
            }
            try
            {
                return StartMember(ensemble);
            }
            catch (Exception failure) when (failure is UnusableLogException || (DiskDamage.IsReadError(failure) && HasMemberFile))
            {
                _suspendedBy = failure;
            }
        }
    }

    private EnsembleOptions ReadEnsembleOptions()
    {
        var ensemble = EnsembleOptionsReader.Read(Options);
        _secret = ensemble.Tls as SecretTls;
        Options = Options with { PeerType = ensemble.Self.Role };
        if (!Options.PublishesClientAddress && ensemble.Self.ClientAddress is not "" and var own && ConfigText.IsReachable(own))
            Options = Options with { AdvertisedClientAddress = own, PublishesClientAddress = true };
        return ensemble with
        {
            AwaitsImport = AwaitsImport,
            JoinsOnlyBecause = AwaitsImport ? SwitchCheck.FindLostData(Setup.ZooCfg!.File, Options) : null,
            IgnoresSuccessor = ensemble.IgnoresSuccessor || _hasServed,
            ClientAddress = Options.PublishesClientAddress ? Options.AdvertisedClientAddress : "",
            AssumedHost = ConfigText.HostOf(Options.AdvertisedClientAddress),
            Tls = Options.SiloTls is { } tls ? new CertificateTls(tls, Options.Cluster, Logging) : ensemble.Tls,
        };
    }

    private EnsembleNode StartMember(EnsembleOptions ensemble)
    {
        var listener = Listen(ensemble);
        try
        {
            return new EnsembleNode(
                Options.DataDir, () => SiloStore.OpenFolder(Options, Setup.Report), listener, ensemble, _health,
                Logging.CreateLogger<EnsembleNode>());
        }
        catch
        {
            listener.Dispose();
            throw;
        }
    }

    private async Task RestartWhenRemovedAsync(CancellationToken cancellationToken)
    {
        await _node!.WaitForRemovalAsync(cancellationToken);
        throw new SiloRestartException(_node.Conflict ?? "this server was removed from the ensemble");
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "Serving no clients: {Reason}")]
    private static partial void LogUnsupported(ILogger logger, string reason);
}
