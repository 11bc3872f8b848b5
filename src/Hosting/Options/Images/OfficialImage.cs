namespace Coordination.Hosting.Options.Images;

/// <summary>The variables and folders of Docker's official image <c>zookeeper</c>.</summary>
internal static class OfficialImage
{
    public static ImageSettings Translate(Container container)
    {
        var settings = new ImageSettings("the official image", container)
        {
            Flags = JvmFlags.Read(container, "SERVER_JVMFLAGS", "JVMFLAGS"),
        };
        settings.ConfigFile = Path.Join(settings.Read("ZOO_CONF_DIR") ?? container.PathOf("/conf"), "zoo.cfg");
        settings.ServerId = settings.Read("ZOO_MY_ID");
        settings.Map("dataDir", "ZOO_DATA_DIR", container.PathOf("/data"));
        settings.Map("dataLogDir", "ZOO_DATA_LOG_DIR", container.PathOf("/datalog"));
        settings.Map("tickTime", "ZOO_TICK_TIME", "2000");
        settings.Map("initLimit", "ZOO_INIT_LIMIT", "5");
        settings.Map("syncLimit", "ZOO_SYNC_LIMIT", "2");
        settings.Map("autopurge.snapRetainCount", "ZOO_AUTOPURGE_SNAPRETAINCOUNT");
        settings.Map("autopurge.purgeInterval", "ZOO_AUTOPURGE_PURGEINTERVAL");
        settings.Map("maxClientCnxns", "ZOO_MAX_CLIENT_CNXNS", "60");
        settings.Map("standaloneEnabled", "ZOO_STANDALONE_ENABLED", "true");
        settings.Map("admin.enableServer", "ZOO_ADMINSERVER_ENABLED", "true");
        // Without =, it is the list of Bitnami's image.
        if (container["ZOO_SERVERS"]?.Contains('=') == true)
            WriteWords("ZOO_SERVERS");
        else
            settings.Write("server.1=localhost:2888:3888;2181", null);
        settings.Map("4lw.commands.whitelist", "ZOO_4LW_COMMANDS_WHITELIST");
        WriteWords("ZOO_CFG_EXTRA");
        return settings;

        void WriteWords(string variable) => settings.Write(string.Join('\n', JvmFlags.Words(settings.Read(variable))), variable);
    }
}
