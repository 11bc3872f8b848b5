using System.Text;
using Coordination.Spelling;

namespace Coordination.Hosting.Options;

/// <summary>Recognizes the names of options in all spellings that users write.</summary>
internal static class OptionNames
{
    private const int MaxMistakes = 3;
    private const string ZooKeeperPrefix = "zookeeper.";

    private static readonly Dictionary<string, string> _options =
        KnownOptions.All.Select(static option => KeyValuePair.Create(option.Name, option.Name))
            .Concat(KnownOptions.All.Where(static option => option.ZooKeeperName is not null)
                .Select(static option => KeyValuePair.Create(option.ZooKeeperName!, option.Name)))
            .ToDictionary(static name => Fold(name.Key), static name => name.Value);

    /// <summary>Finds the option for a name such as <c>client-port</c>, <c>ClientPort</c>, <c>client_port</c>, or ZooKeeper's name.
    /// Null if there is none.</summary>
    public static string? Find(string name) => _options.GetValueOrDefault(Fold(
        name.StartsWith(ZooKeeperPrefix, StringComparison.OrdinalIgnoreCase) ? name[ZooKeeperPrefix.Length..] : name));

    /// <summary>The error for an unknown name, with a suggestion if the name resembles an option.</summary>
    /// <param name="name">The name, as the user wrote it.</param>
    /// <param name="prefix">What precedes a name in its source, such as <c>--</c>.</param>
    public static string Unknown(string name, string prefix)
    {
        string hint = Nearest(name) is { } nearest ? $"; did you mean {prefix}{nearest}?" : ".";
        return $"unknown option {name}{hint} See docs/reference/options.md or --help for all options";
    }

    /// <summary>The option with the most similar name; null if none is similar.</summary>
    public static string? Nearest(string name)
    {
        string meant = Fold(name[(name.LastIndexOf(':') + 1)..]);
        string nearest = _options.Keys.MinBy(known => EditDistance.Between(meant, known))!;
        return EditDistance.Between(meant, nearest) <= Math.Min(MaxMistakes, meant.Length / 2) ? _options[nearest] : null;
    }

    /// <summary>Whether an unknown section of a settings file must be a misspelt option: other programs' sections have no
    /// hyphens.</summary>
    public static bool IsMisspelt(string key) =>
        key.All(static character => char.IsAsciiLetterLower(character) || char.IsAsciiDigit(character) || character == '-')
        && (key.Contains('-') || KnownOptions.All.Any(known => EditDistance.Between(key, known.Name) == 1));

    private static string Fold(string name)
    {
        var folded = new StringBuilder(name.Length);
        foreach (char character in name.Where(static character => character is not ('-' or '_' or '.')))
            folded.Append(char.ToLowerInvariant(character));
        return folded.ToString();
    }
}
