using Coordination.Hosting.Options.Images;
using Coordination.Migration.Checking;
using Coordination.Migration.Files;
using Coordination.ZooKeeperFrontend.Tls;

namespace Coordination.Hosting.Options;

/// <summary>Finds what a silo would report or reject if it started with the settings of a ZooKeeper server.</summary>
internal static class ZooCfgCheck
{
    /// <summary>The beginning of the problems that stop a start.</summary>
    public const string Fatal = "a silo does not start: ";

    /// <summary>Checks a zoo.cfg, and the files that it names.</summary>
    public static IEnumerable<Finding> Find(ZooCfg file) => file.Settings.Count == 0
        ? [new Finding(file.Path, "has no settings, so it is not the configuration of a ZooKeeper server")]
        :
        [
            .. FindInFile(file, given: [], static _ => []),
            .. ContainerConfiguration.FindInScripts(file, JvmFlags.ScriptsBeside(file.Path), static _ => false),
        ];

    /// <summary>Checks a container's variables, and that its volumes are there.</summary>
    /// <param name="container">The settings.</param>
    /// <param name="given">The options that override them.</param>
    public static IEnumerable<Finding> Find(ContainerConfiguration container, Dictionary<string, string?> given)
    {
        var file = container.File;
        var findings = FindInFile(file, given, values => container.FindUnapplied(values, given.ContainsKey))
            .Concat(container.Findings);
        return MayHaveData(file.DataDir!)
            ? findings
            : findings.Append(new Finding("dataDir", $"{file.DataDir} has no data of ZooKeeper. Mount its volume there"));
    }

    /// <summary>Checks the settings that a running server reports. They are not its lines, and its files are elsewhere.</summary>
    public static IEnumerable<Finding> FindInReported(ZooCfg settings) =>
        Find(new ZooCfgOptions(settings), given: [], reportsLines: false, static _ => [], static _ => { });

    /// <summary>Whether a folder has ZooKeeper's data, or cannot be read.</summary>
    public static bool MayHaveData(string folder)
    {
        try
        {
            return ServerFolder.HasData(folder);
        }
        catch (UnauthorizedAccessException)
        {
            // The settings can be checked by another user than ZooKeeper's.
            return true;
        }
    }

    // Compose detaches an anonymous volume that the new image does not declare.
    private static bool LacksLogs(ZooCfg file) =>
        file is { DataDir: { } snapshots, DataLogDir: { } logs } && MayHaveData(snapshots) && !MayHaveData(logs);

    private static IEnumerable<Finding> FindInFile(
        ZooCfg file, Dictionary<string, string?> given, Func<IConfiguration, IEnumerable<Finding>> findErrors)
    {
        var zooCfg = new ZooCfgOptions(file);
        if (LacksLogs(file))
        {
            zooCfg.Findings.Add(new Finding(
                "dataLogDir", $"{file.DataLogDir} has no transaction logs, although there are snapshots. Mount its volume there"));
        }
        return Find(zooCfg, given, reportsLines: true, findErrors, values =>
        {
            var options = ZooCfgEnsemble.Apply(file, SiloOptionsReader.Read(values), zooCfg.Findings.Add);
            foreach (var tls in ((TlsOptions?[])[options.Tls, options.Console.Tls, options.SiloTls]).OfType<TlsOptions>())
                zooCfg.Findings.AddRange(TlsFiles.Read(tls).FindMistakes().Select(mistake => new Finding(tls.Ports, mistake)));
            if (options[KnownOptions.Ensemble] is not null)
                EnsembleOptionsReader.Read(options);
        });
    }

    private static IEnumerable<Finding> Find(
        ZooCfgOptions zooCfg, Dictionary<string, string?> given, bool reportsLines,
        Func<IConfiguration, IEnumerable<Finding>> findErrors, Action<IConfiguration> validate)
    {
        var values = new ConfigurationBuilder().AddInMemoryCollection(zooCfg.Values).AddInMemoryCollection(given).Build();
        values[KnownOptions.ZooCfg.Name] = zooCfg.File.Path;
        values[ZooCfgOptions.OptionalMetricsPort] = "true";
        ZooCfgEnsemble.IgnorePeerType(values);
        var errors = new List<Finding>();
        try
        {
            zooCfg.Findings.AddRange(PortUnificationCheck.DisableIfUnusable(zooCfg.File, values));
            errors.AddRange(new ProtectiveSettings(zooCfg.File, values).Find());
            errors.AddRange(findErrors(values));
            // The rules apply only with the JAAS file, which is no setting.
            SaslOptions.ReadRules(values);
            validate(values);
        }
        catch (Exception e) when (e is OptionException or InvalidDataException)
        {
            errors.Add(new Finding(zooCfg.File.Path, e.Message));
        }
        // Otherwise the check of several servers also advises to set one of these.
        bool joinsServers = given.ContainsKey(KnownOptions.EnsembleSecretFile.Name) || given.ContainsKey(KnownOptions.SiloTls.Name);
        var unsupported = joinsServers ? zooCfg.Check.FindUnsupported() : zooCfg.Check.Find();
        return
        [
            .. unsupported.Concat(reportsLines ? zooCfg.Findings : []),
            .. errors.Select(static error => error with { Problem = Fatal + error.Problem }),
        ];
    }
}
