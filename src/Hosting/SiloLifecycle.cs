using System.Runtime.ExceptionServices;
using Coordination.Hosting.Activity;
using Coordination.Hosting.Clustering;
using Coordination.Hosting.Diagnosing;
using Coordination.Hosting.Http.ConsoleHosting;
using Coordination.Hosting.Modes;
using Coordination.Hosting.Monitoring;
using Coordination.Hosting.Options;
using Coordination.Hosting.Ports;
using Coordination.Hosting.Switching;
using Coordination.Server;
using Coordination.Server.Checkpoints;
using Coordination.Server.Cluster;
using Coordination.Server.Memory;
using Coordination.Server.Sessions;
using Coordination.Server.Sweeping;
using Coordination.Server.Writing;
using Coordination.Storage;
using Stage = (string Name, System.Func<System.Threading.CancellationToken, System.Threading.Tasks.Task> Run);

namespace Coordination.Hosting;

/// <summary>Starts and stops one incarnation of a silo. Its <see cref="SiloMode"/> supplies what differs between modes.</summary>
internal sealed partial class SiloLifecycle(SiloMode mode, CancellationToken stop)
{
    // After this time, the stages of the stop no longer wait for requests, other silos or the log.
    private static readonly TimeSpan _grace = TimeSpan.FromSeconds(15);
    // Requests in flight will not complete.
    private static readonly TimeSpan _graceAfterFailure = TimeSpan.FromSeconds(1);
    // Parts of Orleans' start and stop cannot be cancelled. The later stages need the remaining time: without them, the silo
    // cannot start again in this process.
    private static readonly TimeSpan _maxStopOfOrleans = TimeSpan.FromSeconds(18);
    // Kubernetes kills a process after 30 s. An incomplete stop loses no more than a kill.
    private static readonly TimeSpan _maxStop = TimeSpan.FromSeconds(25);

    private readonly CancellationTokenSource _ending = new(), _graceOver = new(), _orleansOver = new(), _abandoned = new();
    // Ends the wait for the continuous backup, early enough for the later stages.
    private readonly CancellationTokenSource _backupOver = new();
    private IDataStore? _store;
    private LoadedState? _state;
    private ListenEndpoints? _ports;
    private WebApplicationBuilder? _builder;
    private WebApplication? _app;
    private Exception? _failure;
    private string? _restartReason;
    private string _stage = "";
    private bool _isEnding, _restarts;

    private Stage[] StartStages =>
    [
        ("import the data of ZooKeeper", mode.ImportAsync),
        ("open the store", async token => _store = await mode.OpenStoreAsync(token)),
        ("load the tree", async token => _state = await LoadedState.LoadAsync(_store!, mode, token)),
        ("open the ports", Do(() => _ports = ListenEndpoints.Open(mode.Options))),
        ("report the ports", Do(() => mode.Setup.PortsOpened?.Invoke(_ports!.Options))),
        ("configure the services", Do(() => _builder = SiloServices.Configure(mode, _state!, _ports!, e => Fail(e)))),
        ("check the folder of a replaced ZooKeeper", Do(() => mode.Replaced?.CheckAgain())),
        // The lease runs from here on, but heartbeats are a background task. So the slow stages come before.
        ("join the cluster", async token => _builder!.Services.AddSingleton(await mode.JoinAsync(_state!, token))),
        ("create the services", Do(() => _app = SiloServices.Create(_builder!, _ending.Token))),
        ("start the mode's tasks", Do(() => mode.StartTasks(Get<SiloTasks>()))),
        ("watch the disk", Do(() => Get<SiloTasks>().Run(Get<DiskSpaceMonitor>().RunAsync))),
        ("start the checkpoint", Do(() => Get<SiloTasks>().Run(Get<Checkpointer>().RunAsync))),
        ("apply the restrictions of clients", Do(() => Get<SiloTasks>().Run(Get<StoredRestrictions>().RunAsync))),
        ("watch the users file", Do(() => mode.Options.Sasl.Reloader?.Start(Get<SiloTasks>()))),
        ("watch the console's users", Do(() => mode.Options.Console.Users.Reloader?.Start(Get<SiloTasks>()))),
        ("end the switch in place", Do(() => mode.Replaced?.BeginService())),
        // Before the ports, so that a tool that waits for them finds the file.
        ("write the file of the local superuser", Do(() => Get<LocalSuperuser>().WriteFile())),
        ("accept clients", token => _app!.StartAsync(token)),
        ("release the ports of a replaced ZooKeeper", Do(mode.HeldPorts.Dispose)),
        ("watch the memory", Do(() => Get<SiloTasks>().Run(Get<MemoryMonitor>().RunAsync))),
        ("sample the figures", Do(() => Get<SiloTasks>().Run(Get<SamplingTask>().RunAsync))),
        ("watch the data files", Do(() => _app!.Services.GetService<DeletedFileMonitor>()?.Start(Get<SiloTasks>()))),
        ("watch the certificates", Do(() => Get<SiloTasks>().Run(Get<CertificateChecks>().RunAsync))),
        ("watch the folder of a replaced ZooKeeper", Do(() => _app!.Services.GetService<LockMonitor>()?.Start(Get<SiloTasks>()))),
        ("log the tasks that hang", Do(() => Get<SiloTasks>().Run(Get<HangLog>().RunAsync))),
        ("watch the jobs and queues", Do(() => Get<SiloTasks>().Run(Get<TreeMonitor>().RunAsync))),
        // ZooKeeper clients need not wait for it: their requests use no grains, and sessions use none before this stage.
        ("start Orleans", token => mode.Setup.RunsOrleans ? Get<OrleansSupervisor>().StartAsync(token) : Task.CompletedTask),
        ("report the start", Do(() => mode.Setup.Started?.Invoke(_app!.Services))),
    ];

