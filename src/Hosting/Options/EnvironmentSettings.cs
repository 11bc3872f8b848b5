using System.Collections;
using System.Text.RegularExpressions;

namespace Coordination.Hosting.Options;

/// <summary>Reads environment variables such as <c>COORDINATION_CLIENT_PORT</c>, or <c>Coordination__ClientPort</c> as in
/// .NET.</summary>
internal sealed partial class EnvironmentSettings
{
    private const string Prefix = "COORDINATION_";
    private const string LoggingPrefix = "Logging__";
    // The command-line tool reads it. It resembles COORDINATION_SERVER_ID.
    private const string ToolServers = "COORDINATION_SERVERS";

    public EnvironmentSettings(IDictionary variables)
    {
        var options = new List<OptionSetting>();
        var lists = new SortedDictionary<(string Option, int Index), string>();
        foreach (DictionaryEntry variable in variables)
        {
            string name = (string)variable.Key;
            string value = (string?)variable.Value ?? "";
            if (name.StartsWith(LoggingPrefix, StringComparison.OrdinalIgnoreCase))
                Logging[name.Replace("__", ConfigurationPath.KeyDelimiter, StringComparison.Ordinal)] = value;
            if (!name.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase))
                continue;
            string rest = name[Prefix.Length..];
            if (OptionNames.Find(rest) is { } option)
            {
                // Kubernetes sets COORDINATION_CLIENT_PORT=tcp://10.0.0.1:2181 for a service that is named coordination-client.
                if (!option.EndsWith("port", StringComparison.Ordinal) || !value.Contains("://", StringComparison.Ordinal))
                    options.Add(new OptionSetting(option, name, value, IsKnownToFirstRelease(name, option)));
            }
            else if (ItemShape().Match(rest) is { Success: true } item && OptionNames.Find(item.Groups["list"].Value) is { } list
                && OptionValues.IsList(list))
            {
                lists[(list, int.Parse(item.Groups["index"].Value))] = value;
            }
            else if (value.Length > 0 && name != ToolServers && OptionNames.Nearest(rest) is { } nearest)
            {
                // Not an error, since other programs use the prefix too.
                string meant = Prefix + nearest.ToUpperInvariant().Replace('-', '_');
                Warnings.Add($"ignoring {name}: unknown option; did you mean {meant}?");
            }
        }
        options.AddRange(lists.GroupBy(static item => item.Key.Option, static item => item.Value).Select(static list =>
            new OptionSetting(list.Key, $"{Prefix}…__0", string.Join(',', list), IsKnownToFirstRelease: false)));
        Options = options;
    }

    public IReadOnlyList<OptionSetting> Options { get; }

    /// <summary>The logging configuration, such as <c>Logging__LogLevel__Default</c>.</summary>
    public Dictionary<string, string?> Logging { get; } = [];

    /// <summary>Variables that are probably misspelt options.</summary>
    public List<string> Warnings { get; } = [];

    private static bool IsKnownToFirstRelease(string name, string option) =>
        name.StartsWith(Prefix, StringComparison.Ordinal) && name[Prefix.Length..].ToLowerInvariant().Replace('_', '-') == option;

    [GeneratedRegex(@"^(?<list>.+)__(?<index>\d{1,4})$")]
    private static partial Regex ItemShape();
}
