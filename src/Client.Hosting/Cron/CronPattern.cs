using Cronos;

namespace Coordination.Client.Hosting.Cron;

/// <summary>The readings of a clock that an expression matches.</summary>
/// <param name="Alternatives">It matches what any of these does.</param>
/// <param name="Years">In ascending order; null for all.</param>
/// <param name="RunsSkipped">Whether a time that the clock skips is due at the end of the gap.</param>
/// <param name="RunsRepeated">Whether a time that the clock shows twice is due twice.</param>
internal sealed record CronPattern(CronExpression[] Alternatives, int[]? Years, bool RunsSkipped, bool RunsRepeated)
{
    // Shorter than the time between two changes of a zone's offset.
    private static readonly TimeSpan s_step = TimeSpan.FromDays(4);
    private static readonly DateTime s_first = new(2, 1, 1, 0, 0, 0, DateTimeKind.Utc);
    private static readonly DateTime s_last = new(9998, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    /// <summary>The first match after a reading, for a clock that is never set. Both have the kind UTC.</summary>
    public DateTime? Next(DateTime after)
    {
        while (Alternatives.Min(one => one.GetNextOccurrence(after)) is { } next)
        {
            int year = Years is null ? next.Year : Years.FirstOrDefault(one => one >= next.Year);
            if (year == next.Year || year == 0)
                return year == 0 ? null : next;
            after = new DateTime(year, 1, 1, 0, 0, 0, DateTimeKind.Utc).AddTicks(-1);
        }
        return null;
    }

    /// <summary>The first tick after a time.</summary>
    /// <remarks>This uses only the offsets of times in UTC. .NET's answers about local times, on which Cronos' own conversion
    /// relies, are wrong where winter time is a negative saving, as in Ireland.</remarks>
    public DateTimeOffset? Next(DateTimeOffset after, TimeZoneInfo zone)
    {
        var start = after.UtcDateTime < s_first ? s_first : after.UtcDateTime;
        if (start > s_last)
            return null;
        var offset = zone.GetUtcOffset(start);
        var reading = start + offset;
        if (FindChange(zone, start.AddDays(-1), start) is { } past && LastReadingAt(past, zone) > reading)
            reading = LastReadingAt(past, zone);
        while (Next(reading) is { } next)
        {
            if (FindChange(zone, start, next - offset) is not { } change)
                return new DateTimeOffset(next - offset).ToOffset(offset);
            (start, offset, reading) = (change, zone.GetUtcOffset(change), LastReadingAt(change, zone));
            if (RunsSkipped && next < change + offset)
                return new DateTimeOffset(change).ToOffset(offset);
        }
        return null;
    }

    /// <summary>The first match that the clock of a zone skips or repeats between two times; null if there is none.</summary>
    public DateTime? FindMatchAtChange(TimeZoneInfo zone, DateTime start, DateTime end)
    {
        while (FindChange(zone, start, end) is { } change)
        {
            DateTime[] readings = [change + zone.GetUtcOffset(start), change + zone.GetUtcOffset(change)];
            if (Next(readings.Min().AddTicks(-1)) is { } match && match < readings.Max())
                return match;
            start = change;
        }
        return null;
    }

    // The first time after the start, up to the end, that has another offset.
    private static DateTime? FindChange(TimeZoneInfo zone, DateTime start, DateTime end)
    {
        var offset = zone.GetUtcOffset(start);
        for (var before = start; before < end; before += s_step)
        {
            var after = before + s_step < end ? before + s_step : end;
            if (zone.GetUtcOffset(after) == offset)
                continue;
            while ((after - before).Ticks > 1)
            {
                var middle = before.AddTicks((after - before).Ticks / 2);
                (before, after) = zone.GetUtcOffset(middle) == offset ? (middle, after) : (before, middle);
            }
            return after;
        }
        return null;
    }

    // When the offset changes, the readings up to this one have no further tick.
    private DateTime LastReadingAt(DateTime change, TimeZoneInfo zone)
    {
        var (before, after) = (zone.GetUtcOffset(change.AddSeconds(-1)), zone.GetUtcOffset(change));
        return (change + (RunsRepeated || after > before ? after : before)).AddTicks(-1);
    }
}
