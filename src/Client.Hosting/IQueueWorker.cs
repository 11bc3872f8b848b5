using Coordination.Client.Recipes;

namespace Coordination.Client.Hosting;

/// <summary>Processes the elements of a queue. Each element gets the object from a new service scope.</summary>
public interface IQueueWorker
{
    /// <summary>Processes one element. If the method returns, the element is completed. If it throws, the element is retried, and
    /// finally becomes a dead letter.</summary>
    /// <param name="item">The element. Store its fencing token with everything that the worker writes.</param>
    /// <param name="cancellationToken">Cancelled when the claim of the element is lost, or when the application stops.</param>
    Task ProcessAsync(QueueItem item, CancellationToken cancellationToken);
}
