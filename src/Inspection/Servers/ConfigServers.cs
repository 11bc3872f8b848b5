using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using Coordination.Client;

namespace Coordination.Inspection.Servers;

/// <summary>Reads the addresses for clients from the value of <c>/zookeeper/config</c>.</summary>
internal static partial class ConfigServers
{
    private const string Host = @"(\[(?<host>[\w:.%]{1,253})\]|(?<host>[\w.-]{1,253}))";

    /// <summary>Finds the servers in lines such as <c>server.1=host:2888:3888:participant;0.0.0.0:2181</c>.</summary>
    /// <param name="config">The lines. Invalid ones are ignored.</param>
    /// <param name="asked">The server that has sent them. It stands in for a missing port, and for the host 0.0.0.0, by which a
    /// server in a container calls itself.</param>
    public static IEnumerable<(ServerAddress Address, bool IsPortGuessed)> Parse(string config, ServerAddress asked)
    {
        foreach (string line in config.Split('\n', StringSplitOptions.TrimEntries))
        {
            if (Line().Match(line) is not { Success: true } match)
                continue;
            // The host for clients comes last, and is preferred.
            string host = match.Groups["host"].Captures.Select(static capture => capture.Value).LastOrDefault(IsSpecific)
                ?? asked.Host;
            if (!match.Groups["port"].Success)
                yield return (new ServerAddress(host, asked.Port), true);
            else if (ushort.TryParse(match.Groups["port"].ValueSpan, CultureInfo.InvariantCulture, out ushort port) && port > 0)
                yield return (new ServerAddress(host, port), false);
        }
    }

    private static bool IsSpecific(string host) =>
        !IPAddress.TryParse(host, out var address) || !(address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any));

    [GeneratedRegex($@"^server\.[0-9]+={Host}:[0-9]+:[0-9][^;]*(;(({Host}:)?(?<port>[0-9]+))?(;.*)?)?$")]
    private static partial Regex Line();
}
