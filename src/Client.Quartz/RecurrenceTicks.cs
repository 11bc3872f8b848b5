using System.Globalization;
using Coordination.Client.Recipes;
using Quartz;

namespace Coordination.Client;

/// <summary>Finds the times at which other instances have the same firing of a recurrence rule.</summary>
/// <remarks>A rule takes what it does not name from the start of its trigger, such as the second, which differs in each instance.
/// From the start of a period, the same rule has the earliest times that any instance can have. The tick itself stays the time of
/// the firing, because stored results have that time.</remarks>
internal static class RecurrenceTicks
{
    private const int DaysPerWeek = 7;
    private const int MonthsPerYear = 12;

    private static readonly string[] _days = ["MO", "TU", "WE", "TH", "FR", "SA", "SU"];

    internal static TickRequest Of(IRecurrenceTrigger trigger, DateTimeOffset fired)
    {
        var parts = trigger.RecurrenceRule.ToUpperInvariant().Replace("RRULE:", "", StringComparison.Ordinal)
            .Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .Select(static part => part.Split('=', 2, StringSplitOptions.TrimEntries))
            .DistinctBy(static part => part[0]).ToDictionary(static part => part[0], static part => part[1]);
        int interval = int.Parse(parts.GetValueOrDefault("INTERVAL", "1"), CultureInfo.InvariantCulture);
        var (index, startOf) = PeriodOf(parts, fired, trigger.TimeZone);
        var (start, end) = (startOf(index), startOf(index + 1));
        string rule = string.Join(
            ';', parts.Where(static part => part.Key is not ("INTERVAL" or "COUNT" or "UNTIL"))
                .Select(static part => $"{part.Key}={part.Value}"));
        var earliest = TriggerSchedules.TimesOf(
            TriggerBuilder.Create().StartAt(start).WithRecurrenceSchedule(rule, builder => builder.InTimeZone(trigger.TimeZone))
                .Build());
        var next = earliest.Next(fired) is { } tick && tick < end ? tick : end;
        return new TickRequest(fired)
        {
            Since = earliest.Latest(start, fired),
            Through = next > fired ? next - JobSchedule.Precision : fired,
            // With an interval, instances that have started in different periods fire in different ones. The first wins.
            OtherPhases = index % interval == 0
                ? null : new TickGap(startOf(index - index % interval) - JobSchedule.Precision, start),
        };
    }

    // The number of the period of the rule's frequency that contains a time, and the start of any period.
    private static (long Index, Func<long, DateTimeOffset> StartOf) PeriodOf(
        Dictionary<string, string> parts, DateTimeOffset fired, TimeZoneInfo zone)
    {
        var local = TimeZoneInfo.ConvertTime(fired, zone);
        int day = DateOnly.FromDateTime(local.DateTime).DayNumber;
        int weekStart = Math.Max(0, Array.IndexOf(_days, parts.GetValueOrDefault("WKST")));
        return parts["FREQ"] switch
        {
            "YEARLY" => Dates(local.Year - 1, static year => DateOnly.MinValue.AddYears(year)),
            "MONTHLY" =>
                Dates((local.Year - 1) * MonthsPerYear + local.Month - 1, static month => DateOnly.MinValue.AddMonths(month)),
            "WEEKLY" => Dates((day - weekStart) / DaysPerWeek, week => DateOnly.FromDayNumber(week * DaysPerWeek + weekStart)),
            "DAILY" => Dates(day, DateOnly.FromDayNumber),
            "HOURLY" => Times(TimeSpan.TicksPerHour),
            "MINUTELY" => Times(TimeSpan.TicksPerMinute),
            _ => Times(TimeSpan.TicksPerSecond),
        };

        (long, Func<long, DateTimeOffset>) Dates(int index, Func<int, DateOnly> dateOf) =>
            (index, number => TriggerSchedules.StartOf(dateOf((int)number), zone));

        (long, Func<long, DateTimeOffset>) Times(long unit) =>
            (local.Ticks / unit, number => new DateTimeOffset(number * unit, local.Offset).ToUniversalTime());
    }
}
