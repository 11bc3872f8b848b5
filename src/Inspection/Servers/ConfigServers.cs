using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;

namespace Coordination.Inspection.Servers;

/// <summary>Reads the addresses for clients from the value of <c>/zookeeper/config</c>.</summary>
internal static partial class ConfigServers
{
    private const string Host = @"(\[(?<host>[\w:.%]{1,253})\]|(?<host>[\w.-]{1,253}))";

    /// <summary>Finds the servers in lines such as <c>server.1=host:2888:3888:participant;0.0.0.0:2181</c>.</summary>
    /// <param name="config">The lines. Invalid ones are ignored.</param>
    /// <param name="ownHost">The server that has sent them. In a container, it often calls itself 0.0.0.0.</param>
    /// <returns>The addresses. The port is null if the server has it only in its <c>clientPort</c>.</returns>
    public static IEnumerable<(string Host, int? Port)> Parse(string config, string ownHost)
    {
        foreach (string line in config.Split('\n', StringSplitOptions.TrimEntries))
        {
            if (Line().Match(line) is not { Success: true } match)
                continue;
            // The host for clients comes last, and is preferred.
            string host = match.Groups["host"].Captures.Select(static capture => capture.Value).LastOrDefault(IsSpecific)
                ?? ownHost;
            if (!match.Groups["port"].Success)
                yield return (host, null);
            else if (ushort.TryParse(match.Groups["port"].ValueSpan, CultureInfo.InvariantCulture, out ushort port) && port > 0)
                yield return (host, port);
        }
    }

    private static bool IsSpecific(string host) =>
        !IPAddress.TryParse(host, out var address) || !(address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any));

    [GeneratedRegex($@"^server\.[0-9]+={Host}:[0-9]+:[0-9][^;]*(;(({Host}:)?(?<port>[0-9]+))?(;.*)?)?$")]
    private static partial Regex Line();
}
