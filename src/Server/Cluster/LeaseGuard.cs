using Coordination.Server.Background;
using Coordination.Server.Sessions;
using Microsoft.Extensions.Logging;

namespace Coordination.Server.Cluster;

/// <summary>Disconnects the clients of a silo that may not serve them, so that they connect to another.</summary>
internal sealed partial class LeaseGuard(
    SessionTracker tracker, ServingPermission permission, SiloLease lease, TimeProvider time, ILogger<LeaseGuard> logger,
    BackgroundTasks tasks)
{
    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var task = tasks.Get("check of the lease");
        bool wasServing = true;
        while (!cancellationToken.IsCancellationRequested)
        {
            task.Progressed(lease.HeartbeatInterval);
            try
            {
                await Polling.PauseAsync(lease.HeartbeatInterval, time, cancellationToken);
            }
            catch (OperationCanceledException)
            {
                return;
            }
            bool mayServe = permission.MayServe(permission.Now);
            // Each time: a client may have connected just before the permission ended.
            if (!mayServe)
                tracker.DisconnectClients();
            if (mayServe && !wasServing)
                LogServing();
            else if (!mayServe && wasServing)
                LogDisconnecting();
            wasServing = mayServe;
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Disconnecting all clients: the lease of this silo expired, or it cannot confirm that its state is current")]
    private partial void LogDisconnecting();

    [LoggerMessage(Level = LogLevel.Warning, Message = "Serving clients again")]
    private partial void LogServing();
}
