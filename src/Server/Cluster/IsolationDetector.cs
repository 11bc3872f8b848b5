using Coordination.Server.Background;

namespace Coordination.Server.Cluster;

/// <summary>Stops this silo if it is the only one that cannot reach the database.</summary>
/// <remarks>Orleans considers such a silo alive, because the other silos can reach it, and would leave its grains there. If the
/// database is unavailable to all silos, none of them serves and none stops. When it is available again, each waits for as long
/// as silos may differ in noticing it.</remarks>
internal sealed class IsolationDetector(
    ServingPermission permission, SiloLease lease, ClusterView cluster, IServingSilos silos, TimeProvider time,
    BackgroundTasks tasks)
{
    /// <summary>Runs until it is cancelled.</summary>
    /// <exception cref="SiloIsolatedException">This silo may not serve, and another silo serves.</exception>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var task = tasks.Get("check for isolation");
        long? isolatedSince = null;
        while (true)
        {
            task.Progressed(lease.HeartbeatInterval);
            await Polling.PauseAsync(lease.HeartbeatInterval, time, cancellationToken).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            if (cancellationToken.IsCancellationRequested)
                return;
            isolatedSince = permission.IsLogUnavailable(permission.Now) && await AnyOtherServesAsync(cancellationToken)
                ? isolatedSince ?? permission.Now
                : null;
            if (isolatedSince is { } since && IsIsolated(since, permission.Now))
                throw new SiloIsolatedException();
        }
    }

    // The question goes through Orleans, whose failure must not end this task and with it the silo.
    private async Task<bool> AnyOtherServesAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await silos.AnyOtherAsync(cancellationToken).WaitAsync(lease.MaxStall, time, cancellationToken);
        }
        catch (Exception)
        {
            return false;
        }
    }

    private bool IsIsolated(long since, long now) =>
        now - since >= lease.MaxRecoverySkew.TotalMilliseconds + FindMaxNoticeDelay()
        && permission.IsLogUnavailable(now) && !permission.MayServe(now);

    // A silo with a longer tick notices an outage later than this one, and responds until then that it reaches the log.
    private long FindMaxNoticeDelay() =>
        Math.Max(0, (cluster.Silos.Max(static silo => silo.Entry.Times?.MaxLogSilence) ?? 0) - permission.MaxLogSilence);
}

/// <summary>Asks the other silos whether they serve clients, without using the database.</summary>
internal interface IServingSilos
{
    /// <summary>Whether another silo responds that it serves clients and reaches the log. Completes within seconds.</summary>
    Task<bool> AnyOtherAsync(CancellationToken cancellationToken);
}

/// <summary>Only this silo cannot reach the database. Its grains are placed on others once it has stopped.</summary>
internal sealed class SiloIsolatedException()
    : Exception("this silo cannot reach the database, but other silos serve clients; it has to be started again");
