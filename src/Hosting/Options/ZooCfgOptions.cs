using System.Net;
using System.Net.Sockets;
using Coordination.Migration.Checking;
using Coordination.Migration.Files;
using Coordination.ZooKeeperFrontend.FourLetterWords;

namespace Coordination.Hosting.Options;

/// <summary>Translates the settings of a zoo.cfg to options. A missing setting has ZooKeeper's default.</summary>
internal sealed class ZooCfgOptions
{
    // Passwords are no options, because other users can read a command line.
    public const string KeyStorePassword = "ssl.keyStore.password";
    public const string TrustStorePassword = "ssl.trustStore.password";
    public const string QuorumKeyStorePassword = "ssl.quorum.keyStore.password";
    public const string QuorumTrustStorePassword = "ssl.quorum.trustStore.password";

    /// <summary>Has a value if ZooKeeper's servers log in to each other.</summary>
    public const string QuorumSasl = "quorum.auth.enableSasl";

    /// <summary>Has a value if only the zoo.cfg asks for the metrics port. The silo then also starts without it.</summary>
    public const string OptionalMetricsPort = "metricsProvider.isOptional";

    /// <summary>Has <see cref="ZooCfg.SaslUsers"/>.</summary>
    public const string SaslUsers = "sasl.users";

    /// <summary>Java's wildcard address, which includes IPv4 and IPv6.</summary>
    public static readonly string AllAddresses = Socket.OSSupportsIPv6 ? "::" : "0.0.0.0";

    // The line that sets each option.
    private readonly Dictionary<Option, string> _lineNames = [];

    public ZooCfgOptions(ZooCfg file)
    {
        File = file;
        SetClientAddress(KnownOptions.ClientPort, KnownOptions.ClientAddress);
        SetClientAddress(KnownOptions.SecureClientPort, KnownOptions.SecureClientAddress);
        var lines = new ZooCfgLines(file);
        foreach (var (option, (name, value)) in lines.Values)
        {
            // For ZooKeeper, the port 0 is no port, so it leaves that of the server's line in force.
            if (value != "0" || !_lineNames.ContainsKey(option))
                Set(option, value, name);
        }
        Findings = lines.Findings;
        foreach (string name in (string[])[KeyStorePassword, TrustStorePassword, QuorumKeyStorePassword, QuorumTrustStorePassword])
            Values[name] = file[name];
        Values[QuorumSasl] = file.IsTrue(QuorumSasl) ? "true" : null;
        Values[SaslUsers] = file.SaslUsers;
        ConvertMetrics();
        ConvertValues();
        ConvertSecurity();
    }

    public ZooCfg File { get; }

    /// <summary>The values by the names of the options.</summary>
    public Dictionary<string, string?> Values { get; } = new()
    {
        [KnownOptions.TickTime.Name] = "3000",
        [KnownOptions.ClientAddress.Name] = AllAddresses,
        [KnownOptions.SecureClientAddress.Name] = AllAddresses,
        [KnownOptions.HttpAddress.Name] = AllAddresses,
        [KnownOptions.MaxClientConnections.Name] = "60",
        [KnownOptions.GlobalOutstandingLimit.Name] = "1000",
        [KnownOptions.TlsOutstandingHandshakes.Name] = "0",
        [KnownOptions.EnforceQuota.Name] = "false",
        [KnownOptions.ExtendedTypesEnabled.Name] = "false",
        [KnownOptions.ReadOnlyMode.Name] = "false",
        [KnownOptions.ReconfigEnabled.Name] = "false",
    };

    /// <summary>The settings that have an option, but another effect than in ZooKeeper.</summary>
    public List<Finding> Findings { get; }

    /// <summary>Examines the settings that have no option.</summary>
    public SettingsCheck Check =>
        new(File.Settings, static name => OptionNames.Find(name) is not null) { HasSaslUsers = File.SaslUsers is not null };

    /// <summary>A line for each setting that does not apply as in ZooKeeper.</summary>
    public IEnumerable<string> Warnings
    {
        get
        {
            foreach (var finding in Check.FindUnsupported().Concat(Findings))
                yield return $"{File.Path}: {finding.Subject}: {finding.Problem}";
            if (string.Join(", ", Check.FindUnneeded()) is { Length: > 0 } unneeded)
                yield return $"{File.Path}: silos do not need {unneeded}";
        }
    }

    /// <summary>The ports on which the ZooKeeper server listens for clients.</summary>
    public string?[] ClientPorts => [this[KnownOptions.ClientPort], this[KnownOptions.SecureClientPort]];

    public string? this[Option option]
    {
        get => Values.GetValueOrDefault(option.Name);
        set => Values[option.Name] = value;
    }

    /// <exception cref="OptionException">The file cannot be read.</exception>
    public static ZooCfgOptions Read(string path) => new(ReadFile(path));

