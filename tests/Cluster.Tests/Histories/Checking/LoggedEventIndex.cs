using Coordination.Cluster.Tests.Histories.Logs;

namespace Coordination.Cluster.Tests.Histories.Checking;

/// <summary>The watch events that the log entries trigger, by zxid.</summary>
internal sealed class LoggedEventIndex
{
    private readonly long[] _zxids;
    private readonly LoggedEvent[][] _loggedEvents;

    public LoggedEventIndex(CommittedLog log)
    {
        _zxids = [.. log.Entries.Select(entry => entry.Header.Zxid)];
        _loggedEvents = [.. log.Entries.Select(entry => LoggedEvent.Of(entry).ToArray())];
    }

    /// <summary>Returns the events after one zxid, up to and including another, in order.</summary>
    public IEnumerable<(long Zxid, LoggedEvent LoggedEvent)> Between(long after, long through)
    {
        int place = Array.BinarySearch(_zxids, after);
        for (int i = place < 0 ? ~place : place + 1; i < _zxids.Length && _zxids[i] <= through; i++)
        {
            foreach (var loggedEvent in _loggedEvents[i])
                yield return (_zxids[i], loggedEvent);
        }
    }
}
