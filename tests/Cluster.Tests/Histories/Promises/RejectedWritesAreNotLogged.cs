using Coordination.Cluster.Tests.Histories.Checking;
using Coordination.Cluster.Tests.Histories.Recording;

namespace Coordination.Cluster.Tests.Histories.Promises;

/// <summary>A write with an error response is not in the log, whatever the error.</summary>
internal sealed class RejectedWritesAreNotLogged : IPromise
{
    public IEnumerable<string> FindViolations(RunHistory history)
    {
        foreach (var operation in history.Operations.Where(operation => operation.IsRejected))
        {
            foreach (var entry in history.Log.Of(operation.Session.Id, operation.Xid))
                yield return $"committed at 0x{entry.Header.Zxid:x}: {operation}";
        }
    }
}
