namespace Coordination.Hosting.Options.Images;

/// <summary>The variables and folders of <c>bitnami/zookeeper</c>.</summary>
internal static class BitnamiImage
{
    private const string SettingPrefix = "ZOO_CFG_";

    public static ImageSettings Translate(Container container)
    {
        var settings = new ImageSettings("Bitnami's image", container)
        {
            Flags = JvmFlags.Read(container, "SERVER_JVMFLAGS", "JVMFLAGS"),
            ConfigFile = container.PathOf("/opt/bitnami/zookeeper/conf/zoo.cfg"),
            ReadsFiles = true,
        };
        // They change no setting, but must not look like variables of the official image only.
        foreach (string variable in (string[])["ALLOW_ANONYMOUS_LOGIN", "ZOO_DATA_DIR", "ZOO_CONF_DIR"])
            settings.Read(variable);
        if (container["JVMFLAGS_FILE"] is not null)
            settings.Errors.Add("a silo does not read JVMFLAGS_FILE. Put its content into JVMFLAGS");
        settings.ServerId = settings.Read("ZOO_SERVER_ID");
        settings.SetFolder("dataDir", "/bitnami/zookeeper/data");
        settings.Map("dataLogDir", "ZOO_DATA_LOG_DIR");
        WriteGeneral(settings);
        WriteServers(settings, container);
        if (IsYes(settings.Read("ZOO_TLS_CLIENT_ENABLE")))
        {
            settings.Write($"secureClientPort={settings.Read("ZOO_TLS_PORT_NUMBER") ?? "3181"}", "ZOO_TLS_CLIENT_ENABLE");
            settings.Map("ssl.clientAuth", "ZOO_TLS_CLIENT_AUTH", "need");
            WriteStores(settings, "ssl", "ZOO_TLS_CLIENT");
        }
        if (IsYes(settings.Read("ZOO_TLS_QUORUM_ENABLE")))
        {
            settings.Write("sslQuorum=true", "ZOO_TLS_QUORUM_ENABLE");
            settings.Map("ssl.quorum.clientAuth", "ZOO_TLS_QUORUM_CLIENT_AUTH", "need");
            WriteStores(settings, "ssl.quorum", "ZOO_TLS_QUORUM");
        }
        // ZOO_CFG_EXTRA is a variable of the official image.
        foreach (string variable in container.Names.Where(static name => name.StartsWith(SettingPrefix, StringComparison.Ordinal)))
        {
            if (variable != "ZOO_CFG_EXTRA")
                settings.Map(variable[SettingPrefix.Length..].Replace('_', '.'), variable);
        }
        WriteLogins(settings);
        return settings;
    }

    private static bool IsYes(string? value) => value?.ToLowerInvariant() is "1" or "yes" or "true";