    /// <inheritdoc cref="Read"/>
    public static ZooCfg ReadFile(string path)
    {
        try
        {
            return ZooCfg.Read(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new OptionException($"cannot read --zoo-cfg {path}: {e.Message}");
        }
    }

    /// <summary>A line for each setting that another source changes. It omits the values, which can be secrets.</summary>
    public IEnumerable<string> FindOverridden(OptionValues values) =>
        from line in _lineNames
        where values.Current.TryGetValue(line.Key.Name, out string? value) && value != this[line.Key]
        select $"{File.Path}: {line.Value}: overridden by {values.Origins[line.Key.Name]}";

    private void Set(Option option, string value, string line)
    {
        this[option] = value;
        _lineNames[option] = line;
    }

    private string? FindClientAddress(bool isSecure)
    {
        try
        {
            return File.FindClientAddress(isSecure);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            string remedy = e is UnauthorizedAccessException ? " To read it, run the silo as the user who owns it" : "";
            throw new OptionException($"{File.Path}: cannot read myid: {e.Message}{remedy}");
        }
    }

    private void SetClientAddress(Option portOption, Option addressOption)
    {
        bool isSecure = portOption == KnownOptions.SecureClientPort;
        if (FindClientAddress(isSecure) is not { } address)
            return;
        string kind = isSecure ? "secure client" : "client";
        int colon = address.LastIndexOf(':');
        string port = address[(colon + 1)..];
        Set(portOption, int.TryParse(port, out int number) ? $"{number}" : port, $"the {kind} port of server.N");
        if (colon > 0)
            Set(addressOption, address[..colon].Trim('[', ']'), $"the {kind} address of server.N");
    }

    private void ConvertValues()
    {
        // No such port: 0 in a file, -1 in the report of a running server.
        foreach (var option in (Option[])[KnownOptions.ClientPort, KnownOptions.SecureClientPort])
            this[option] = this[option] is "0" or "-1" ? null : this[option];
        if (this[KnownOptions.ClientPort] is null && this[KnownOptions.SecureClientPort] is not null)
            this[KnownOptions.ClientAddress] = null;
        if ("false".Equals(File["admin.enableServer"], StringComparison.OrdinalIgnoreCase))
        {
            Set(KnownOptions.HttpPort, "0", "admin.enableServer");
            if (File["admin.enableServer"] != "false")
                Findings.Add(new Finding("admin.enableServer", "ZooKeeper ignores this spelling of false, but silos apply it"));
        }
        // ZooKeeper checks ACLs for any other spelling or value, even for "true".
        if (File["skipACL"] is not "yes")
            this[KnownOptions.SkipAcl] = "false";
        if (int.TryParse(this[KnownOptions.SyncLimit], out int ticks) && int.TryParse(this[KnownOptions.TickTime], out int tick))
            this[KnownOptions.SyncLimit] = $"{KnownOptions.SyncLimit.Nearest((long)ticks * tick)}";
        foreach (var option in (Option[])[KnownOptions.MinSessionTimeout, KnownOptions.MaxSessionTimeout])
            this[option] = this[option] is "-1" ? null : this[option];
        foreach (var option in KnownOptions.All.OfType<AddressOption>())
            this[option] = Resolve(this[option]);
        ConvertWords();
    }

    private void ConvertMetrics()
    {
        if (!SettingsCheck.HasPlainMetricsPort(File.Settings))
        {
            this[KnownOptions.MetricsPort] = null;
            return;
        }
        this[KnownOptions.MetricsPort] ??= "7000";
        this[KnownOptions.MetricsAddress] ??= AllAddresses;
    }

    private void ConvertSecurity()
    {
        // Since ZooKeeper 3.10, this store has the authorities of clients, and the usual one has only those of servers.
        if (File["ssl.server.trustStore.location"] is { } trust)
        {
            Set(KnownOptions.TlsTrust, trust, "ssl.server.trustStore.location");
            this[KnownOptions.TlsTrustPasswordFile] = File["ssl.server.trustStore.passwordPath"];
            Values[TrustStorePassword] = File["ssl.server.trustStore.password"];
        }
        // Without a list, ZooKeeper accepts only the protocol of its SSLContext.
        this[KnownOptions.TlsProtocols] ??= File["ssl.protocol"];
        this[KnownOptions.SiloTlsProtocols] ??= File["ssl.quorum.protocol"];
        var superUsers = File.Settings.Where(static setting => setting.Key.StartsWith("superUser.", StringComparison.Ordinal));
        this[KnownOptions.SuperUser] =
            string.Join(',', superUsers.Select(static user => user.Value).Append(this[KnownOptions.SuperUser]));
        if (this[KnownOptions.HttpTls] is not "true")
            return;
        // The AdminServer uses the stores of the quorum: a certificate for the client port must not open it.
        this[KnownOptions.HttpTlsKeyStore] ??= File["ssl.quorum.keyStore.location"];
        this[KnownOptions.HttpTlsPasswordFile] ??= File["ssl.quorum.keyStore.passwordPath"];
        if (!File.IsTrue("admin.needClientAuth"))
            return;
        this[KnownOptions.HttpTlsClientAuth] = "need";
        this[KnownOptions.HttpTlsTrust] ??= File["ssl.quorum.trustStore.location"];
        this[KnownOptions.HttpTlsTrustPasswordFile] ??= File["ssl.quorum.trustStore.passwordPath"];
    }

    private void ConvertWords()
    {
        var words = (this[KnownOptions.FourLetterWords] ?? "")
            .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .ToLookup(static word => word == "*" || FourLetterWordHandler.Words.Contains(word));
        if (words[false].Any())
            Findings.Add(new Finding("4lw.commands.whitelist", $"silos do not answer {string.Join(", ", words[false])}"));
        // ZooKeeper adds these words to any list.
        string[] implied =
            "true".Equals(this[KnownOptions.ReadOnlyMode], StringComparison.OrdinalIgnoreCase) ? ["srvr", "isro"] : ["srvr"];
        this[KnownOptions.FourLetterWords] = string.Join(',', words[true].Union(implied));
    }

    // Like Java, it prefers IPv4. An unknown name stays, and is reported unless another source overrides it.
    private static string? Resolve(string? host)
    {
        // For .NET, but not for Java, a leading zero makes a part of an address octal.
        if (host?.Split('.') is { Length: 4 } parts && parts.All(static part => byte.TryParse(part, out _)))
            return string.Join('.', parts.Select(static part => byte.Parse(part)));
        try
        {
            return host is null || IPAddress.TryParse(host, out _)
                ? host
                : Dns.GetHostAddresses(host).MinBy(static address => address.AddressFamily)?.ToString() ?? host;
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            return host;
        }
    }
}
