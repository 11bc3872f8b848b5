using System.Globalization;
using Coordination.Client.Recipes;
using Microsoft.Extensions.Configuration;

namespace Coordination.Client.Hosting;

/// <summary>A copy of one job's entry in the configuration.</summary>
/// <remarks>The binder of .NET needs reflection, omits invalid items silently, and reads the duration 30 as days.</remarks>
internal sealed class JobEntry(IConfigurationSection section)
{
    private const string Cron = "Cron";
    private const string TimeZone = "TimeZone";
    private const string DependsOn = nameof(DistributedJobOptions.DependsOn);

    private static readonly string[] _timeFormats = ["yyyy-MM-dd", "yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK"];

    private static readonly Dictionary<string, Func<DistributedJobOptions, string, DistributedJobOptions>> _options =
        new(StringComparer.OrdinalIgnoreCase)
        {
            [DependsOn] = static (options, text) => options with { DependsOn = [.. options.DependsOn, text] },
            ["Slots"] = static (options, text) => options with { Slots = text },
            ["InitialSlots"] = static (options, text) => options with { InitialSlots = Number(text) },
            ["MissedTicks"] = static (options, text) => options with { MissedTicks = Policy<MissedTickPolicy>(text) },
            ["MissedAfter"] = static (options, text) => options with { MissedAfter = Duration(text) },
            ["Overlap"] = static (options, text) => options with { Overlap = Policy<OverlapPolicy>(text) },
            ["Retries"] = static (options, text) => options with { Retries = Number(text) },
            ["RetryDelay"] = static (options, text) => options with { RetryDelay = Duration(text) },
            ["MaxRetryDelay"] = static (options, text) => options with { MaxRetryDelay = Duration(text) },
            ["TimeLimit"] = static (options, text) => options with { TimeLimit = Duration(text) },
            ["MaxTakeovers"] = static (options, text) => options with { MaxTakeovers = Number(text) },
            ["TakeoverDelay"] = static (options, text) => options with { TakeoverDelay = Duration(text) },
            ["StartAt"] = static (options, text) => options with { StartAt = Time(text) },
            ["EndAt"] = static (options, text) => options with { EndAt = Time(text) },
            ["KeptResults"] = static (options, text) => options with { KeptResults = Number(text) },
        };

    private readonly List<KeyValuePair<string, string?>> _values =
    [
        .. section.AsEnumerable(makePathsRelative: true).Where(static pair => pair.Value is not null)
            .OrderBy(static pair => pair.Key, ConfigurationKeyComparer.Instance),
    ];

    private IEnumerable<(string Key, string Text)> Definition => _values
        .Where(static pair => !string.IsNullOrWhiteSpace(pair.Value))
        .Where(static pair => Is(pair.Key, Cron) || _options.ContainsKey(Head(pair.Key)))
        .Select(static pair => (pair.Key, pair.Value!.Trim()));

    // It is a parameter, but its author probably expects it to move the ticks.
    private string? IgnoredTimeZone =>
        Definition.Any(static pair => Is(pair.Key, Cron) && pair.Text.Contains("TZ=", StringComparison.OrdinalIgnoreCase))
            ? null
            : _values.Find(static pair => pair.Key.Equals(TimeZone, StringComparison.OrdinalIgnoreCase)).Value?.Trim();

    /// <summary>Reads each entry as it was at one time. It is null if a reload has prevented that.</summary>
    /// <remarks>A provider replaces its values before it reports the reload. So while a token is unchanged, the values change at
    /// most once, and one of two reads is undisturbed.</remarks>
    internal static IEnumerable<(string Name, JobEntry? Entry)> ReadAll(IConfiguration entries)
    {
        var sinceList = entries.GetReloadToken();
        foreach (var child in entries.GetChildren().ToList())
        {
            var sinceRead = entries.GetReloadToken();
            var entry = new JobEntry(child);
            bool isWhole = entry.HasValuesOf(new JobEntry(child)) && !sinceRead.HasChanged;
            bool mayBeRemoved = entry._values.Count == 0
                && (entries.GetChildren().All(other => other.Key != child.Key) || sinceList.HasChanged);
            yield return (child.Key, isWhole && !mayBeRemoved ? entry : null);
        }
    }

