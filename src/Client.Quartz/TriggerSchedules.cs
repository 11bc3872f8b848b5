using Coordination.Client.Recipes;
using Quartz;
using static System.FormattableString;

namespace Coordination.Client;

/// <summary>Maps the firings of a trigger in different instances to the same ticks.</summary>
/// <remarks>A trigger with an interval counts from its start, which usually is that of its process. Its ticks are therefore the
/// multiples of the interval: each instance fires once between two of them, and the first one runs the job.</remarks>
internal static class TriggerSchedules
{
    private const int DaysPerWeek = 7;
    private const int MonthsPerYear = 12;
    private const long SubMillisecond = TimeSpan.TicksPerMillisecond - 1;

    internal static bool FiresOnce(ITrigger trigger) => trigger is ISimpleTrigger { RepeatInterval.TotalMilliseconds: < 1 };

    /// <param name="trigger">The trigger.</param>
    /// <param name="fired">The scheduled time of its current firing.</param>
    internal static JobSchedule Of(ITrigger trigger, DateTimeOffset fired) => trigger switch
    {
        _ when FiresOnce(trigger) => Once(fired),
        ISimpleTrigger simple => JobSchedule.Every(simple.RepeatInterval),
        ICalendarIntervalTrigger calendar => Of(calendar),
        // After its last firing, a trigger knows no times at all.
        _ => new Described(Describe(trigger), after => Truncate(trigger.GetFireTimeAfter(after.AddTicks(SubMillisecond)))
            ?? (after < fired ? fired : null))
        {
            Zone = ZoneOfTimes(trigger),
        },
    };

    internal static JobSchedule Once(DateTimeOffset tick) => new Described("once", after => after < tick ? tick : null);

    /// <summary>Whether a stored description is that of a schedule in a time zone with another offset.</summary>
    internal static bool HasOtherZone(JobSchedule own, string stored, DateTimeOffset time) =>
        own is Described { Zone: { } zone } described && stored.StartsWith($"{described.Text} ", StringComparison.Ordinal)
        && TimeZoneInfo.TryFindSystemTimeZoneById(stored[(described.Text.Length + 1)..], out var other)
        && other.GetUtcOffset(time) != zone.GetUtcOffset(time);

    /// <summary>The times at which a trigger fires.</summary>
    internal static JobSchedule TimesOf(ITrigger trigger) => new Described("", after => trigger.GetFireTimeAfter(after));

    /// <summary>Where the clocks change at midnight, a date starts with the first of two.</summary>
    internal static DateTimeOffset StartOf(DateOnly date, TimeZoneInfo zone)
    {
        var midnight = date.ToDateTime(TimeOnly.MinValue);
        var offset = zone.IsAmbiguousTime(midnight) ? zone.GetAmbiguousTimeOffsets(midnight).Max() : zone.GetUtcOffset(midnight);
        return new DateTimeOffset(midnight, offset).ToUniversalTime();
    }

    /// <summary>Ticks have whole milliseconds. Rounding up would put the tick after the firing, which selects the
    /// one before.</summary>
    internal static DateTimeOffset? Truncate(DateTimeOffset? time) =>
        time is { } exact ? DateTimeOffset.FromUnixTimeMilliseconds(exact.ToUnixTimeMilliseconds()) : null;

    private static JobSchedule Of(ICalendarIntervalTrigger trigger) => trigger.RepeatIntervalUnit switch
    {
        IntervalUnit.Year => EveryMonths(trigger.RepeatInterval * MonthsPerYear, ZoneOf(trigger)),
        IntervalUnit.Month => EveryMonths(trigger.RepeatInterval, ZoneOf(trigger)),
        IntervalUnit.Week => EveryDays(trigger.RepeatInterval * DaysPerWeek, ZoneOf(trigger)),
        IntervalUnit.Day => EveryDays(trigger.RepeatInterval, ZoneOf(trigger)),
        IntervalUnit.Hour => JobSchedule.Every(TimeSpan.FromHours(trigger.RepeatInterval)),
        IntervalUnit.Minute => JobSchedule.Every(TimeSpan.FromMinutes(trigger.RepeatInterval)),
        IntervalUnit.Second => JobSchedule.Every(TimeSpan.FromSeconds(trigger.RepeatInterval)),
        _ => JobSchedule.Every(TimeSpan.FromMilliseconds(trigger.RepeatInterval)),
    };

    // A trigger that keeps its local hour can fire twice on one date of UTC, but only once on each local date.
    private static TimeZoneInfo ZoneOf(ICalendarIntervalTrigger trigger) =>
        trigger.PreserveHourOfDayAcrossDaylightSavings ? trigger.TimeZone : TimeZoneInfo.Utc;

    private static Described EveryMonths(int months, TimeZoneInfo zone) => OnDates(
        Invariant($"every {months} months"), zone,
        date => DateOnly.MinValue.AddMonths((((date.Year - 1) * MonthsPerYear + date.Month - 1) / months + 1) * months));

    private static Described EveryDays(int days, TimeZoneInfo zone) =>
        OnDates(Invariant($"every {days} days"), zone, date => DateOnly.FromDayNumber((date.DayNumber / days + 1) * days));

    private static Described OnDates(string text, TimeZoneInfo zone, Func<DateOnly, DateOnly> next) =>
        new(text, after =>
        {
            var date = DateOnly.FromDateTime(TimeZoneInfo.ConvertTime(after, zone).DateTime);
            DateTimeOffset tick;
            do
            {
                date = next(date);
                tick = StartOf(date, zone);
            }
            while (tick <= after);
            return tick;
        })
        { Zone = zone };

    // The name of a trigger without an identity is a hash of its description, which must stay the same.
    private static TimeZoneInfo? ZoneOfTimes(ITrigger trigger) => trigger switch
    {
        ICronTrigger cron => cron.TimeZone,
        IDailyTimeIntervalTrigger daily => daily.TimeZone,
        IRecurrenceTrigger rule when !TriggerJobs.IsGenerated(trigger.Key) => rule.TimeZone,
        _ => null,
    };

    private static string Describe(ITrigger trigger) => trigger switch
    {
        ICronTrigger cron => $"{cron.CronExpressionString}",
        IDailyTimeIntervalTrigger daily =>
            Invariant($"every {daily.RepeatInterval} {daily.RepeatIntervalUnit} from {daily.StartTimeOfDay}")
            + $" to {daily.EndTimeOfDay} on {string.Join(',', daily.DaysOfWeek.Order())}",
        _ => trigger.GetType().Name,
    };

    private sealed class Described(string text, Func<DateTimeOffset, DateTimeOffset?> next) : JobSchedule
    {
        public string Text => text;

        public TimeZoneInfo? Zone { get; init; }

        public override DateTimeOffset? GetNextTick(DateTimeOffset after) => next(after);

        public override string ToString() => Zone is null ? text : $"{text} {Zone.Id}";
    }
}
