using Coordination.Client;
using Coordination.Inspection.Trees;

namespace Coordination.Inspection.Scheduling;

/// <summary>Reads the states of queues with the permissions of a client.</summary>
internal static class QueueReader
{
    public const string TruncatedNote = "The result is incomplete: there are too many queues or claims. Choose a smaller subtree.";

    public static QueueSurvey CreateSurvey(ICoordinationClient client, int keptNames, CancellationToken cancellationToken) => new(
        DateTimeOffset.UtcNow, path => PermittedReads.OrAsync(null, () => client.ExistsAsync(path, cancellationToken).AsTask()),
        async path => (await PermittedReads.DataAsync(client, path, cancellationToken))?.Data ?? default)
    {
        KeptNames = keptNames,
    };

    /// <returns>The queues among the znodes, and what the result lacks; null if it is complete.</returns>
    public static async Task<(List<QueueState> Queues, string? Note)> ReadAsync(
        ICoordinationClient client, IAsyncEnumerable<TreeZnode> znodes, CancellationToken cancellationToken)
    {
        var survey = CreateSurvey(client, keptNames: 0, cancellationToken);
        string? root = null;
        await foreach (var znode in znodes.WithCancellation(cancellationToken))
        {
            root ??= znode.Path;
            survey.Visit(znode);
        }
        var queues = await survey.FinishAsync();
        if (survey.IsTruncated)
            return (queues, TruncatedNote);
        bool isInside = root != "/" && queues.Exists(queue => queue.Folder == root && !queue.IsSimple);
        return (queues, isInside ? $"The claims and dead letters of {root} are outside this subtree. Choose its parent." : null);
    }
}
