using System.Globalization;
using Cronos;

namespace Coordination.Client.Hosting.Cron;

internal enum CronDialect
{
    Cronos,
    Crontab,
    Quartz,
    Spring,
    EventBridge,
}

/// <summary>Translates the expressions of other schedulers for Cronos, which evaluates them.</summary>
/// <remarks>All methods take the fields of an expression, and throw a <see cref="FormatException"/> with the cause.</remarks>
internal static class CronDialects
{
    private const int MaxAlternatives = 64;

    /// <summary>Reads an expression in Cronos' own dialect, which is the default.</summary>
    private static CronPattern ReadDefault(string[] fields)
    {
        if (fields is not ([['@', ..]] or { Length: 5 or 6 }))
            throw new FormatException("it needs 5 fields, 6 with the second first, or 7 with the year last");
        var expression = Parse(string.Join(' ', fields), fields.Length == 6 ? CronFormat.IncludeSeconds : CronFormat.Standard);
        bool isInterval = fields is [var macro]
            ? macro.ToUpperInvariant() is "@HOURLY" or "@EVERY_MINUTE" or "@EVERY_SECOND"
            : fields[..^3].Any(static field => field.AsSpan().ContainsAny("*?-/"));
        return Checked(new CronPattern([expression], null, RunsSkipped: true, RunsRepeated: isInterval));
    }

    public static CronPattern Read(CronDialect dialect, string[] fields)
    {
        fields = [.. fields.Select(static field => field.ToUpperInvariant())];
        return (dialect, fields) switch
        {
            (CronDialect.EventBridge, { Length: 6 }) =>
                ReadQuartz(["0", .. fields]) with { RunsSkipped = false, RunsRepeated = false },
            (CronDialect.EventBridge, _) => throw new FormatException("it needs 6 fields, with the minute first and the year last"),
            (CronDialect.Cronos, _) or (not CronDialect.Quartz, [['@', ..]]) => ReadDefault(fields),
            (CronDialect.Crontab, { Length: 5 }) => ReadCrontab(["0", .. fields]),
            (CronDialect.Crontab, _) => throw new FormatException("it needs 5 fields"),
            (CronDialect.Quartz, { Length: 6 or 7 }) => ReadQuartz(fields),
            (CronDialect.Quartz, _) => throw new FormatException("it needs 6 fields with the second first, or 7 with the year"),
            (_, { Length: 6 }) => Combine(
                fields, ReadDays(fields[3], isQuartz: false), ReadWeekdays(fields[5], CronField.SpringWeekday)),
            _ => throw new FormatException("it needs 6 fields, with the second first"),
        };
    }

    // A day must match either field, unless one of them begins with a star.
    private static CronPattern ReadCrontab(string[] fields)
    {
        string days = List(CronField.Day.Expand(fields[3], false)), weekdays = List(CronField.Weekday.Expand(fields[5], false));
        return Combine(
            fields, fields[3][0] == '*' || fields[5][0] == '*' ? [(days, weekdays)] : [(days, "*"), ("*", weekdays)], false);
    }

    private static CronPattern ReadQuartz(string[] fields)
    {
        if ((fields[3] == "?") == (fields[5] == "?"))
            throw new FormatException("either the day of the month or the day of the week must be ?");
        fields[4] = Abbreviate(fields[4], DateTimeFormatInfo.InvariantInfo.MonthNames);
        fields[5] = Abbreviate(fields[5], DateTimeFormatInfo.InvariantInfo.DayNames);
        var weekdays = ReadWeekdays(fields[5] == "L" ? "SAT" : fields[5], CronField.QuartzWeekday);
        return Combine(fields, ReadDays(fields[3], isQuartz: true), weekdays, isQuartz: true);
    }

    // Quartz reads three letters of a name, and ignores the rest of its item. MONDAY-FRIDAY would mean Monday, so it stays invalid.
    private static string Abbreviate(string text, string[] names) => string.Join(',', text.Split(',').Select(item =>
        item.Split('-')[^1] is { Length: > 3 } last && names.Any(name => name.StartsWith(last, StringComparison.OrdinalIgnoreCase))
            ? item[..^(last.Length - 3)]
            : item));

    // Cronos accepts L, W and # only alone, so each of these items is an alternative.
    private static string[] ReadDays(string text, bool isQuartz) => ReadItems(
        text, static item => item is ['L', ..] or [.., 'W'], static item => item,
        plain => CronField.Day.Expand(plain, isQuartz));

    private static string[] ReadWeekdays(string text, CronField field) => ReadItems(
        text, static item => item is [_, .., 'L'] || item.Contains('#', StringComparison.Ordinal),
        item => item.Split('#', 2) is [var day, var week]
            ? List([field.ReadValue(day) - field.First]) + $"#{week}"
            : List([field.ReadValue(item[..^1]) - field.First]) + "L",
        plain => field.Expand(plain, field == CronField.QuartzWeekday).Select(day => day - field.First));

    private static string[] ReadItems(
        string text, Func<string, bool> isSpecial, Func<string, string> translate, Func<string, IEnumerable<int>> expand)
    {
        if (text == "?")
            return ["*"];
        var items = text.Split(',').ToLookup(isSpecial);
        string[] special = [.. items[true].Select(translate).Distinct()];
        return items[false].Any() ? [.. special, List(expand(string.Join(',', items[false])))] : special;
    }

    private static CronPattern Combine(string[] fields, string[] days, string[] weekdays, bool isQuartz = false) =>
        days.Length * weekdays.Length <= MaxAlternatives
            ? Combine(fields, [.. days.SelectMany(day => weekdays.Select(weekday => (day, weekday)))], isQuartz)
            : throw new FormatException("it has too many days with L, W or #");

    private static CronPattern Combine(string[] fields, (string Day, string Weekday)[] dates, bool isQuartz)
    {
        int[] hours = CronField.Hour.Expand(fields[2], isQuartz);
        string time = $"{List(CronField.Second.Expand(fields[0], isQuartz))} {List(CronField.Minute.Expand(fields[1], isQuartz))}";
        string months = List(CronField.Month.Expand(fields[4], isQuartz));
        // As in cron: such a job follows the clock when that is set, and any other job runs each of its times once.
        bool followsClock = fields[1][0] == '*' || fields[2][0] == '*' || hours.Length == 24;
        return Checked(new CronPattern(
            [.. dates.Select(date => Parse($"{time} {List(hours)} {date.Day} {months} {date.Weekday}", CronFormat.IncludeSeconds))],
            fields is [_, _, _, _, _, _, not "*" and var years] ? CronField.Year.Expand(years, isQuartz) : null,
            RunsSkipped: !followsClock, RunsRepeated: followsClock));
    }

    private static CronExpression Parse(string text, CronFormat format)
    {
        try
        {
            return CronExpression.Parse(text, format);
        }
        catch (MissingSeedException)
        {
            throw new FormatException("H is not supported");
        }
    }

    private static CronPattern Checked(CronPattern pattern) =>
        pattern.Next(DateTime.UnixEpoch.AddTicks(-1)) is null ? throw new FormatException("no date matches it") : pattern;

    private static string List(IEnumerable<int> values) => string.Join(',', values);
}
