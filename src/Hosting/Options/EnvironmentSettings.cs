using System.Collections;
using System.Text.RegularExpressions;

namespace Coordination.Hosting.Options;

/// <summary>Reads environment variables such as <c>COORDINATION_CLIENT_PORT</c>, or <c>Coordination__ClientPort</c> as in
/// .NET.</summary>
internal sealed partial class EnvironmentSettings
{
    private const string Prefix = "COORDINATION_";
    private const string LoggingPrefix = "Logging__";

    // The command-line tool and the Compose files read these. They resemble COORDINATION_SERVER_ID and COORDINATION_CLUSTER.
    private static readonly string[] s_otherVariables = ["COORDINATION_SERVERS", "COORDINATION_LISTEN"];

    /// <exception cref="OptionException">A variable is probably a misspelt option.</exception>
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
            // Kubernetes sets COORDINATION_CLIENT_PORT=tcp://10.0.0.1:2181 for a service that is named coordination-client.
            if (rest.EndsWith("PORT", StringComparison.OrdinalIgnoreCase) && value.Contains("://", StringComparison.Ordinal))
                continue;
            if (OptionNames.Find(rest) is { } option)
            {
                if (!IsUnset(option, value))
                    options.Add(new OptionSetting(option, name, value, IsKnownToFirstRelease(name, option)));
            }
            else if (ItemShape().Match(rest) is { Success: true } item && OptionNames.Find(item.Groups["list"].Value) is { } list
                && OptionValues.IsList(list))
            {
                lists[(list, int.Parse(item.Groups["index"].Value))] = value;
            }
            else if (value.Length > 0 && !IsOfOtherProgram(name) && OptionNames.Nearest(rest) is { } nearest)
            {
                string meant = Prefix + nearest.ToUpperInvariant().Replace('-', '_');
                throw new OptionException($"unknown option {name}; did you mean {meant}? Otherwise remove or rename the variable");
            }
        }
        options.AddRange(lists.GroupBy(static item => item.Key.Option, static item => item.Value).Select(static list =>
            new OptionSetting(list.Key, $"{Prefix}…__0", string.Join(',', list), IsKnownToFirstRelease: false)));
        Options = options;
    }

    public IReadOnlyList<OptionSetting> Options { get; }

    /// <summary>The logging configuration, such as <c>Logging__LogLevel__Default</c>.</summary>
    public Dictionary<string, string?> Logging { get; } = [];

    // Templates pass an empty variable for each setting that their user has left out.
    private static bool IsUnset(string option, string value) =>
        OptionValues.Clean(value).Length == 0 && !OptionValues.MayBeEmpty(option) && !EssentialOptions.Contains(option);

    private static bool IsOfOtherProgram(string name) => s_otherVariables.Contains(name) || KubernetesShape().IsMatch(name);

    private static bool IsKnownToFirstRelease(string name, string option) =>
        name.StartsWith(Prefix, StringComparison.Ordinal) && name[Prefix.Length..].ToLowerInvariant().Replace('_', '-') == option;

    [GeneratedRegex(@"^(?<list>.+)__(?<index>\d{1,4})$")]
    private static partial Regex ItemShape();

    [GeneratedRegex(@"_(SERVICE_(HOST|PORT(_.+)?)|PORT_\d+_(TCP|UDP|SCTP)(_.+)?)$")]
    private static partial Regex KubernetesShape();
}
