using System.Globalization;

namespace Coordination.Client.Recipes;

/// <summary>The times at which a <see cref="DistributedJob"/> is due: its ticks.</summary>
/// <remarks>Coordination.Client.Hosting has <c>CronSchedule</c>. A schedule must give the same ticks in all processes, so it must
/// not depend on their start or their local time zone.</remarks>
public abstract class JobSchedule
{
    private const int SearchFactor = 16;
    private const int MaxComparedTicks = 1000;
    private const string IntervalPrefix = "every ";

    private static readonly TimeSpan _maxSearch = TimeSpan.FromDays(100 * 365);

    /// <summary>The precision of ticks, and of the names of their results.</summary>
    internal static TimeSpan Precision { get; } = TimeSpan.FromMilliseconds(1);

    /// <summary>Why the schedule may not mean what its author meant; null if nothing suggests that. A job logs it.</summary>
    public virtual string? Warning => null;

    /// <summary>The IANA name of the time zone to which the dates in an operator's commands refer; null for UTC.</summary>
    public virtual string? TimeZoneId => null;

    /// <summary>Whether the <see cref="Warning"/> is an error for a job that has not stored this schedule.</summary>
    internal virtual bool NeedsDialect => false;

    /// <summary>Creates a schedule with a tick at each multiple of an interval since 1970 in UTC.</summary>
    /// <param name="interval">From a millisecond to 100 years.</param>
    /// <exception cref="ArgumentOutOfRangeException">The interval is too short or too long.</exception>
    public static JobSchedule Every(TimeSpan interval) =>
        new IntervalSchedule(SchedulingRules.CheckRange(interval, Precision, _maxSearch, nameof(interval)));

    /// <summary>Returns the first tick after a time; null if there is none.</summary>
    public abstract DateTimeOffset? GetNextTick(DateTimeOffset after);

    /// <summary>Describes the schedule for the job's znode. A different text means that the schedule has changed, unless
    /// <see cref="FromDescription"/> shows that the same ticks are due.</summary>
    public abstract override string ToString();

    internal static DateTimeOffset Truncate(DateTimeOffset time) =>
        DateTimeOffset.FromUnixTimeMilliseconds(time.ToUnixTimeMilliseconds());

    /// <summary>The ticks between two times, including them. The description stays the same.</summary>
    internal JobSchedule Between(DateTimeOffset? start, DateTimeOffset? end) =>
        start is null && end is null ? this : new BoundedSchedule(this, start, end);

    /// <summary>The ticks outside some periods, which are sorted by their beginnings.</summary>
    internal JobSchedule Except(IReadOnlyList<TickGap> gaps) => new InterruptedSchedule(this, gaps);

    /// <summary>Whether the schedule with a description has the same ticks after a time, up to a limit.</summary>
    internal bool HasTicksOf(string description, DateTimeOffset after, DateTimeOffset limit)
    {
        if (FromDescription(description) is not { } other)
            return false;
        // An outage can span millions of ticks, so only the first ones and the last one are compared.
        for (int i = 0; i < MaxComparedTicks; i++)
        {
            var (own, foreign) = (Next(after), other.Next(after));
            if (own != foreign || !(own <= limit))
                return !(own <= limit) && !(foreign <= limit);
            after = own.Value;
        }
        return Latest(after, limit) == other.Latest(after, limit);
    }

    /// <summary>The first tick after a time, in UTC and rounded up to the <see cref="Precision"/>.</summary>
    internal DateTimeOffset? Next(DateTimeOffset after)
    {
        after = Truncate(after);
        if (GetNextTick(after) is not { } tick)
            return null;
        if (tick <= after)
            throw new InvalidOperationException($"the schedule '{this}' returned {tick:O} as the tick after {after:O}");
        return Truncate(tick.AddTicks(Precision.Ticks - 1));
    }

    /// <summary>The end of the time that a tick covers.</summary>
    internal DateTimeOffset EndOf(DateTimeOffset tick) => Next(tick) ?? DateTimeOffset.MaxValue;

