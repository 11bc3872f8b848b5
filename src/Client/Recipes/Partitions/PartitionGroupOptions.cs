using Coordination.Protocol;
using Microsoft.Extensions.Logging;

namespace Coordination.Client.Recipes;

/// <summary>Configures a member of a <see cref="PartitionGroup"/>. A value outside its range causes an
/// <see cref="ArgumentException"/>.</summary>
public sealed record PartitionGroupOptions
{
    internal const int MaxWeight = 1_000_000;

    /// <summary>The name of this member for other clients to read, up to 256 characters; the machine and the process id by
    /// default. It need not be unique.</summary>
    public string InstanceName { get; init => field = SchedulingRules.CheckName(value); } = ClientNames.Instance;

    /// <summary>This member's share of the partitions, relative to the other members. From 1 to 1,000,000; 1 by default.</summary>
    public int Weight { get; init => field = SchedulingRules.CheckRange(value, 1, MaxWeight, nameof(Weight)); } = 1;

    /// <summary>How many other members are standbys of each partition, from 0 to 4; 0 by default. The value of the oldest member
    /// applies.</summary>
    public int Standbys { get; init => field = SchedulingRules.CheckRange(value, 0, 4, nameof(Standbys)); }

    /// <summary>How long other members wait before they start a partition that this one has lost; see
    /// <see cref="DistributedLock.LockDelay"/>. Zero by default; an hour at most.</summary>
    public TimeSpan TakeoverDelay { get; init => field = LockDelayMarker.Check(value); }

    /// <summary>Receives failed and lost partitions; null for the client's log.</summary>
    public ILogger? Logger { get; init; }
}