    private static string[] Items(string? list) =>
        (list ?? "").Split([';', ',', ' ', '\t', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries);

    private static void WriteGeneral(ImageSettings settings)
    {
        settings.Map("clientPort", "ZOO_PORT_NUMBER", "2181");
        settings.Map("tickTime", "ZOO_TICK_TIME", "2000");
        settings.Map("initLimit", "ZOO_INIT_LIMIT", "10");
        settings.Map("syncLimit", "ZOO_SYNC_LIMIT", "5");
        settings.Map("maxCnxns", "ZOO_MAX_CNXNS", "0");
        settings.Map("maxClientCnxns", "ZOO_MAX_CLIENT_CNXNS", "60");
        settings.Map("maxSessionTimeout", "ZOO_MAX_SESSION_TIMEOUT", "40000");
        settings.Map("4lw.commands.whitelist", "ZOO_4LW_COMMANDS_WHITELIST", "srvr, mntr");
        settings.Map("admin.serverPort", "ZOO_ADMIN_SERVER_PORT_NUMBER");
        settings.Map("peerType", "ZOO_PEER_TYPE");
        settings.Map("preAllocSize", "ZOO_PRE_ALLOC_SIZE");
        settings.Map("snapCount", "ZOO_SNAPCOUNT");
        settings.Map("autopurge.purgeInterval", "ZOO_AUTOPURGE_INTERVAL");
        settings.Map("autopurge.snapRetainCount", "ZOO_AUTOPURGE_RETAIN_COUNT");
        MapFlag("admin.enableServer", "ZOO_ENABLE_ADMIN_SERVER");
        MapFlag("reconfigEnabled", "ZOO_RECONFIG_ENABLED");
        MapFlag("quorumListenOnAllIPs", "ZOO_LISTEN_ALLIPS_ENABLED");
        if (IsYes(settings.Read("ZOO_ENABLE_PROMETHEUS_METRICS")))
        {
            settings.Write(
                "metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
                "ZOO_ENABLE_PROMETHEUS_METRICS");
            settings.Map("metricsProvider.httpPort", "ZOO_PROMETHEUS_METRICS_PORT_NUMBER", "7000");
        }

        void MapFlag(string name, string variable)
        {
            if (settings.Read(variable) is { } value)
                settings.Write($"{name}={(IsYes(value) ? "true" : "false")}", variable);
        }
    }

    private static void WriteServers(ImageSettings settings, Container container)
    {
        // With =, it is the list of the official image. The image ignores a list of one server.
        if (container["ZOO_SERVERS"]?.Contains('=') == true || Items(settings.Read("ZOO_SERVERS")) is not [_, _, ..] servers)
            return;
        string port = settings.Read("ZOO_PORT_NUMBER") ?? "2181";
        foreach (var (index, server) in servers.Index())
        {
            var (address, id) = server.Split("::") is [var first, var last] && last.All(char.IsAsciiDigit)
                ? (first, last)
                : (server, $"{index + 1}");
            settings.Write($"server.{id}={address};{port}", "ZOO_SERVERS");
        }
    }

    private static void WriteStores(ImageSettings settings, string prefix, string variablePrefix)
    {
        foreach (string store in (string[])["keyStore", "trustStore"])
        {
            string variable = $"{variablePrefix}_{store.ToUpperInvariant()}";
            settings.Map($"{prefix}.{store}.location", $"{variable}_FILE");
            settings.Map($"{prefix}.{store}.password", $"{variable}_PASSWORD");
            settings.Map($"{prefix}.{store}.type", $"{variable}_TYPE");
        }
    }

    private static void WriteLogins(ImageSettings settings)
    {
        if (IsYes(settings.Read("ZOO_ENABLE_QUORUM_AUTH")))
        {
            foreach (string name in (string[])["enableSasl", "learnerRequireSasl", "serverRequireSasl"])
                settings.Write($"quorum.auth.{name}=true", "ZOO_ENABLE_QUORUM_AUTH");
        }
        if (!IsYes(settings.Read("ZOO_ENABLE_AUTH")))
            return;
        // The image writes this line, which requires nothing. Its finding tells the operator so.
        settings.Write("requireClientAuthScheme=sasl", "ZOO_ENABLE_AUTH");
        string[] users = Items(settings.Read("ZOO_SERVER_USERS"));
        string[] passwords = Items(settings.Read("ZOO_SERVER_PASSWORDS"));
        if (users.Length == 0 || users.Length != passwords.Length)
            settings.Errors.Add("ZOO_ENABLE_AUTH needs ZOO_SERVER_USERS, and as many ZOO_SERVER_PASSWORDS");
        // The shell and Java both interpret a backslash on its way through the image's JAAS file.
        if (passwords.Any(static password => password.AsSpan().ContainsAny('\\', '"'))
            || users.Any(static user => user.AsSpan().ContainsAny("\\\":#")))
        {
            settings.Errors.Add(
                "ZOO_SERVER_USERS or ZOO_SERVER_PASSWORDS has a character with a meaning in a JAAS file. Remove ZOO_ENABLE_AUTH, "
                + $"and pass the container's zoo_jaas.conf to {KnownOptions.SaslUsersFile}");
        }
        // As in a JAAS file, the last entry of a user counts.
        var lines = users.Zip(passwords).Reverse().DistinctBy(static pair => pair.First)
            .Select(static pair => $"{pair.First}:{pair.Second}");
        settings.Users = new ImageSetting("SASL users", string.Join('\n', lines), "ZOO_ENABLE_AUTH");
    }
}
