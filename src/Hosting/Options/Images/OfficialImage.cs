using Coordination.Migration.Checking;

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
        string? port = ReadPortOfOldImage(settings, container);
        if (port is not null)
            WriteOldDefaults(settings, container, port);
        // Without =, it is the list of Bitnami's image.
        if (container["ZOO_SERVERS"]?.Contains('=') == true)
            WriteWords("ZOO_SERVERS");
        else
            settings.Write($"server.1=localhost:2888:3888;{port ?? "2181"}", null);
        settings.Map("4lw.commands.whitelist", "ZOO_4LW_COMMANDS_WHITELIST");
        WriteWords("ZOO_CFG_EXTRA");
        return settings;

        void WriteWords(string variable) => settings.Write(string.Join('\n', JvmFlags.Words(settings.Read(variable))), variable);
    }

    // The image of 3.4 has no other setting for the port. Later images have those below, and ignore the variable.
    private static string? ReadPortOfOldImage(ImageSettings settings, Container container)
    {
        string? port = settings.Read("ZOO_PORT");
        bool hasOtherPort = container["ZOO_SERVERS"]?.Contains(';') == true
            || JvmFlags.Words(container["ZOO_CFG_EXTRA"]).Any(static line => line.Split('=') is ["clientPort", _]);
        return hasOtherPort ? null : port;
    }

    // The variable does not prove the version, so the silo answers no word that would reveal more than a later image does.
    private static void WriteOldDefaults(ImageSettings settings, Container container, string port)
    {
        settings.Write($"clientPort={port}", "ZOO_PORT");
        if (container["ZOO_4LW_COMMANDS_WHITELIST"] is not null)
            return;
        settings.Write("4lw.commands.whitelist=srvr,ruok", null);
        settings.Findings.Add(new Finding(
            "ZOO_PORT",
            "applies as in the image of ZooKeeper 3.4. That version answers nearly all four-letter words, but silos answer only "
            + "srvr and ruok: list yours in ZOO_4LW_COMMANDS_WHITELIST. It has no HTTP port: ZOO_ADMINSERVER_ENABLED=false keeps "
            + "that port closed to other machines"));
    }
}
