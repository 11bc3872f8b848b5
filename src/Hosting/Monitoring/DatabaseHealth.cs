using Coordination.Hosting.Diagnosing;
using Coordination.Server.Cluster;
using Coordination.Server.Writing;

namespace Coordination.Hosting.Monitoring;

/// <summary>The health of a silo whose log is in PostgreSQL.</summary>
internal sealed class DatabaseHealth(CommitMetrics commits, SiloTableTimes times, SlowLinks links) : ModeHealth(commits)
{
    private double _roundTrip;

    public override bool FlushesInDatabase => true;

    /// <remarks>Without writes, the heartbeats show how long a commit takes.</remarks>
    public override (long Count, double Time) TakeFlushes(long count, double average)
    {
        var (heartbeats, heartbeatTime, roundTrip) = times.Take();
        links.Add(roundTrip is null ? [] : new Dictionary<string, TimeSpan> { ["the database"] = roundTrip.Value });
        _roundTrip = roundTrip?.TotalMilliseconds ?? _roundTrip;
        return count > 0 ? (count, Math.Max(0, average - _roundTrip))
            : heartbeats > 0 ? (heartbeats, Math.Max(0, (heartbeatTime.TotalMilliseconds / heartbeats) - _roundTrip))
            : (0, double.NaN);
    }
}
