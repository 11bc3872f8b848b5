using Coordination.Migration.Checking;
using Coordination.Migration.Files;

namespace Coordination.Hosting.Options.Images;

/// <summary>All settings of the ZooKeeper server that ran with this process's variables and folders.</summary>
internal sealed class ContainerConfiguration
{
    public const string Manual = "docs/migrate/moving.md#images-of-zookeeper";

    private readonly Container _container;
    private readonly string? _configFile;

    /// <param name="container">The variables and folders.</param>
    /// <param name="named">The file of <c>--zoo-cfg</c>; null to find the image, and to do what its start script does.</param>
    /// <exception cref="OptionException">The image is unknown, or its settings cannot be used.</exception>
    public ContainerConfiguration(Container container, ZooCfg? named)
    {
        _container = container;
        if (named is not null)
        {
            _configFile = named.Path;
            var flags = JvmFlags.Read(container, "JAVA_OPTS", "KAFKA_OPTS", "EXTRA_ARGS", "SERVER_JVMFLAGS", "JVMFLAGS");
            string? id = container.Images.Select(static image => image.ServerId).FirstOrDefault(static id => id is not null);
            File = WithFlags(named, flags) with { DefaultId = id };
        }
        else
        {
            var image = FindImage(container);
            _configFile = image.ConfigFile;
            File = WithFlags(image.HasConfigFile ? ZooCfgOptions.ReadFile(image.ConfigFile!) : Generate(image), image.Flags);
            Findings = image.HasConfigFile ? [] : image.Findings;
            File = image.OverwritesId ? File with { ForcedId = image.ServerId } : File with { DefaultId = image.ServerId ?? "1" };
        }
        if (File.DataDir is null)
            throw new OptionException($"{File.Path} has no dataDir, so it is not the configuration of a ZooKeeper server");
    }

    public ZooCfg File { get; }

    /// <summary>What differs from the image, but does not stop a start.</summary>
    public IReadOnlyList<Finding> Findings { get; } = [];

    /// <summary>Finds the variables for servers, logins and TLS that the silo would lose, and the flags in scripts.</summary>
    /// <param name="values">The options from all sources.</param>
    /// <param name="isSet">Whether a source other than <see cref="File"/> sets an option.</param>
    public IEnumerable<Finding> FindUnapplied(IConfiguration values, Func<string, bool> isSet) =>
    [
        .. EssentialVariables.FindUnreplaced(_container, File, values).Select(found => new Finding(
            found.Variable,
            $"means {found.Meaning}, but has no effect with {File.Path}. Set {found.Option}, or remove the variable")),
        .. FindInScripts(File, JvmFlags.ScriptsBeside(_configFile), isSet),
    ];

    /// <summary>Finds the flags that ZooKeeper may have had from other places. They stop a switch, but no silo that has data: a
    /// service may have run without them since its switch.</summary>
    public IEnumerable<Finding> FindUnread(Func<string, bool> isSet) =>
    [
        .. FindInScripts(File, JvmFlags.ScriptsOfDebian(_configFile), isSet),
        .. from flag in JvmFlags.FindProtective(_container)
           where !File.Settings.ContainsKey(flag.Name) && !(OptionNames.Find(flag.Name) is { } option && isSet(option))
           where flag.Name != JvmFlags.JaasFile || File.SaslUsers is null
           group flag.Name by flag.Source! into flags
           select new Finding(
               flags.Key,
               $"sets {string.Join(", ", flags.Distinct())}, but a silo does not read that variable. If ZooKeeper has these flags, "
               + "move them to JAVA_TOOL_OPTIONS. Otherwise remove the variable"),
    ];

    /// <summary>Finds the flags in scripts that have an option, and that nothing else sets.</summary>
    public static IEnumerable<Finding> FindInScripts(ZooCfg file, IEnumerable<string> scripts, Func<string, bool> isSet) =>
        from flag in JvmFlags.FindInScripts(scripts).Distinct()
        let option = OptionNames.Find(flag.Name)
        where option is not null && file[flag.Name] is null && !isSet(option)
        select new Finding(
            flag.Source!,
            $"sets {flag.Name}, but a silo runs no script. Set --{option}, or put the flag into the variable JVMFLAGS");

    // The data decides first, because many containers also have variables of another image, which did nothing.
    private static ImageSettings FindImage(Container container)
    {
        var possible = container.Images.Where(image => container.IsOurImage || image.Variables.Count > 0).ToList();
        var used = possible.FindAll(static image => image.HasConfigFile || ReplacedFolder.WasUsed(image.Folders[0]));
        var candidates = used.Count > 0 ? used : possible.FindAll(static image => image.Variables.Count > 0);
        if (candidates.Count == 0)
        {
            throw new OptionException(
                $"ZooKeeper's configuration is missing. Set {KnownOptions.ZooCfg}, or keep the variables and the volumes of the "
                + $"official, Confluent's or Bitnami's image: see {Manual}");
        }
        var named = candidates.FindAll(image => OwnVariables(image).Any());
        if (candidates.Count == 1 || (named.Count == 0 && used.Count == 0))
            return candidates[0];
        if (named.Count == 1)
            return named[0];
        var signs = candidates.Select(image => $"{image.Image} ({OwnVariables(image).FirstOrDefault() ?? image.Folders[0]})");
        throw new OptionException(
            $"this container looks like {string.Join(" and ", signs)}. Remove what ZooKeeper did not use, "
            + $"or set {KnownOptions.ZooCfg}");

        IEnumerable<string> OwnVariables(ImageSettings image) =>
            image.Variables.Except(candidates.Where(other => other != image).SelectMany(static other => other.Variables));
    }

    private static ZooCfg Generate(ImageSettings image)
    {
        string name = $"the configuration of {image.Image}";
        if (image.Errors is [var error, ..])
            throw new OptionException($"{name}: {error}");
        try
        {
            var settings = image.Lines.ToDictionary(static line => line.Name, static line => line.Value);
            bool hasDefault = image.Lines.Any(static line => line is { Name: "server.1", Source: null });
            return ZooCfg.Of(name, settings) with { SaslUsers = image.Users?.Value, HasDefaultServers = hasDefault };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new OptionException($"{name}: {e.Message}");
        }
    }

    // ZooKeeper turns the lines of its file into properties, which replace those of the flags.
    private static ZooCfg WithFlags(ZooCfg file, IReadOnlyList<ImageSetting> flags)
    {
        var settings = file.Settings.ToDictionary();
        foreach (var flag in flags.Where(flag => JvmFlags.IsOnlyFlag(flag.Name) || !file.Settings.ContainsKey(flag.Name)))
            settings[flag.Name] = flag.Value;
        // Bitnami's image adds the flag for its own JAAS file last.
        if (file.SaslUsers is not null)
            settings.Remove(JvmFlags.JaasFile);
        return file with
        {
            Settings = ZooCfg.WithoutStrayPasswords(settings),
            JvmProperties = [.. flags.Select(static flag => flag.Name).Where(JvmFlags.IsOnlyFlag)],
        };
    }
}
