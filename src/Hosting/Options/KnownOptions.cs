using System.Net;
using Coordination.Engine.Log;
using Coordination.Server.Memory;

namespace Coordination.Hosting.Options;

/// <summary>Declares each option: its name, default and bounds. docs/reference/options.md describes them.</summary>
internal static class KnownOptions
{
    public static readonly NumberOption ClientPort = new("client-port", 2181, 1, 65_535);
    public static readonly AddressOption ClientAddress = new("client-address") { ZooKeeperName = "clientPortAddress" };
    public static readonly Option DataDir = new("data-dir");
    public static readonly Option Database = new("database");

    public static readonly Option Ensemble = new("ensemble");
    public static readonly Option ServerId = new("server-id");
    // If it is not set, the host of this server in the list decides.
    public static readonly AddressOption EnsembleAddress = new("ensemble-address");
    public static readonly Option EnsembleSecretFile = new("ensemble-secret-file");
    public static readonly MillisecondsOption ElectionTimeout = new("election-timeout", 400, 200, 60_000);
    public static readonly MillisecondsOption DiskTimeout = new("disk-timeout", 5000, 1000, 600_000);
    public static readonly NumberOption LeaderPriority = new("leader-priority", 0, 0, 1000);
    public static readonly FlagOption NoFounding = new("no-founding", false);
    public static readonly FlagOption AutoReplace = new("auto-replace", false);
    public static readonly FlagOption IgnoreSuccessor = new("ignore-successor", false);
    public static readonly NumberOption VerifyRate = new("verify-rate", 1, 0, 1000);
    public static readonly FlagOption ReconfigEnabled = new("reconfig-enabled", true);

    public static readonly Option ZooCfg = new("zoo-cfg");
    public static readonly FlagOption ZooCfgAcceptData = new("zoo-cfg-accept-data", false);
    public static readonly FlagOption ReplaceZooKeeper = new("replace-zookeeper", false);
    public static readonly NumberOption ReplaceAlone = new("replace-alone", -1, -1, int.MaxValue);
    public static readonly FlagOption ReplaceWithoutLogs = new("replace-without-logs", false);
    public static readonly FlagOption IgnoreZooKeeper = new("ignore-zookeeper", false);
    public static readonly Option FirstZxid = new("first-zxid");
    public static readonly FlagOption ZooKeeperPasswords = new("zookeeper-passwords", false);

    public static readonly FlagOption DatabaseAssumeDurable = new("database-assume-durable", false);
    public static readonly Option Cluster = new("cluster");
    public static readonly MillisecondsOption SiloLease = new("silo-lease", Ticks(5), 100, 600_000);

    public static readonly Option PeerType = new("peer-type");
    public static readonly NumberOption FormatLevel = new("format-level", LogFormat.MaxLevel, 1, LogFormat.MaxLevel);
    public static readonly MillisecondsOption SyncLimit = new("sync-limit", Ticks(5), 100, 600_000);
    public static readonly FlagOption ReadOnlyMode = new("read-only-mode", true) { ZooKeeperName = "readonlymode.enabled" };
    public static readonly Option AdvertisedClientAddress = new("advertised-client-address");

    public static readonly AddressOption SiloAddress = new("silo-address");
    public static readonly NumberOption SiloPort =
        new("silo-port", static values => IsCluster(values) ? 11_111 : 0, 0, 65_535);
    public static readonly AddressOption GatewayAddress = new(
        "gateway-address", static values => TlsOptionsReader.GatewayWouldBypassCertificates(values)
            ? IPAddress.Loopback
            : SiloAddress.Read(values));
    public static readonly AdvertisedGatewayOption AdvertisedGatewayAddress = new("advertised-gateway-address");
    // It authenticates no caller: a standalone silo opens it on an address that others can reach only if it is set.
    public static readonly NumberOption GatewayPort = new(
        "gateway-port",
        static values =>
            IsCluster(values) || IPAddress.IsLoopback(SiloAddress.Read(values)) || GatewayAddress.Text(values) is not null
                ? 30_000 : 0,
        0, 65_535);
    public static readonly FlagOption ForwardWrites = new("forward-writes", true);
    public static readonly FlagOption LogGrain = new("log-grain", false);
    public static readonly FlagOption SiloTls = new("silo-tls", false);
    public static readonly Option SiloTlsTrust = new("silo-tls-trust");
    public static readonly ListOption SiloTlsProtocols =
        new("silo-tls-protocols") { ZooKeeperName = "ssl.quorum.enabledProtocols" };
    public static readonly ListOption SiloTlsCipherSuites =
        new("silo-tls-cipher-suites") { ZooKeeperName = "ssl.quorum.ciphersuites" };