    internal bool HasValuesOf(JobEntry? other) => other is not null && _values.SequenceEqual(other._values);

    /// <summary>Whether at most the parameters differ.</summary>
    internal bool HasDefinitionOf(JobEntry other) =>
        Definition.SequenceEqual(other.Definition) && IgnoredTimeZone == other.IgnoredTimeZone;

    internal ConfiguredJob ToJob() => new(section.Key, new ConfigurationBuilder().AddInMemoryCollection(_values).Build());

    /// <exception cref="FormatException">The schedule is missing, or a value is invalid.</exception>
    internal RecurringJobRegistration Parse(Type type, DistributedJobOptions defaults)
    {
        JobSchedule? schedule = null;
        var options = Definition.Any(static pair => Is(pair.Key, DependsOn)) ? defaults with { DependsOn = [] } : defaults;
        foreach (var (key, text) in Definition)
        {
            if (key != Head(key) && !Is(key, DependsOn))
                throw new FormatException($"{Head(key)} takes one value, but has the key {key}");
            if (Is(key, Cron))
                schedule = CronSchedule.Parse(text);
            else
                options = Apply(options, key, text);
        }
        if (schedule is null)
            throw MissingCron();
        if (IgnoredTimeZone is { Length: > 0 } zone)
            throw new FormatException($"{TimeZone} moves no tick: begin {Cron} with CRON_TZ={SchedulingRules.Shorten(zone)}");
        return new RecurringJobRegistration(type, schedule, options);
    }

    private FormatException MissingCron() =>
        _values.Find(static pair => Is(ConfigurationPath.GetSectionKey(pair.Key), Cron) && !Is(pair.Key, Cron)).Key is { } nested
            ? new($"'{section.Key}:{ConfigurationPath.GetParentPath(nested)}' has a {Cron}, but the name of a job must not contain "
                + "a colon, and entries cannot be nested")
            : new($"{Cron} is missing");

    private static DistributedJobOptions Apply(DistributedJobOptions options, string key, string text)
    {
        try
        {
            return _options[Head(key)](options, text);
        }
        catch (Exception exception) when (exception is FormatException or ArgumentException)
        {
            throw new FormatException($"{key} is '{SchedulingRules.Shorten(text)}': {exception.Message}", exception);
        }
    }

    private static string Head(string key) => key.Split(ConfigurationPath.KeyDelimiter)[0];

    private static bool Is(string key, string name) => Head(key).Equals(name, StringComparison.OrdinalIgnoreCase);

    private static int Number(string text) => int.TryParse(text, CultureInfo.InvariantCulture, out int number)
        ? number
        : throw new FormatException("it needs a whole number up to 2147483647");

    private static TimeSpan Duration(string text) =>
        text.AsSpan().Count(':') == 2 && TimeSpan.TryParseExact(text, "c", CultureInfo.InvariantCulture, out var duration)
            ? duration
            : throw new FormatException("it needs a duration such as 00:05:00, or 1.00:00:00 for a day");

    private static DateTimeOffset Time(string text) =>
        DateTimeOffset.TryParseExact(text, _timeFormats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? time
            : throw new FormatException("it needs a time such as 2026-01-31T03:00:00Z");

    private static T Policy<T>(string text)
        where T : struct, Enum => Enum.GetNames<T>().Contains(text, StringComparer.OrdinalIgnoreCase)
            ? Enum.Parse<T>(text, ignoreCase: true)
            : throw new FormatException($"it needs one of {string.Join(", ", Enum.GetNames<T>())}");
}
