using System.Globalization;
using Coordination.Migration.Checking;
using Coordination.Migration.Files;

namespace Coordination.Hosting.Options;

/// <summary>Reads the lines of a zoo.cfg that name an option, and reports those that ZooKeeper reads differently.</summary>
internal sealed class ZooCfgLines
{
    // ZooKeeper reads these numbers with Integer.parseInt, and all others with Integer.decode.
    private static readonly string[] _decimalNumbers =
    [
        "clientPort", "secureClientPort", "tickTime", "maxClientCnxns", "minSessionTimeout", "maxSessionTimeout", "syncLimit",
        "ssl.handshakeDetectionTimeoutMillis", "metricsProvider.httpPort",
    ];

    // ZooKeeper turns a line into the property zookeeper.NAME, so it reads these only from the command line of the JVM.
    private static readonly Option[] _jvmOptions =
    [
        KnownOptions.ReadOnlyMode, KnownOptions.SaslUsersFile, KnownOptions.ContainerCheckInterval,
        KnownOptions.ContainerMaxPerMinute, KnownOptions.ContainerMaxNeverUsed,
    ];

    // The exact names of the lines that ZooKeeper reads.
    private static readonly HashSet<string> _names =
    [
        .. KnownOptions.All.Except(_jvmOptions).Select(static option => option.ZooKeeperName).OfType<string>(), .. _decimalNumbers,
        "peerType", "reconfigEnabled", "extendedTypesEnabled", "skipACL", "enforce.auth.enabled", "enforce.auth.schemes",
        "sessionRequireClientSASLAuth", "superUser", "enforceQuota", "audit.enable", "globalOutstandingLimit",
        "connection_throttle_tokens", "connection_throttle_fill_time", "connection_throttle_fill_count", "largeRequestThreshold",
        "largeRequestMaxBytes", "allowSaslFailedClients", "client.portUnification",
    ];

    // A line that ZooKeeper ignores must not grant access. Other such lines apply, because they can protect the silo or
    // locate its data.
    private static readonly Option[] _grantingOptions =
    [
        KnownOptions.SkipAcl, KnownOptions.SuperDigest, KnownOptions.SuperUser, KnownOptions.X509SuperUser,
        KnownOptions.TlsClientAuth, KnownOptions.FourLetterWords, KnownOptions.ReconfigEnabled, KnownOptions.KerberosAuthToLocal,
        KnownOptions.KerberosRemoveHost, KnownOptions.KerberosRemoveRealm, KnownOptions.ExistsChecksAcl,
    ];

    public ZooCfgLines(ZooCfg file)
    {
        bool IsRead(string name) => _names.Contains(name) || file.JvmProperties.Contains(name);

        // The lines that ZooKeeper reads come first, and no other spelling overrides them.
        foreach (var (name, value) in file.Settings.OrderByDescending(setting => IsRead(setting.Key)))
        {
            string? found = OptionNames.Find(name);
            var option = KnownOptions.All.FirstOrDefault(known => known.Name == found);
            if (option is null || value.Length == 0 || option == KnownOptions.DataDir || option == KnownOptions.ServerId)
                continue;
            bool isIgnored = !IsRead(name);
            if (isIgnored && (_grantingOptions.Contains(option) || Values.ContainsKey(option)))
            {
                Report(name, $"ZooKeeper ignores this line, and so do silos. To apply it, set {option}");
                continue;
            }
            if (Convert(option, name, value, isRead: !isIgnored) is not { } converted)
                continue;
            Values[option] = (name, converted);
            if (isIgnored)
                Report(name, $"ZooKeeper ignores this line, but silos apply it. Remove it, or set {option} instead");
        }
    }

    public Dictionary<Option, (string Line, string Value)> Values { get; } = [];

    public List<Finding> Findings { get; } = [];

    // Like Java's Integer.decode. Null if the text is no number.
    private static long? Decode(string text)
    {
        int sign = text[0] == '-' ? -1 : 1;
        var (digits, radix) = (text[0] is '-' or '+' ? text[1..] : text) switch
        {
            ['0', 'x' or 'X', .. var rest] => (rest, 16),
            ['#', .. var rest] => (rest, 16),
            ['0', _, ..] and var octal => (octal, 8),
            var plain => (plain, 10),
        };
        long number = 0;
        foreach (char character in digits)
        {
            int digit = "0123456789abcdef".IndexOf(char.ToLowerInvariant(character));
            if (digit < 0 || digit >= radix || number > int.MaxValue)
                return null;
            number = number * radix + digit;
        }
        return digits.Length > 0 && sign * number is >= int.MinValue and <= int.MaxValue ? sign * number : null;
    }

    // Null if the line has no effect.
    private string? Convert(Option option, string name, string value, bool isRead) => option switch
    {
        NumberOption number => ConvertNumber(number, name, value),
        // Another id would match other ACLs.
        FlagOption when option == KnownOptions.KerberosRemoveHost || option == KnownOptions.KerberosRemoveRealm =>
            ConvertExactFlag(name, value),
        FlagOption when option != KnownOptions.SkipAcl && isRead => ConvertFlag(name, value),
        _ => value,
    };

    private string? ConvertNumber(NumberOption option, string name, string value)
    {
        long number;
        if (_decimalNumbers.Contains(name) || option == KnownOptions.SyncLimit)
        {
            // ZooKeeper does not start with such a value either.
            if (!long.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out number))
                return value;
        }
        else if (Decode(value) is { } decoded)
        {
            number = decoded;
        }
        else
        {
            Report(name, $"{value} is no number for ZooKeeper, so the default applies");
            return null;
        }
        // Another port would not do, and the sync limit is still in ticks.
        bool isExact = option.Name.EndsWith("-port", StringComparison.Ordinal) || option == KnownOptions.SyncLimit;
        long nearest = isExact ? number : option.Nearest(number);
        if (nearest != number)
            Report(name, $"{value} is beyond the bounds of {option}, so silos use {nearest}");
        return $"{nearest}";
    }

    private string ConvertFlag(string name, string value)
    {
        bool? flag = FlagOption.Parse(value);
        if (flag is null)
            Report(name, $"{value} means false for ZooKeeper and for silos. Write true or false, with nothing after it");
        else if (flag.Value && !value.Equals("true", StringComparison.OrdinalIgnoreCase))
            Report(name, $"{value} means true for silos, but not for ZooKeeper. Write true or false");
        return flag == true ? "true" : "false";
    }

    private string ConvertExactFlag(string name, string value)
    {
        if (value != "true" && FlagOption.Parse(value) != false)
            Report(name, $"{value} means false for ZooKeeper and for silos. Write true or false, in lower case");
        return value == "true" ? "true" : "false";
    }

    private void Report(string name, string problem) => Findings.Add(new Finding(name, problem));
}
