using System.Globalization;

namespace Coordination.Client.Recipes;

/// <summary>The rule for dates in commands and entries: a date stands for that whole day in the job's time zone.</summary>
internal static class JobDays
{
    // All offsets of zones are multiples of it.
    private static readonly TimeSpan _step = TimeSpan.FromMinutes(15);
    private static readonly TimeSpan _maxOffset = TimeSpan.FromHours(14);

    internal static bool TryParse(string text, out DateTime day) =>
        DateTime.TryParseExact(text, "yyyy-M-d", CultureInfo.InvariantCulture, DateTimeStyles.None, out day);

    /// <summary>The first and the last millisecond of a day that is not in the first or last year of the calendar.</summary>
    internal static (DateTimeOffset First, DateTimeOffset Last) BoundsOf(DateTime day, TimeZoneInfo zone) =>
        (StartOf(day, zone), StartOf(day.AddDays(1), zone) - JobSchedule.Precision);

    // A change of the clock can skip or repeat midnight.
    private static DateTimeOffset StartOf(DateTime day, TimeZoneInfo zone)
    {
        var time = new DateTimeOffset(day, TimeSpan.Zero) - _maxOffset;
        while (time.UtcDateTime + zone.GetUtcOffset(time) < day)
            time += _step;
        return time;
    }
}
