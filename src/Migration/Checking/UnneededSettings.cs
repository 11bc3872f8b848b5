namespace Coordination.Migration.Checking;

/// <summary>The settings of ZooKeeper that change no address, no quorum and no guard, so that silos need nothing in their place.
/// </summary>
/// <remarks>The names are exact, so that a misspelt setting, or one of a later ZooKeeper, is reported.</remarks>
internal static class UnneededSettings
{
    public static IReadOnlyList<string> QuorumStores { get; } =
        [.. NamesOf("ssl.quorum.keyStore"), .. NamesOf("ssl.quorum.trustStore")];

    public static IReadOnlySet<string> All { get; } = new HashSet<string>(
    [
        // What a running server reports about itself.
        "dataDirSize", "dataLogSize", "serverId", "electionPort", "quorumPort", "membership", "version",

        // The layout and the cleanup of ZooKeeper's files.
        "autopurge.purgeInterval", "autopurge.snapRetainCount", "snapCount", "snapSizeLimitInKb", "snapshotSizeFactor",
        "snapshot.compression.method", "snapshot.trust.empty", "preAllocSize", "txnLogSizeLimitInKb", "syncEnabled",
        "observer.syncEnabled", "serializeLastProcessedZxid.enabled", "closeSessionTxn.enabled", "digest.enabled",

        // The timing of ZooKeeper's replication and elections. Silos also check all their connections with heartbeats.
        "initLimit", "electionAlg", "standaloneEnabled", "connectToLearnerMasterLimit", "cnxTimeout", "quorumCnxnTimeoutMs",
        "quorum.cnxn.threads.size", "electionPortBindRetry", "fastleader.minNotificationInterval",
        "fastleader.maxNotificationInterval", "leaderConnectDelayDuringRetryMs", "leader.ackLoggingFrequency",
        "leader.closeSocketAsync", "leader.maxConcurrentDiffSyncs", "leader.maxConcurrentSnapSyncs", "leader.maxTimeToWaitForEpoch",
        "learner.asyncSending", "learner.closeSocketAsync", "observer.election.DelayMs", "observer.reconnectDelayMs",
        "observerMaster.sizeLimit", "commitLogCount", "multiAddress.reachabilityCheckEnabled",
        "multiAddress.reachabilityCheckTimeoutMs", "tcpKeepAlive", "clientTcpKeepAlive",

        // Threads, buffers and batches. Silos check each ACL, wherever ZooKeeper does.
        "commitProcessor.maxCommitBatchSize", "commitProcessor.maxReadBatchSize", "commitProcessor.numWorkerThreads",
        "commitProcessor.shutdownTimeout", "maxBatchSize", "flushDelay", "maxWriteQueuePollTime", "maxResponseCacheSize",
        "maxGetChildrenResponseCacheSize", "serverCnxnFactory", "nio.directBufferBytes", "nio.numSelectorThreads",
        "nio.numWorkerThreads", "nio.shutdownTimeout", "netty.advancedFlowControl.enabled",
        "netty.server.earlyDropSecureConnectionHandshakes", "clientPortListenBacklog", "watchManagerName",
        "localSessionsUpgradingEnabled", "enableEagerACLCheck",

        // Logging and monitoring. The finding for metricsProvider.className covers the port with TLS.
        "log.dir", "log.file", "log.threshold", "root.logger", "console.threshold", "jmx.log4j.disable", "jvm.pause.monitor",
        "jvm.pause.sleep.time.ms", "jvm.pause.info-threshold.ms", "jvm.pause.warn-threshold.ms", "metricsProvider.exportJvmInfo",
        "metricsProvider.numWorkerThreads", "metricsProvider.maxQueueSize", "metricsProvider.workerShutdownTimeoutMs",
        "metricsProvider.ssl.keyStore.location", "metricsProvider.ssl.keyStore.password", "metricsProvider.ssl.keyStore.type",
        "metricsProvider.ssl.trustStore.location", "metricsProvider.ssl.trustStore.password", "metricsProvider.ssl.trustStore.type",
        "admin.idleTimeout", "admin.httpVersion", "admin.rateLimiterIntervalInMS",

        // Silos always reload certificates and need a valid keytab. Host names count only with ssl.clientHostnameVerification.
        "client.certReload", "sslQuorumReloadCertFiles", "ssl.sslProvider", "ssl.hostnameVerification", "ssl.allowReverseDnsLookup",
        "jaasLoginRenew", "kerberos.minReLoginTimeMs", "requireKerberosConfig",

        // Only clients read these.
        "client.secure", "clientCnxnSocket", .. NamesOf("ssl.client.keyStore"),

        // They count only with sslQuorum or quorum.auth.enableSasl, which are reported or stop the start.
        .. NamesOf("ssl.quorum.client.keyStore"), .. NamesOf("ssl.quorum.server.trustStore"),
        .. QuorumStores, "ssl.quorum.clientAuth", "ssl.quorum.hostnameVerification", "ssl.quorum.clientHostnameVerification",
        "ssl.quorum.allowReverseDnsLookup", "ssl.quorum.crl", "ssl.quorum.ocsp", "ssl.quorum.context.supplier.class",
        "ssl.quorum.sslProvider", "ssl.quorum.handshakeDetectionTimeoutMillis", "quorum.auth.kerberos.servicePrincipal",
        "quorum.auth.learner.saslLoginContext", "quorum.auth.server.saslLoginContext",
    ]);

    /// <summary>Lists the settings of a key store or a trust store.</summary>
    public static string[] NamesOf(string store) =>
        [$"{store}.location", $"{store}.password", $"{store}.passwordPath", $"{store}.type"];
}
