using System.Text.RegularExpressions;

namespace Coordination.Hosting.Options.Images;

/// <summary>The variables and folders of <c>confluentinc/cp-zookeeper</c>.</summary>
internal static partial class ConfluentImage
{
    private const string Prefix = "ZOOKEEPER_";

    // The image ignores every other variable. That of clientPort is ZOOKEEPER_CLIENT_PORT, and "keyStore" is one word.
    private static readonly string[] _regular =
    [
        "admin.commandURL", "admin.enableServer", "admin.idleTimeout", "admin.serverAddress", "admin.serverPort",
        "authProvider.sasl", "authProvider.x509", "autopurge.purgeInterval", "autopurge.snapRetainCount", "client.portUnification",
        "clientCnxnSocket", "clientPort", "clientPortAddress", "cnxTimeout", "electionAlg", "forceSync", "globalOutstandingLimit",
        "initLimit", "leaderServes", "maxClientCnxns", "maxSessionTimeout", "minSessionTimeout", "preAllocSize",
        "quorumListenOnAllIPs", "secureClientPort", "serverCnxnFactory", "serverCnxnSocket", "skipACL", "snapCount",
        "ssl.authProvider", "ssl.clientAuth", "ssl.context.supplier.class", "ssl.crl", "ssl.enabledProtocols",
        "ssl.handshakeDetectionTimeoutMillis", "ssl.hostnameVerification", "ssl.keyStore.location", "ssl.keyStore.password",
        "ssl.keyStore.type", "ssl.quorum.clientAuth", "ssl.quorum.context.supplier.class", "ssl.quorum.crl",
        "ssl.quorum.enabledProtocols", "ssl.quorum.handshakeDetectionTimeoutMillis", "ssl.quorum.hostnameVerification",
        "ssl.quorum.keyStore.location", "ssl.quorum.keyStore.password", "ssl.quorum.keyStore.type",
        "ssl.quorum.trustStore.location", "ssl.quorum.trustStore.password", "ssl.quorum.trustStore.type", "ssl.trustStore.location",
        "ssl.trustStore.password", "ssl.trustStore.type", "sslQuorum", "syncEnabled", "syncLimit", "tcpKeepAlive", "tickTime",
        "traceFile", "X509AuthenticationProvider.superUser",
    ];

    // OCPS is the spelling of the image.
    private static readonly (string Name, string Variable)[] _irregular =
    [
        ("fsync.warningthresholdms", "FSYNC_WARNING_THRESHOLDMS"), ("jute.maxbuffer", "JUTE_MAX_BUFFER"),
        ("ssl.ciphersuites", "SSL_CIPHER_SUITES"), ("ssl.ocsp", "SSL_OCPS"),
        ("ssl.quorum.ciphersuites", "SSL_QUORUM_CIPHER_SUITES"), ("ssl.quorum.ocsp", "SSL_QUORUM_OCPS"),
    ];

    public static ImageSettings Translate(Container container)
    {
        var settings = new ImageSettings("Confluent's image", container)
        {
            Flags = JvmFlags.Read(
                container, "KAFKA_HEAP_OPTS", "KAFKA_JVM_PERFORMANCE_OPTS", "KAFKA_JMX_OPTS", "KAFKA_OPTS", "EXTRA_ARGS"),
            OverwritesId = true,
        };
        settings.ServerId = settings.Read("ZOOKEEPER_SERVER_ID");
        settings.SetFolder("dataDir", "/var/lib/zookeeper/data");
        settings.SetFolder("dataLogDir", "/var/lib/zookeeper/log");
        settings.Write(container["ZOOKEEPER_SERVERS"] is null ? "tickTime=3000" : "tickTime=3000\ninitLimit=10\nsyncLimit=5", null);
        // Every silo runs this at its start.
        if (!container.Names.Any(static name => name.StartsWith(Prefix, StringComparison.Ordinal)))
            return settings;
        foreach (string name in _regular)
            settings.Map(name, Prefix + WordBoundary().Replace(name, "_").ToUpperInvariant());
        foreach (var (name, variable) in _irregular)
            settings.Map(name, Prefix + variable);
        WriteNumbered("server", "ZOOKEEPER_SERVERS");
        WriteNumbered("group", "ZOOKEEPER_GROUPS");
        WriteNumbered("weight", "ZOOKEEPER_WEIGHTS");
        return settings;

        // The position is the id, so an empty item counts.
        void WriteNumbered(string name, string variable)
        {
            foreach (var (index, item) in (settings.Read(variable) ?? "").Split(';', StringSplitOptions.TrimEntries).Index())
            {
                if (item.Length > 0)
                    settings.Write($"{name}.{index + 1}={item}", variable);
            }
        }
    }

    [GeneratedRegex(@"\.|(?<=[a-z0-9])(?=[A-Z])(?!Store)")]
    private static partial Regex WordBoundary();
}
