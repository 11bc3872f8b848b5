using System.Globalization;
using System.Text.RegularExpressions;

namespace Coordination.Inspection.Times;

/// <summary>Parses zxids, and times as people type them. A time without an offset is UTC, like all times that are shown.</summary>
internal static partial class MomentText
{
    private const string Examples = "10m, '2 hours ago', 14:05, 2026-01-31T12:00:00Z or a zxid such as 0x100000002";

    private const int MaxLength = 100;

    // A smaller decimal number is more likely a duration or a Unix time than a zxid.
    private const long MinDecimalZxid = 1L << 32;

    // The zxids of a restored service are as large as Unix times in nanoseconds.
    private const long MinNanoseconds = 100_000_000_000_000_000;

    // The names of backups, and Java's format, which zkCli and the four-letter words print.
    private static readonly string[] s_otherFormats = ["yyyyMMdd'T'HHmmss'Z'", "ddd MMM d HH:mm:ss 'UTC' yyyy"];

    /// <summary>How far a time may be in the future. The clock from which the user has copied it can be ahead.</summary>
    public static TimeSpan MaxSkew { get; } = TimeSpan.FromMinutes(1);

    /// <param name="text">The text.</param>
    /// <param name="now">The time to which relative forms refer.</param>
    /// <param name="moment">The result.</param>
    /// <param name="localZone">The zone of the suffix <c>local</c>; null if the user's zone is unknown.</param>
    /// <param name="isEnd">Whether the moment ends a period. A time in whole seconds then includes that second, because the
    /// console shows the time of a change without its milliseconds.</param>
    public static bool TryParse(
        string text, DateTimeOffset now, out Moment moment, TimeZoneInfo? localZone = null, bool isEnd = false)
    {
        text = Undecorate(text);
        moment = text.Length > MaxLength || FindAmbiguity(text, now) is not null ? default
            : TryParseZxid(text, out long zxid) ? zxid >= MinDecimalZxid || !text.All(char.IsAsciiDigit) ? new(zxid) : default
            : new Moment(Time: ParseRelative(text, now) ?? ParseUnixTime(text) ?? ParseAbsolute(text, now, localZone));
        if (isEnd && moment.Time is { Year: < 9999 } time && WholeSeconds().IsMatch(text))
            moment = new Moment(Time: time.AddMilliseconds(999));
        return moment != default;
    }

    /// <summary>Says why <see cref="TryParse"/> has rejected a text, or what it accepts.</summary>
    public static string Explain(string text, DateTimeOffset now) =>
        FindAmbiguity(Undecorate(text), now) ?? $"Examples: {Examples}.";

