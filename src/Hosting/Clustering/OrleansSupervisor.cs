using System.Data.Common;
using Coordination.Engine.Security;
using Coordination.Hosting.Modes;
using Coordination.Hosting.Options;
using Coordination.Server.Background;
using Coordination.Server.Sessions;
using Coordination.Storage;
using Orleans;
using Orleans.Runtime;

namespace Coordination.Hosting.Clustering;

/// <summary>Runs Orleans, and starts it again after a failure. ZooKeeper clients need no grains, so the silo continues to serve
/// them.</summary>
internal sealed partial class OrleansSupervisor(
    IServiceProvider silo, SiloMode mode, GrainReadiness readiness, SessionTracker tracker, BackgroundTasks tasks,
    TimeProvider time, ILogger<OrleansSupervisor> logger)
{
    private static readonly TimeSpan _minDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _maxDelay = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan _maxFirstStart = TimeSpan.FromMinutes(1);
    // After a failure, grains have this time to deactivate, which removes their watches from the tree.
    private static readonly TimeSpan _grace = TimeSpan.FromSeconds(5);

    private readonly BackgroundTask _health = tasks.Get("Orleans runtime", maxStep: 2 * _maxFirstStart);
    private readonly TaskCompletionSource _firstStart = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _supervising = Task.CompletedTask;
    private OrleansIncarnation? _incarnation;
    private volatile OrleansIncarnation? _running;

    /// <summary>Null while Orleans does not run. Its services can be disposed at any time.</summary>
    public OrleansIncarnation? Running => _running;

    /// <summary>Completes when Orleans has started once, or the silo no longer waits for that.</summary>
    public Task FirstStart => _firstStart.Task;

    /// <summary>Waits until Orleans has started, for at most a minute. Further attempts continue in the background.</summary>
    /// <param name="ending">Cancelled when the silo begins to stop.</param>
    public async Task StartAsync(CancellationToken ending)
    {
        _supervising = RunAsync(ending);
        await _firstStart.Task.WaitAsync(_maxFirstStart, time, ending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _firstStart.TrySetResult();
        ending.ThrowIfCancellationRequested();
        await _firstStart.Task;
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await _supervising.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        (_running, readiness.Grains) = (null, null);
        try
        {
            await (_incarnation?.StopAsync(cancellationToken) ?? Task.CompletedTask);
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            LogStopFailed(failure);
        }
    }

    // An invalid setting or certificate, or a missing privilege (SQLSTATE classes 28 and 42). No further attempt can
    // succeed, so the first start reports it to the operator like any other invalid option.
    private static bool IsWrongConfiguration(Exception? failure) => failure is not null
        && (failure is OptionException or OrleansConfigurationException or InvalidDataException or DatabaseException
                or DbException { SqlState: ['2', '8', ..] or ['4', '2', ..] }
            || (!IsExpected(failure) && IsWrongConfiguration(failure.InnerException)));

    private static bool IsExpected(Exception failure) =>
        failure is OrleansException or TimeoutException or LogUnavailableException;

    private async Task RunAsync(CancellationToken ending)
    {
        for (var delay = _minDelay; ; delay = TimeSpan.FromTicks(Math.Min(2 * delay.Ticks, _maxDelay.Ticks)))
        {
            Exception failure;
            try
            {
                _health.Progressed();
                await StartIncarnationAsync(ending);
                _health.Idle();
                long started = time.GetTimestamp();
                failure = await _incarnation!.WaitForFailureAsync(ending);
                ExtendSessionsOfOrleansClients();
                if (time.GetElapsedTime(started) > 2 * _maxDelay)
                    delay = _minDelay;
            }
            catch (Exception thrown) when (!ending.IsCancellationRequested)
            {
                if (IsWrongConfiguration(thrown) && _firstStart.TrySetException(thrown))
                    return;
                failure = thrown;
            }
            _health.Failed(failure);
            LogRestarting(delay.TotalSeconds, failure.Message, IsExpected(failure) ? failure.InnerException : failure);
            await DiscardIncarnationAsync(ending);
            await Task.Delay(delay, time, ending);
        }
    }

    // They could send no heartbeats to this silo, and get their full timeout to reach another. Unlike ZooKeeper clients,
    // they have no address.
    private void ExtendSessionsOfOrleansClients()
    {
        long now = tracker.Now;
        foreach (var (id, _) in tracker.Expiries)
        {
            if (tracker.Find(id) is { } session
                && session.Identities?.Any(static identity => identity.Scheme == AuthenticationScheme.Ip) != true)
            {
                session.Extend(now);
            }
        }
    }

    private async Task StartIncarnationAsync(CancellationToken ending)
    {
        int? generation = await mode.TakeOrleansGenerationAsync(silo, ending);
        _incarnation = new OrleansIncarnation(silo);
        await _incarnation.StartAsync(generation, ending);
        (_running, readiness.Grains) = (_incarnation, _incarnation.Services.GetRequiredService<IGrainFactory>());
        if (_health.Cause is not null)
            LogRunning();
        _health.Succeeded();
        _firstStart.TrySetResult();
    }

    private async Task DiscardIncarnationAsync(CancellationToken ending)
    {
        (_running, readiness.Grains) = (null, null);
        if (Interlocked.Exchange(ref _incarnation, null) is not { } failed)
            return;
        using var grace = CancellationTokenSource.CreateLinkedTokenSource(ending);
        grace.CancelAfter(_grace);
        // A part of Orleans that does not stop must not prevent the next start.
        await failed.StopAsync(grace.Token).WaitAsync(3 * _grace, time, CancellationToken.None)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Starting only Orleans again in {Seconds} s: {Reason}")]
    private partial void LogRestarting(double seconds, string reason, Exception? e);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Orleans failed to stop; continuing to stop the silo")]
    private partial void LogStopFailed(Exception e);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Serving Orleans clients again")]
    private partial void LogRunning();
}
