using System.Globalization;

namespace Coordination.Inspection.Times;

/// <summary>Parses zxids, and times as people type them. A time without an offset is UTC, like all times that are shown.</summary>
internal static class MomentText
{
    public const string Examples = "10m, '2 hours ago', 14:05, 2026-01-31T12:00:00Z or a zxid such as 0x100000002";

    private const int MaxLength = 100;

    // A smaller decimal number is more likely a duration or a Unix time than a zxid.
    private const long MinDecimalZxid = 1L << 32;

    /// <param name="text">The text.</param>
    /// <param name="now">The time to which relative forms refer.</param>
    /// <param name="moment">The result.</param>
    /// <param name="localZone">The zone of the suffix <c>local</c>; null if the user's zone is unknown.</param>
    public static bool TryParse(string text, DateTimeOffset now, out Moment moment, TimeZoneInfo? localZone = null)
    {
        text = text.Trim();
        moment = text.Length > MaxLength ? default
            : TryParseZxid(text, out long zxid) ? zxid >= MinDecimalZxid || !text.All(char.IsAsciiDigit) ? new(zxid) : default
            : new Moment(Time: ParseRelative(text, now) ?? ParseUnixTime(text) ?? ParseAbsolute(text, now, localZone));
        return moment != default;
    }

    /// <summary>Parses a zxid in hexadecimal, with <c>0x</c>, or in decimal.</summary>
    public static bool TryParseZxid(string text, out long zxid) => text is ['0', 'x' or 'X', .. var hex]
        ? long.TryParse(hex, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out zxid) && zxid >= 0
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out zxid);

    private static DateTimeOffset? ParseRelative(string text, DateTimeOffset now)
    {
        if (text.Equals("now", StringComparison.OrdinalIgnoreCase))
            return now;
        _ = TryRemoveEnd(ref text, " ago") || TryRemoveStart(ref text, "now-") || TryRemoveStart(ref text, "-");
        return DurationText.TryParseMilliseconds(text, out double milliseconds)
            ? DateTimeOffset.FromUnixTimeMilliseconds((long)Math.Max(0, now.ToUnixTimeMilliseconds() - milliseconds))
            : null;
    }

    private static DateTimeOffset? ParseUnixTime(string text) =>
        text is ['@', .. var digits] && long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out long seconds)
            && seconds <= DateTimeOffset.MaxValue.ToUnixTimeSeconds() ? DateTimeOffset.FromUnixTimeSeconds(seconds) : null;

    private static DateTimeOffset? ParseAbsolute(string text, DateTimeOffset now, TimeZoneInfo? localZone)
    {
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
}
