using Coordination.Cluster.Tests.Histories.Checking;
using Coordination.Cluster.Tests.Histories.Logs;
using Coordination.Cluster.Tests.Histories.Recording;
using WatchEventType = Coordination.Protocol.WatchEventType;

namespace Coordination.Cluster.Tests.Histories.Promises;

/// <summary>An OrleansSession receives each change once and in order. A subscriber of a grain receives each, or an event of the
/// type None with a later zxid. Only such an event excuses others that are out of order.</summary>
internal sealed class SubscribersMissNothingSilently : IPromise
{
    public IEnumerable<string> FindViolations(RunHistory history)
    {
        var sets = MarkedSet.AllOf(history.Log);
        foreach (var client in history.GrainClients)
        {
            var expected = sets.Where(set => set.Zxid > client.Start && set.Zxid <= client.End && set.Path != GrainHistory.Fenced)
                .Select(static set => (set.Zxid, set.Path)).ToHashSet();
            long gap = 0, last = client.Start;
            var received = new HashSet<(long Zxid, string Path)>();
            foreach (var (type, path, zxid) in client.Events)
            {
                bool isGap = type == WatchEventType.None;
                if (isGap ? client.IsOrdered : !expected.Contains((zxid, path)) && zxid <= client.End)
                    yield return $"{client.Name} has received {type} {path} at 0x{zxid:x}";
                else if (isGap)
                    gap = Math.Max(gap, zxid);
                else if ((!received.Add((zxid, path)) || zxid < last) && gap == 0)
                    yield return $"{client.Name} has received {path} at 0x{zxid:x} after 0x{last:x}";
                last = zxid;
            }
            foreach (var (zxid, path) in expected.Except(received).Where(missing => missing.Zxid > gap))
                yield return $"{client.Name} has missed {path} at 0x{zxid:x}";
        }
    }
}
