using Coordination.Cluster.Tests.Histories.Checking;
using Coordination.Cluster.Tests.Histories.Logs;
using Coordination.Cluster.Tests.Histories.Recording;

namespace Coordination.Cluster.Tests.Histories.Promises;

/// <summary>The zxids of the log ascend, and each entry can be applied to the state before it.</summary>
internal sealed class LogCanBeReplayed : IPromise
{
    public IEnumerable<string> FindViolations(RunHistory history)
    {
        long last = 0;
        foreach (var entry in history.Log.Entries)
        {
            if (entry.Header.Zxid <= last)
                yield return $"0x{entry.Header.Zxid:x} follows 0x{last:x}";
            last = entry.Header.Zxid;
        }
        if (WhyItCannotBeReplayed(history.Log) is { } reason)
            yield return reason;
    }

    private static string? WhyItCannotBeReplayed(CommittedLog log)
    {
        var replay = new LogReplay(log);
        try
        {
            while (replay.TryApply(out _))
            {
                // Only exceptions matter.
            }
            return null;
        }
        catch (Exception e) when (e is InvalidOperationException or KeyNotFoundException or ArgumentException)
        {
            return $"the entry after 0x{replay.State.LastZxid:x} cannot be applied: {e.Message}";
        }
    }
}
