using Coordination.Cluster.Tests.Histories.Checking;
using Coordination.Cluster.Tests.Histories.Recording;

namespace Coordination.Cluster.Tests.Histories.Promises;

/// <summary>No response in a session is older than an earlier one or than the session's own writes, whichever silos it
/// uses.</summary>
internal sealed class SessionsNeverReadOlderStates : IPromise
{
    public IEnumerable<string> FindViolations(RunHistory history)
    {
        foreach (var session in history.Sessions)
        {
            long seen = 0;
            foreach (var connection in session.Connections)
            {
                foreach (var (completed, watchEvent) in connection.Frames())
                {
                    long zxid = completed?.Response!.Zxid ?? watchEvent!.Zxid;
                    // Service errors and missed events have no zxid of a state.
                    if (completed is { Response.IsServiceError: true } || watchEvent is { Zxid: < 0 })
                        continue;
                    if (zxid < seen)
                        yield return $"it had seen 0x{seen:x}: {completed}{watchEvent}";
                    seen = Math.Max(seen, zxid);
                }
            }
        }
    }
}
