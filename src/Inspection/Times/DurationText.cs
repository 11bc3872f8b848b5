using System.Globalization;

namespace Coordination.Inspection.Times;

/// <summary>Parses durations as people type them: <c>90s</c>, <c>1h30m</c>, <c>2 hours</c>, <c>PT10M</c>.</summary>
internal static class DurationText
{
    public const string Examples = "90s, 10m, 1h30m or '2 hours'";

    private const double Second = 1000, Minute = 60 * Second, Hour = 60 * Minute, Day = 24 * Hour;

    /// <summary>Parses a number of seconds, or a duration with units.</summary>
    public static bool TryParseSeconds(string text, out double seconds)
    {
        if (double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out seconds))
            return double.IsFinite(seconds);
        bool isValid = TryParseMilliseconds(text, out double milliseconds);
        seconds = milliseconds / Second;
        return isValid;
    }

    /// <summary>Parses a duration in which each number has a unit. Larger units come first.</summary>
    public static bool TryParseMilliseconds(ReadOnlySpan<char> text, out double milliseconds)
    {
        milliseconds = 0;
        text = text.Trim();
        bool isIso = text is ['P' or 'p', ..];
        // In ISO 8601, M means months until the T.
        bool isIsoDate = isIso;
        text = isIso ? text[1..] : text;
        double previousUnit = double.MaxValue;
        do
        {
            if (isIsoDate && text is ['T' or 't', ..])
            {
                text = text[1..];
                isIsoDate = false;
            }
            if (!TryTakeNumber(ref text, out double number))
                return false;
            double unit = TakeUnit(ref text, isIso);
            if (unit == 0 || unit >= previousUnit || (isIso && isIsoDate != unit >= Day))
                return false;
            milliseconds += number * unit;
            previousUnit = unit;
        }
        while (TryTakeSeparator(ref text));
        return double.IsFinite(milliseconds);
    }

    private static bool TryTakeNumber(ref ReadOnlySpan<char> text, out double number)
    {
        number = 1;
        if (TryTake(ref text, "a ") || TryTake(ref text, "an "))
            return true;
        int length = text.IndexOfAnyExcept("0123456789.");
        if (length <= 0)
            return false;
        var digits = text[..length];
        text = text[length..];
        return double.TryParse(digits, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out number);
    }

    // Returns 0 for an unknown unit. Months and years have no fixed length.
    private static double TakeUnit(ref ReadOnlySpan<char> text, bool isOneLetter)
    {
        text = text.TrimStart();
        int length = 0;
        while (length < text.Length && char.IsAsciiLetter(text[length]) && !(isOneLetter && length == 1))
            length++;
        string name = text[..length].ToString().ToLowerInvariant();
        text = text[length..];
        return name switch
        {
            "ms" or "msec" or "msecs" or "millisecond" or "milliseconds" => 1,
            "s" or "sec" or "secs" or "second" or "seconds" => Second,
            "m" or "min" or "mins" or "minute" or "minutes" => Minute,
            "h" or "hr" or "hrs" or "hour" or "hours" => Hour,
            "d" or "day" or "days" => Day,
            "w" or "week" or "weeks" => 7 * Day,
            _ => 0,
        };
    }

    // Returns whether another part must follow.
    private static bool TryTakeSeparator(ref ReadOnlySpan<char> text)
    {
        if (text.IsEmpty)
            return false;
        text = text.TrimStart();
        TryTake(ref text, ",");
        TryTake(ref text, "and ");
        return true;
    }

    private static bool TryTake(ref ReadOnlySpan<char> text, string word)
    {
        if (!text.StartsWith(word, StringComparison.OrdinalIgnoreCase))
            return false;
        text = text[word.Length..].TrimStart();
        return true;
    }
}
