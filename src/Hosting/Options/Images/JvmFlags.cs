using System.Text.RegularExpressions;

namespace Coordination.Hosting.Options.Images;

/// <summary>Reads the settings that ZooKeeper takes from flags of the JVM, such as <c>-Dzookeeper.skipACL=yes</c>.</summary>
internal static partial class JvmFlags
{
    public const string JaasFile = "java.security.auth.login.config";

    private const string Prefix = "zookeeper.";
    // Only ZooKeeper's own command-line client gets these flags.
    private const string ClientVariable = "CLIENT_JVMFLAGS";

    // The beginnings of the settings for logins and TLS.
    private static readonly string[] _protective =
    [
        JaasFile, "sessionRequireClientSASLAuth", "enforce.auth.", "allowSaslFailedClients", "authProvider.", "sasl.serverconfig",
        "kerberos.", "superUser", "DigestAuthenticationProvider.", "X509AuthenticationProvider.", "ssl.", "client.portUnification",
        "admin.forceHttps", "admin.needClientAuth",
    ];

    // ZooKeeper reads these without its prefix, and so never from a zoo.cfg.
    private static readonly string[] _unprefixed =
    [
        JaasFile, "java.security.krb5.conf", "jute.maxbuffer", "readonlymode.enabled", "znode.container.checkIntervalMs",
        "znode.container.maxPerMinute", "znode.container.maxNeverUsedIntervalMs",
    ];

    // ZooKeeper reads these only from a zoo.cfg, so a flag must not open a port or move the data.
    private static readonly string[] _onlyInFile =
    [
        "dataDir", "dataLogDir", "dynamicConfigFile", "clientPort", "clientPortAddress", "secureClientPort",
        "secureClientPortAddress", "tickTime", "syncLimit", "maxClientCnxns", "minSessionTimeout", "maxSessionTimeout",
        "quorumListenOnAllIPs", "peerType", "standaloneEnabled", "reconfigEnabled", "sslQuorum", "portUnification",
        "localSessionsEnabled", "observerMasterPort", "oraclePath",
    ];

    private static readonly string[] _familiesOnlyInFile = ["server.", "group.", "weight.", "quorum.auth.", "metricsProvider."];

    // zkEnv.sh runs the first two, and Debian's service the last.
    private static readonly string[] _scripts = ["zookeeper-env.sh", "java.env", "environment"];

    public static bool IsOnlyFlag(string name) => _unprefixed.Contains(name);

    /// <summary>Splits a variable as the shell does, which gives quotes in it no meaning.</summary>
    public static string[] Words(string? text) => (text ?? "").Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Reads the variables of a start script, and those that the JVM adds. The last flag of a name counts.</summary>
    public static IReadOnlyList<ImageSetting> Read(Container container, params string[] variables) =>
    [
        .. from variable in (string[])["JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", .. variables, "_JAVA_OPTIONS"]
           from word in Words(container[variable])
           let flag = Flag().Match(word)
           where flag is { Success: true, Index: 0 }
           let name = NameOf(flag)
           where name is not null
           // Two equals signs tell Java to read no other JAAS file.
           select new ImageSetting(name, name == JaasFile ? word[flag.Length..].TrimStart('=') : word[flag.Length..], variable),
    ];

    /// <summary>Finds the flags for logins and TLS in all variables, of which an unknown script may have passed any to
    /// ZooKeeper. It omits their values.</summary>
    public static IEnumerable<ImageSetting> FindProtective(Container container) =>
        from variable in container.Names
        where variable != ClientVariable
        from flag in Flag().Matches(container[variable] ?? "")
        let name = NameOf(flag)
        where name is not null && _protective.Any(start => name.StartsWith(start, StringComparison.Ordinal))
        select new ImageSetting(name, "", variable);

    /// <summary>The scripts beside a zoo.cfg, which need not exist.</summary>
    public static IEnumerable<string> ScriptsBeside(string? zooCfg) =>
        zooCfg is null ? [] : _scripts.Select(script => Path.Join(Path.GetDirectoryName(zooCfg), script));

    /// <summary>The script that Debian's service runs last, if a zoo.cfg belongs to that package.</summary>
    public static IEnumerable<string> ScriptsOfDebian(string? zooCfg) =>
        zooCfg is not null && Path.GetFullPath(zooCfg).Replace('\\', '/').Split("/etc/zookeeper/") is [var root, _, ..]
            ? [$"{root}/etc/default/zookeeper"]
            : [];

    /// <summary>Finds the flags in scripts. Their values are unknown, since the shell computes them.</summary>
    /// <exception cref="IOException">A script cannot be read.</exception>
    public static IEnumerable<ImageSetting> FindInScripts(IEnumerable<string> scripts) =>
        from path in scripts
        where File.Exists(path)
        from line in File.ReadLines(path)
        where !line.TrimStart().StartsWith('#') && !line.Contains($"{ClientVariable}=", StringComparison.Ordinal)
        from flag in Flag().Matches(line)
        let name = NameOf(flag)
        where name is not null
        select new ImageSetting(name, "", path);

    private static string? NameOf(Match flag)
    {
        string property = flag.Groups[1].Value;
        if (!property.StartsWith(Prefix, StringComparison.Ordinal))
            return IsOnlyFlag(property) || property == "fsync.warningthresholdms" ? property : null;
        string name = property[Prefix.Length..];
        bool isIgnored = IsOnlyFlag(name) || _onlyInFile.Contains(name)
            || _familiesOnlyInFile.Any(family => name.StartsWith(family, StringComparison.Ordinal));
        return isIgnored ? null : name;
    }

    [GeneratedRegex(@"-D([\w.-]+)=")]
    private static partial Regex Flag();
}
