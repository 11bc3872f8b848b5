using Coordination.Gateway.Tls;
using Coordination.Migration.Checking;
using Coordination.Migration.Files;

namespace Coordination.Hosting.Options;

/// <summary>Finds what a silo would report or reject if it started with the settings of a ZooKeeper server and no other
/// options.</summary>
internal static class ZooCfgCheck
{
    /// <summary>Checks a zoo.cfg, and the files that it names.</summary>
    public static IEnumerable<Finding> Find(ZooCfg file)
    {
        var zooCfg = new ZooCfgOptions(file);
        return Find(zooCfg, reportsLines: true, values =>
        {
            var options = ZooCfgEnsemble.Apply(file, SiloOptionsReader.Read(values), zooCfg.Findings.Add);
            foreach (var tls in ((TlsOptions?[])[options.Tls, options.Console.Tls, options.SiloTls]).OfType<TlsOptions>())
                zooCfg.Findings.AddRange(TlsFiles.Read(tls).FindMistakes().Select(mistake => new Finding(tls.Ports, mistake)));
            if (options[KnownOptions.Ensemble] is not null)
                EnsembleOptionsReader.Read(options);
        });
    }

    /// <summary>Checks the settings that a running server reports. They are not its lines, and its files are elsewhere.</summary>
    public static IEnumerable<Finding> FindInReported(ZooCfg settings) =>
        Find(new ZooCfgOptions(settings), reportsLines: false, static _ => { });

    private static IEnumerable<Finding> Find(ZooCfgOptions zooCfg, bool reportsLines, Action<IConfiguration> validate)
    {
        var values = new ConfigurationBuilder().AddInMemoryCollection(zooCfg.Values).Build();
        values[KnownOptions.ZooCfg.Name] = zooCfg.File.Path;
        values[ZooCfgOptions.OptionalMetricsPort] = "true";
        ZooCfgEnsemble.IgnorePeerType(values);
        var errors = new List<Finding>();
        try
        {
            zooCfg.Findings.AddRange(PortUnificationCheck.DisableIfUnusable(zooCfg.File, values));
            errors.AddRange(new ProtectiveSettings(zooCfg.File, values).Find());
            // The rules apply only with the JAAS file, which is no setting.
            SaslOptions.ReadRules(values);
            validate(values);
        }
        catch (Exception e) when (e is OptionException or InvalidDataException)
        {
            errors.Add(new Finding(zooCfg.File.Path, e.Message));
        }
        return
        [
            .. zooCfg.Check.Find().Concat(reportsLines ? zooCfg.Findings : []),
            .. errors.Select(static error => error with { Problem = $"a silo does not start: {error.Problem}" }),
        ];
    }
}
