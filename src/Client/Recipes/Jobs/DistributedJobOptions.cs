using Coordination.Protocol;
using Microsoft.Extensions.Logging;

namespace Coordination.Client.Recipes;

/// <summary>Configures a <see cref="DistributedJob"/>. All instances of a job should use the same values, except for the name. A
/// value outside its range causes an <see cref="ArgumentException"/>.</summary>
public sealed record DistributedJobOptions
{
    /// <summary>The name of this instance in claims and results, up to 256 characters; the machine and the process id by
    /// default.</summary>
    public string InstanceName { get; init => field = SchedulingRules.CheckName(value); } = ClientNames.Instance;

    /// <summary>What happens to missed ticks; <see cref="MissedTickPolicy.RunLatest"/> by default.</summary>
    public MissedTickPolicy MissedTicks { get; init => field = Check(value, nameof(MissedTicks)); }

    /// <summary>How late a tick can start before it counts as missed. At least a second; a minute by default.</summary>
    public TimeSpan MissedAfter
    {
        get;
        init => field = SchedulingRules.CheckRange(value, TimeSpan.FromSeconds(1), TimeSpan.MaxValue, nameof(MissedAfter));
    } = TimeSpan.FromMinutes(1);

    /// <summary>What happens to a tick while an earlier one runs; <see cref="OverlapPolicy.Wait"/> by default.</summary>
    public OverlapPolicy Overlap { get; init => field = Check(value, nameof(Overlap)); }

    /// <summary>How often a tick starts again after its owner was lost, before it is <see cref="JobOutcome.Abandoned"/>. The tick
    /// itself may be what kills its owners. 0 never repeats a lost tick; 5 by default. Orderly stops do not count.</summary>
    public int MaxTakeovers { get; init => field = SchedulingRules.CheckRange(value, 0, int.MaxValue, nameof(MaxTakeovers)); } = 5;

    /// <summary>How long other instances wait before they take over a tick that this one has lost, like
    /// <see cref="DistributedLock.LockDelay"/>. Zero by default; an hour at most.</summary>
    public TimeSpan TakeoverDelay { get; init => field = LockDelayMarker.Check(value); }

    /// <summary>How many results remain as znodes, from 1 to 10,000; 10 by default.</summary>
    public int KeptResults { get; init => field = SchedulingRules.CheckRange(value, 1, 10_000, nameof(KeptResults)); } = 10;

    /// <summary>Receives failed, lost and skipped ticks; null for no log.</summary>
    public ILogger? Logger { get; init; }

    /// <summary>The clock that decides when ticks are due; null for that of the client.</summary>
    public TimeProvider? TimeProvider { get; init; }

    private static T Check<T>(T value, string name)
        where T : struct, Enum =>
        Enum.IsDefined(value) ? value : throw new ArgumentOutOfRangeException(name, value, "is not a policy");
}

/// <summary>What a job does if its oldest due tick is later than <see cref="DistributedJobOptions.MissedAfter"/>, because no
/// instance ran or an earlier tick took long.</summary>
public enum MissedTickPolicy
{
    /// <summary>Runs the latest due tick, and skips the earlier ones.</summary>
    RunLatest,

    /// <summary>Runs all ticks, in order.</summary>
    RunAll,

    /// <summary>Skips the ticks that are too late.</summary>
    Skip,
}

/// <summary>What a job does with a tick that becomes due while an earlier one runs on any instance.</summary>
public enum OverlapPolicy
{
    /// <summary>Starts it after the earlier one.</summary>
    Wait,

    /// <summary>Skips it.</summary>
    Skip,

    /// <summary>Starts it at once, unless 100 ticks of the job are running.</summary>
    Allow,
}
