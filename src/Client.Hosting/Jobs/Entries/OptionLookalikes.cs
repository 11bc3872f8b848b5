using Coordination.Client.Recipes;

namespace Coordination.Client.Hosting;

/// <summary>Recognizes the parameters that their author has probably meant as options.</summary>
internal static class OptionLookalikes
{
    // A shorter name is one letter away from too many ordinary words.
    private const int MinLengthForTypos = 7;

    private const string DependsOn = nameof(DistributedJobOptions.DependsOn);

    // The options of other schedulers, in lower case and without separators.
    private static readonly (string[] Keys, string Option)[] s_foreign =
    [
        (["isenabled", "disabled", "disable", "isdisabled", "active", "isactive", "inactive"], JobEntry.Enabled),
        (["pause", "paused", "ispaused", "suspend", "suspended"], JobEntry.Enabled),
        (["tz", "crontz", "timezone", "timezoneid"], JobEntry.TimeZone),
        (["retry", "maxretries", "retrycount", "maxattempts"], "Retries"),
        (["timeout"], "TimeLimit"),
        (["schedule", "cronexpression"], JobEntry.Cron),
        (["dependencies", "dependency", "depends"], DependsOn),
        (["startdate"], "StartAt"),
        (["enddate"], "EndAt"),
    ];

    /// <summary>Rejects a key without whose effect the job would run when it must not.</summary>
    /// <returns>Null if the key looks like no such option.</returns>
    internal static string? ErrorFor(string key) => OptionOf(key) switch
    {
        JobEntry.TimeZone => $"'{key}' moves no tick: delete it, and begin {JobEntry.Cron} with CRON_TZ= and the zone",
        (JobEntry.Enabled or DependsOn) and var option => $"'{key}' has no effect on the job: the option is {option}",
        _ => null,
    };

    /// <returns>Null if the key looks like no option, or has an error.</returns>
    internal static string? WarningFor(string key) => ErrorFor(key) is null && OptionOf(key) is { } option
        ? $"'{key}' is only a parameter for the work: the option is {option}"
        : null;

    private static string? OptionOf(string key)
    {
        string plain = string.Concat(key.Where(char.IsLetterOrDigit)).ToLowerInvariant();
        return EntryValues.Options.Keys.Append(JobEntry.Cron).FirstOrDefault(name => Resembles(plain, name))
            ?? Array.Find(s_foreign, one => one.Keys.Contains(plain)).Option;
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
