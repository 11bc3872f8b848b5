using System.Diagnostics.Metrics;
using Coordination.Engine.Checkpoint;
using Coordination.Engine.Requests;
using Coordination.Engine.Security;
using Coordination.Grains;
using Coordination.Grains.GatewayPort;
using Coordination.Grains.Messages;
using Coordination.Grains.Setup;
using Coordination.Server.Activity;
using Coordination.Server.Background;
using Coordination.Server.Checkpoints;
using Coordination.Server.Cluster;
using Coordination.Server.Fairness;
using Coordination.Server.Memory;
using Coordination.Server.Sessions;
using Coordination.Server.Writing;
using Coordination.Storage;
using Coordination.Storage.Folders;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Orleans;
using Orleans.Configuration;

namespace Coordination.Server.Tests.Hosting;

/// <summary>A silo in the process of the test, without the frontend for ZooKeeper clients.</summary>
internal sealed class SiloInProcess : IAsyncDisposable
{
    private readonly DataFolder _folder;
    private readonly IHost _host;
    private readonly CancellationTokenSource _stopping = new();
    private readonly List<Task> _running = [];
    private bool _isStopped;

    private SiloInProcess(DataFolder folder, IHost host)
    {
        _folder = folder;
        _host = host;
    }

    public IGrainFactory Grains => Get<IGrainFactory>();

    /// <summary>The port for Orleans clients.</summary>
    public int GatewayPort => Get<IOptions<EndpointOptions>>().Value.GatewayPort;

    public Replica Replica => Get<Replica>();

    public ActivityRecorder Activity => Get<ActivityRecorder>();

    public MemoryBudget Memory => Get<MemoryBudget>();

    public SessionCalls Sessions => Get<SessionCalls>();

    public GrainReadiness Readiness => Get<GrainReadiness>();

    public ReminderTable Reminders => ReminderTable.At(RemindersPath(_folder));

    public SessionTracker Tracker => Get<SessionTracker>();

    public ServingPermission Permission => Get<ServingPermission>();

    public WritePipeline Pipeline => Get<WritePipeline>();

    public ClusterView Cluster => Get<ClusterView>();

    public SiloWriter Writer => Get<SiloWriter>();

    public Checkpointer Checkpointer => Get<Checkpointer>();

    public ILog Log => Get<ILog>();

    public ICheckpoint Checkpoint => Get<ICheckpoint>();

    public static async Task<SiloInProcess> StartAsync(string path, SiloSettings? settings = null)
    {
        settings ??= new SiloSettings();
        var folder = DataFolder.Open(path, Genesis.State, Genesis.Znodes());
        try
        {
            var identity = Guid.NewGuid();
            var permission = new ServingPermission(settings.TickTime, settings.Time);
            var tracker = new SessionTracker(identity, settings.TickTime, permission);
            var log = settings.WrapLog(folder.Log);
            var replica = await ReplicaLoader.LoadAsync(identity, log, folder.Checkpoint, tracker, default);
            var builder = Host.CreateEmptyApplicationBuilder(null);
            AddState(builder.Services, settings, folder, log, replica, tracker, permission);
            GrainHosting.AddGrains(builder, settings, RemindersPath(folder));
            builder.Services.AddGrains();
            if (settings.Storage is { } storage)
                builder.Services.AddStoredSubscribers().AddKeyedSingleton("Default", storage);
            var silo = new SiloInProcess(folder, builder.Build());
            await silo.StartAsync(settings);
            return silo;
        }
        catch
        {
            await folder.DisposeAsync();
            throw;
        }
    }

    public IZnodeGrain Znode(string path) => Grains.GetGrain<IZnodeGrain>(path);

    /// <summary>Gets the grain of a session, and sends the password with later calls, as silos do.</summary>
    public ISessionGrain Session(long id)
    {
        using (Replica.Lock.EnterRead())
            SessionProof.Send(Replica.State.Sessions.TryGetValue(id, out var session) ? session.Password.ToArray() : []);
        return Grains.GetGrain<ISessionGrain>(id);
    }

    public Task<SessionTicket> OpenSessionAsync(long id, int timeoutMilliseconds = 10_000, params Credential[] credentials) =>
        Session(id).OpenAsync(new SessionOpening(timeoutMilliseconds, Credentials: credentials));

    public int CountReminders() => GrainHosting.CountReminders(RemindersPath(_folder));

