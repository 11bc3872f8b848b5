using Coordination.Client.Recipes;
using Coordination.Protocol;
using Microsoft.Extensions.Hosting;

namespace Coordination.Client.Hosting;

/// <summary>A background service that runs in one instance of an application at a time.</summary>
/// <param name="client">The client.</param>
/// <param name="path">The znode of the election. Compatible with Curator's <c>LeaderSelector</c>.</param>
/// <param name="id">The id of this candidate, for other clients to read; the names of the machine and the process by
/// default.</param>
public abstract class LeaderElectedService(ICoordinationClient client, string path, string? id = null)
    : BackgroundService, IStopsAtOnce
{
    private readonly ICoordinationClient _client = client;
    private readonly LeaderSelector _selector = new(client, path, id ?? ClientNames.Instance);
    private readonly CancellationTokenSource _stopping = new();

    CancellationTokenSource IStopsAtOnce.Stopping => _stopping;

    /// <summary>Runs while this instance is the leader. When it returns, the next candidate leads.</summary>
    /// <param name="lead">The leadership. Store its fencing token with everything that the service writes.</param>
    /// <param name="cancellationToken">Cancelled when the leadership is lost, or when the application begins to stop. Another
    /// instance may already be the leader then.</param>
    protected abstract Task LeadAsync(Leadership lead, CancellationToken cancellationToken);

    /// <inheritdoc/>
    protected sealed override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken, _stopping.Token);
        try
        {
            await _selector.LeadRepeatedlyAsync(LeadAsync, either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (either.IsCancellationRequested)
        {
            // The application stops.
        }
        catch (ObjectDisposedException disposed) when (
            disposed.ObjectName == nameof(CoordinationClient) && _client is not CoordinationClient { IsDisposed: false })
        {
            // The application stops, and has stopped its Orleans client before this service.
        }
    }
}
