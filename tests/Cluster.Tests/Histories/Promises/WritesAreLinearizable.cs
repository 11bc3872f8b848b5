using Coordination.Cluster.Tests.Histories.Checking;
using Coordination.Cluster.Tests.Histories.Recording;

namespace Coordination.Cluster.Tests.Histories.Promises;

/// <summary>Writes are linearizable: an entry is later than everything that any client had received before the request.</summary>
internal sealed class WritesAreLinearizable : IPromise
{
    public IEnumerable<string> FindViolations(RunHistory history)
    {
        var seen = new SeenZxids(history);
        foreach (var operation in history.Operations.Where(operation => operation.IsWrite))
        {
            foreach (var entry in history.Log.Of(operation.Session.Id, operation.Xid))
            {
                if (seen.Before(operation.SentAt) is var before && before >= entry.Header.Zxid)
                    yield return $"committed at 0x{entry.Header.Zxid:x}, although a client had received 0x{before:x}: {operation}";
            }
        }
    }
}
