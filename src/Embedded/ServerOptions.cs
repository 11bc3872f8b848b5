using System.Text.RegularExpressions;
using Coordination.Hosting;
using Coordination.Hosting.Options;
using Coordination.Server.Memory;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Coordination.Embedded;

/// <summary>Reads the options of a silo from the application's configuration, with the defaults of an embedded server.</summary>
internal static partial class ServerOptions
{
    public const string ClientSection = "Client";

    // Not "data": on some file systems that is also the folder Data with the application's code.
    private const string DefaultDataDir = "coordination-data";

    // Any of these shows that other programs are meant to connect.
    private static readonly Option[] _clientPortOptions =
    [
        KnownOptions.ClientPort, KnownOptions.ClientAddress, KnownOptions.AdvertisedClientAddress,
        KnownOptions.ClientPortUnification,
    ];

    // The application's filters apply after these. The server's frameworks would report a second start of the application.
    private static readonly (string Category, LogLevel Level)[] _logLevels =
    [
        ("Default", LogLevel.Trace), ("Microsoft", LogLevel.Warning), ("Microsoft.AspNetCore.Server.Kestrel", LogLevel.Error),
        ("Orleans", LogLevel.Error), ("Polly", LogLevel.None),
    ];

    public static bool HasServerId(IConfiguration section) => section.GetChildren().Any(
        static setting => OptionNames.Find(setting.Key) == KnownOptions.ServerId.Name && !string.IsNullOrEmpty(setting.Value));

    /// <exception cref="InvalidOperationException">An option is unknown or invalid.</exception>
    public static (SiloSetup Setup, IReadOnlyList<string> Warnings) Read(IConfiguration section)
    {
        try
        {
            // The application's settings files and variables are not the silo's.
            var sources = OptionSources.Read(ArgumentsOf(section), new Dictionary<string, string>(), []);
            var options = ReadWithDefaults(sources.Configuration);
            bool runsOrleans = options is not { SiloPort: 0, GatewayPort: 0 };
            var setup = new SiloSetup(options)
            {
                ZooCfg = sources.ZooCfg,
                RunsOrleans = runsOrleans,
                SuperuserFolders = options[KnownOptions.Database] is null ? [options.DataDir] : [],
            };
            return (setup, sources.Warnings);
        }
        catch (OptionException failure)
        {
            throw new InvalidOperationException($"The Coordination server cannot start: {Describe(failure)}");
        }
    }

    /// <summary>Returns the message of a failure, with options as the configuration spells them.</summary>
    public static string Describe(Exception failure) => failure is OptionException
        ? Argument().Replace(failure.Message, static name => OptionNames.Find(name.Value) is { } known ? KeyOf(known) : name.Value)
        : failure.Message;

    private static string KeyOf(string option) =>
        string.Concat(option.Split('-').Select(static word => char.ToUpperInvariant(word[0]) + word[1..]));

    private static string[] ArgumentsOf(IConfiguration section)
    {
        var values = new OptionValues();
        values.Add("configuration", section.GetChildren().Where(IsForServer).SelectMany(SettingOf));
        // A settings file can have a folder for development, and the environment a database.
        if (values.Current.ContainsKey(KnownOptions.Database.Name))
            values.Current.Remove(KnownOptions.DataDir.Name);
        return [.. values.Current.Select(static option => $"--{option.Key}={option.Value}")];

        static bool IsForServer(IConfigurationSection setting) =>
            !setting.Key.Equals(ClientSection, StringComparison.OrdinalIgnoreCase);
    }

    // An ignored misspelling of Ensemble would make each copy a server of its own.
    private static IEnumerable<OptionSetting> SettingOf(IConfigurationSection setting)
    {
        string option = OptionNames.Find(setting.Key) ?? throw new OptionException(
            $"unknown option {setting.Path}" + (OptionNames.Nearest(setting.Key) is { } meant ? $"; did you mean --{meant}?" : ""));
        var items = setting.GetChildren().ToList();
        if (items.Count > 0 && !(OptionValues.IsList(option) && items.All(static item => item.Value is not null)))
            throw new OptionException($"{setting.Path} must be a single value");
        // An array comes from a file, so a text is from the same or a later source.
        if ((setting.Value ?? (items.Count > 0 ? string.Join(',', items.Select(static item => item.Value)) : null)) is { } value)
            yield return new OptionSetting(option, setting.Path, value, IsKnownToFirstRelease: false);
    }

    private static SiloOptions ReadWithDefaults(IConfiguration values)
    {
        foreach (var (category, level) in _logLevels)
            values[$"Logging:LogLevel:{category}"] = $"{level}";
        bool hasClientPort = values[KnownOptions.ClientPort.Name] != "0" && _clientPortOptions.Any(IsSet);
        if (!hasClientPort)
            values[KnownOptions.ClientPort.Name] = null;
        if (values[KnownOptions.SiloPort.Name] == "0")
            values[KnownOptions.SiloPort.Name] = null;
        values[KnownOptions.DataDir.Name] ??= DefaultDataDir;
        values[KnownOptions.HttpPort.Name] ??= "0";
        values[KnownOptions.GatewayPort.Name] ??= "0";
        // The limits count only the tree. The application and the garbage of both need the rest.
        if (!IsSet(KnownOptions.MemorySoftLimit) && !IsSet(KnownOptions.MemoryHardLimit))
        {
            var limits = MemoryLimits.Default with { IsEmbedded = true };
            values[KnownOptions.MemorySoftLimit.Name] = $"{limits.Soft >> 20}";
            values[KnownOptions.MemoryHardLimit.Name] = $"{limits.Hard >> 20}";
        }
        var options = SiloOptionsReader.Read(values) with { HasClientPort = hasClientPort, IsEmbedded = true };
        options = options with
        {
            DataDir = Path.GetFullPath(options.DataDir),
            SiloPort = IsSet(KnownOptions.SiloPort) ? options.SiloPort : 0,
            AdvertisedClientAddress = hasClientPort ? options.AdvertisedClientAddress : $"{options.ClientEndPoint}",
            PublishesClientAddress = hasClientPort && options.PublishesClientAddress,
        };
        // Its default is also that of the application's silo.
        if (options is { GatewayPort: not 0, SiloPort: 0 } && KnownOptions.IsCluster(values))
            throw new OptionException("--gateway-port needs --silo-port in a cluster");
        if (options is { Console.HasOrleansDashboard: true, GatewayPort: 0, SiloPort: 0 })
            throw new OptionException("--orleans-dashboard needs Orleans, which --silo-port or --gateway-port starts");
        return options;

        bool IsSet(Option option) => option.Text(values) is not null;
    }

    [GeneratedRegex("--[a-z0-9-]+")]
    private static partial Regex Argument();
}