    public static readonly NumberOption HttpPort = new("http-port", 8080, 0, 65_535) { ZooKeeperName = "admin.serverPort" };
    public static readonly AddressOption HttpAddress = new("http-address") { ZooKeeperName = "admin.serverAddress" };
    public static readonly NumberOption MetricsPort =
        new("metrics-port", 0, 0, 65_535) { ZooKeeperName = "metricsProvider.httpPort" };
    public static readonly AddressOption MetricsAddress = new("metrics-address") { ZooKeeperName = "metricsProvider.httpHost" };
    public static readonly FlagOption HttpTls = new("http-tls", false) { ZooKeeperName = "admin.forceHttps" };
    public static readonly Option HttpTlsKeyStore = new("http-tls-key-store");
    public static readonly Option HttpTlsPasswordFile = new("http-tls-password-file");
    public static readonly Option HttpTlsTrust = new("http-tls-trust");
    public static readonly Option HttpTlsTrustPasswordFile = new("http-tls-trust-password-file");
    public static readonly Option HttpTlsClientAuth = new("http-tls-client-auth");
    // If it is not set, the console serves loopback requests on a loopback address.
    public static readonly FlagOption Console = new("console", false);
    // If it is not set, reading needs a login with --console true.
    public static readonly FlagOption ConsoleAnonymousRead = new("console-anonymous-read", false);
    public static readonly PathPrefixOption ConsolePathPrefix = new("console-path-prefix");
    public static readonly Option ConsoleUsersFile = new("console-users-file");
    public static readonly ListOption ConsoleReadOnly = new("console-read-only");
    public static readonly FlagOption OrleansDashboard = new("orleans-dashboard", false);

    public static readonly MillisecondsOption TickTime = new("tick-time", 2000, 10, 3_600_000);
    public static readonly MillisecondsOption MinSessionTimeout =
        new("min-session-timeout", Ticks(2), 1, int.MaxValue) { MinusOneIsDefault = true };
    public static readonly MillisecondsOption MaxSessionTimeout =
        new("max-session-timeout", Ticks(20), 1, int.MaxValue) { MinusOneIsDefault = true };
    public static readonly NumberOption JuteMaxBuffer = new("jute-max-buffer", 0xfffff, 1024, int.MaxValue);
    public static readonly NumberOption MaxClientConnections =
        new("max-client-connections", 10_000, 0, int.MaxValue) { ZooKeeperName = "maxClientCnxns", NegativeIsZero = true };

    // The addresses of all clients are only for programs on this machine, which can also read them from the HTTP port.
    public static readonly ListOption FourLetterWords = new(
        "four-letter-words",
        static values => IPAddress.IsLoopback(ClientAddress.Read(values)) && IPAddress.IsLoopback(SecureClientAddress!.Read(values))
            ? "srvr,ruok,mntr,isro,diag,cons" : "srvr,ruok,mntr,isro,diag")
    {
        ZooKeeperName = "4lw.commands.whitelist",
    };