    // They also run after an incomplete start.
    private Stage[] StopStages =>
    [
        ("record the zxids that the log has lost", _ => RecordLossAsync()),
        ("delete the file of the local superuser", Do(() => _app?.Services.GetService<LocalSuperuser>()?.Dispose())),
        ("announce the stop", With<IServiceProvider>((services, token) => Do(() => mode.BeginStop(services))(token))),
        ("begin the last change file", Do(() => _app?.Services.GetService<ContinuousBackup>()?.BeginStop())),
        ("close the console's sessions", With<ConsoleHost>(static (console, token) => console.StopAsync(token))),
        ("complete the requests of clients", token => _app?.StopAsync(token) ?? Task.CompletedTask),
        ("stop Orleans", With<OrleansSupervisor>(StopOrleansAsync)),
        // The silo still has its lease and its tasks, and no client can write here any more.
        ("copy the last changes", _ => FinishBackupAsync()),
        ("cancel the tasks", With<SiloTasks>(static (tasks, _) => tasks.CancelAsync())),
        // No client waits for these writes. Without the log, their outcome stays unknown.
        ("complete the silo's own writes", Within(1, With<CommitLoop>(static (commits, token) => commits.StopAsync(token)))),
        ("leave the cluster", Within(2, With<IServiceProvider>(mode.LeaveAsync))),
        ("wait for the tasks", With<SiloTasks>(static (tasks, token) => tasks.WaitAsync(token))),
        ("write the last checkpoint", With<Checkpointer>(FinishCheckpointAsync)),
        ("dispose the services", _ => DisposeAsync(_app)),
        ("close the ports", Do(() => _ports?.Dispose())),
        ("close the store", _ => DisposeAsync(_store)),
        ("close the mode, unless the silo restarts", _ => CloseModeAsync()),
        ("free the tree for the restart", Do(DiscardTreeForRestart)),
    ];

    /// <summary>Starts the tasks of a silo that accepts writes.</summary>
    public static void StartWriting(SiloTasks tasks)
    {
        var commits = tasks.Get<CommitLoop>();
        commits.Start();
        tasks.Run(_ => commits.Completion);
        tasks.Run(tasks.Get<SessionExpiry>().RunAsync);
        tasks.Run(tasks.Get<Sweeper>().RunAsync);
        tasks.Run(tasks.Get<FormatLevelKeeper>().RunAsync);
        tasks.Run(tasks.Get<ExtensionsPublisher>().RunAsync);
        if (tasks.Get<SiloOptions>()[KnownOptions.BackupDir] is not null)
            ScheduledBackups.StartAll(tasks);
    }

