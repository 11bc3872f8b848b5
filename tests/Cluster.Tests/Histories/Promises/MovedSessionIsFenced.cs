using Coordination.Cluster.Tests.Histories.Checking;
using Coordination.Cluster.Tests.Histories.Recording;

namespace Coordination.Cluster.Tests.Histories.Promises;

/// <summary>After a session has moved to another connection, no write of the earlier connection is committed.</summary>
internal sealed class MovedSessionIsFenced : IPromise
{
    public IEnumerable<string> FindViolations(RunHistory history)
    {
        foreach (var session in history.Sessions)
        {
            // The first response of a connection is later than its attachment.
            long fence = long.MaxValue;
            foreach (var connection in Enumerable.Reverse(session.Connections))
            {
                foreach (var operation in connection.Operations.Where(operation => operation.IsWrite))
                {
                    foreach (var entry in history.Log.Of(session.Id, operation.Xid))
                    {
                        long zxid = entry.Header.Zxid;
                        if (zxid >= fence)
                            yield return $"committed at 0x{zxid:x}, after 0x{fence:x} on a later connection: {operation}";
                    }
                }
                fence = Math.Min(fence, FirstSeen(connection));
            }
        }
    }

    private static long FirstSeen(ConnectionHistory connection) => connection.Operations
        .Where(operation => operation is { Response.IsServiceError: false })
        .Select(operation => operation.Response!.Zxid).DefaultIfEmpty(long.MaxValue).Min();
}
