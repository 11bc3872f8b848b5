namespace Coordination.Migration.Checking;

/// <summary>Finds the settings of a ZooKeeper server that silos do not support.</summary>
/// <param name="settings">The settings, with the names of zoo.cfg.</param>
/// <param name="hasOption">Whether silos have an option for a setting.</param>
internal sealed class SettingsCheck(IReadOnlyDictionary<string, string> settings, Func<string, bool> hasOption)
{
    private const string Unknown = "silos have no such option";
    private const string Prefix = "zookeeper.";
    private const string AuthProvider = "authProvider.";
    private const string KnownProviders = "org.apache.zookeeper.server.auth.";
    private const string SaslProvider = KnownProviders + "SASLAuthenticationProvider";

    private static readonly string[] s_providers =
    [
        KnownProviders + "DigestAuthenticationProvider", KnownProviders + "IPAuthenticationProvider",
        KnownProviders + "X509AuthenticationProvider", SaslProvider,
    ];

    // A silo applies them, although it has no options with these names.
    private static readonly string[] s_applied =
    [
        "dataLogDir", "dynamicConfigFile", "admin.enableServer", "ssl.keyStore.password", "ssl.keyStore.type",
        "ssl.trustStore.password", "ssl.trustStore.type", "ssl.protocol", "ssl.quorum.protocol", "quorumListenOnAllIPs",
        "datadir.autocreate", .. UnneededSettings.NamesOf("ssl.server.trustStore"),
    ];

    /// <summary>Whether the SASL users are known without a JAAS file.</summary>
    public bool HasSaslUsers { get; init; }

    /// <summary>Finds everything that the operator has to consider before a migration.</summary>
    public IEnumerable<Finding> Find()
    {
        int servers = settings.Keys.Count(IsServer);
        if (servers > 1)
        {
            yield return new Finding(
                "server.N",
                $"{servers} servers. Silos form an ensemble with a secret or certificates, or share a database: "
                + "see docs/operate/ensemble.md");
        }
        foreach (var finding in FindUnsupported())
            yield return finding;
    }

    public IEnumerable<Finding> FindUnsupported() =>
        from setting in settings.OrderBy(static setting => setting.Key, StringComparer.Ordinal)
        let problem = FindProblem(setting.Key, setting.Value)
        where problem is not null
        select new Finding(SubjectOf(setting.Key), problem);

    /// <summary>Finds the names that neither ZooKeeper nor a silo is known to read.</summary>
    public IEnumerable<string> FindUnknown() =>
        from setting in settings
        where FindProblem(setting.Key, setting.Value) == Unknown
        select setting.Key;

    /// <summary>Finds the names of settings that have no effect on a silo, and need none.</summary>
    public IEnumerable<string> FindUnneeded() =>
        from setting in settings
        let name = setting.Key
        where !hasOption(name) && !IsServer(name) && !IsApplied(name) && FindProblem(name, setting.Value) is null
        select name;

    /// <summary>Whether a setting names an authentication provider that silos do not have.</summary>
    public static bool IsCustomProvider(string name, string value) =>
        name.StartsWith(AuthProvider, StringComparison.Ordinal) && !s_providers.Contains(value);

    /// <summary>Whether the server has a port for Prometheus without TLS.</summary>
    public static bool HasPlainMetricsPort(IReadOnlyDictionary<string, string> settings) =>
        IsPrometheus(settings.GetValueOrDefault("metricsProvider.className", ""))
        && !settings.Keys.Any(static name => name.StartsWith("metricsProvider.ssl.", StringComparison.Ordinal));

    private static bool IsPrometheus(string provider) => provider.EndsWith("PrometheusMetricsProvider", StringComparison.Ordinal);

    private static bool IsServer(string name) => name.StartsWith("server.", StringComparison.Ordinal);

    private static bool IsTrue(string value) => value.Equals("true", StringComparison.OrdinalIgnoreCase);

    // After a line break in the wrong place, a password is the name of the next setting.
    private string SubjectOf(string name)
    {
        if (settings[name].Trim('=').Length > 0)
            return name;
        string previous = settings.Keys.TakeWhile(key => key != name).LastOrDefault("");
        bool isSecret = previous.EndsWith("password", StringComparison.Ordinal)
            || previous.EndsWith("superDigest", StringComparison.Ordinal);
        return isSecret ? $"the line after {previous}" : name;
    }

    private bool IsHttpsForced => IsTrue(settings.GetValueOrDefault("admin.forceHttps", ""));

    // The AdminServer uses the stores of the quorum.
    private bool IsApplied(string name) => s_applied.Contains(name) || name.StartsWith("superUser.", StringComparison.Ordinal)
        || (name is "standaloneEnabled" && settings.Keys.Count(IsServer) == 1)
        || (name is "metricsProvider.className" && HasPlainMetricsPort(settings))
        || (IsHttpsForced && (name is "admin.needClientAuth" || UnneededSettings.QuorumStores.Contains(name)));

