using Coordination.Cluster.Tests.Histories.Checking;
using Coordination.Cluster.Tests.Histories.Logs;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Cluster.Tests.Histories.Requests;

namespace Coordination.Cluster.Tests.Histories.Promises;

/// <summary>Each committed write was valid in the state before it, for example in its expected version.</summary>
internal sealed class CommittedWritesAreValid : IPromise
{
    public IEnumerable<string> FindViolations(RunHistory history)
    {
        var requests = history.Operations.Where(operation => operation.IsWrite)
            .ToLookup(operation => (operation.Session.Id, operation.Xid));
        var replay = new LogReplay(history.Log);
        for (; replay.TryPeek(out var entry); replay.TryApply(out _))
        {
            if (requests[(entry.Header.SessionId, entry.Header.Cxid)].FirstOrDefault() is not { } operation)
                continue;
            var (error, _) = ReferenceValidator.Validate(replay.State, (WriteRequest)operation.Request);
            if (error != Coordination.Testing.RawProtocol.ErrorCode.Ok)
                yield return $"expected {error} at 0x{entry.Header.Zxid:x}: {operation}";
        }
    }
}
