using System.Collections;

namespace Coordination.Hosting.Options;

/// <summary>Reads the options from settings files, the environment and the command line. Later sources override earlier
/// ones.</summary>
internal sealed class OptionSources
{
    /// <summary>Precedes the arguments of <c>migrate follow</c>, for which the servers of a zoo.cfg are no silos.</summary>
    public const string FollowerArgument = "--migrate-follow";

    // dotnet run passes the folder of the project, which was the working folder in the first release.
    private const string ProjectFolderArgument = "--project-folder=";
    private const string DefaultEnvironment = "Production";

    private OptionSources(string[] arguments, IDictionary variables, IEnumerable<string> folders)
    {
        var values = new OptionValues();
        var environment = new EnvironmentSettings(variables);
        var configuration = new ConfigurationBuilder();
        foreach (string folder in folders)
        {
            string special = $"appsettings.{EnvironmentName(variables)}.json";
            Add(values, configuration, Path.Combine(folder, "appsettings.json"), isKnownToFirstRelease: true);
            Add(values, configuration, Path.Combine(folder, special), isKnownToFirstRelease: false);
        }
        values.Add("environment", environment.Options);
        configuration.AddInMemoryCollection(environment.Logging);
        if (arguments is [var first, ..] && first.StartsWith(ProjectFolderArgument, StringComparison.Ordinal))
        {
            ProjectFolder = first[ProjectFolderArgument.Length..];
            arguments = arguments[1..];
        }
        bool isFollower = arguments is [FollowerArgument, ..];
        var commandLine = FromCommandLine(isFollower ? arguments[1..] : arguments);
        values.Add("command line", commandLine, isOrdered: true);
        // Only an error on the command line: a container image can set the folder, and a user who sets a database need not unset
        // it.
        if (commandLine.Any(static setting => setting.Option == KnownOptions.DataDir.Name && setting.Value.Length > 0)
            && !string.IsNullOrEmpty(values.Current.GetValueOrDefault(KnownOptions.Database.Name)))
            throw new OptionException("--data-dir and --database cannot be used together");
        if (values.Current.GetValueOrDefault(KnownOptions.ZooCfg.Name) is { } path)
        {
            ZooCfg = ZooCfgOptions.Read(path);
            configuration.AddInMemoryCollection(ZooCfg.Values);
        }
        List<string> warnings = [.. environment.Warnings, .. ZooCfg?.Warnings ?? []];
        Configuration = configuration.AddInMemoryCollection(values.Current).Build();
        if (ZooCfg?.File is { } file)
        {
            if (!values.Current.ContainsKey(KnownOptions.PeerType.Name))
                ZooCfgEnsemble.IgnorePeerType(Configuration);
            if (!values.Current.ContainsKey(KnownOptions.MetricsPort.Name))
                Configuration[ZooCfgOptions.OptionalMetricsPort] = "true";
            if (!values.Current.ContainsKey(KnownOptions.ClientPortUnification.Name))
            {
                foreach (var finding in PortUnificationCheck.DisableIfUnusable(file, Configuration))
                    warnings.Add($"{file.Path}: {finding.Subject}: {finding.Problem}");
            }
            ProtectiveSettings.ExpectApplied(file, Configuration, isFollower);
        }
        Warnings = warnings;
        Origins = values.Origins;
        FirstRelease = values.FirstRelease;
    }

    /// <summary>The options by name, and settings of other components, such as <c>Logging</c>.</summary>
    public IConfigurationRoot Configuration { get; }

    /// <summary>The source of each option's value.</summary>
    public IReadOnlyDictionary<string, string> Origins { get; }

    /// <summary>The values that the first release would read from the same sources.</summary>
    public IReadOnlyDictionary<string, string?> FirstRelease { get; }

    public IReadOnlyList<string> Warnings { get; }

    /// <summary>The file of <c>--zoo-cfg</c>, which all other sources override; null if there is none.</summary>
    public ZooCfgOptions? ZooCfg { get; }

    /// <summary>The project's folder if the silo was started by <c>dotnet run</c>; otherwise null.</summary>
    public string? ProjectFolder { get; }

    /// <exception cref="OptionException">An option is unknown or has no value, a settings file is invalid, or a protective setting
    /// of a zoo.cfg would have no effect.</exception>
    public static OptionSources Read(string[] arguments) =>
        Read(arguments, Environment.GetEnvironmentVariables(), [AppContext.BaseDirectory, Environment.CurrentDirectory]);

    /// <inheritdoc cref="Read(string[])"/>
    public static OptionSources Read(string[] arguments, IDictionary variables, IEnumerable<string> folders) =>
        new(arguments, variables, folders);

    private static void Add(OptionValues values, ConfigurationBuilder configuration, string path, bool isKnownToFirstRelease)
    {
        if (SettingsFile.Read(path, isKnownToFirstRelease) is not { } file)
            return;
        values.Add(path, file.Options);
        configuration.AddInMemoryCollection(file.Others);
    }

    // As in .NET's hosts.
    private static string EnvironmentName(IDictionary variables) =>
        variables["DOTNET_ENVIRONMENT"] is string { Length: > 0 } name ? name
        : variables["ASPNETCORE_ENVIRONMENT"] is string { Length: > 0 } webName ? webName
        : DefaultEnvironment;

    // An argument that is no option can be a secret, or its rest after a space.
    private static string DescribeUnknown(string argument, string? previous)
    {
        bool followsSecret = previous == KnownOptions.Database.Name || previous == KnownOptions.SuperDigest.Name;
        if (followsSecret && !argument.StartsWith("--", StringComparison.Ordinal))
            return $"the argument after the value of --{previous} is no option. Put a value with spaces in quotes";
        int end = argument.IndexOfAny([' ', ':', '\n']);
        return OptionNames.Unknown(end < 0 ? argument : $"{argument[..end]}...", "--");
    }

    private static List<OptionSetting> FromCommandLine(string[] arguments)
    {
        const string prefix = "--";
        var settings = new List<OptionSetting>();
        for (int i = 0; i < arguments.Length; i++)
        {
            string argument = arguments[i];
            int equals = argument.IndexOf('=');
            string name = equals < 0 ? argument : argument[..equals];
            if (!name.StartsWith(prefix, StringComparison.Ordinal) || OptionNames.Find(name[prefix.Length..]) is not { } option)
                throw new OptionException(DescribeUnknown(name, settings.LastOrDefault().Option));
            string value = equals >= 0 ? argument[(equals + 1)..]
                : i + 1 < arguments.Length && !arguments[i + 1].StartsWith(prefix, StringComparison.Ordinal) ? arguments[++i]
                : throw new OptionException($"{name} has no value");
            settings.Add(new OptionSetting(option, name, value, name[prefix.Length..] == option));
        }
        return settings;
    }
}
