using System.Text.RegularExpressions;

namespace Coordination.Storage.Postgres;

/// <summary>The server's parameters in the setting <c>Options</c>, as in <c>-c lock_timeout=1s --search-path=app</c>.</summary>
internal sealed partial class StartupOptions
{
    private readonly Dictionary<string, string> _values = new(StringComparer.OrdinalIgnoreCase);

    public StartupOptions(string? text)
    {
        foreach (Match option in Option().Matches(text ?? ""))
            _values[option.Groups["name"].Value.Replace('-', '_')] = Escape().Replace(option.Groups["value"].Value, "$1");
    }

    /// <summary>The value of a parameter; null if it is not set.</summary>
    public string? this[string name] => _values.GetValueOrDefault(name);

    [GeneratedRegex(@"(?<!\S)(?:-c\s*|--)(?<name>[\w.-]+)=(?<value>(?:\\.|[^\s\\])*)")]
    private static partial Regex Option();

    [GeneratedRegex(@"\\(.)")]
    private static partial Regex Escape();
}
