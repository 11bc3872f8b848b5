using System.Text;
using System.Text.Json;

namespace Coordination.Hosting.Options;

/// <summary>Reads a settings file. The options are at the top level or in the section <c>Coordination</c>; other sections belong to
/// other components.</summary>
internal sealed class SettingsFile
{
    private const string Section = "Coordination";

    // A section Coordination with this key configures a client (Coordination.Client.Hosting).
    private const string ClientKey = "ConnectionString";

    // The options of AddCoordinationClient and AddCoordinationOrleansClient.
    private const string ClientSection = "Client";

    // The top-level values of .NET's hosts. All other settings of other components are in sections.
    private static readonly HashSet<string> _hostKeys = new(StringComparer.OrdinalIgnoreCase)
    {
        "AllowedHosts", "applicationName", "captureStartupErrors", "contentRoot", "detailedErrors", "environment",
        "ForwardedHeaders_Enabled", "hostingStartupAssemblies", "hostingStartupExcludeAssemblies", "http_ports", "https_ports",
        "preferHostingUrls", "preventHostingStartup", "shutdownTimeoutSeconds", "suppressStatusMessages", "urls", "webroot",
    };

    private readonly string _path;
    private readonly string _text;
    private readonly bool _isKnownToFirstRelease;

    private SettingsFile(string path, bool isKnownToFirstRelease)
    {
        _path = path;
        _isKnownToFirstRelease = isKnownToFirstRelease;
        try
        {
            _text = TextFile.Read(path);
            using var stream = new MemoryStream(Encoding.UTF8.GetBytes(_text));
            var settings = new ConfigurationBuilder().AddJsonStream(stream).Build();
            Options = [.. settings.GetChildren().SelectMany(ReadTop)];
            Others = settings.AsEnumerable()
                .Where(static setting => setting.Value is not null && IsForOthers(setting.Key)).ToDictionary();
        }
        catch (Exception failure) when (failure is FormatException or JsonException or IOException or UnauthorizedAccessException)
        {
            throw new OptionException($"cannot read {path}: {TextOf(failure.GetBaseException())}");
        }
    }

    public IReadOnlyList<OptionSetting> Options { get; }

    /// <summary>The settings of other components, such as <c>Logging</c>.</summary>
    public IReadOnlyDictionary<string, string?> Others { get; }

    /// <summary>Reads a file; null if there is none.</summary>
    /// <param name="path">The file.</param>
    /// <param name="isKnownToFirstRelease">Whether the first release reads the file too.</param>
    /// <exception cref="OptionException">The file is invalid, or contains an unknown option.</exception>
    public static SettingsFile? Read(string path, bool isKnownToFirstRelease) =>
        Path.Exists(path) ? new SettingsFile(path, isKnownToFirstRelease) : null;

    private static bool IsForOthers(string key)
    {
        string top = key.Split(ConfigurationPath.KeyDelimiter)[0];
        return OptionNames.Find(top) is null && !top.Equals(Section, StringComparison.OrdinalIgnoreCase);
    }

    private static string TextOf(Exception failure) => failure is JsonException { LineNumber: { } line, BytePositionInLine: { } place }
        ? $"line {line + 1}, byte {place + 1}: {CauseOf(failure.Message)}"
        : failure.Message;

    // For an invalid literal, the parser quotes the rest of the file, with its passwords.
    private static string CauseOf(string message) => message.Contains("invalid JSON literal", StringComparison.Ordinal)
        ? "expected true, false, null or a text in quotes"
        : message.Split(" LineNumber:")[0];

    private IEnumerable<OptionSetting> ReadTop(IConfigurationSection setting)
    {
        if (OptionNames.Find(setting.Key) is { } option)
        {
            bool isKnown = _isKnownToFirstRelease && option.Equals(setting.Key, StringComparison.OrdinalIgnoreCase);
            return Value(setting) is { } value ? [new OptionSetting(option, setting.Key, value, isKnown)] : [];
        }
        bool isSection = setting.Value is null;
        if (isSection && setting.Key.Equals(Section, StringComparison.OrdinalIgnoreCase))
            return ReadSection(setting);
        // Names such as "// note" are comments.
        bool isForOthers = isSection
            ? !OptionNames.IsMisspelt(setting.Key)
            : _hostKeys.Contains(setting.Key) || !char.IsLetterOrDigit(setting.Key.FirstOrDefault());
        return isForOthers ? [] : throw new OptionException($"{_path}: {OptionNames.Unknown(setting.Key, prefix: "")}");
    }

    private IEnumerable<OptionSetting> ReadSection(IConfigurationSection section)
    {
        bool isOfClient = section[ClientKey] is not null;
        foreach (var setting in section.GetChildren())
        {
            if (OptionNames.Find(setting.Key) is not { } option)
            {
                if (isOfClient || (setting.Value is null && setting.Key.Equals(ClientSection, StringComparison.OrdinalIgnoreCase)))
                    continue;
                throw new OptionException($"{_path}: {OptionNames.Unknown(setting.Path, prefix: "")}");
            }
            if (Value(setting) is { } value)
                yield return new OptionSetting(option, setting.Path, value, IsKnownToFirstRelease: false);
        }
    }

    // Null if the value is null in the file.
    private string? Value(IConfigurationSection setting)
    {
        string? value = setting.Value;
        if (setting.GetChildren().ToList() is { Count: > 0 } items)
        {
            bool isArray = items.All(static item => int.TryParse(item.Key, out _) && item.Value is not null);
            if (!isArray || !OptionValues.IsList(OptionNames.Find(setting.Key)!))
                throw new OptionException($"{_path}: {setting.Path} must be a single value");
            value = string.Join(',', items.Select(static item => item.Value));
        }
        if (value?.Contains(TextFile.Undecodable) == true)
        {
            int line = TextFile.LineAt(_text, Math.Max(0, _text.IndexOf(TextFile.Undecodable)));
            throw new OptionException($"{_path}: {setting.Path} has {TextFile.SaveAsUtf8} (line {line})");
        }
        return value;
    }
}
