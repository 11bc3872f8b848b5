using System.Globalization;
using System.Net;
using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>Combines the operator's connection string with what a silo needs. Each setting is either honoured or listed by
/// <see cref="FindIgnored"/>.</summary>
internal static class ConnectionSettings
{
    /// <summary>The default of <c>Timeout</c>.</summary>
    public const int ConnectSeconds = 5;

    private const int CommandSeconds = 10;
    private const int KeepAliveSeconds = 5;

    /// <summary>Returns the settings that all connections have in common.</summary>
    public static NpgsqlConnectionStringBuilder Complete(string connectionString)
    {
        var settings = new NpgsqlConnectionStringBuilder(connectionString);
        settings.ApplicationName ??= "coordination";
        // Npgsql tries Kerberos for each connection, and its library aborts a process that exits at the same time.
        SetDefault(settings, "GSS Encryption Mode", GssEncryptionMode.Disable);
        SetDefault(settings, "Timeout", ConnectSeconds);
        // Npgsql replaces a connection after an hour. The server may reject the new one.
        SetDefault(settings, "Connection Lifetime", 0);
        SetDefault(settings, "TCP Keepalive", true);
        if (settings.TcpKeepAlive)
        {
            // Npgsql cannot open a connection that has an interval but no time.
            if (settings.TcpKeepAliveTime == 0)
                settings.TcpKeepAliveTime = KeepAliveSeconds;
            SetDefault(settings, "TCP Keepalive Interval", KeepAliveSeconds);
        }
        else if (settings.TcpKeepAliveTime == 0)
        {
            settings.TcpKeepAliveInterval = 0;
        }
        settings.CommandTimeout = CommandSeconds;
        settings.Pooling = true;
        settings.MinPoolSize = 0;
        settings.MaxPoolSize = 1;
        // A reset would discard the SessionSettings.
        settings.NoResetOnClose = true;
        settings.SearchPath = null;
        // The log always needs the primary.
        settings.Remove("Target Session Attributes");
        settings.Remove("Load Balance Hosts");
        return settings;
    }

    /// <summary>Sets a value unless the operator has set one.</summary>
    public static void SetDefault(NpgsqlConnectionStringBuilder settings, string name, object value)
    {
        if (!settings.ShouldSerialize(name))
            settings[name] = value;
    }

    /// <summary>Returns a warning for each setting of a valid connection string that a silo does not follow.</summary>
    public static IEnumerable<string> FindIgnored(string connectionString, string cluster)
    {
        var given = new NpgsqlConnectionStringBuilder(connectionString);
        var options = new StartupOptions(given.Options);
        string schema = $"the tables are in the schema {SchemaName.Of(cluster)}, which --cluster names";
        string ownPools = $"a silo manages its own connections, and keeps at most {PostgresConnections.Max}";
        const string primary = "a silo always uses the primary, and searches for it when a connection fails";
        const string ownTimeouts = "a silo sets the timeouts of its statements itself, so that it notices a failover in time";
        const string needed = "the statements of a silo depend on their own value";
        (bool IsIgnored, string Name, string Reason)[] settings =
        [
            (IsOtherSchema(given.SearchPath), "Search Path", schema),
            (Has("Command Timeout"), "Command Timeout", ownTimeouts),
            (Has("Cancellation Timeout"), "Cancellation Timeout", "a silo closes a connection instead of cancelling its statement"),
            (!given.Pooling, "Pooling", ownPools),
            (given.MinPoolSize > 0, "Minimum Pool Size", ownPools),
            (Has("Maximum Pool Size"), "Maximum Pool Size", ownPools),
            (Has("No Reset On Close") && !given.NoResetOnClose, "No Reset On Close", ownPools),
            (given.TargetSessionAttributes is "standby" or "prefer-standby" or "read-only", "Target Session Attributes", primary),
            (given.LoadBalanceHosts, "Load Balance Hosts", primary),
            (Has("Host Recheck Seconds"), "Host Recheck Seconds", primary),
            (IsOtherSchema(options["search_path"]), "the option search_path", schema),
            (options["synchronous_commit"] is "off" or "false" or "no" or "0" or "local" or "remote_write",
                "the option synchronous_commit", "an acknowledged write must be durable"),
            .. SessionSettings.Required.Select(
                required => (Differs(options[required.Name], required.Value), $"the option {required.Name}", needed)),
        ];
        return settings.Where(static setting => setting.IsIgnored)
            .Select(static setting => $"ignoring {setting.Name} in the database's connection string: {setting.Reason}");

        bool Has(string name) => given.ShouldSerialize(name);

        bool IsOtherSchema(string? path) => !string.IsNullOrEmpty(path) && path.Trim('"') != cluster;

        static bool Differs(string? value, string own) =>
            value is not null && !value.Equals(own, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Returns the servers and the database, for the operator.</summary>
    public static string Describe(NpgsqlConnectionStringBuilder settings)
    {
        var servers = SplitHosts(settings).Select(host => WithPort(host, settings.Port));
        return $"{string.Join(',', servers)}/{settings.Database ?? settings.Username}";
    }

    /// <summary>Returns the settings of each server in the list of hosts.</summary>
    public static IEnumerable<NpgsqlConnectionStringBuilder> SplitServers(NpgsqlConnectionStringBuilder settings)
    {
        foreach (string host in SplitHosts(settings))
        {
            var server = new NpgsqlConnectionStringBuilder(settings.ConnectionString) { Host = host };
            // A Unix socket rejects the options of TCP.
            if (IsSocket(host))
            {
                server.TcpKeepAlive = false;
                server.TcpKeepAliveTime = 0;
                server.TcpKeepAliveInterval = 0;
            }
            yield return server;
        }
    }

    public static bool IsSocket(string host) => host.StartsWith('@') || Path.IsPathRooted(host);

    /// <summary>Returns the address of one server; null for a Unix socket.</summary>
    public static DnsEndPoint? EndPointOf(NpgsqlConnectionStringBuilder server)
    {
        if (server.Host is not { Length: > 0 } host || IsSocket(host))
            return null;
        return Uri.TryCreate($"tcp://{WithPort(host, server.Port)}", UriKind.Absolute, out var address)
            ? new DnsEndPoint(address.IdnHost, address.Port)
            : null;
    }

    private static string[] SplitHosts(NpgsqlConnectionStringBuilder settings) =>
        (settings.Host ?? "").Split(',', StringSplitOptions.TrimEntries);

    private static string WithPort(string host, int port)
    {
        bool isSocket = IsSocket(host);
        if (!isSocket && !host.StartsWith('[') && host.AsSpan().Count(':') > 1)
            host = $"[{host}]";
        bool hasPort = !isSocket && host.LastIndexOf(':') > host.LastIndexOf(']');
        return hasPort ? host : string.Create(CultureInfo.InvariantCulture, $"{host}:{port}");
    }
}
