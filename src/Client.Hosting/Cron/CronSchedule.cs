using System.Globalization;
using System.Text.RegularExpressions;
using Coordination.Client.Hosting.Cron;
using Coordination.Client.Recipes;
using TimeZoneConverter;

namespace Coordination.Client.Hosting;

/// <summary>A cron expression in a time zone.</summary>
/// <remarks>When daylight saving time starts, a fixed time in the skipped hour is due at the end of that hour. When it ends, a
/// fixed time in the repeated hour is due once, and an expression with <c>*</c> in its time is due in both hours.</remarks>
public sealed partial class CronSchedule : JobSchedule
{
    private const int MaxLength = 4096;

    private readonly Func<DateTimeOffset, DateTimeOffset?> _next;
    private readonly string _text;

    private CronSchedule(Func<DateTimeOffset, DateTimeOffset?> next, TimeZoneInfo timeZone, string text, string? warning = null) =>
        (_next, TimeZone, _text, Warning) = (next, timeZone, text, warning);

    /// <summary>The time zone of the expression.</summary>
    public TimeZoneInfo TimeZone { get; }

    /// <inheritdoc/>
    public override string? Warning { get; }

    /// <inheritdoc/>
    public override string? TimeZoneId =>
        !TimeZone.HasIanaId && TZConvert.TryWindowsToIana(TimeZone.Id, out string? name) ? name : TimeZone.Id;

    internal override bool NeedsDialect => HasOtherDays;

    private bool HasOtherDays { get; init; }

    /// <summary>Parses an expression.</summary>
    /// <param name="expression">Minute, hour, day of the month, month and day of the week (0 or 7 for Sunday), optionally after a
    /// field for the second; or a macro such as <c>@daily</c> or <c>@every 90s</c>. If both days are restricted, both must match.
    /// After <c>crontab:</c>, <c>quartz:</c>, <c>spring:</c> or <c>eventbridge:</c>, it has the fields of that scheduler, and
    /// <see cref="Warning"/> names a remaining difference. It can begin with <c>CRON_TZ=ZONE</c>. If it means other days in one of
    /// these dialects, a new job needs a prefix, and <c>cronos:</c> names the default. A job that has already stored such an
    /// expression continues with a warning. An expression has at most 4,096 characters.</param>
    /// <param name="timeZone">The time zone; null for that of the expression, or else UTC.</param>
    /// <exception cref="FormatException">The expression is invalid, or is never due.</exception>
    public static CronSchedule Parse(string expression, TimeZoneInfo? timeZone = null)
    {
        ArgumentNullException.ThrowIfNull(expression);
        if (expression.Length > MaxLength)
            throw new FormatException($"a cron expression can have at most {MaxLength} characters");
        try
        {
            var parts = Prefixes().Match(expression);
            if (parts.Groups["zone"] is { Success: true, Value: var name })
            {
                var named = TryFindTimeZone(name) ?? throw new FormatException(DescribeMissing(name));
                timeZone = timeZone is null || timeZone.Id == named.Id || timeZone.HasSameRules(named)
                    ? named
                    : throw new FormatException($"it has another time zone than {timeZone.Id}");
            }
            string[] fields = expression[parts.Length..].Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
            return Read(parts.Groups["dialect"].Value.ToLowerInvariant(), fields, timeZone ?? TimeZoneInfo.Utc);
        }
        catch (FormatException failure)
        {
            throw new FormatException($"'{expression}' is not a cron expression: {failure.Message.TrimEnd('.')}");
        }
    }

    /// <summary>Finds a time zone by its IANA or Windows name, also where .NET lacks the data to translate them.</summary>
    /// <exception cref="TimeZoneNotFoundException">This machine has no such zone.</exception>
    public static TimeZoneInfo FindTimeZone(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return TryFindTimeZone(name) ?? throw new TimeZoneNotFoundException(DescribeMissing(name));
    }

    /// <inheritdoc/>
    public override DateTimeOffset? GetNextTick(DateTimeOffset after) => _next(after);

