using Coordination.Storage;

namespace Coordination.Server.Cluster;

/// <summary>How long a silo counts as alive after its last heartbeat, and the intervals that depend on it.</summary>
/// <param name="Length">The maximum time from a silo's death until the others own its sessions.</param>
internal sealed record SiloLease(TimeSpan Length)
{
    public TimeSpan HeartbeatInterval => Length / 10;

    /// <summary>How long a silo serves clients after a heartbeat, by its own clock, and how long the others let its heartbeat stand
    /// still, by theirs. The rest of the lease is for sending the heartbeat and for checking it.</summary>
    public TimeSpan HeartbeatTimeout => Length * 4 / 5;

    /// <summary>How long a heartbeat may take, including the check of the other silos, before it is repeated on another connection.
    /// It is short enough for a second attempt after an outage before the others declare the silo dead.</summary>
    public TimeSpan RequestTimeout => Length / 4;

    /// <summary>The longest time between two heartbeats after which a silo may declare others dead: what delayed its own heartbeat
    /// may have delayed theirs.</summary>
    public TimeSpan MaxPause => Length * 2 / 5;

    /// <summary>How much later than another silo one may notice that the database is available again: a heartbeat without a
    /// response has to time out first.</summary>
    public TimeSpan MaxRecoverySkew => Length / 2;

    /// <summary>How long a silo sends heartbeats without receiving the table.</summary>
    public TimeSpan MaxUnanswered => Length / 2;

    /// <summary>How long a silo may fail at its work before it stops its heartbeats, and how long its interruptions may delay an
    /// expiry. The minimum exceeds the timeouts of single requests, which do not depend on the lease.</summary>
    public TimeSpan MaxStall { get; init; } = TimeSpan.FromSeconds(Math.Max(5, Length.TotalSeconds));

    /// <summary>Until when a silo serves clients after a heartbeat.</summary>
    /// <param name="requested">When the heartbeat was sent, in milliseconds.</param>
    public long EndOfService(long requested) => requested + (long)HeartbeatTimeout.TotalMilliseconds;

    /// <summary>Returns the lease of a silo in the table. A stored entry can lack it.</summary>
    public SiloLease Of(SiloRecord silo) => silo.Entry.Times is { } times ? new(TimeSpan.FromMilliseconds(times.Lease)) : this;

    /// <summary>Returns how long this silo lets the heartbeat of another one stand still.</summary>
    /// <remarks>It is at least the other silo's timeout, because that silo serves clients for so long. It is also at least the
    /// timeout of this silo, which sees the database only at its own heartbeats. With a long lease, it overlooks outages that
    /// exceed a short lease, and would blame the other silo for them.</remarks>
    public TimeSpan TimeoutFor(SiloRecord silo) =>
        TimeSpan.FromTicks(Math.Max(HeartbeatTimeout.Ticks, Of(silo).HeartbeatTimeout.Ticks));

    /// <summary>Returns what a silo with this lease publishes in the table.</summary>
    public SiloTimes ToTimes(TimeSpan syncLimit, ServingPermission permission) =>
        new((int)Length.TotalMilliseconds, (int)syncLimit.TotalMilliseconds, (int)permission.MaxLogSilence);
}