    /// <summary>Names the meanings of a text that has several; null for any other text.</summary>
    public static string? FindAmbiguity(string text, DateTimeOffset now)
    {
        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number)
            && number is >= MinDecimalZxid and < MinNanoseconds && FromUnixTime(number) is { } time
            && time > now.AddYears(-10) && time < now.AddYears(1))
        {
            return $"This number can be a Unix time or a zxid: write @{number} for the time, or 0x{number:x} for the zxid.";
        }
        return Months().IsMatch(text) ? "M can mean months, which have no fixed length: write m for minutes, or d for days."
            : BareZxid().IsMatch(text) ? $"A hexadecimal zxid begins with 0x: write 0x{text}."
            : null;
    }

    /// <summary>For a command that changes data: asks for the zone of a time that its author may mean as local.</summary>
    /// <returns>Null if the text needs no zone, or the user's zone is UTC.</returns>
    public static string? FindMissingZone(string text, TimeZoneInfo localZone)
    {
        bool isUtc = localZone is { BaseUtcOffset.Ticks: 0, SupportsDaylightSavingTime: false };
        return !isUtc && TryParse($"{Undecorate(text)} local", DateTimeOffset.UtcNow, out _, localZone)
            ? $"The time '{text}' needs a zone on this machine: add ' local', ' UTC' or an offset."
            : null;
    }

    /// <summary>Parses a zxid in hexadecimal, with <c>0x</c>, or in decimal.</summary>
    public static bool TryParseZxid(string text, out long zxid) => text is ['0', 'x' or 'X', .. var hex]
        ? long.TryParse(hex, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out zxid) && zxid >= 0
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out zxid);

    private static string Undecorate(string text) => text.Length > MaxLength ? text : Decoration().Replace(text.Trim(), "").Trim();

    private static DateTimeOffset? ParseRelative(string text, DateTimeOffset now)
    {
        if (text.Equals("now", StringComparison.OrdinalIgnoreCase))
            return now;
        _ = TryRemoveEnd(ref text, " ago") || TryRemoveStart(ref text, "now-") || TryRemoveStart(ref text, "-");
        return DurationText.TryParseMilliseconds(text, out double milliseconds)
            ? DateTimeOffset.FromUnixTimeMilliseconds((long)Math.Max(0, now.ToUnixTimeMilliseconds() - milliseconds))
            : null;
    }

    private static DateTimeOffset? ParseUnixTime(string text) => text is ['@', .. var digits]
        && decimal.TryParse(digits, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out decimal number)
            ? FromUnixTime(number)
            : null;

    // The size shows the unit: 10^11 seconds are in the year 5138, and 10^11 milliseconds in 1973.
    private static DateTimeOffset? FromUnixTime(decimal number) => number >= 1e20m ? null : DateTimeOffset.FromUnixTimeMilliseconds(
        (long)(number * number switch { < 1e11m => 1000, < 1e14m => 1, < MinNanoseconds => 1e-3m, _ => 1e-6m }));

    private static DateTimeOffset? ParseAbsolute(string text, DateTimeOffset now, TimeZoneInfo? localZone)
    {
        if (DateTimeOffset.TryParseExact(
            text, s_otherFormats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var exact))
        {
            return exact;
        }
        var zone = localZone is not null && TryRemoveEnd(ref text, " local") ? localZone : null;
        if (zone is null && TryRemoveEnd(ref text, "UTC"))
            text += "Z";
        // Other forms of dates are ambiguous, such as 01/02/2026.
        if (text is [_, _, _, _, '-', ..] && text[..4].All(char.IsAsciiDigit))
            return ParseDate(text, zone);
        int? days = TryRemoveStart(ref text, "today") ? 0 : TryRemoveStart(ref text, "yesterday") ? -1 : null;
        string clock = days is not null && text is "" or "Z" ? $"00:00{text}" : text;
        if (clock is not ([>= '0' and <= '9', ':', ..] or [>= '0' and <= '9', >= '0' and <= '9', ':', ..])
            || On(now.UtcDateTime) is not { } sample)
        {
            return null;
        }
        // The day is that of the time's own zone.
        var today = (zone is null ? now.ToOffset(sample.Offset) : TimeZoneInfo.ConvertTime(now, zone)).Date;
        return On(today.AddDays(days ?? (On(today) > now ? -1 : 0)));

        DateTimeOffset? On(DateTime day) =>
            ParseDate(string.Create(CultureInfo.InvariantCulture, $"{day:yyyy-MM-dd} {clock}"), zone);
    }

    private static DateTimeOffset? ParseDate(string text, TimeZoneInfo? zone)
    {
        if (!DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time))
            return null;
        if (zone is null)
            return time;
        // An offset would contradict the zone. At the ends of the calendar, the result may not exist.
        return DateTime.TryParse(text, CultureInfo.InvariantCulture, out var local) && local.Kind == DateTimeKind.Unspecified
            && local.Year is > 1 and < 9999 ? new DateTimeOffset(local, zone.GetUtcOffset(local)) : null;
    }

    private static bool TryRemoveStart(ref string text, string start)
    {
        bool hasIt = text.StartsWith(start, StringComparison.OrdinalIgnoreCase);
        text = hasIt ? text[start.Length..].TrimStart() : text;
        return hasIt;
    }

    private static bool TryRemoveEnd(ref string text, string end)
    {
        bool hasIt = text.EndsWith(end, StringComparison.OrdinalIgnoreCase);
        text = hasIt ? text[..^end.Length].TrimEnd() : text;
        return hasIt;
    }

    // What surrounds a value in the output of the tool, in JSON, and in the console: "2026-01-31 12:00:00 UTC (5 min ago)".
    [GeneratedRegex(@"^(""|zxid:? +(?=0x))|("",?|,|(?<=UTC)\s+\([^()]*\))$", RegexOptions.IgnoreCase)]
    private static partial Regex Decoration();

    [GeneratedRegex(@"(?<![+\-0-9:])[0-9]{1,2}:[0-9]{2}:[0-9]{2}(?![.,0-9])")]
    private static partial Regex WholeSeconds();

    // Grafana's now-1M. After a larger unit, or in ISO 8601, the meaning is clear.
    [GeneratedRegex(@"^((?i:now)?-)?\s*[0-9.]+\s*M(?![A-Za-z])")]
    private static partial Regex Months();

    // As in the names of ZooKeeper's files. One that ends with d would be a number of days.
    [GeneratedRegex("^(?=.*[a-f])[0-9a-f]{9,16}$", RegexOptions.IgnoreCase)]
    private static partial Regex BareZxid();
}
