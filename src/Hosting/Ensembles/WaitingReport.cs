using Coordination.Ensemble.Servers;
using Coordination.Hosting.Diagnosing;
using Coordination.Hosting.Options;
using Coordination.Hosting.Ports;
using Coordination.Inspection.Diagnosing;
using Coordination.Server.Cluster;

namespace Coordination.Hosting.Ensembles;

/// <summary>What a server reports while it waits for its ensemble.</summary>
/// <param name="obstacle">Returns what it waits for; null if that is not known.</param>
/// <param name="stored">Returns the state in its folder; null if that has none, or is not open.</param>
/// <param name="options">Valid options of a server of an ensemble.</param>
internal sealed class WaitingReport(Func<string?> obstacle, Func<EnsembleState?> stored, SiloOptions options)
{
    private readonly Lazy<string?> _secureAddress = new(() => SecurePort.AddressOf(options));

    public string Text => $"waiting for the ensemble: {obstacle() ?? "receiving its log"}";

    /// <summary>The response to <c>diag</c>.</summary>
    public string ToJson()
    {
        var state = stored();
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
        return new SiloReport([finding], ListedServers.Of([.. members], ownId)).ToJson();
    }
}
