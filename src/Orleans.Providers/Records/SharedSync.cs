using Coordination.Client;
using Orleans;

namespace Coordination.Providers.Records;

/// <summary>Combines concurrent syncs. A silo serves no later request of a connection during a sync, so one for each read would
/// serialize the activations of all grains.</summary>
/// <remarks>A caller never joins a sync that was sent already, because that may miss a write which the caller knows of.</remarks>
internal sealed class SharedSync(ICoordinationClient client)
{
    private readonly Lock _gate = new();
    private Task _sent = Task.CompletedTask;
    private Task? _next;

    /// <summary>Makes later reads reflect all writes that were acknowledged to any client before this call.</summary>
    public Task WaitAsync(CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (_next is null)
            {
                _next = SendAfterAsync(_sent);
                _next.Ignore();
            }
            return _next.WaitAsync(cancellationToken);
        }
    }

    private async Task SendAfterAsync(Task previous)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        lock (_gate)
            (_sent, _next) = (_next!, null);
        await client.SyncAsync().ConfigureAwait(false);
    }
}