    /// <summary>Runs a silo until the token is cancelled, and starts it again whenever its mode asks for that.</summary>
    /// <exception cref="SiloFailedException">The silo has logged a failure. All other exceptions were not logged.</exception>
    public static async Task RunAsync(SiloMode mode, CancellationToken stop)
    {
        using (mode)
        {
            while (await new SiloLifecycle(mode, stop).RunOnceAsync() is { } reason)
                LogRestarting(mode.Logging.CreateLogger<SiloLifecycle>(), reason);
        }
    }

    private static Func<CancellationToken, Task> Do(Action action) => _ =>
    {
        action();
        return Task.CompletedTask;
    };

    private static Func<CancellationToken, Task> Within(int seconds, Func<CancellationToken, Task> run) => async token =>
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(token);
        timeout.CancelAfter(TimeSpan.FromSeconds(seconds));
        await run(timeout.Token);
    };

    private static Task DisposeAsync(IAsyncDisposable? part) => part?.DisposeAsync().AsTask() ?? Task.CompletedTask;

    private T Get<T>()
        where T : notnull => _app!.Services.GetRequiredService<T>();

    private Func<CancellationToken, Task> With<T>(Func<T, CancellationToken, Task> run)
        where T : notnull => token => _app is null ? Task.CompletedTask : run(Get<T>(), token);

    // The short grace after a failure is for the other stages. A silo is also declared dead if a failover has lost its row.
    private Task RecordLossAsync() => _failure?.InnerException is LogHistoryChangedException or SiloDeclaredDeadException
        ? Within(2, With<Replica>(mode.RecordLossAsync))(CancellationToken.None)
        : Task.CompletedTask;

    private async Task StopOrleansAsync(OrleansSupervisor orleans, CancellationToken token)
    {
        try
        {
            await orleans.StopAsync(token).WaitAsync(_orleansOver.Token);
        }
        catch (OperationCanceledException) when (_orleansOver.IsCancellationRequested)
        {
            LogOrleansOverdue(mode.Logging.CreateLogger<SiloLifecycle>(), _maxStopOfOrleans.TotalSeconds);
        }
    }

    // After a failure, or before a restart, the silo only logs what the copies lack.
    private Task FinishBackupAsync()
    {
        bool isClean = stop.IsCancellationRequested && _failure is null;
        var changes = _app?.Services.GetService<ContinuousBackup>();
        return changes?.FinishAsync(isClean ? _backupOver.Token : new CancellationToken(canceled: true)) ?? Task.CompletedTask;
    }

    private Task FinishCheckpointAsync(Checkpointer checkpointer, CancellationToken token) =>
        Get<SiloTasks>().HaveEnded && (_failure, _restartReason) is (null, null)
            ? checkpointer.FinishAsync(token)
            : Task.CompletedTask;

    private Task CloseModeAsync()
    {
        _restarts = _restartReason is not null && !stop.IsCancellationRequested && !_abandoned.IsCancellationRequested;
        return _restarts ? Task.CompletedTask : mode.CloseAsync();
    }

    // Libraries keep the old services reachable, as Orleans does while it retries the cancellation of a request. The heap may have
    // no room for two trees.
    private void DiscardTreeForRestart()
    {
        if (!_restarts || _state?.Replica is not { } replica)
            return;
        using (replica.Lock.EnterWrite())
            replica.State.Discard();
    }

    // Returns the reason for a restart, or null.
    private async Task<string?> RunOnceAsync()
    {
        await using var stopping = stop.Register(Stop);
        var running = Task.Run(StartAndStopAsync, CancellationToken.None);
        await running.WaitAsync(_abandoned.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // Read once: the stop can complete at any time after it was abandoned.
        bool isComplete = running.IsCompleted;
        if (isComplete && _restartReason is not null && (_restarts || stop.IsCancellationRequested))
            return _restarts ? _restartReason : null;
        // A stop that completes too late for its restart has closed the mode. That is a failure, too.
        if ((!isComplete || _restartReason is not null) && (_failure is null || !mode.ExitsAtOnce(_failure)))
        {
            LogAbandoned(mode.Logging.CreateLogger<SiloLifecycle>(), _maxStop.TotalSeconds, _stage);
            if (!stop.IsCancellationRequested)
                _failure ??= new SiloFailedException();
        }
        if (_failure is not null)
            ExceptionDispatchInfo.Throw(mode.Explain(_failure));
        return null;
    }

    private async Task StartAndStopAsync()
    {
        try
        {
            foreach (var stage in StartStages)
                await RunAsync(stage, _ending.Token);
            await Task.Delay(Timeout.InfiniteTimeSpan, _ending.Token);
        }
        catch (OperationCanceledException) when (_ending.IsCancellationRequested)
        {
        }
        catch (Exception failure)
        {
            Fail(failure, isStarting: true);
        }
        foreach (var stage in StopStages)
        {
            try
            {
                await RunAsync(stage, _graceOver.Token);
            }
            catch (Exception failure)
            {
                // Stages repeat the exception of a task that has failed, which is known already.
                if (failure is not OperationCanceledException && (_failure, _restartReason) is (null, null))
                    Fail(failure);
            }
        }
    }

    // The previous stage can end on the thread that polls the sockets. Blocking that would delay all clients and heartbeats.
    private async Task RunAsync(Stage stage, CancellationToken token)
    {
        _stage = stage.Name;
        await Task.Yield();
        await stage.Run(token);
    }

    private void Fail(Exception failure, bool isStarting = false)
    {
        // The log has changed, or other silos own the sessions.
        if (failure is LogHistoryChangedException or SiloDeclaredDeadException or SiloIsolatedException)
            _state?.Tracker.EndService();
        if (mode.FindRestartReason(failure, isStarting) is { } reason)
        {
            Interlocked.CompareExchange(ref _restartReason, reason, null);
        }
        else if (isStarting || mode.ExitsAtOnce(failure))
        {
            Interlocked.CompareExchange(ref _failure, failure, null);
        }
        else
        {
            LogFailed(mode.Logging.CreateLogger<SiloLifecycle>(), failure);
            Interlocked.CompareExchange(ref _failure, new SiloFailedException(failure), null);
        }
        End(isStarting || failure is SiloRestartException ? _grace : _graceAfterFailure);
        if (mode.ExitsAtOnce(failure))
            _ = _abandoned.CancelAsync();
    }

    private void Stop()
    {
        End(_grace);
        // This also shortens a stop that has begun for a restart.
        if (mode.Setup.StopGrace is { } grace)
            LimitWaits(grace);
    }

    private void LimitWaits(TimeSpan grace)
    {
        _backupOver.CancelAfter(grace * 2 / 3);
        _graceOver.CancelAfter(grace);
    }

    private void End(TimeSpan grace)
    {
        if (Interlocked.Exchange(ref _isEnding, true))
            return;
        _state?.Tracker.BeginStop();
        LimitWaits(grace);
        _orleansOver.CancelAfter(_maxStopOfOrleans);
        _abandoned.CancelAfter(_maxStop);
        _ = _ending.CancelAsync();
    }

    [LoggerMessage(Level = LogLevel.Critical, Message = "Stopping the silo: an essential task failed")]
    private static partial void LogFailed(ILogger logger, Exception e);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Starting the silo again as soon as the ensemble allows: {Reason}")]
    private static partial void LogRestarting(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Continuing the stop, although Orleans has not ended after {Seconds} s")]
    private static partial void LogOrleansOverdue(ILogger logger, double seconds);

    [LoggerMessage(Level = LogLevel.Error, Message = "Abandoning the stop after {Seconds} s, in the stage \"{Stage}\"")]
    private static partial void LogAbandoned(ILogger logger, double seconds, string stage);
}

/// <summary>The silo has stopped because of a failure that is in its log.</summary>
internal sealed class SiloFailedException(Exception? cause = null) : Exception("the silo has stopped because of a failure", cause);

/// <summary>A task of a mode asks for a restart, although nothing has failed.</summary>
internal sealed class SiloRestartException(string reason) : Exception(reason);
