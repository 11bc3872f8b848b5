using Coordination.Engine.Requests;
using Coordination.Server.Background;
using Coordination.Server.Writing;
using Coordination.Storage;

namespace Coordination.Server.Cluster;

/// <summary>Repeatedly checks on the leader whether a write is due, and makes it.</summary>
internal sealed class LeaderTask(ClusterView cluster, SiloWriter writer, SiloLease lease, TimeProvider time, BackgroundTask task)
{
    /// <summary>Returns the time until the next check.</summary>
    public Func<TimeSpan> Interval { get; init; } = () => lease.HeartbeatInterval;

    /// <summary>Runs until it is cancelled.</summary>
    /// <param name="due">Creates the write that is due; null if there is none.</param>
    /// <param name="written">Called after a successful write.</param>
    public async Task RunAsync<T>(Func<T?> due, Action<T>? written, CancellationToken cancellationToken)
        where T : WriteOperation
    {
        try
        {
            while (true)
            {
                task.Progressed(lease.HeartbeatInterval);
                if (cluster.IsLeader && due() is { } write)
                    await WriteAsync(write, written, cancellationToken);
                else
                    task.Succeeded();
                await Polling.PauseAsync(Interval(), time, cancellationToken);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
        }
    }

    private async Task WriteAsync<T>(T write, Action<T>? written, CancellationToken cancellationToken)
        where T : WriteOperation
    {
        var reply = await writer.WriteAsync(Caller.Service, write, cancellationToken);
        if (reply.Error == ErrorCode.Ok)
        {
            written?.Invoke(write);
            task.Succeeded();
        }
        else
        {
            // Also if another silo has just made the same write; then the next check finds nothing due.
            task.Failed($"the write failed with {reply.Error}");
        }
    }
}
