using Coordination.Client.Recipes;

namespace Coordination.Inspection.Scheduling;

/// <summary>Reads the bounds of a range of ticks. A date stands for that whole day in the job's time zone.</summary>
internal static class JobDates
{
    private const string Local = " local";

    public static bool IsDay(string text) =>
        text.Trim().ToLowerInvariant() is "today" or "yesterday" || JobDays.TryParse(text.Trim(), out _);

    /// <returns>The first and the last millisecond of the day; null if the text is not a date.</returns>
    /// <exception cref="InvalidOperationException">This machine lacks the job's zone.</exception>
    public static (DateTimeOffset First, DateTimeOffset Last)? DayOf(string text, DistributedJobStatus job, TimeZoneInfo? localZone)
    {
        text = text.Trim().ToLowerInvariant();
        var zone = text.EndsWith(Local, StringComparison.Ordinal) ? localZone : null;
        if (zone is not null)
            text = text[..^Local.Length];
        bool isDate = JobDays.TryParse(text, out var day);
        if (isDate ? day.Year is 1 or 9999 : text is not ("today" or "yesterday"))
            return null;
        zone ??= ZoneOf(job);
        if (!isDate)
            day = TimeZoneInfo.ConvertTime(DateTimeOffset.UtcNow, zone).Date.AddDays(text == "today" ? 0 : -1);
        return JobDays.BoundsOf(day, zone);
    }

    // A stored job can lack its zone, but the description of a cron schedule ends with it.
    private static TimeZoneInfo ZoneOf(DistributedJobStatus job) =>
        TimeZoneInfo.TryFindSystemTimeZoneById(job.TimeZoneId ?? job.Schedule.Split(' ')[^1], out var zone) ? zone
        : job.TimeZoneId is null ? TimeZoneInfo.Utc
        : throw new InvalidOperationException($"this machine lacks the time zone {job.TimeZoneId}; give times instead of dates");
}
