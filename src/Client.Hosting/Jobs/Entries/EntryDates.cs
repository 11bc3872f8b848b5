using System.Globalization;
using System.Text.RegularExpressions;
using Coordination.Client.Recipes;

namespace Coordination.Client.Hosting;

/// <summary>Reads the start and the end of a job. As in the range of a fill, a date stands for that whole day in the job's time
/// zone, and a time without an offset is in UTC.</summary>
internal sealed partial class EntryDates(CronSchedule schedule, DateTimeOffset now)
{
    private static readonly string[] s_formats = ["yyyy-M-d'T'H:mmK", "yyyy-M-d'T'H:mm:ss.FFFFFFFK"];

    /// <exception cref="FormatException">The text is no date and no time.</exception>
    /// <exception cref="AmbiguousTimeException">The job's ticks depend on the zone of a time that names none.</exception>
    internal DateTimeOffset Read(string text, bool isEnd)
    {
        if (JobDays.TryParse(text, out var day))
        {
            // At the ends of the calendar, the day of another zone may not exist.
            if (day.Year is 1 or 9999)
                return new DateTimeOffset(day, TimeSpan.Zero);
            var (first, last) = JobDays.BoundsOf(day, schedule.TimeZone);
            return isEnd ? last : first;
        }
        var parts = Time().Match(text).Groups;
        string offset = parts["offset"].Success ? parts["offset"].Value : parts["utc"].Success ? "Z" : "";
        if (!DateTimeOffset.TryParseExact(
            $"{parts["date"]}T{parts["clock"]}{offset}", s_formats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal,
            out var time))
        {
            throw new FormatException("it needs a date such as 2026-01-31, or a time such as 2026-01-31T03:00:00Z");
        }
        if (offset is "" && time.Year is > 1 and < 9999)
            CheckZone(time, isEnd);
        return time;
    }

    // Its author may mean the job's zone. That matters if a tick lies between the two readings, and they have not both passed.
    private void CheckZone(DateTimeOffset utc, bool isEnd)
    {
        var local = new DateTimeOffset(utc.DateTime, schedule.TimeZone.GetUtcOffset(utc.DateTime));
        var margin = isEnd ? TimeSpan.Zero : JobSchedule.Precision;
        if ((utc < now && local < now) || schedule.Next(utc - margin) == schedule.Next(local - margin))
            return;
        throw new AmbiguousTimeException(FormattableString.Invariant(
            $"it needs an offset: write {local:yyyy-MM-dd'T'HH:mm:sszzz} for {schedule.TimeZoneId}, or {utc:s}Z for UTC"));
    }

    [GeneratedRegex(
        @"^(?<date>[0-9-]+)(T| +)(?<clock>[0-9:.]+) *((?<utc>Z|UTC)|(?<offset>[+-][0-9:]+))?$", RegexOptions.IgnoreCase)]
    private static partial Regex Time();
}

/// <summary>A time is ambiguous until it has passed.</summary>
internal sealed class AmbiguousTimeException(string message) : FormatException(message);
