using Coordination.Cluster.Tests.Histories.Checking;
using Coordination.Cluster.Tests.Histories.Recording;

namespace Coordination.Cluster.Tests.Histories.Promises;

/// <summary>The writes of a session are committed in the order in which its client sent them.</summary>
internal sealed class SessionWritesKeepTheirOrder : IPromise
{
    public IEnumerable<string> FindViolations(RunHistory history)
    {
        var last = new Dictionary<long, int>();
        var recorded = history.Sessions.Select(static session => session.Id).ToHashSet();
        foreach (var entry in history.Log.Entries)
        {
            var header = entry.Header;
            // Xids show the order only for the recorded clients. The .NET client begins with 1 on each connection.
            if (header.SessionId == 0 || (history.HasOtherClients && !recorded.Contains(header.SessionId)))
                continue;
            if (last.TryGetValue(header.SessionId, out int before) && before > header.Cxid)
            {
                yield return $"xid {header.Cxid} of session 0x{header.SessionId:x} is committed at 0x{header.Zxid:x}, "
                    + $"after {before}";
            }
            last[header.SessionId] = header.Cxid;
        }
    }
}
