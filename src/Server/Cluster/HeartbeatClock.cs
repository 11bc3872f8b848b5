using Coordination.Storage;

namespace Coordination.Server.Cluster;

/// <summary>A clock that advances with the heartbeats of the steadiest silo.</summary>
/// <remarks>It stands still while the database or the majority is unavailable. After a pause or a broken link of this silo alone,
/// the counters of the others show the time that it has missed. So it distinguishes a fault of this silo from an outage, without
/// comparing the clocks of two machines.</remarks>
internal sealed class HeartbeatClock(Guid self, SiloLease lease)
{
    // Jitter can put two more heartbeats into a period than its length allows. A silo that has missed heartbeats continues this far
    // behind the clock, so that silos which take turns in being ahead do not make it fast.
    private const int Slack = 2;

    private Dictionary<Guid, (SiloRecord Silo, TimeSpan Time)> _observed = [];
    private TimeSpan _time;

    /// <summary>Until when another participant counts as alive.</summary>
    public long OtherAliveUntil { get; private set; } = long.MinValue;

    /// <summary>Receives each reading of the table.</summary>
    /// <returns>By how many milliseconds the clock has advanced.</returns>
    public long Observe(IReadOnlyList<SiloRecord> silos, long now)
    {
        var observed = new Dictionary<Guid, (SiloRecord, TimeSpan)>();
        var before = _time;
        foreach (var silo in silos)
        {
            var step = StepOf(silo);
            var time = before - (Slack * step);
            if (_observed.TryGetValue(silo.Identity, out var last))
            {
                // The first heartbeat of a term may have waited for the election.
                long added = silo.Term == last.Silo.Term ? silo.Heartbeat - last.Silo.Heartbeat : silo.HeartbeatsInTerm - 1;
                time = Max(time, last.Time) + (Math.Max(0, added) * step);
                if (silo.Identity != self && silo.Entry.Role == SiloRole.Participant && silo.HasHeartbeatAfter(last.Silo.Heartbeat))
                    OtherAliveUntil = Math.Max(OtherAliveUntil, now + (long)lease.TimeoutFor(silo).TotalMilliseconds);
            }
            observed[silo.Identity] = (silo, time);
            _time = Max(_time, time);
        }
        _observed = observed;
        return (long)(_time - before).TotalMilliseconds;
    }

    private static TimeSpan Max(TimeSpan first, TimeSpan second) => first > second ? first : second;

    // A heartbeat stands for the interval of its silo, but at most for that of this one. A whole outage can lie between two
    // heartbeats of a longer lease. Counting it as service would end the sessions of clients that could not reach any silo.
    private TimeSpan StepOf(SiloRecord silo) =>
        TimeSpan.FromTicks(Math.Min(lease.HeartbeatInterval.Ticks, lease.Of(silo).HeartbeatInterval.Ticks));
}
