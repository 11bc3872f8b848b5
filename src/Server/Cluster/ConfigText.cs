using System.Globalization;
using System.Net;
using System.Text;
using Coordination.Storage;

namespace Coordination.Server.Cluster;

/// <summary>Formats the ensemble as ZooKeeper does in <c>/zookeeper/config</c>, from which clients read the addresses of
/// servers.</summary>
/// <remarks>Silos have no ports for quorum and election. ZooKeeper's parser requires both, so the lines contain ZooKeeper's default
/// ports, or the next one if clients use that port.</remarks>
internal static class ConfigText
{
    private const int QuorumPort = 2888;
    private const int ElectionPort = 3888;

    /// <summary>One line per silo: <c>server.N=HOST:PORT:PORT:ROLE;HOST:PORT</c>.</summary>
    public static IEnumerable<string> Lines(IEnumerable<SiloRecord> silos) => silos.Select(Line);

    /// <summary>Formats the value of <c>/zookeeper/config</c>; empty if there are no silos.</summary>
    /// <param name="version">A number that is higher than that of every earlier value.</param>
    public static byte[] Value(IReadOnlyList<SiloRecord> silos, long version) => silos.Count == 0
        ? []
        : Encoding.UTF8.GetBytes($"{string.Join('\n', Lines(silos))}\nversion={version:x}");

    public static string RoleOf(SiloRecord silo) => silo.Entry.Role == SiloRole.Observer ? "observer" : "participant";

    /// <summary>The host of an address <c>HOST:PORT</c>, without the brackets of IPv6.</summary>
    public static string HostOf(string address) => address[..address.LastIndexOf(':')].Trim('[', ']');

    /// <summary>Whether clients can connect to an address. They cannot if it is the wildcard address that a silo listens
    /// on.</summary>
    public static bool IsReachable(string address) =>
        !IPAddress.TryParse(HostOf(address), out var host) || !(host.Equals(IPAddress.Any) || host.Equals(IPAddress.IPv6Any));

    /// <summary>Describes a silo with a database. It counts as synced, since one that cannot reach the log serves no
    /// clients.</summary>
    public static ClusterMember MemberOf(SiloRecord silo) => new(
        silo.Number, silo.Entry.Role, WithPort(silo, QuorumPort), WithPort(silo, ElectionPort), silo.Entry.ClientAddress,
        silo.Entry.FormatLevel, IsSynced: true, silo.Entry.SecureAddress);

    private static string Line(SiloRecord silo)
    {
        string election = WithPort(silo, ElectionPort);
        return $"server.{silo.Number}={WithPort(silo, QuorumPort)}{election[election.LastIndexOf(':')..]}"
            + $":{RoleOf(silo)};{silo.Entry.ClientAddress}";
    }

    private static string WithPort(SiloRecord silo, int port)
    {
        string address = silo.Entry.ClientAddress;
        int colon = address.LastIndexOf(':');
        bool isTaken = address.AsSpan(colon + 1).SequenceEqual(port.ToString(CultureInfo.InvariantCulture));
        return $"{address[..colon]}:{(isTaken ? port + 1 : port)}";
    }
}
