namespace Coordination.Hosting.Options;

/// <summary>The value of an option in one source.</summary>
/// <param name="Option">The name of the option.</param>
/// <param name="Name">The name that the source has for it.</param>
/// <param name="Value">The value, as the user wrote it.</param>
/// <param name="IsKnownToFirstRelease">Whether the first release would read it.</param>
internal readonly record struct OptionSetting(string Option, string Name, string Value, bool IsKnownToFirstRelease);

/// <summary>The values of the options by name, combined from several sources.</summary>
internal sealed class OptionValues
{
    public Dictionary<string, string?> Current { get; } = [];

    /// <summary>The source of each value.</summary>
    public Dictionary<string, string> Origins { get; } = [];

    /// <summary>The values that the first release, which supported fewer spellings, would read from the same sources.</summary>
    public Dictionary<string, string?> FirstRelease { get; } = [];

    public static bool IsList(string option) => KnownOptions.All.Any(known => known is ListOption && known.Name == option);

    public static bool MayBeEmpty(string option) => option == KnownOptions.FourLetterWords.Name;

    /// <summary>Adds the settings of a source, which override earlier sources.</summary>
    /// <param name="source">The source, for messages.</param>
    /// <param name="settings">The settings.</param>
    /// <param name="isOrdered">Whether a later setting overrides an earlier one; otherwise different values are an error.</param>
    /// <exception cref="OptionException">A value is empty, or the source sets an option to different values.</exception>
    public void Add(string source, IEnumerable<OptionSetting> settings, bool isOrdered = false)
    {
        var names = new Dictionary<string, string>();
        foreach (var (option, name, value, isKnownToFirstRelease) in settings)
        {
            string cleaned = Clean(value);
            if (cleaned.Length == 0 && !MayBeEmpty(option))
                throw new OptionException($"{source}: {name} is empty. Give it a value, or remove it");
            if (isKnownToFirstRelease)
                FirstRelease[option] = value;
            if (!isOrdered && !names.TryAdd(option, name) && Current[option] != cleaned)
                throw new OptionException($"{source}: {names[option]} and {name} are the same option, but have different values");
            Current[option] = cleaned;
            Origins[option] = $"{source}: {name}";
        }
    }

    // Docker passes the values of an environment file unchanged, including quotes and the carriage returns of Windows.
    public static string Clean(string value)
    {
        value = value.Trim();
        bool isQuoted = value.Length > 1 && value[0] is '"' or '\'' && value.IndexOf(value[0], 1) == value.Length - 1;
        return isQuoted ? value[1..^1].Trim() : value;
    }
}
