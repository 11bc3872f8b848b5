using System.Security.Cryptography;
using System.Text;
using Coordination.Client.Recipes;
using Microsoft.Extensions.Configuration;

namespace Coordination.Client.Hosting;

/// <summary>A copy of one job's entry in the configuration.</summary>
/// <remarks>The binder of .NET needs reflection, omits invalid items silently, and reads the duration 30 as days.</remarks>
/// <param name="name">The key of the entry.</param>
/// <param name="values">The values by their keys below the entry. The entry's own value has the empty key.</param>
internal sealed class JobEntry(string name, IReadOnlyDictionary<string, string?> values)
{
    internal const string Cron = "Cron";
    internal const string CronIsMissing = $"{Cron} is missing";
    internal const string Enabled = "Enabled";
    internal const string TimeZone = "TimeZone";

    private const string DependsOn = nameof(DistributedJobOptions.DependsOn);

    // The job's znode shows the hash. A longer one would let its readers verify guesses of secret parameters.
    private const int VersionBytes = 4;

    private readonly string _text = EntryValues.Trim(values.GetValueOrDefault("") ?? "");
    private readonly List<KeyValuePair<string, string?>> _values =
    [
        .. values.Where(static pair => pair.Key is not "" && pair.Value is not null)
            .OrderBy(static pair => pair.Key, ConfigurationKeyComparer.Instance),
    ];

    internal string Name => name;

    /// <summary>Whether all its values are live configuration, so that only their deletion can remove it.</summary>
    internal bool IsFromZnodes { get; init; }

    /// <summary>The keys whose znodes the client may not read.</summary>
    internal IReadOnlyList<string> Unreadable { get; init; } = [];

    /// <summary>A key that several znodes have, with different values; null if there is none.</summary>
    internal string? AmbiguousKey { get; init; }

