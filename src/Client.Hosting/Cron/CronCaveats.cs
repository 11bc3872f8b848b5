using System.Globalization;
using System.Text.RegularExpressions;

namespace Coordination.Client.Hosting.Cron;

/// <summary>Finds the expressions whose origin has other ticks than any dialect gives them.</summary>
internal static partial class CronCaveats
{
    /// <param name="dialect">Null if the expression names none.</param>
    /// <param name="fields">The expression.</param>
    /// <param name="pattern">Its meaning here.</param>
    /// <param name="zone">Its time zone.</param>
    /// <returns>A warning; null if there is none.</returns>
    public static string? Find(CronDialect? dialect, string[] fields, CronPattern pattern, TimeZoneInfo zone)
    {
        string? caveat = dialect switch
        {
            null => StepInDays(fields) ?? StepAfterName(fields, pattern),
            CronDialect.Quartz => StepAfterName(fields, pattern)
                ?? ClockChange(pattern, zone, "Quartz omits a skipped time, and runs only the second of a repeated one"),
            CronDialect.Spring when fields.Length == 6 && LateWeekday().IsMatch(fields[3]) =>
                "also runs in a month that ends with this day on a Sunday, which Spring can omit",
            CronDialect.Spring when !pattern.RunsRepeated =>
                ClockChange(pattern, zone, "Spring omits a skipped time, and runs a repeated one twice"),
            _ => null,
        };
        return caveat is null ? null : $"'{string.Join(' ', fields)}' {caveat}";
    }

    private static string? StepInDays(string[] fields) =>
        fields is [_, _, not ("*" or "?" or "*/1") and var day, _, not ("*" or "?" or "*/1") and var weekday]
        && (day[0] == '*' || weekday[0] == '*')
            ? "needs both day fields to match, but in robfig/cron either suffices. Put 'crontab:' before it. "
                + "For the meaning of robfig/cron, also replace the * before the step with a range, such as 1-31/2"
            : null;

    private static string? StepAfterName(string[] fields, CronPattern pattern)
    {
        if (!fields.Any(NamedStep().IsMatch))
            return null;
        try
        {
            var java = CronDialects.Read(CronDialect.Quartz, [.. fields.Select(static field => NamedStep().Replace(field, ""))]);
            return CronReading.FindDifference(pattern, java, DateTime.UnixEpoch) is null
                ? null
                : "applies the step after a name, but Quartz for Java ignores it. List the months or days instead";
        }
        catch (FormatException)
        {
            // The expression is not from Quartz.
            return null;
        }
    }

    private static string? ClockChange(CronPattern pattern, TimeZoneInfo zone, string origin) =>
        pattern.FindMatchAtChange(zone, DateTime.UtcNow, DateTime.UtcNow.AddYears(1)) is { } time
            ? string.Create(
                CultureInfo.InvariantCulture,
                $"is due at {time:yyyy-MM-dd HH:mm}, when the clock changes. It follows the rule of cron, but {origin}")
            : null;

    [GeneratedRegex("(?<=[A-Za-z]{3})/[0-9]+")]
    private static partial Regex NamedStep();

    [GeneratedRegex("(2[89]|3[01])[Ww]")]
    private static partial Regex LateWeekday();
}