    public static readonly MegabytesOption LogRetention = new("log-retention", static _ => 256, 1, int.MaxValue);
    public static readonly Option BackupDir = new("backup-dir");
    public static readonly MillisecondsOption BackupInterval =
        new("backup-interval", 24 * 60 * 60 * 1000, 1000, int.MaxValue) { MinBareNumber = 60_000 };
    public static readonly NumberOption BackupKeep = new("backup-keep", 7, 1, 1_000_000);
    public static readonly IntervalFlagOption BackupChanges = new("backup-changes", 60_000, 1000, 86_400_000);
    public static readonly Option BackupProgram = new("backup-program");
    public static readonly MillisecondsOption BackupProgramTimeout = new("backup-program-timeout", 3_600_000, 1000, int.MaxValue);
    public static readonly MegabytesOption MemorySoftLimit = new(
        "memory-soft-limit", static values => Math.Min(Megabytes(MemoryLimits.Default.Soft), MemoryHardLimit!.Read(values)), 1,
        int.MaxValue);
    public static readonly MegabytesOption MemoryHardLimit =
        new("memory-hard-limit", static _ => Megabytes(MemoryLimits.Default.Hard), 1, int.MaxValue);
    public static readonly MegabytesOption ConnectionMemoryLimit =
        new("connection-memory-limit", static _ => Megabytes(MemoryLimits.Default.MinClients), 8, int.MaxValue);

    public static readonly FlagOption ExtendedTypesEnabled = new("extended-types-enabled", true);
    public static readonly MillisecondsOption ContainerCheckInterval =
        new("container-check-interval", 60_000, 10, int.MaxValue) { ZooKeeperName = "znode.container.checkIntervalMs" };
    public static readonly NumberOption ContainerMaxPerMinute =
        new("container-max-per-minute", 10_000, 1, 1_000_000) { ZooKeeperName = "znode.container.maxPerMinute" };
    public static readonly MillisecondsOption ContainerMaxNeverUsed =
        new("container-max-never-used", 0, 0, int.MaxValue) { ZooKeeperName = "znode.container.maxNeverUsedIntervalMs" };

    public static readonly MillisecondsOption FsyncWarningThreshold =
        new("fsync-warning-threshold", 1000, 0, 600_000) { ZooKeeperName = "fsync.warningthresholdms" };
    public static readonly MillisecondsOption SlowDiskThreshold = new("slow-disk-threshold", 100, 0, 600_000);
    public static readonly MillisecondsOption SlowLinkThreshold = new("slow-link-threshold", 50, 0, 600_000);
    public static readonly NumberOption CertificateWarningDays = new("certificate-warning-days", 14, 0, 3650);

    public static readonly Option DigestAlgorithm =
        new("digest-algorithm") { ZooKeeperName = "DigestAuthenticationProvider.digestAlg" };
    public static readonly Option SuperDigest = new("super-digest") { ZooKeeperName = "DigestAuthenticationProvider.superDigest" };
    public static readonly FlagOption SkipAcl = new("skip-acl", false);
    public static readonly FlagOption ExistsChecksAcl = new("exists-checks-acl", true);
    public static readonly FlagOption EnforceAuthEnabled = new("enforce-auth-enabled", false);
    public static readonly ListOption EnforceAuthSchemes = new("enforce-auth-schemes");
    public static readonly FlagOption SessionRequireClientSaslAuth = new("session-require-client-sasl-auth", false);
    public static readonly Option SaslUsersFile = new("sasl-users-file") { ZooKeeperName = "java.security.auth.login.config" };
    public static readonly ListOption SuperUser = new("super-user");
    public static readonly FlagOption AllowSaslFailedClients = new("allow-sasl-failed-clients", false);
    public static readonly Option KerberosKeytab = new("kerberos-keytab");
    public static readonly Option KerberosPrincipal = new("kerberos-principal");
    public static readonly Option KerberosAuthToLocal = new("kerberos-auth-to-local") { ZooKeeperName = "security.auth_to_local" };
    public static readonly FlagOption KerberosRemoveHost =
        new("kerberos-remove-host", false) { ZooKeeperName = "kerberos.removeHostFromPrincipal" };
    public static readonly FlagOption KerberosRemoveRealm =
        new("kerberos-remove-realm", false) { ZooKeeperName = "kerberos.removeRealmFromPrincipal" };

