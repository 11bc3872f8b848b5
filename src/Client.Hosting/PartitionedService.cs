using Coordination.Client.Recipes;
using Microsoft.Extensions.Hosting;

namespace Coordination.Client.Hosting;

/// <summary>A background service whose partitions are spread over the instances of an application; see
/// <see cref="PartitionGroup"/>. Add it with <c>AddHostedService</c>.</summary>
/// <param name="client">The client.</param>
/// <param name="path">The znode of the group.</param>
/// <param name="count">The number of partitions, from 1 to 10,000.</param>
/// <param name="options">The options of this member; null for the defaults. Exceptions of partitions are reported to its
/// <see cref="PartitionGroupOptions.Logger"/>, or else to the client's log.</param>
public abstract class PartitionedService(ICoordinationClient client, string path, int count, PartitionGroupOptions? options = null)
    : BackgroundService, IStopsAtOnce
{
    private readonly CancellationTokenSource _stopping = new();

    /// <summary>The group, which finds the partition of a key and its owner.</summary>
    public PartitionGroup Group { get; } = new(client, path, count, options);

    CancellationTokenSource IStopsAtOnce.Stopping => _stopping;

    /// <summary>Runs while this instance owns a partition. If it throws, it is called again.</summary>
    /// <param name="partition">The partition. Store its fencing token with everything that the service writes.</param>
    /// <param name="cancellationToken">Cancelled when the partition moves or is lost, or when the application stops.</param>
    protected abstract Task OwnAsync(OwnedPartition partition, CancellationToken cancellationToken);

    /// <summary>Runs while this instance is a standby of a partition. By default it does nothing.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="cancellationToken">Cancelled when the standby is promoted or moves, or when the application stops.</param>
    protected virtual Task StandByAsync(StandbyPartition partition, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    protected sealed override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken, _stopping.Token);
        try
        {
            await Group.RunAsync(OwnAsync, StandByAsync, either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (either.IsCancellationRequested)
        {
            // The application stops.
        }
        catch (ObjectDisposedException disposed) when (disposed.ObjectName == nameof(CoordinationClient))
        {
            // The application stops, and has stopped its Orleans client before this service.
        }
    }
}
