namespace Coordination.Server.Cluster;

/// <summary>How long the table of silos takes to respond. In a database, a heartbeat is a commit, and a read is a round
/// trip.</summary>
internal sealed class SiloTableTimes
{
    private readonly Lock _lock = new();
    private int _heartbeats;
    private TimeSpan _heartbeatTime;
    private TimeSpan? _shortestRead;

    public void AddHeartbeat(TimeSpan time)
    {
        lock (_lock)
            (_heartbeats, _heartbeatTime) = (_heartbeats + 1, _heartbeatTime + time);
    }

    public void AddRead(TimeSpan time)
    {
        lock (_lock)
            _shortestRead = _shortestRead < time ? _shortestRead : time;
    }

    /// <summary>Returns the measurements since the last call.</summary>
    public (int Heartbeats, TimeSpan HeartbeatTime, TimeSpan? ShortestRead) Take()
    {
        lock (_lock)
        {
            var taken = (_heartbeats, _heartbeatTime, _shortestRead);
            (_heartbeats, _heartbeatTime, _shortestRead) = (0, TimeSpan.Zero, null);
            return taken;
        }
    }
}
