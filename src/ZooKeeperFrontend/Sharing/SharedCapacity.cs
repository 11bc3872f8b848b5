using Coordination.Server.Fairness;
using Coordination.Server.Memory;

namespace Coordination.ZooKeeperFrontend.Sharing;

/// <summary>What the connections of a silo share: threads, the write pipeline and memory.</summary>
internal sealed class SharedCapacity(
    TimeSliceScheduler slices, WriteAdmission admission, MemoryBudget memory, ClientRestrictions restrictions, SlowedClients slowed,
    SessionAdmission newSessions, EventSender events, TimeProvider time)
{
    public TimeSliceScheduler Slices => slices;

    public WriteAdmission Admission => admission;

    public MemoryBudget Memory => memory;

    public ClientRestrictions Restrictions => restrictions;

    public SlowedClients Slowed => slowed;

    public TimeProvider Time => time;

    /// <summary>The sessions that were disconnected for their memory, with their principals.</summary>
    public MarkedSessions<string> Disconnected { get; } = new(time);

    public EventSender Events => events;

    public SessionAdmission NewSessions => newSessions;
}