    /// <summary>Whether neither the day before a tick nor the day after it has more ticks than an hourly schedule.</summary>
    internal bool IsAtMostHourly(DateTimeOffset tick)
    {
        var day = TimeSpan.FromHours(TimeSpan.HoursPerDay);
        return HasFewTicksAfter(tick - day) && HasFewTicksAfter(tick);

        bool HasFewTicksAfter(DateTimeOffset start)
        {
            DateTimeOffset? next = start;
            for (int i = 0; i <= TimeSpan.HoursPerDay && next is not null; i++)
                next = Next(next.Value);
            return !(next - start <= day);
        }
    }

    /// <summary>Reads the description of an interval, or of another schedule of this kind; null for any other.</summary>
    internal JobSchedule? Read(string description) => FromDescription(description);

    /// <summary>The last tick up to a limit, given an earlier one. It bisects, since an outage can span millions of
    /// ticks.</summary>
    internal DateTimeOffset Latest(DateTimeOffset tick, DateTimeOffset limit)
    {
        while (Next(tick) is { } next && next <= limit)
        {
            var middle = next + (limit - next) / 2;
            if (Next(middle) is { } later && later <= limit)
                tick = later;
            else
                (tick, limit) = (next, middle);
        }
        return tick;
    }

    /// <summary>The last tick up to a limit; null if there is none.</summary>
    internal DateTimeOffset? Latest(DateTimeOffset limit)
    {
        for (var span = TimeSpan.FromSeconds(1); span < _maxSearch * SearchFactor; span *= SearchFactor)
        {
            if (limit - DateTimeOffset.MinValue > span && Next(limit - span) is { } tick && tick <= limit)
                return Latest(tick, limit);
        }
        return null;
    }

    /// <summary>Reads the <see cref="ToString"/> of the schedule that a job had before this one. If both have the same due ticks,
    /// these still run.</summary>
    /// <returns>Null if the description is unknown.</returns>
    protected virtual JobSchedule? FromDescription(string description) =>
        description?.StartsWith(IntervalPrefix, StringComparison.Ordinal) == true
        && TimeSpan.TryParseExact(description.AsSpan(IntervalPrefix.Length), "c", CultureInfo.InvariantCulture, out var interval)
        && interval >= Precision && interval <= _maxSearch
            ? new IntervalSchedule(interval)
            : null;

    private sealed class BoundedSchedule(JobSchedule inner, DateTimeOffset? start, DateTimeOffset? end) : JobSchedule
    {
        public override string? Warning => inner.Warning;

        public override DateTimeOffset? GetNextTick(DateTimeOffset after) =>
            inner.Next(start > after ? start.Value.AddTicks(-1) : after) is { } tick && !(tick > end) ? tick : null;

        public override string ToString() => inner.ToString();

        protected override JobSchedule? FromDescription(string description) =>
            inner.FromDescription(description)?.Between(start, end);
    }

    private sealed class InterruptedSchedule(JobSchedule inner, IReadOnlyList<TickGap> gaps) : JobSchedule
    {
        public override DateTimeOffset? GetNextTick(DateTimeOffset after) => gaps.Aggregate(
            inner.Next(after), (tick, gap) => gap.After < tick && tick < gap.Before ? inner.Next(gap.Before.AddTicks(-1)) : tick);

        public override string ToString() => inner.ToString();
    }

    private sealed class IntervalSchedule(TimeSpan interval) : JobSchedule
    {
        public override DateTimeOffset? GetNextTick(DateTimeOffset after)
        {
            long sinceTick = (after - DateTimeOffset.UnixEpoch).Ticks % interval.Ticks;
            var untilTick = TimeSpan.FromTicks(sinceTick < 0 ? -sinceTick : interval.Ticks - sinceTick);
            return DateTimeOffset.MaxValue - after > untilTick ? after.ToUniversalTime() + untilTick : null;
        }

        public override string ToString() => $"{IntervalPrefix}{interval:c}";
    }
}
