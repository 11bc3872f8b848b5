using System.Net;
using System.Text.Json.Serialization;
using Coordination.Consensus;
using Coordination.Engine.Log;
using Coordination.Storage;

namespace Coordination.Ensemble.Servers;

/// <summary>A server of an ensemble.</summary>
/// <param name="Host">The name or IP address at which other servers reach it.</param>
/// <param name="Port">The port for other servers.</param>
/// <param name="ElectionPort">Unused, but ZooKeeper's clients expect it in <c>/zookeeper/config</c>.</param>
/// <param name="Role">The role that the operator wants it to have.</param>
/// <param name="ClientAddress">The host and port for clients in <c>/zookeeper/config</c>; empty if it has none.</param>
internal sealed record EnsembleServer(int Id, string Host, int Port, int ElectionPort, SiloRole Role, string ClientAddress)
{
    public const int MaxId = 4000;

    /// <summary>The <see cref="Folder"/> of a server that was still ZooKeeper when silos took over. Real ids are odd, so it never
    /// responds, and the leader treats it as lost as soon as a silo runs there.</summary>
    public const long UnreplacedFolder = 2;

    /// <summary>The data folder that the leader has admitted; 0 while it waits for one.</summary>
    public long Folder { get; init; }

    /// <summary>Whether it counts for the majority. A participant does when it has caught up with the log.</summary>
    public bool IsVoter { get; init; }

    /// <summary>The highest format level that its last silo has supported.</summary>
    public int FormatLevel { get; init; } = LogFormat.EnsembleLevel;

    /// <summary>The client address in the line with which it was founded or added; empty if that has none. Null in a list
    /// that an earlier version has stored.</summary>
    public string? ListedAddress { get; init; }

    /// <summary>The address that its silo advertises; empty if there is none. Null like <see cref="ListedAddress"/>.</summary>
    public string? AdvertisedAddress { get; init; }

    /// <summary>The <see cref="SiloEntry.SecureAddress"/> of its last silo, which stays known while the server is down.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? SecureAddress { get; init; }

    /// <summary>Whether <see cref="Host"/> is only what the server assumes in place of 0.0.0.0. Clients and tools get it, but other
    /// servers treat it like 0.0.0.0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsHostAssumed { get; init; }

    [JsonIgnore]
    public MemberId Member => new(Id, Folder);

    [JsonIgnore]
    public string Address => WithPort(Port);

    [JsonIgnore]
    public string RoleName => Role == SiloRole.Observer ? "observer" : "participant";

    /// <summary>The server as in <c>/zookeeper/config</c>.</summary>
    [JsonIgnore]
    public string Line => $"server.{Id}={Address}:{ElectionPort}:{RoleName}{(ClientAddress.Length > 0 ? ";" : "")}{ClientAddress}";

    /// <summary>Whether other servers cannot use the host. In containers, a server often calls itself 0.0.0.0.</summary>
    [JsonIgnore]
    public bool IsWildcard => IsHostAssumed || IsWildcardHost(Host);

    [JsonIgnore]
    public bool IsLoopback =>
        IPAddress.TryParse(Host, out var address)
            ? IPAddress.IsLoopback(address)
            : Host.Equals("localhost", StringComparison.OrdinalIgnoreCase);

    public string WithPort(int port) => Host.Contains(':') ? $"[{Host}]:{port}" : $"{Host}:{port}";

    /// <summary>Records the address that the server's silo advertises, unless clients cannot connect to it.</summary>
    public EnsembleServer Advertising(string address) => this with { AdvertisedAddress = IsReachable(address) ? address : "" };

    internal static bool IsReachable(string address) =>
        address.LastIndexOf(':') is > 0 and var colon && !IsWildcardHost(address[..colon].Trim('[', ']'));

    internal static bool IsWildcardHost(string host) =>
        IPAddress.TryParse(host, out var address) && (address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any));
}
