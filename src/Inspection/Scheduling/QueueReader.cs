using Coordination.Client;
using Coordination.Inspection.Trees;

namespace Coordination.Inspection.Scheduling;

/// <summary>Reads the states of queues with the permissions of a client.</summary>
internal static class QueueReader
{
    /// <returns>The queues among the znodes, and what the result lacks; null if it is complete.</returns>
    public static async Task<(List<QueueState> Queues, string? Note)> ReadAsync(
        ICoordinationClient client, IAsyncEnumerable<TreeZnode> znodes, CancellationToken cancellationToken)
    {
        var survey = new QueueSurvey(
            DateTimeOffset.UtcNow, path => PermittedReads.OrAsync(null, () => client.ExistsAsync(path, cancellationToken).AsTask()),
            async path => (await PermittedReads.DataAsync(client, path, cancellationToken))?.Data ?? default);
        string? root = null;
        await foreach (var znode in znodes.WithCancellation(cancellationToken))
        {
            root ??= znode.Path;
            if (znode is { Depth: > 0, Stat: { } stat })
                survey.Visit(Paths.Parent(znode.Path)!, znode.Name, stat);
        }
        var queues = await survey.FinishAsync();
        if (survey.IsTruncated)
            return (queues, "The result is incomplete: there are too many queues or claims. Choose a smaller subtree.");
        bool isInside = queues.Exists(queue => queue.Path == root);
        return (queues, isInside ? $"The claims and dead letters of {root} are outside this subtree. Choose its parent." : null);
    }
}
