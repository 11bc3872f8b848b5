using System.Collections;
using Coordination.Hosting.Options.Images;
using Coordination.Migration.Checking;
using Coordination.Migration.Files;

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

    private OptionSources(string[] arguments, IDictionary variables, IEnumerable<string> folders, string root)
    {
        Container = new Container(variables, root);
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
        IsFollower = arguments is [FollowerArgument, ..];
        var commandLine = FromCommandLine(IsFollower ? arguments[1..] : arguments);
        values.Add("command line", commandLine, isOrdered: true);
        // Only an error on the command line: a container image can set the folder, and a user who sets a database need not unset
        // it.
        if (commandLine.Any(static setting => setting.Option == KnownOptions.DataDir.Name)
            && values.Current.ContainsKey(KnownOptions.Database.Name))
            throw new OptionException("--data-dir and --database cannot be used together");
        List<string> warnings = [];
        var file = values.Current.GetValueOrDefault(KnownOptions.ZooCfg.Name) is { } path ? ZooCfgOptions.ReadFile(path) : null;
        var (ownFolder, replaced) = FindReplaced(values, file);
        file = replaced?.File ?? file;
        // The id decides which line of the file has this server's ports.
        if (file is not null && values.Current.GetValueOrDefault(KnownOptions.ServerId.Name) is { Length: > 0 } id)
            file = file with { ForcedId = id };
        BeginsWithZooKeeper = IsFollower || ownFolder is not null;
        if (replaced is null && string.Join(", ", Container.ZooKeeperVariables) is { Length: > 0 } ignored)
        {
            warnings.Add(
                $"ignoring {ignored} of the ZooKeeper image: such variables apply only with {KnownOptions.ReplaceZooKeeper} true. "
                + $"See {ContainerConfiguration.Manual}");
        }
        warnings.AddRange(replaced?.Findings.Select(TextOf) ?? []);
        if (file is not null)
        {
            ZooCfg = new ZooCfgOptions(file);
            warnings.AddRange([.. ZooCfg.Warnings, .. ZooCfg.FindOverridden(values)]);
            values.Current[KnownOptions.ZooCfg.Name] = file.Path;
        }
        AddDefaults(values, ownFolder, [.. environment.Options, .. commandLine]);
        Configuration = configuration.AddInMemoryCollection(ZooCfg?.Values).AddInMemoryCollection(values.Current).Build();
        ServerLinePort.Apply(Configuration, file);
        if (file is not null)
            Reconcile(file, values, warnings);
        if (replaced is not null)
            ExpectApplied(replaced, values, ReplacedFolder.HasSiloData(ownFolder!), warnings);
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

    /// <summary>ZooKeeper's configuration, which all other sources override; null if there is none.</summary>
    public ZooCfgOptions? ZooCfg { get; }

    public Container Container { get; }

    /// <summary>Whether the silo follows or replaces a ZooKeeper server, or has replaced one.</summary>
    public bool BeginsWithZooKeeper { get; }

    /// <summary>The project's folder if the silo was started by <c>dotnet run</c>; otherwise null.</summary>
    public string? ProjectFolder { get; }

    /// <summary>Whether the ZooKeeper servers of <see cref="ZooCfg"/> continue to run, possibly elsewhere.</summary>
    public bool IsFollower { get; }

    /// <exception cref="OptionException">An option is unknown or has no value, a settings file is invalid, or a protective setting
    /// of a zoo.cfg would have no effect.</exception>
    public static OptionSources Read(string[] arguments) =>
        Read(arguments, Environment.GetEnvironmentVariables(), [AppContext.BaseDirectory, Environment.CurrentDirectory]);

    /// <inheritdoc cref="Read(string[])"/>
    public static OptionSources Read(string[] arguments, IDictionary variables, IEnumerable<string> folders, string root = "/") =>
        new(arguments, variables, folders, root);

    // A silo that has replaced a server keeps its folder and its settings when the operator removes the option.
    private (string? Folder, ContainerConfiguration? Server) FindReplaced(OptionValues values, ZooCfg? file)
    {
        var current = new ConfigurationBuilder().AddInMemoryCollection(values.Current).Build();
        bool isRequested = KnownOptions.ReplaceZooKeeper.Read(current);
        if (IsFollower || KnownOptions.Database.Text(current) is not null)
        {
            return isRequested
                ? throw new OptionException(
                    $"{KnownOptions.ReplaceZooKeeper} and {(IsFollower ? "migrate follow" : "--database")} cannot be used together")
                : default;
        }
        string? named = KnownOptions.DataDir.Text(current);
        string usual = Container.Volume ?? SiloOptions.DefaultDataDir;
        if (isRequested)
        {
            var server = new ContainerConfiguration(Container, file);
            return (ReplacedFolder.Choose(server.File.DataDir!, named, usual), server);
        }
        var images = Container.Images.Where(image => Container.IsOurImage || image.Variables.Count > 0).ToList();
        var dataDirs = file is null ? images.Select(static image => image.Folders[0]) : file.DataDir is { } own ? [own] : [];
        if (ReplacedFolder.FindEarlier(dataDirs, named, usual) is not { } folder)
            return default;
        bool hasSettings =
            file is not null || Container.ZooKeeperVariables.Any() || images.Any(static image => image.HasConfigFile);
        return (folder, hasSettings ? new ContainerConfiguration(Container, file) : null);
    }

    private void ExpectApplied(ContainerConfiguration replaced, OptionValues values, bool hasData, List<string> warnings)
    {
        var lost = replaced.FindUnapplied(Configuration, values.Current.ContainsKey).ToList();
        var unread = replaced.FindUnread(values.Current.ContainsKey).ToList();
        unread.RemoveAll(finding => lost.Exists(other => other.Subject == finding.Subject));
        if (hasData)
            warnings.AddRange(unread.Select(static finding => $"warning: {TextOf(finding)}"));
        else
            lost.AddRange(unread);
        if (lost.Count > 0)
            throw new OptionException(string.Join(". ", lost.Select(TextOf)));
    }

    private static string TextOf(Finding finding) => $"{finding.Subject} {finding.Problem}";

    private void AddDefaults(OptionValues values, string? ownFolder, OptionSetting[] given)
    {
        var image = Container.IsOurImage ? new ImageDefaults(Container, given) : null;
        if (ownFolder is null)
            image?.AddVolume(values);
        else if (!values.Current.ContainsKey(KnownOptions.DataDir.Name))
            values.Add("ZooKeeper", [new(KnownOptions.DataDir.Name, "dataDir", ownFolder, IsKnownToFirstRelease: true)]);
        if (ZooCfg is null)
            image?.AddPorts(values);
        else
            image?.AddPorts(ZooCfg, values);
    }

    // The effect of these lines depends on the other sources.
    private void Reconcile(ZooCfg file, OptionValues values, List<string> warnings)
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
        // Servers that do not authenticate each other are all on this machine, and no other one must reach their port.
        if (file.IsTrue("quorumListenOnAllIPs")
            && (KnownOptions.EnsembleSecretFile.Text(Configuration) is not null || KnownOptions.SiloTls.Read(Configuration)))
        {
            Configuration[KnownOptions.EnsembleAddress.Name] ??= ZooCfgOptions.AllAddresses;
        }
        ProtectiveSettings.ExpectApplied(file, Configuration, IsFollower);
    }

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