    /// <summary>Returns the expression and the id of the time zone.</summary>
    public override string ToString() => _text;

    /// <inheritdoc/>
    protected override JobSchedule? FromDescription(string description)
    {
        ArgumentNullException.ThrowIfNull(description);
        // The id of a zone on Windows has up to five words.
        string[] words = description.Split(' ');
        for (int length = words.Length - 1; length >= Math.Max(1, words.Length - 5); length--)
        {
            try
            {
                if (TryFindTimeZone(string.Join(' ', words[length..])) is { } zone)
                    return Parse(string.Join(' ', words[..length]), zone);
            }
            catch (FormatException)
            {
                // The zone has more words, or this is another kind of schedule.
            }
        }
        return base.FromDescription(description);
    }

    private static TimeZoneInfo? TryFindTimeZone(string name)
    {
        name = name.Trim();
        return name.Length > 0
            && (TimeZoneInfo.TryFindSystemTimeZoneById(name, out var zone) || TZConvert.TryGetTimeZoneInfo(name, out zone))
            ? zone
            : null;
    }

    private static string DescribeMissing(string zone) =>
        $"this machine has no time zone '{zone}'; names look like Europe/Berlin, and Linux needs the package tzdata";

    private static CronSchedule Read(string dialect, string[] fields, TimeZoneInfo zone)
    {
        string text = string.Join(' ', fields);
        if (fields is [var macro, ..] && macro.Equals("@every", StringComparison.OrdinalIgnoreCase))
        {
            var every = Every(ReadInterval(string.Concat(fields[1..])));
            return new CronSchedule(every.GetNextTick, zone, every.ToString());
        }
        if (dialect is "")
        {
            var reading = CronReading.Of(fields);
            var now = DateTime.UtcNow;
            return new CronSchedule(
                after => reading.Pattern.Next(after, zone), zone, $"{text} {zone.Id}",
                reading.Describe(text, now + zone.GetUtcOffset(now)) ?? CronCaveats.Find(null, fields, reading.Pattern, zone))
            {
                HasOtherDays = reading.HasOtherDays,
            };
        }
        var pattern = Enum.TryParse<CronDialect>(dialect, ignoreCase: true, out var known)
            ? CronDialects.Read(known, fields)
            : throw new FormatException(
                "the dialects are cronos, crontab, quartz (also for Taier and DolphinScheduler), spring and eventbridge");
        // A stored schedule without a prefix has the default dialect. So adding that prefix must not look like a change.
        string prefix = known == CronDialect.Cronos ? "" : $"{dialect}: ";
        return new CronSchedule(
            after => pattern.Next(after, zone), zone, $"{prefix}{text} {zone.Id}", CronCaveats.Find(known, fields, pattern, zone));
    }

    private static TimeSpan ReadInterval(string text)
    {
        var parts = Interval().Match(text.ToLowerInvariant()).Groups;
        double milliseconds = parts["number"].Captures.Zip(parts["unit"].Captures).Sum(static part =>
            double.Parse(part.First.Value, CultureInfo.InvariantCulture)
            * part.Second.Value switch { "ms" => 1, "s" => 1e3, "m" => 60e3, "h" => 3600e3, "d" => 86_400e3, _ => 604_800e3 });
        return milliseconds is >= 1 and <= 36_500 * 86_400e3
            ? TimeSpan.FromMilliseconds(Math.Round(milliseconds))
            : throw new FormatException("@every needs a duration from 1ms to 100 years, such as 90s or 1h30m");
    }

    // The zone and the dialect, in any order. Each is optional.
    [GeneratedRegex("""^\s*(((CRON_)?TZ=("(?<zone>[^"]*)"|(?<zone>\S*))|(?<dialect>[a-z]+):)\s*){0,2}""", RegexOptions.IgnoreCase)]
    private static partial Regex Prefixes();

    [GeneratedRegex(@"^((?<number>[0-9]{1,15}(\.[0-9]+)?)(?<unit>ms|[smhdw]))+$")]
    private static partial Regex Interval();
}
