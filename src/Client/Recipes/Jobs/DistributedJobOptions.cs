using Coordination.Protocol;
using Microsoft.Extensions.Logging;

namespace Coordination.Client.Recipes;

/// <summary>Configures a <see cref="DistributedJob"/>. All instances of a job should use the same values, except for the name. A
/// value outside its range causes an <see cref="ArgumentException"/>.</summary>
public sealed record DistributedJobOptions
{
    private const int MaxDependencies = 100;

    private readonly MissedTickPolicy? _missedTicks;

    /// <summary>The limit of delays and time limits.</summary>
    internal static TimeSpan MaxDelay { get; } = TimeSpan.FromDays(30);

    /// <summary>The name of this instance in claims and results, up to 256 characters; the machine and the process id by
    /// default.</summary>
    public string InstanceName { get; init => field = SchedulingRules.CheckName(value); } = ClientNames.Instance;

    /// <summary>What happens to missed ticks; <see cref="MissedTickPolicy.RunLatest"/> by default. Unless it is set, a job that
    /// runs hourly or less often reports its skipped ticks in <see cref="DistributedJobStatus.MissedPeriods"/>.</summary>
    public MissedTickPolicy MissedTicks
    {
        get => _missedTicks ?? MissedTickPolicy.RunLatest;
        init => _missedTicks = Check(value, nameof(MissedTicks));
    }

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

    /// <summary>How often a tick starts again after its work has failed, in any instance; 0 by default.</summary>
    public int Retries { get; init => field = SchedulingRules.CheckRange(value, 0, int.MaxValue, nameof(Retries)); }

    /// <summary>The time before the first retry, which doubles for each further one. Up to 30 days; 10 seconds by
    /// default.</summary>
    public TimeSpan RetryDelay { get; init => field = CheckDelay(value, nameof(RetryDelay)); } = TimeSpan.FromSeconds(10);

    /// <summary>The time at which the delay of retries stops growing. Up to 30 days; an hour by default.</summary>
    public TimeSpan MaxRetryDelay { get; init => field = CheckDelay(value, nameof(MaxRetryDelay)); } = TimeSpan.FromHours(1);

    /// <summary>How long an attempt may take before its token is cancelled, from a millisecond to 30 days; null for no
    /// limit. The attempt has then failed, unless the work calls <see cref="JobTick.MarkComplete"/>.</summary>
    public TimeSpan? TimeLimit
    {
        get;
        init => field = value is { } limit
            ? SchedulingRules.CheckRange(limit, JobSchedule.Precision, MaxDelay, nameof(TimeLimit)) : null;
    }

    /// <summary>The time before which the job has no ticks; null for none.</summary>
    public DateTimeOffset? StartAt { get; init; }

    /// <summary>The time after which the job has no ticks; null for none.</summary>
    public DateTimeOffset? EndAt { get; init; }

    /// <summary>Up to 100 other jobs. A tick starts when the latest tick of each of them, up to its own time, has succeeded. Each
    /// is a path, or the name of a job with the same parent.</summary>
    public IReadOnlyList<string> DependsOn
    {
        get;
        init
        {
            ArgumentNullException.ThrowIfNull(value);
            ArgumentOutOfRangeException.ThrowIfGreaterThan(value.Count, MaxDependencies, nameof(DependsOn));
            field = value.Select(static name => SchedulingRules.CheckNameOrPath(name, nameof(DependsOn))).ToArray();
        }
    } = [];

    /// <summary>The slots of which each attempt needs one: a path, or a name below <c>/job-slots</c>; null for none. The data of
    /// that znode is their number, as text.</summary>
    public string? Slots { get; init => field = value is null ? null : SchedulingRules.CheckNameOrPath(value, nameof(Slots)); }

    /// <summary>The number of <see cref="Slots"/> if their znode does not exist yet; 1 by default.</summary>
    public int InitialSlots { get; init => field = SchedulingRules.CheckRange(value, 0, int.MaxValue, nameof(InitialSlots)); } = 1;

    /// <summary>How many results of the schedule remain as znodes, from 1 to 10,000; 10 by default. As many results of other runs
    /// remain, but at least 1,000. As many of the latest failures outlast later results, but at most 10.</summary>
    public int KeptResults { get; init => field = SchedulingRules.CheckRange(value, 1, 10_000, nameof(KeptResults)); } = 10;

    /// <summary>Receives failed, lost and skipped ticks; null for the client's log.</summary>
    public ILogger? Logger { get; init; }

    /// <summary>The clock of ticks, delays and the time limit; null for that of the client. If it is the system's clock, and more
    /// than a minute ahead of the server's, the job uses the server's time.</summary>
    public TimeProvider? TimeProvider { get; init; }

    /// <summary>Whether the application has chosen what happens to missed ticks, and so expects skipped ones.</summary>
    internal bool HasMissedTicks => _missedTicks is not null;

    internal static TimeSpan CheckDelay(TimeSpan value, string name) =>
        SchedulingRules.CheckRange(value, TimeSpan.Zero, MaxDelay, name);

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
