using System.Globalization;

namespace Coordination.Client.Hosting.Cron;

/// <summary>What an expression without a dialect means, and whether its author may have meant something else.</summary>
/// <param name="Pattern">The meaning.</param>
/// <param name="Other">A dialect that reads it differently; null if all agree.</param>
/// <param name="HasOtherDays">Whether that dialect has ticks on other days, and not only at other times.</param>
internal sealed record CronReading(CronPattern Pattern, (string Name, CronPattern Pattern)? Other, bool HasOtherDays = false)
{
    private const int ComparedDays = 400;

    // The search for a difference visits some consecutive ticks, then one in each hour, then one on each day.
    private static readonly (TimeSpan Skip, int Count)[] s_probes =
        [(TimeSpan.Zero, 70), (TimeSpan.FromHours(1), 30), (TimeSpan.FromDays(1), ComparedDays)];

    /// <summary>Reads an expression in the default dialect. If that rejects it, the dialects that accept it must agree.</summary>
    /// <exception cref="FormatException">The expression has no reading, or several.</exception>
    public static CronReading Of(string[] fields)
    {
        List<(string Name, CronPattern Pattern)> readings = [];
        string? reason = null;
        void Try(string reader, Func<CronPattern> read, bool explains = false)
        {
            try
            {
                readings.Add((reader, read()));
            }
            catch (FormatException failure)
            {
                reason = explains ? failure.Message : reason;
            }
        }

        foreach (var dialect in Enum.GetValues<CronDialect>().Except([CronDialect.EventBridge]))
        {
            bool explains = dialect == CronDialect.Cronos || (dialect == CronDialect.Quartz && fields.Length == 7);
            Try($"{dialect}", () => CronDialects.Read(dialect, fields), explains);
        }
        // Only an expression that names EventBridge gets its rule for changes of the clock.
        if (fields.Length == 6)
            Try("EventBridge", () => CronDialects.Read(CronDialect.Quartz, ["0", .. fields]));
        if (readings is not [var first, ..])
            throw new FormatException(reason);
        int other = readings.FindIndex(1, one => FindDifference(first.Pattern, one.Pattern, DateTime.UnixEpoch) is not null);
        if (other < 0)
            return new CronReading(first.Pattern, null);
        string name = readings[other].Name;
        if (first.Name != nameof(CronDialect.Cronos))
            throw new FormatException($"{first.Name} and {name} read it differently. {Advice(name)}");
        int otherDays = readings.FindIndex(other, one => !HaveSameDays(first.Pattern, one.Pattern));
        return new CronReading(first.Pattern, readings[Math.Max(other, otherDays)], HasOtherDays: otherDays >= 0);
    }

    /// <summary>Shows both readings by their ticks after a time of the clock; null if there is no other.</summary>
    public string? Describe(string expression, DateTime now)
    {
        if (Other is not var (name, other))
            return null;
        var from = FindDifference(Pattern, other, now) ?? FindDifference(Pattern, other, DateTime.UnixEpoch)!.Value;
        return $"'{expression}' is due {Show(Pattern.Next(from))}, but in {name} {Show(other.Next(from))}. {Advice(name)}. "
            + "The prefix 'cronos:' keeps the first meaning";
    }

    private static bool HaveSameDays(CronPattern one, CronPattern other)
    {
        DateTime? day = DateTime.UnixEpoch;
        for (int i = 0; i < ComparedDays && day is not null; i++)
        {
            var end = day.Value.AddDays(1).AddTicks(-1);
            day = one.Next(end)?.Date;
            if (day != other.Next(end)?.Date)
                return false;
        }
        return true;
    }

    private static string Advice(string other) => other == "EventBridge"
        ? "For EventBridge's meaning, put 'eventbridge:' before it"
        : "Put the dialect before it: 'crontab:', 'quartz:' or 'spring:'";

    private static string Show(DateTime? tick) =>
        tick?.ToString("'on' ddd yyyy-MM-dd 'at' HH:mm:ss", CultureInfo.InvariantCulture) ?? "never again";

    /// <summary>Returns a time after which the next ticks differ; null if none was found.</summary>
    public static DateTime? FindDifference(CronPattern one, CronPattern other, DateTime start)
    {
        foreach (var (skip, count) in s_probes)
        {
            var after = start;
            for (int i = 0; i < count; i++)
            {
                var next = one.Next(after);
                if (next != other.Next(after))
                    return after;
                if (next is not { } tick)
                    break;
                after = skip == TimeSpan.Zero ? tick : tick.AddTicks(skip.Ticks - (tick.Ticks % skip.Ticks) - 1);
            }
        }
        return null;
    }
}
