using System.Globalization;
using System.Net;
using Coordination.Storage;
using Coordination.ZooKeeperFrontend.FourLetterWords;

namespace Coordination.Hosting.Options;

/// <summary>Reads and checks the options. Errors are one line for the operator.</summary>
internal static class SiloOptionsReader
{
    /// <exception cref="OptionException">A value is invalid, or two options contradict each other.</exception>
    public static SiloOptions Read(IConfiguration values)
    {
        var options = new SiloOptions(values);
        foreach (var option in KnownOptions.All)
            option.Check(values);
        bool isHttpPortSet = KnownOptions.HttpPort.Text(values) is not null;
        if (options[KnownOptions.MinSessionTimeout] > options[KnownOptions.MaxSessionTimeout])
            throw new OptionException("--min-session-timeout is greater than --max-session-timeout");
        if (options[KnownOptions.MemorySoftLimit] > options[KnownOptions.MemoryHardLimit])
        {
            throw new OptionException(
                $"--memory-soft-limit is greater than --memory-hard-limit, which is {KnownOptions.MemoryHardLimit.Read(values)}");
        }
        if (options[KnownOptions.FourLetterWords].Except(["*", .. FourLetterWordHandler.Words]).FirstOrDefault() is { } unknown)
        {
            throw new OptionException(
                $"--four-letter-words contains {unknown}, but must be a list of {string.Join(", ", FourLetterWordHandler.Words)}, or * for all");
        }
        if (options.HttpPort == options[KnownOptions.ClientPort] && isHttpPortSet)
            throw new OptionException("--http-port and --client-port are the same");
        SecurityOptionsReader.Check(options);
        options.Console.Check(options);
        if (options[KnownOptions.SecureClientPort] is not 0 and var secure
            && (secure == options[KnownOptions.ClientPort] || (secure == options.HttpPort && isHttpPortSet)))
            throw new OptionException("--secure-client-port is the same as --client-port or --http-port");
        if (!options.IsMetricsPortOptional && options.MetricsEndPoint?.Port is { } metrics
            && (metrics == options[KnownOptions.ClientPort] || metrics == options[KnownOptions.SecureClientPort]))
            throw new OptionException("--metrics-port is the same as --client-port or --secure-client-port");
        // A zoo.cfg can list the servers.
        if (KnownOptions.ZooCfg.Text(values) is null)
            CheckClusterOptions(options);
        if (options[KnownOptions.AuditFile] is not null && !options[KnownOptions.AuditEnable])
            throw new OptionException("--audit-file needs --audit-enable true");
        if (KnownOptions.BackupChanges.IsRequested(values) && options[KnownOptions.BackupDir] is null)
            throw new OptionException("--backup-changes needs --backup-dir");
        if (options[KnownOptions.BackupProgram] is { } program)
        {
            if (options[KnownOptions.BackupDir] is null)
                throw new OptionException("--backup-program needs --backup-dir");
            if (!File.Exists(program))
                throw KnownOptions.BackupProgram.Invalid(program, "the path of an existing file, without arguments");
            // Each default would lose data for one kind of program.
            if (KnownOptions.BackupChanges.Text(values) is null)
            {
                throw new OptionException(
                    "--backup-program needs --backup-changes. Set it to true if the program copies each file under its own name. "
                    + "Set it to false if the program has one fixed target, because a change file would overwrite the backup");
            }
        }
        return options;
    }

    /// <exception cref="OptionException">An option needs a cluster, but the silo is standalone.</exception>
    public static void CheckClusterOptions(SiloOptions options)
    {
        if (options.PeerType == SiloRole.Observer && !KnownOptions.IsCluster(options.Values))
            throw new OptionException("--peer-type observer needs --database or --ensemble");
        // Otherwise a forgotten --ensemble would make three servers three independent silos.
        if (KnownOptions.ServerId.Text(options.Values) is not null && !KnownOptions.IsCluster(options.Values))
            throw new OptionException("--server-id needs --ensemble");
    }

    public static long FirstZxid(IConfiguration values)
    {
        // A thousand million epochs remain.
        const long max = 1L << 62;
        if (KnownOptions.FirstZxid.Text(values) is not { } text)
            return 0;
        var (digits, style) = text is ['0', 'x' or 'X', .. var hex] ? (hex, NumberStyles.AllowHexSpecifier) : (text, NumberStyles.None);
        return long.TryParse(digits, style, CultureInfo.InvariantCulture, out long zxid) && zxid is >= 0 and <= max
            ? zxid
            : throw KnownOptions.FirstZxid.Invalid(text, $"a decimal or hexadecimal number from 0 to 0x{max:x}");
    }

    public static SiloRole PeerType(IConfiguration values) => KnownOptions.PeerType.Text(values)?.ToLowerInvariant() switch
    {
        null or "participant" => SiloRole.Participant,
        "observer" => SiloRole.Observer,
        var text => throw KnownOptions.PeerType.Invalid(text, "participant or observer"),
    };

    public static string AdvertisedClientAddress(IConfiguration values)
    {
        int port = KnownOptions.ClientPort.Read(values);
        if (KnownOptions.AdvertisedClientAddress.Text(values) is not { } text)
            return GuessAddress(values, KnownOptions.ClientAddress.Read(values), port);
        if (IPAddress.TryParse(text, out var address))
            return new IPEndPoint(address, port).ToString();
        string withPort = text.EndsWith(']') || !text.Contains(':') ? $"{text}:{port}" : text;
        if (Uri.TryCreate($"tcp://{withPort}", UriKind.Absolute, out var uri) && uri.Port > 0 && withPort == $"{uri.Host}:{uri.Port}")
            return withPort;
        throw KnownOptions.AdvertisedClientAddress.Invalid(text, "the host and port for clients, such as silo1.example.org:2181");
    }

    // A plain port on loopback has the same address on every machine, so another address of the silo must name it.
    public static string ReportedAddress(SiloOptions options)
    {
        var (plain, secure) = (options.ClientEndPoint, options.SecureClientEndPoint);
        if (options.PublishesClientAddress || !IPAddress.IsLoopback(plain.Address) || !KnownOptions.IsCluster(options.Values))
            return options.AdvertisedClientAddress;
        if (secure.Port != 0 && !IPAddress.IsLoopback(secure.Address))
            return GuessAddress(options.Values, secure.Address, secure.Port);
        var silo = options[KnownOptions.SiloAddress];
        return IPAddress.IsLoopback(silo) ? options.AdvertisedClientAddress : GuessAddress(options.Values, silo, plain.Port);
    }

    // Silos that listen on all addresses must still be told apart.
    public static string GuessAddress(IConfiguration values, IPAddress client, int port)
    {
        var silo = KnownOptions.SiloAddress.Read(values);
        return !IsWildcard(client) ? new IPEndPoint(client, port).ToString()
            : !IsWildcard(silo) && !IPAddress.IsLoopback(silo) ? new IPEndPoint(silo, port).ToString()
            : $"{Dns.GetHostName()}:{port}";

        static bool IsWildcard(IPAddress address) => address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);
    }
}
