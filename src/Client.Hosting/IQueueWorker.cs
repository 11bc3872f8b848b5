using Coordination.Client.Recipes;

namespace Coordination.Client.Hosting;

/// <summary>Processes the elements of a queue. Each element gets the object from a new service scope.</summary>
public interface IQueueWorker
{
    /// <summary>Processes one element. If the method returns before its token is cancelled, or after
    /// <see cref="QueueItem.MarkComplete"/>, the element is completed. Otherwise the element is retried, and finally becomes a dead
    /// letter.</summary>
    /// <param name="item">The element. Store its <see cref="QueueItem.Id"/> with the result to detect repeated work.</param>
    /// <param name="cancellationToken">Cancelled when the element is cancelled or its claim is lost, by the time limit, and when a
    /// stop of the application cannot wait any longer.</param>
    Task ProcessAsync(QueueItem item, CancellationToken cancellationToken);
}

/// <summary>Processes the elements of a typed queue. Each element gets the object from a new service scope.</summary>
/// <typeparam name="T">The type of the elements.</typeparam>
public interface IQueueWorker<in T>
{
    /// <inheritdoc cref="IQueueWorker.ProcessAsync"/>
    /// <param name="element">The element.</param>
    /// <param name="item">Its id, its attempt and its claim.</param>
    /// <param name="cancellationToken">Cancelled when the element is cancelled or its claim is lost, by the time limit, and when a
    /// stop of the application cannot wait any longer.</param>
    Task ProcessAsync(T element, QueueItem item, CancellationToken cancellationToken);
}
