using System.Net;
using System.Net.Sockets;
using Coordination.Gateway.FourLetterWords;
using Coordination.Migration.Checking;
using Coordination.Migration.Files;

namespace Coordination.Silo.Options;

/// <summary>Translates the settings of a zoo.cfg to options. A missing setting has ZooKeeper's default.</summary>
internal sealed class ZooCfgOptions
{
    // Passwords are no options, because other users can read a command line.
    public const string KeyStorePassword = "ssl.keyStore.password";
    public const string TrustStorePassword = "ssl.trustStore.password";

    // Java's wildcard address includes IPv4 and IPv6.
    private static readonly string _allAddresses = Socket.OSSupportsIPv6 ? "::" : "0.0.0.0";

    private ZooCfgOptions(ZooCfg file)
    {
        File = file;
        var check = new SettingsCheck(file.Settings, static name => OptionNames.Find(name) is not null);
        foreach (var finding in check.FindUnsupported())
            Warn($"{finding.Subject}: {finding.Problem}");
        if (string.Join(", ", check.FindUnneeded()) is { Length: > 0 } unneeded)
            Warn($"silos do not need {unneeded}");
        SetClientAddress();
        foreach (var (name, value) in file.Settings.Where(static setting => setting.Value.Length > 0))
        {
            if (name is KeyStorePassword or TrustStorePassword)
                Values[name] = value;
            else if (OptionNames.Find(name) is { } option && option != KnownOptions.DataDir.Name
                && option != KnownOptions.ServerId.Name)
                Values[option] = value;
        }
        ConvertValues();
    }

    public ZooCfg File { get; }

    /// <summary>The values by the names of the options.</summary>
    public Dictionary<string, string?> Values { get; } = new()
    {
        [KnownOptions.TickTime.Name] = "3000",
        [KnownOptions.ClientAddress.Name] = _allAddresses,
        [KnownOptions.SecureClientAddress.Name] = _allAddresses,
        [KnownOptions.HttpAddress.Name] = _allAddresses,
        [KnownOptions.MaxClientConnections.Name] = "60",
        [KnownOptions.GlobalOutstandingLimit.Name] = "1000",
        [KnownOptions.TlsOutstandingHandshakes.Name] = "0",
        [KnownOptions.EnforceQuota.Name] = "false",
        [KnownOptions.ExtendedTypesEnabled.Name] = "false",
        [KnownOptions.ReadOnlyMode.Name] = "false",
        [KnownOptions.ReconfigEnabled.Name] = "false",
    };

    /// <summary>A line for each setting that does not apply.</summary>
    public List<string> Warnings { get; } = [];

    /// <summary>The ports on which the ZooKeeper server listens for clients.</summary>
    public string?[] ClientPorts => [this[KnownOptions.ClientPort], this[KnownOptions.SecureClientPort]];

    private string? this[Option option]
    {
        get => Values.GetValueOrDefault(option.Name);
        set => Values[option.Name] = value;
    }

    /// <exception cref="OptionException">The file cannot be read.</exception>
    public static ZooCfgOptions Read(string path)
    {
        try
        {
            return new ZooCfgOptions(ZooCfg.Read(path));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new OptionException($"cannot read --zoo-cfg {path}: {e.Message}");
        }
    }

    private void Warn(string message) => Warnings.Add($"{File.Path}: {message}");

    private void SetClientAddress()
    {
        if (File.FindClientAddress() is not { } address)
            return;
        int colon = address.LastIndexOf(':');
        this[KnownOptions.ClientPort] = address[(colon + 1)..];
        if (colon > 0)
            this[KnownOptions.ClientAddress] = address[..colon].Trim('[', ']');
    }

    private void ConvertValues()
    {
        if (this[KnownOptions.ClientPort] is null && this[KnownOptions.SecureClientPort] is not null)
        {
            this[KnownOptions.ClientAddress] = null;
            Warn("clientPort is not set, but a silo always has a port without TLS. By default it listens on 127.0.0.1");
        }
        if ("false".Equals(File["admin.enableServer"], StringComparison.OrdinalIgnoreCase))
            this[KnownOptions.HttpPort] = "0";
        // ZooKeeper checks ACLs for any other spelling or value, even for "true".
        if (File["skipACL"] is not "yes")
            this[KnownOptions.SkipAcl] = "false";
        if (int.TryParse(this[KnownOptions.SyncLimit], out int ticks) && int.TryParse(this[KnownOptions.TickTime], out int tick))
            this[KnownOptions.SyncLimit] = $"{Math.Clamp((long)ticks * tick, 100, 600_000)}";
        foreach (var option in (Option[])[KnownOptions.MinSessionTimeout, KnownOptions.MaxSessionTimeout])
            this[option] = this[option] is "-1" ? null : this[option];
        if (this[KnownOptions.TlsOutstandingHandshakes] is "-1")
            this[KnownOptions.TlsOutstandingHandshakes] = "0";
        if (this[KnownOptions.JuteMaxBuffer] is ['0', 'x', .. { Length: > 0 and < 9 } hex] && hex.All(char.IsAsciiHexDigit))
            this[KnownOptions.JuteMaxBuffer] = $"{Convert.ToInt64(hex, 16)}";
        foreach (var option in KnownOptions.All.OfType<AddressOption>())
            this[option] = Resolve(this[option]);
        ConvertWords();
    }

    private void ConvertWords()
    {
        var words = (this[KnownOptions.FourLetterWords] ?? "")
            .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .ToLookup(static word => word == "*" || FourLetterWordHandler.Words.Contains(word));
        if (words[false].Any())
            Warn($"4lw.commands.whitelist: silos do not answer {string.Join(", ", words[false])}");
        // ZooKeeper adds these words to any list.
        string[] implied = "true".Equals(this[KnownOptions.ReadOnlyMode], StringComparison.OrdinalIgnoreCase) ? ["srvr", "isro"] : ["srvr"];
        this[KnownOptions.FourLetterWords] = string.Join(',', words[true].Union(implied));
    }

    // Like Java, it prefers IPv4. An unknown name stays, and is reported unless another source overrides it.
    private static string? Resolve(string? host)
    {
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
