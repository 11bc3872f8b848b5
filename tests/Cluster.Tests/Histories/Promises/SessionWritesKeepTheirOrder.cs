using Coordination.Cluster.Tests.Histories.Checking;
using Coordination.Cluster.Tests.Histories.Recording;

namespace Coordination.Cluster.Tests.Histories.Promises;

/// <summary>The writes of a session are committed in the order in which its client sent them.</summary>
internal sealed class SessionWritesKeepTheirOrder : IPromise
{
    public IEnumerable<string> FindViolations(RunHistory history)
    {
        var last = new Dictionary<long, int>();
        foreach (var entry in history.Log.Entries)
        {
            var header = entry.Header;
            if (header.SessionId == 0)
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