    /// <summary>A hash of the values, which is the same in all processes.</summary>
    internal string Version
    {
        get
        {
            string text = string.Join('\0', _values.Select(static pair => $"{pair.Key.ToUpperInvariant()}\0{pair.Value}"));
            return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, VersionBytes);
        }
    }

    /// <summary>Whether a JSON document is all that it has, so that it defines no job.</summary>
    internal bool IsOnlyDocument => IsDocument && _values.Count == 0 && Unreadable.Count == 0;

    /// <summary>Whether its job must not run. The other values need not be valid, so that no mistake keeps the job
    /// running.</summary>
    internal bool IsDisabled => !Enabled.Equals(AmbiguousKey, StringComparison.OrdinalIgnoreCase) && Definition.Any(static pair =>
        pair.Key.Equals(Enabled, StringComparison.OrdinalIgnoreCase) && EntryValues.Flag(pair.Text) == false);

    /// <summary>What probably has another effect than its author expects.</summary>
    internal IEnumerable<string> Warnings
    {
        get
        {
            if (IsDocument)
                yield return $"it is one JSON document, which is not read: replace it with a key for each setting, such as {Cron}";
            if (NamesZone && ZoneParameter is { Length: > 0 } zone && !HasZone(zone))
                yield return $"{TimeZone} is only a parameter: the zone in {Cron} decides about the ticks";
            if (CronText is { } cron && EntryValues.HasIntervalOfCapitalM(cron))
                yield return $"M in {Cron} means minutes, and not months: write m, or a schedule such as @monthly";
            foreach (string warning in Parameters.Select(OptionLookalikes.WarningFor).OfType<string>())
                yield return warning;
        }
    }

    private bool IsDocument => _text is ['{', ..];

    private IEnumerable<(string Key, string Text)> Definition => _values.Where(static pair => Defines(pair.Key))
        .Select(static pair => (pair.Key, Text: EntryValues.Trim(pair.Value!))).Where(static pair => pair.Text is not "");

    // TimeZone has its own rules.
    private IEnumerable<string> Parameters => _values.Select(static pair => pair.Key).Concat(Unreadable).Select(Head)
        .Distinct(StringComparer.OrdinalIgnoreCase).Where(static key => !Defines(key) && !Is(key, TimeZone));

    private string? CronText => Definition.FirstOrDefault(static pair => Is(pair.Key, Cron)).Text;

    private bool NamesZone => CronText?.Contains("TZ=", StringComparison.OrdinalIgnoreCase) == true;

    private string? ZoneParameter =>
        _values.Find(static pair => pair.Key.Equals(TimeZone, StringComparison.OrdinalIgnoreCase)).Value?.Trim();

    // It is a parameter, but its author probably expects it to move the ticks.
    private string? IgnoredTimeZone => NamesZone ? null : ZoneParameter;

    internal bool Matches(JobEntry? other) => other is not null && Name == other.Name && _text == other._text
        && IsFromZnodes == other.IsFromZnodes && AmbiguousKey == other.AmbiguousKey
        && _values.SequenceEqual(other._values) && Unreadable.SequenceEqual(other.Unreadable);

    /// <summary>Whether at most the parameters differ.</summary>
    internal bool HasDefinitionOf(JobEntry other) => Definition.SequenceEqual(other.Definition);

    internal IConfiguration ToSettings() => new ConfigurationBuilder().AddInMemoryCollection(_values).Build();

    /// <exception cref="FormatException">The schedule is missing, or a value is invalid.</exception>
    internal RecurringJobRegistration Parse(Type type, DistributedJobOptions defaults, DateTimeOffset now)
    {
        // The default of an option must not stand in for a value that exists.
        if (Unreadable.FirstOrDefault(static key => key is "" || Defines(key)) is { } hidden)
            throw new FormatException($"the application may not read {(hidden is "" ? "its znode" : hidden)}: check the ACL");
        if (AmbiguousKey is not null)
            throw new FormatException($"{AmbiguousKey} has different values in two znodes, because keys ignore case: delete one");
        if (Definition.FirstOrDefault(static pair => pair.Key != Head(pair.Key) && !Is(pair.Key, DependsOn)).Key is { } child)
            throw new FormatException($"{Head(child)} takes one value, but has the key {child}");
        var schedule = EntryValues.Schedule(CronText ?? throw MissingCron());
        if (IgnoredTimeZone is { Length: > 0 } zone)
            throw new FormatException($"{TimeZone} moves no tick: begin {Cron} with CRON_TZ={SchedulingRules.Shorten(zone)}");
        if (Parameters.Select(OptionLookalikes.ErrorFor).OfType<string>().FirstOrDefault() is { } lookalike)
            throw new FormatException(lookalike);
        var options = Definition.Any(static pair => Is(pair.Key, DependsOn)) ? defaults with { DependsOn = [] } : defaults;
        var dates = new EntryDates(schedule, now);
        foreach (var (key, text) in Definition.Where(static pair => !Is(pair.Key, Cron)))
        {
            try
            {
                options = EntryValues.Options[Head(key)](options, text, dates);
            }
            catch (Exception exception) when (exception is FormatException or ArgumentException)
            {
                string cause = EntryValues.Describe(exception);
                throw new FormatException($"{key} is '{SchedulingRules.Shorten(text)}': {cause}", exception);
            }
        }
        return new RecurringJobRegistration(type, schedule, options);
    }

    private bool HasZone(string zone) => CronText!.Contains(zone, StringComparison.OrdinalIgnoreCase);

    private FormatException MissingCron()
    {
        var keys = _values.Select(static pair => pair.Key);
        if (keys.FirstOrDefault(static key => Is(ConfigurationPath.GetSectionKey(key), Cron) && !Is(key, Cron)) is { } nested)
        {
            return new($"'{name}:{ConfigurationPath.GetParentPath(nested)}' has a {Cron}, but the name of a job must not contain "
                + "a colon, and entries cannot be nested");
        }
        return new(_text is "" ? CronIsMissing : $"{CronIsMissing}; it is a key below the entry, not the entry's value");
    }

    private static bool Defines(string key) => Is(key, Cron) || EntryValues.Options.ContainsKey(Head(key));

    private static string Head(string key) => key.Split(ConfigurationPath.KeyDelimiter)[0];

    private static bool Is(string key, string option) => Head(key).Equals(option, StringComparison.OrdinalIgnoreCase);
}
