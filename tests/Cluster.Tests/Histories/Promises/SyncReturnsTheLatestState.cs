using Coordination.Cluster.Tests.Histories.Checking;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Cluster.Tests.Histories.Requests;

namespace Coordination.Cluster.Tests.Histories.Promises;

/// <summary>The response to a sync contains everything that any client had received before the request.</summary>
internal sealed class SyncReturnsTheLatestState : IPromise
{
    public IEnumerable<string> FindViolations(RunHistory history)
    {
        var seen = new SeenZxids(history);
        foreach (var operation in history.Operations)
        {
            if (operation is { Request: SyncRequest, Response: { IsServiceError: false } response }
                && seen.Before(operation.SentAt) is var before && before > response.Zxid)
            {
                yield return $"another client had received 0x{before:x}: {operation}";
            }
        }
    }
}
