namespace Coordination.Client.Hosting;

/// <summary>Recognizes the parameters that their author has probably meant as options.</summary>
internal static class OptionLookalikes
{
    // A shorter name is one letter away from too many ordinary words.
    private const int MinLengthForTypos = 7;

    // The options of other schedulers, in lower case and without separators.
    private static readonly (string[] Keys, string Advice)[] s_foreign =
    [
        (["enabled", "enable", "isenabled", "disabled", "disable", "active", "paused", "suspend"],
            "delete it, and use `coordination job pause` to stop the job"),
        (["tz", "crontz", "timezone", "timezoneid"], $"delete it, and begin {JobEntry.Cron} with CRON_TZ= and the zone"),
        (["retry", "maxretries", "retrycount", "maxattempts"], "the option is Retries"),
        (["timeout"], "the option is TimeLimit"),
        (["schedule", "cronexpression"], $"the option is {JobEntry.Cron}"),
        (["dependencies", "depends"], "the option is DependsOn"),
        (["startdate"], "the option is StartAt"),
        (["enddate"], "the option is EndAt"),
    ];

    /// <returns>Null if the key looks like no option.</returns>
    internal static string? WarningFor(string key)
    {
        string plain = string.Concat(key.Where(char.IsLetterOrDigit)).ToLowerInvariant();
        string? option = EntryValues.Options.Keys.Append(JobEntry.Cron).FirstOrDefault(name => Resembles(plain, name));
        string? advice = option is null ? Array.Find(s_foreign, one => one.Keys.Contains(plain)).Advice : $"the option is {option}";
        return advice is null ? null : $"'{key}' is only a parameter for the work: {advice}";
    }

    // One letter is missing, added or wrong, or two neighbours are swapped.
    private static bool Resembles(string key, string option)
    {
        option = option.ToLowerInvariant();
        if (option.Length < MinLengthForTypos)
            return key == option;
        int same = key.AsSpan().CommonPrefixLength(option);
        string rest = key[same..];
        string expected = option[same..];
        return Skip(rest, 1) == Skip(expected, 1) || Skip(rest, 1) == expected || rest == Skip(expected, 1)
            || (rest is [var first, var second, ..] && expected == $"{second}{first}{Skip(rest, 2)}");
    }

    private static string Skip(string text, int count) => text[Math.Min(count, text.Length)..];
}
