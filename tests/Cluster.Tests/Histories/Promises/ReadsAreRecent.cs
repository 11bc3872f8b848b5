using Coordination.Cluster.Tests.Histories.Checking;
using Coordination.Cluster.Tests.Histories.Recording;

namespace Coordination.Cluster.Tests.Histories.Promises;

/// <summary>No response is older than what any client had received, by more than the maximum staleness.</summary>
internal sealed class ReadsAreRecent : IPromise
{
    public IEnumerable<string> FindViolations(RunHistory history)
    {
        var seen = new SeenZxids(history);
        foreach (var operation in history.Operations)
        {
            if (operation.Response is { IsServiceError: false } response
                && seen.Before(operation.SentAt - history.MaxStaleness.TotalMilliseconds) is var before
                && before > response.Zxid)
            {
                yield return $"another client had received 0x{before:x} {history.MaxStaleness.TotalSeconds} s before: {operation}";
            }
        }
    }
}
