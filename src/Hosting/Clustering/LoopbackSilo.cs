using System.Net;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Options;
using Orleans;
using Orleans.Configuration;
using Orleans.Runtime;

namespace Coordination.Hosting.Clustering;

/// <summary>The identity of a silo on a loopback address, which only silos of the same host can reach. Silos of other hosts can
/// have the same address and port in the shared membership table.</summary>
/// <remarks>The name ends with the identity of the host. The generation comes from the database: the table identifies silos by
/// address, port and generation, and Orleans' own generations, which count seconds, could be equal.</remarks>
internal sealed class LoopbackSilo(
    IOptions<ClusterOptions> cluster, IOptions<EndpointOptions> endPoint, IOptions<SiloOptions> silo, int generation)
    : ILocalSiloDetails
{
    private const char Separator = '@';

    public string Name { get; } = $"{silo.Value.SiloName}{Separator}{HostIdentity.Current}";

    public string ClusterId => cluster.Value.ClusterId;

    public string DnsHostName { get; } = Dns.GetHostName();

    public SiloAddress SiloAddress { get; } =
        SiloAddress.New(endPoint.Value.AdvertisedIPAddress, endPoint.Value.SiloPort, generation);

    // Orleans uses null for a silo without a gateway, although the interface does not allow it.
    public SiloAddress GatewayAddress { get; } = endPoint.Value.GatewayPort == 0
        ? null!
        : SiloAddress.New(endPoint.Value.AdvertisedIPAddress, endPoint.Value.GatewayPort, 0);

    /// <summary>Selects the silos that a silo can form an Orleans cluster with. For a silo on a loopback address, these are the
    /// silos on loopback addresses of the same host; for others, those on other addresses.</summary>
    public static MembershipTableData Reachable(MembershipTableData table, ILocalSiloDetails self) =>
        new([.. table.Members.Where(member => IsReachable(member.Item1, self.SiloAddress.Endpoint.Address))], table.Version);

    /// <inheritdoc cref="Reachable"/>
    public static bool IsReachable(MembershipEntry silo, IPAddress self)
    {
        bool isLoopback = IPAddress.IsLoopback(silo.SiloAddress.Endpoint.Address);
        if (!isLoopback || !IPAddress.IsLoopback(self))
            return isLoopback == IPAddress.IsLoopback(self);
        int separator = silo.SiloName.LastIndexOf(Separator);
        // A stored name can lack the identity. The host names are then compared.
        return separator < 0
            ? silo.HostName == Dns.GetHostName()
            : silo.SiloName.AsSpan(separator + 1).SequenceEqual(HostIdentity.Current);
    }
}

/// <summary>Identifies the host, or the network namespace, whose loopback addresses this process uses. Containers can share a host
/// name.</summary>
internal static class HostIdentity
{
    private const string BootId = "/proc/sys/kernel/random/boot_id";
    private const string NetworkNamespace = "/proc/self/ns/net";

    /// <summary>Equal for all processes that can reach each other over loopback addresses.</summary>
    public static string Current { get; } =
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Read())))[..16];

    private static string Read()
    {
        try
        {
            return $"{File.ReadAllText(BootId).Trim()} {new FileInfo(NetworkNamespace).LinkTarget}";
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // Not Linux.
            return Environment.MachineName;
        }
    }
}
