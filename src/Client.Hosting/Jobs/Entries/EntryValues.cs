using System.Globalization;
using System.Text.RegularExpressions;
using Coordination.Client.Recipes;
using Coordination.Inspection.Times;

namespace Coordination.Client.Hosting;

/// <summary>Reads the values of an entry as people type and save them. Each method throws a <see cref="FormatException"/> that says
/// what it needs.</summary>
internal static partial class EntryValues
{
    internal delegate DistributedJobOptions Setter(DistributedJobOptions options, string text, EntryDates dates);

    /// <summary>The options by their keys.</summary>
    internal static Dictionary<string, Setter> Options { get; } = new(StringComparer.OrdinalIgnoreCase)
    {
        [JobEntry.Enabled] = static (options, text, _) =>
            Flag(text) is null ? throw new FormatException("it needs true or false") : options,
        ["DependsOn"] = static (options, text, _) => options with { DependsOn = [.. options.DependsOn, text] },
        ["Slots"] = static (options, text, _) => options with { Slots = text },
        ["InitialSlots"] = static (options, text, _) => options with { InitialSlots = Number(text) },
        ["MissedTicks"] = static (options, text, _) => options with { MissedTicks = Policy<MissedTickPolicy>(text) },
        ["MissedAfter"] = static (options, text, _) => options with { MissedAfter = Duration(text) },
        ["Overlap"] = static (options, text, _) => options with { Overlap = Policy<OverlapPolicy>(text) },
        ["Retries"] = static (options, text, _) => options with { Retries = Number(text) },
        ["RetryDelay"] = static (options, text, _) => options with { RetryDelay = Duration(text) },
        ["MaxRetryDelay"] = static (options, text, _) => options with { MaxRetryDelay = Duration(text) },
        ["TimeLimit"] = static (options, text, _) => options with { TimeLimit = Duration(text) },
        ["MaxTakeovers"] = static (options, text, _) => options with { MaxTakeovers = Number(text) },
        ["TakeoverDelay"] = static (options, text, _) => options with { TakeoverDelay = Duration(text) },
        ["StartAt"] = static (options, text, dates) => options with { StartAt = dates.Read(Unquote(text), isEnd: false) },
        ["EndAt"] = static (options, text, dates) => options with { EndAt = dates.Read(Unquote(text), isEnd: true) },
        ["KeptResults"] = static (options, text, _) => options with { KeptResults = Number(text) },
    };

    /// <summary>Removes white space, the byte order mark of a saved file, and the zero-width space of copied text.</summary>
    internal static string Trim(string text) => text.Trim().Trim('\uFEFF', '\u200B').Trim();

    internal static CronSchedule Schedule(string text)
    {
        try
        {
            return CronSchedule.Parse(text);
        }
        catch (FormatException)
        {
            string plain = Unquote(Comment().Replace(text, "").TrimEnd());
            plain = ZoneWithoutDoubleQuotes().Replace(plain, "TZ=\"${zone}\"");
            if (TrailingZone().Match(plain) is { Success: true } match)
                throw new FormatException($"begin {JobEntry.Cron} with CRON_TZ={match.Groups["zone"]}, instead of ending with it");
            if (plain == text)
                throw;
            return CronSchedule.Parse(plain);
        }
    }

    /// <returns>Null if the text is neither true nor false.</returns>
    internal static bool? Flag(string text) => bool.TryParse(Unquote(text), out bool flag) ? flag : null;

    internal static bool HasIntervalOfCapitalM(string schedule) => IntervalOfCapitalM().IsMatch(schedule);

    /// <summary>The message of an exception, without the name of the C# parameter and the value that .NET appends.</summary>
    internal static string Describe(Exception exception) =>
        exception is ArgumentException ? exception.Message.Split(" (Parameter '")[0] : exception.Message;

    private static string Unquote(string text) =>
        text is ['"', .., '"'] or ['\'', .., '\''] or ['“', .., '”'] ? text[1..^1].Trim() : text;

    private static int Number(string text) => int.TryParse(Unquote(text), CultureInfo.InvariantCulture, out int number)
        ? number
        : throw new FormatException("it needs a whole number up to 2147483647");

    private static TimeSpan Duration(string text)
    {
        text = Unquote(text);
        if (text.AsSpan().Count(':') == 2 && TimeSpan.TryParseExact(text, "c", CultureInfo.InvariantCulture, out var duration))
            return duration;
        if (Months().IsMatch(text))
            throw new FormatException("M can mean months: write m for minutes, or d for days");
        bool hasUnits = DurationText.TryParseMilliseconds(text, out double milliseconds);
        return hasUnits && milliseconds < TimeSpan.MaxValue.TotalMilliseconds
            ? TimeSpan.FromMilliseconds(milliseconds)
            : throw new FormatException($"it needs a duration such as 00:05:00, {DurationText.Examples}");
    }

    private static T Policy<T>(string text)
        where T : struct, Enum
    {
        string name = string.Concat(Unquote(text).Where(static letter => letter is not (' ' or '-' or '_')));
        return Enum.GetNames<T>().Contains(name, StringComparer.OrdinalIgnoreCase)
            ? Enum.Parse<T>(name, ignoreCase: true)
            : throw new FormatException($"it needs one of {string.Join(", ", Enum.GetNames<T>())}");
    }

    // MON#1 has no space before its sign. A further line could be a second schedule.
    [GeneratedRegex(@"\s#.{0,1000}\z")]
    private static partial Regex Comment();

    [GeneratedRegex(@"TZ=('(?<zone>[^']{1,100})'|(?<zone>[a-z][a-z. ]{1,100} Standard Time))", RegexOptions.IgnoreCase)]
    private static partial Regex ZoneWithoutDoubleQuotes();

    [GeneratedRegex(@"^[0-9.]+\s*M$")]
    private static partial Regex Months();

    [GeneratedRegex(@"(?i:@every)\s{1,100}[0-9.]{1,20}\s?M\b")]
    private static partial Regex IntervalOfCapitalM();

    [GeneratedRegex(@"\s(?<zone>UTC|[A-Z][a-z]{3,10}/[A-Za-z_/-]{2,40})\z")]
    private static partial Regex TrailingZone();
}