    public static readonly FlagOption EnforceQuota = new("enforce-quota", true);
    public static readonly FlagOption AuditEnable = new("audit-enable", false);
    public static readonly Option AuditFile = new("audit-file");

    public static readonly NumberOption MaxConnections =
        new("max-connections", 0, 0, int.MaxValue) { ZooKeeperName = "maxCnxns", NegativeIsZero = true };
    public static readonly MillisecondsOption ConnectTimeout =
        new("connect-timeout", 10_000, 10, 600_000) { ZooKeeperName = "nio.sessionlessCnxnTimeout" };
    public static readonly NumberOption GlobalOutstandingLimit = new("global-outstanding-limit", 16_384, 1, int.MaxValue);
    public static readonly NumberOption ConnectionThrottleTokens = new("connection-throttle-tokens", 0, 0, int.MaxValue);
    public static readonly MillisecondsOption ConnectionThrottleFillTime = new("connection-throttle-fill-time", 1, 1, 600_000);
    public static readonly NumberOption ConnectionThrottleFillCount = new("connection-throttle-fill-count", 1, 1, 1_000_000);
    public static readonly NumberOption LargeRequestThreshold = new("large-request-threshold", -1, -1, int.MaxValue);
    public static readonly NumberOption LargeRequestMaxBytes = new("large-request-max-bytes", 100 << 20, 0, int.MaxValue);

    public static readonly NumberOption SecureClientPort = new("secure-client-port", 0, 0, 65_535);
    public static readonly AddressOption SecureClientAddress =
        new("secure-client-address") { ZooKeeperName = "secureClientPortAddress" };
    public static readonly FlagOption ClientPortUnification = new("client-port-unification", false);
    public static readonly Option TlsCertificate = new("tls-certificate");
    public static readonly Option TlsKey = new("tls-key");
    public static readonly Option TlsKeyStore = new("tls-key-store") { ZooKeeperName = "ssl.keyStore.location" };
    public static readonly Option TlsPasswordFile = new("tls-password-file") { ZooKeeperName = "ssl.keyStore.passwordPath" };
    public static readonly Option TlsTrust = new("tls-trust") { ZooKeeperName = "ssl.trustStore.location" };
    public static readonly Option TlsTrustPasswordFile =
        new("tls-trust-password-file") { ZooKeeperName = "ssl.trustStore.passwordPath" };
    public static readonly Option TlsClientAuth = new("tls-client-auth") { ZooKeeperName = "ssl.clientAuth" };
    public static readonly NumberOption TlsHandshakeTimeout =
        new("tls-handshake-timeout", 5000, 10, 600_000) { ZooKeeperName = "ssl.handshakeDetectionTimeoutMillis" };
    public static readonly NumberOption TlsOutstandingHandshakes = new("tls-outstanding-handshakes", 1000, 0, int.MaxValue)
    {
        ZooKeeperName = "netty.server.outstandingHandshake.limit",
        NegativeIsZero = true,
    };
    public static readonly ListOption TlsProtocols = new("tls-protocols") { ZooKeeperName = "ssl.enabledProtocols" };
    public static readonly ListOption TlsCipherSuites = new("tls-cipher-suites") { ZooKeeperName = "ssl.ciphersuites" };
    public static readonly Option X509SuperUser = new("x509-super-user") { ZooKeeperName = "X509AuthenticationProvider.superUser" };

    /// <summary>All options, in the order of their declarations.</summary>
    public static IReadOnlyList<Option> All { get; } =
        [.. typeof(KnownOptions).GetFields().Select(static field => (Option)field.GetValue(null)!)];

    public static bool IsCluster(IConfiguration values) => (Database.Text(values) ?? Ensemble.Text(values)) is not null;

    private static Func<IConfiguration, int> Ticks(int count) => values => count * TickTime.Read(values);

    private static int Megabytes(long bytes) => (int)(bytes >> 20);
}
