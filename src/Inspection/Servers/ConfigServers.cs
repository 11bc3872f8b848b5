using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;

namespace Coordination.Inspection.Servers;

/// <summary>Finds the servers in ZooKeeper's lines, such as <c>server.1=host:2888:3888:participant;0.0.0.0:2181</c>.</summary>
/// <remarks>It ignores what it cannot read, because any version of ZooKeeper may have written the lines. The parser of
/// <c>--ensemble</c> instead names each mistake of the user. <c>ownHost</c> is the server that has sent the lines: in a container,
/// it often calls itself 0.0.0.0.</remarks>
internal static partial class ConfigServers
{
    private const string Host = @"(\[(?<host>[\w:.%]{1,253})\]|(?<host>[\w.-]{1,253}))";

    /// <returns>The addresses for clients. The port is null if the server has it only in its <c>clientPort</c>.</returns>
    public static IEnumerable<(string Id, string Host, int? Port)> Parse(string config, string ownHost) =>
        from line in Lines(config)
        let parts = line.Parts
        from peer in PeersOf(parts[0], ownHost).Take(1)
        let client = ClientAddress().Match(parts.ElementAtOrDefault(1) ?? "")
        let port = PortOf(client, "port")
        where client.Success && (port is not null || client.Length == 0)
        select (line.Id, HostOf(client) ?? peer.Host, port);

    /// <returns>The addresses at which servers reach each other. A line can have several.</returns>
    public static IEnumerable<(string Host, int QuorumPort, int ElectionPort)> ParsePeers(string config, string ownHost) =>
        Lines(config).SelectMany(line => PeersOf(line.Parts[0], ownHost));

    private static IEnumerable<(string Id, string[] Parts)> Lines(string config) =>
        from line in config.Split('\n', StringSplitOptions.TrimEntries)
        where line.StartsWith("server.", StringComparison.Ordinal)
        let sides = line["server.".Length..].Split('=', 2, StringSplitOptions.TrimEntries)
        select (sides[0], sides[^1].Split(';', StringSplitOptions.TrimEntries));

    private static IEnumerable<(string Host, int QuorumPort, int ElectionPort)> PeersOf(string addresses, string ownHost)
    {
        foreach (string address in addresses.Split('|', StringSplitOptions.TrimEntries))
        {
            var match = PeerAddress().Match(address);
            if (PortOf(match, "quorum") is { } quorum && PortOf(match, "election") is { } election)
                yield return (HostOf(match) ?? ownHost, quorum, election);
        }
    }

    // Null for a missing host, and for a wildcard.
    private static string? HostOf(Match match) => match.Groups["host"] is { Success: true, Value: var host }
        && !(IPAddress.TryParse(host, out var address) && (address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any)))
            ? host
            : null;

    private static int? PortOf(Match match, string group) =>
        ushort.TryParse(match.Groups[group].ValueSpan, CultureInfo.InvariantCulture, out ushort port) && port > 0 ? port : null;

    [GeneratedRegex($"^{Host}:(?<quorum>[0-9]+):(?<election>[0-9]+)")]
    private static partial Regex PeerAddress();

    [GeneratedRegex($"^(({Host}:)?(?<port>[0-9]+))?$")]
    private static partial Regex ClientAddress();
}
