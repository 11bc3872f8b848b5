using Coordination.Ensemble;
using Coordination.Ensemble.Servers;
using Coordination.Hosting.Diagnosing;
using Coordination.Hosting.Options;
using Coordination.Hosting.Ports;
using Coordination.Inspection.Diagnosing;
using Coordination.Server.Cluster;

namespace Coordination.Hosting.Ensembles;

/// <summary>What a server reports while it waits for its ensemble.</summary>
/// <param name="obstacle">Returns what it waits for; null if that is not known.</param>
/// <param name="readNode">Returns its member; null while its folder is not open.</param>
/// <param name="options">Valid options of a server of an ensemble.</param>
internal sealed class WaitingReport(Func<string?> obstacle, Func<EnsembleNode?> readNode, SiloOptions options)
{
    private readonly Lazy<string?> _secureAddress = new(() => SecurePort.AddressOf(options));

    public string Text => $"waiting for the ensemble: {obstacle() ?? "receiving its log"}";

    /// <summary>The response to <c>diag</c>.</summary>
    public string ToJson()
    {
        var node = readNode();
        var state = node?.State;
        int ownId = int.Parse(KnownOptions.ServerId.Text(options.Values)!);
        var servers = state?.Servers ?? ServerList.Parse(KnownOptions.Ensemble.Text(options.Values)!);
        var members = servers.Select(server => new ClusterMember(
            server.Id, server.Role, server.Address, server.WithPort(server.ElectionPort),
            state?.ClientAddressOf(server) ?? server.ClientAddress, server.FormatLevel, IsSynced: false,
            server.Id == ownId ? _secureAddress.Value : server.SecureAddress));
        var finding = new Finding(
            $"{options.ReportedAddress} is {Text}",
            "If that reason names a step, take it. Otherwise the server serves as soon as the cause has ended.",
            Causes.NotServing, Severities.Critical, Server: options.ReportedAddress);
        var others = (node is null ? [] : AddressChecks.Describe(node.ReadScreenReport(), options.ReportedAddress))
            .Select(other => other with { Server = options.ReportedAddress });
        return new SiloReport([finding, .. others], ListedServers.Of([.. members], ownId)).ToJson();
    }
}