    // The type of a store is that of the file's extension, unless it is set.
    private bool IsBcfks(string location, string file) =>
        (settings.GetValueOrDefault(location.Replace(".location", ".type", StringComparison.Ordinal)) is { Length: > 0 } type
            ? type : file).EndsWith("bcfks", StringComparison.OrdinalIgnoreCase);

    private string? FindProblem(string name, string value) => name switch
    {
        "ssl.keyStore.location" or "ssl.trustStore.location" or "ssl.server.trustStore.location" =>
            IsBcfks(name, value) ? "silos cannot read a BCFKS store. Convert it to PKCS #12, JKS or PEM" : null,
        _ when IsApplied(name) => null,
        _ when name.StartsWith(Prefix, StringComparison.Ordinal) && !hasOption(name) =>
            $"ZooKeeper ignores this line because of the prefix {Prefix[..^1]}, and so do silos",
        "requireClientAuthScheme" =>
            "ZooKeeper ignores this line, and so do silos. To require a login, set sessionRequireClientSASLAuth=true",
        "admin.needClientAuth" =>
            IsTrue(value) ? "has no effect without admin.forceHttps=true: the HTTP port is not encrypted" : null,
        "admin.portUnification" =>
            IsTrue(value) && !IsHttpsForced ? "not supported: the HTTP port is not encrypted, unless --http-tls is true" : null,
        "DigestAuthenticationProvider.enabled" => IsTrue(value) ? null : "not supported",
        "ssl.authProvider" when value == "x509" => null,
        "localSessionsEnabled" => IsTrue(value) ? "sessions without ephemeral znodes are in no file of ZooKeeper, so they expire" : null,
        "ssl.crl" or "ssl.ocsp" or "ssl.clientHostnameVerification" => IsTrue(value) ? "not supported" : null,
        "reconfigEnabled" => IsTrue(value) ? "with --database, silos reject reconfig: they join and leave by themselves" : null,
        "quorum.auth.enableSasl" or "sslQuorum" =>
            IsTrue(value) ? "applies only to migrate follow with --zoo-cfg. Between silos, use --silo-tls" : null,
        "metricsProvider.className" => IsPrometheus(value)
            ? "--metrics-port has no TLS, so it stays closed. The metrics are also on --http-port, with --http-tls"
            : "silos have metrics for Prometheus only",
        "quorum.auth.serverRequireSasl" or "quorum.auth.learnerRequireSasl" => null,
        "multiAddress.enabled" => IsTrue(value) ? "silos use only the first address of each server" : null,
        "observerMasterPort" => "silos do not open this port: observers connect to the leader",
        "oraclePath" => "silos ask no oracle, so one of two servers does not serve alone",
        "portUnification" => IsTrue(value) ? "the port between silos never accepts both TLS and plain connections" : null,
        "leaderServes" => value == "no" ? "the leader of silos always serves clients" : null,
        "forceSync" => value == "no" ? "silos flush each write before they acknowledge it, so writes can be slower" : null,
        "db.autocreate" => IsTrue(value)
            ? null
            : "silos create a missing data folder. To keep empty servers from founding an ensemble, set --no-founding true",
        "admin.commandURL" => value == "/commands" ? null : "silos have the commands only at /commands",
        "admin.snapshot.enabled" => IsTrue(value) ? "silos have no command snapshot. Use 'coordination backup'" : null,
        "admin.restore.enabled" => IsTrue(value) ? "silos have no command restore. Use 'coordination restore'" : null,
        "fips-mode" => IsTrue(value) ? "silos do not restrict their algorithms to those of FIPS" : null,
        "java.security.krb5.conf" => "silos read the file that the variable KRB5_CONFIG names",
        _ when name.StartsWith("group.", StringComparison.Ordinal) || name.StartsWith("weight.", StringComparison.Ordinal) =>
            "silos have no groups or weights: each participant has one vote, and a write needs a majority of them",
        "ssl.authProvider" or "audit.impl.class" or "ssl.context.supplier.class" => $"the class {value} cannot be used",
        _ when IsCustomProvider(name, value) =>
            $"the authentication provider {value} cannot be used: its clients lose their identities",
        _ when name.StartsWith(AuthProvider, StringComparison.Ordinal) =>
            value == SaslProvider && !HasSaslUsers && !settings.ContainsKey("java.security.auth.login.config")
                ? "SASL needs the JAAS file of java.security.auth.login.config: pass it to --sasl-users-file"
                : null,
        _ when hasOption(name) || IsServer(name) || UnneededSettings.All.Contains(name) => null,
        _ => Unknown,
    };
}
