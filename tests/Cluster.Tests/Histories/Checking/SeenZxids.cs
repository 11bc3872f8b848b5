using Coordination.Cluster.Tests.Histories.Recording;

namespace Coordination.Cluster.Tests.Histories.Checking;

/// <summary>The highest zxid that any client had received at a time.</summary>
internal sealed class SeenZxids
{
    private readonly double[] _times;
    private readonly long[] _highest;

    public SeenZxids(RunHistory history)
    {
        var received = history.Operations.Where(operation => operation.Response is not null)
            .Select(operation => (operation.CompletedAt, operation.Response!.Zxid))
            .Concat(history.Sessions.SelectMany(session => session.Connections)
                .SelectMany(connection => connection.Events).Select(watchEvent => (watchEvent.At, watchEvent.Zxid)))
            .OrderBy(seen => seen.Item1).ToList();
        _times = [.. received.Select(seen => seen.Item1)];
        _highest = new long[received.Count];
        long highest = 0;
        for (int i = 0; i < received.Count; i++)
            _highest[i] = highest = Math.Max(highest, received[i].Zxid);
    }

    /// <summary>Returns the highest zxid that any client had received before a time; 0 if there was none.</summary>
    public long Before(double time)
    {
        int place = Array.BinarySearch(_times, time);
        if (place < 0)
            place = ~place;
        // The order of events with equal times is unknown.
        while (place > 0 && _times[place - 1] >= time)
            place--;
        return place == 0 ? 0 : _highest[place - 1];
    }
}