    public async ValueTask DisposeAsync()
    {
        if (_isStopped)
            return;
        _isStopped = true;
        await _host.StopAsync();
        await _stopping.CancelAsync();
        await Get<CommitLoop>().StopAsync(default);
        await Task.WhenAll(_running);
        await ((IAsyncDisposable)_host).DisposeAsync();
        await _folder.DisposeAsync();
        _stopping.Dispose();
    }

    private static void AddState(
        IServiceCollection services, SiloSettings settings, DataFolder folder, ILog log, Replica replica,
        SessionTracker tracker, ServingPermission permission)
    {
        services.AddSingleton(typeof(ILogger<>), typeof(NullLogger<>));
        services.AddSingleton<IMeterFactory, MeterFactory>();
        services.AddSingleton(settings.Time);
        services.AddSingleton(log);
        services.AddSingleton(folder.Checkpoint);
        services.AddSingleton(folder.Notices);
        services.AddSingleton(replica);
        services.AddSingleton<ClusterView>(new StandaloneView(replica.Identity));
        services.AddSingleton(tracker);
        services.AddSingleton(permission);
        services.AddSingleton(new SessionLimits(settings.MinTimeout, settings.MaxTimeout));
        services.AddSingleton<CommitMetrics>();
        services.AddSingleton<BackgroundTasks>().AddSingleton(DigestAlgorithm.Sha1);
        services.AddSingleton(provider => Defaults.Pipeline(replica, settings.Time, limits: provider.GetService<MemoryLimits>()));
        services.AddSingleton<CommitLoop>();
        if (settings.Audit is not null)
            services.AddSingleton(settings.Audit);
        if (settings.Connections is not null)
            services.AddSingleton(settings.Connections);
        services.AddSingleton<SiloWriter>().AddSingleton<GrainAdmission>().AddSingleton<ICallRestrictions, NoRestrictions>();
        services.AddSingleton<IProcessMemory, ProcessMemory>().AddSingleton<MemoryMonitor>();
        services.AddSingleton<LogTailReader>();
        services.AddSingleton<ActivityRecorder>();
        // The checkpoint uses the system clock, whatever the clock of the test is.
        services.AddSingleton(provider => Defaults.Checkpointer(
            log, folder.Checkpoint, replica, provider.GetRequiredService<ClusterView>(),
            settings.CheckpointOptions ?? new CheckpointOptions(), TimeProvider.System));
        var signer = new TicketSigner(settings.TicketKey ?? folder.TicketKey);
        var noUsers = Array.Empty<string>().ToLookup(static user => user);
        services.AddSingleton(signer);
        services.AddSingleton(new TicketPasswords(signer, () => noUsers, acceptsKerberos: false, static _ => false));
        services.AddSingleton(settings.Grains);
        services.AddSingleton(MemoryLimits.Default with { FixedClients = settings.ConnectionMemory }).AddSingleton<MemoryBudget>();
        services.AddSingleton<SessionWriter>().AddSingleton<LostSessions>();
        services.AddSingleton<SlowedClients>().AddSingleton<WriteAdmission>().AddSingleton<SessionAdmission>();
        services.AddSingleton(static provider => new GrainReadiness { Grains = provider.GetRequiredService<IGrainFactory>() });
        services.AddSingleton<SessionCalls>();
        services.AddSingleton<SessionExpiry>();
    }

    private static string RemindersPath(DataFolder folder) => Path.Combine(folder.Path, "reminders.db");

    private async Task StartAsync(SiloSettings settings)
    {
        if (settings.AdoptsSessions)
        {
            foreach (var session in Replica.State.Sessions.Values)
                Tracker.Adopt(session);
        }
        Get<CommitLoop>().Start();
        if (settings.ExpiresSessions)
            _running.Add(Task.Run(() => Get<SessionExpiry>().RunAsync(_stopping.Token)));
        if (settings.CheckpointOptions is not null)
            _running.Add(Task.Run(() => Checkpointer.RunAsync(_stopping.Token)));
        await _host.StartAsync();
    }

    private T Get<T>()
        where T : notnull => _host.Services.GetRequiredService<T>();

    private sealed class NoRestrictions : ICallRestrictions
    {
        public void ThrowIfBlocked(Caller caller, string path)
        {
        }

        public ValueTask AdmitAsync(Caller caller, string path) => default;
    }
}
