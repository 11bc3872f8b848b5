using System.Globalization;
using Coordination.Server.Background;
using Coordination.Server.Sessions;
using Coordination.Storage;
using Microsoft.Extensions.Logging;

namespace Coordination.Server.Cluster;

/// <summary>Sends the heartbeats of this silo, which renew its permission to serve, and takes over the sessions of silos that
/// have died or left.</summary>
/// <remarks>A silo that is stalled sends none, so that the others declare it dead and take over its sessions.</remarks>
internal sealed partial class SiloLiveness(
    ISiloTable silos, LogTailReader reader, Replica replica, SessionTracker tracker, ServingPermission permission,
    ClusterView cluster, SiloLease lease, TimeProvider time, ILogger<SiloLiveness> logger, BackgroundTasks tasks,
    VanishedSilos vanished, SiloTableTimes times)
{
    private readonly SiloFailureDetector _detector = new(silos, replica.Identity, lease, permission, logger);
    private readonly SessionAdoption _adoption = new(
        replica, tracker, logger, tasks.Get("adoption of sessions"));
    private readonly StallDetector _stall = new(replica, tracker, permission, lease);
    private readonly OptionComparison _options = new(replica.Identity, logger);
    private readonly SiloVersionCheck _versions = new();
    private Task _adopting = Task.CompletedTask;
    private long? _lastHeartbeat;
    private long _lastRead = permission.Now;
    private bool _mustCatchUp;

    /// <summary>Runs until it is cancelled.</summary>
    /// <exception cref="SiloDeclaredDeadException">The other silos declared this one dead.</exception>
    /// <exception cref="LogHistoryChangedException">The log no longer contains what this silo has applied.</exception>
    /// <exception cref="UnsupportedSiloException">A silo has joined beside which this one may not serve.</exception>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(lease.HeartbeatInterval, time);
        var task = tasks.Get("heartbeat");
        tracker.Service = _stall.Service;
        tracker.Handover = tracker.Handover.After(cluster.Silos, requested: long.MinValue, permission.Now);
        bool hasFailed = false, wasStalled = false;
        do
        {
            task.Progressed(lease.HeartbeatInterval);
            try
            {
                string? stall = await BeatUnlessStalledAsync(cancellationToken);
                if (stall is not null && !wasStalled)
                    LogStalled(stall);
                (hasFailed, wasStalled) = (false, stall is not null);
                if (stall is null)
                    task.Succeeded();
                else
                    task.Failed(stall);
            }
            catch (OperationCanceledException)
            {
                break;
            }
            catch (LogUnavailableException e)
            {
                if (!hasFailed)
                    LogHeartbeatFailed(e);
                hasFailed = true;
                task.Failed(e);
            }
        }
        while (await WaitAsync(timer, cancellationToken));
        await _adopting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    /// <summary>Removes this silo, which has stopped serving, from the table, so that the others take over its sessions at once. If
    /// the database is unavailable, they do so when the lease expires.</summary>
    public async Task LeaveAsync(CancellationToken cancellationToken)
    {
        try
        {
            await silos.LeaveAsync(replica.Identity, cancellationToken);
        }
        catch (Exception e) when (e is LogUnavailableException or OperationCanceledException)
        {
            LogLeaveFailed(e);
        }
    }

    private static async Task<bool> WaitAsync(PeriodicTimer timer, CancellationToken cancellationToken)
    {
        try
        {
            return await timer.WaitForNextTickAsync(cancellationToken);
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    // Returns why no heartbeat was sent; null if one was.
    private async Task<string?> BeatUnlessStalledAsync(CancellationToken cancellationToken)
    {
        // A link can carry requests while their responses are lost or late. Heartbeats would then keep this silo alive for the
        // others, but never renew its lease. So a silo without a recent response first has to receive the table.
        if (_stall.Cause is not null || permission.Now - _lastRead > lease.MaxUnanswered.TotalMilliseconds)
        {
            await RunInTimeAsync(ReadTableAsync, cancellationToken);
            if (_stall.Cause is { } cause)
                return cause;
        }
        await RunInTimeAsync(
            async timeout =>
            {
                await SendHeartbeatAsync(timeout);
                var gone = await FindGoneOwnersAsync(timeout);
                if (gone.Count > 0)
                    _adopting = _adoption.AdoptAsync(gone, cancellationToken, gone.Keys.Max(_detector.FindLeaseEnd));
            },
            cancellationToken);
        return null;
    }

    private async Task RunInTimeAsync(Func<CancellationToken, Task> requests, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(lease.RequestTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        try
        {
            await requests(either.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new LogUnavailableException(
                "no response from the database or the leader for "
                + $"{lease.RequestTimeout.TotalSeconds.ToString(CultureInfo.InvariantCulture)} s");
        }
    }

    private async Task SendHeartbeatAsync(CancellationToken cancellationToken)
    {
        var (requested, started) = (permission.Now, time.GetTimestamp());
        if (!await silos.SendHeartbeatAsync(replica.Identity, cancellationToken))
            throw new SiloDeclaredDeadException();
        times.AddHeartbeat(time.GetElapsedTime(started));
        if (_lastHeartbeat is null || permission.Now - _lastHeartbeat > lease.MaxPause.TotalMilliseconds)
        {
            // The database was unavailable, or this machine stood still: neither silos nor clients could show that they are alive.
            _detector.Interrupt();
            permission.NoteInterruption(permission.Now);
            _mustCatchUp = true;
        }
        _lastHeartbeat = requested;
        if (await HasCaughtUpAsync(cancellationToken))
            permission.SetLeaseEnd(lease.EndOfService(requested));
    }

    // Returns the last attachment to each silo that is gone and whose sessions have to be taken over.
    private async Task<Dictionary<Guid, long>> FindGoneOwnersAsync(CancellationToken cancellationToken)
    {
        // Before the table is read: a silo enters it before it attaches its first session.
        var owners = await FindOwnersAsync();
        long requested = permission.Now;
        var entered = await ReadTableAsync(cancellationToken);
        // Participants check the same silos as an observer would.
        if (cluster.Role == SiloRole.Observer)
            return [];
        foreach (var silo in entered)
        {
            if (!await _detector.IsDeadAsync(silo, requested, cancellationToken))
                owners.Remove(silo.Identity);
        }
        _detector.EndReading(entered);
        return owners;
    }

    private async Task<IReadOnlyList<SiloRecord>> ReadTableAsync(CancellationToken cancellationToken)
    {
        var (requested, started) = (permission.Now, time.GetTimestamp());
        var entered = await silos.ReadAsync(cancellationToken);
        if (entered.All(silo => silo.Identity != replica.Identity))
            throw new SiloDeclaredDeadException();
        _versions.Observe(entered);
        _lastRead = permission.Now;
        times.AddRead(time.GetElapsedTime(started));
        cluster.Update(entered);
        tracker.Handover = tracker.Handover.After(entered, requested, permission.Now);
        vanished.Observe(entered);
        _options.Observe(entered);
        _stall.Observe(entered, requested);
        return entered;
    }

    // While an adoption is running, the next one waits for a later heartbeat.
    private async ValueTask<Dictionary<Guid, long>> FindOwnersAsync()
    {
        if (!_adopting.IsCompleted)
            return [];
        await _adopting;
        return _adoption.FindOwners();
    }

    // After an outage the database may have been restored or replaced: the silo must not serve before it has checked the log.
    private async Task<bool> HasCaughtUpAsync(CancellationToken cancellationToken)
    {
        if (!_mustCatchUp)
            return true;
        using var timeout = new CancellationTokenSource(lease.HeartbeatInterval, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        try
        {
            await reader.SyncAsync(either.Token);
            _mustCatchUp = false;
            return true;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // Heartbeats continue, since the silo is alive.
            return false;
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Cannot write the heartbeat of this silo; it stops serving clients when its lease expires")]
    private partial void LogHeartbeatFailed(Exception e);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Stopping the heartbeats, so that other silos take over the sessions: {Cause}")]
    private partial void LogStalled(string cause);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Cannot remove this silo from the table of silos; the others declare it dead when its lease expires")]
    private partial void LogLeaveFailed(Exception e);
}

/// <summary>The other silos own the sessions of this one, which has to restart with a new identity.</summary>
internal sealed class SiloDeclaredDeadException()
    : Exception(
        "the other silos declared this silo dead after its lease expired, or a failover or a restore has lost its entry; it has to "
        + "be started again");
