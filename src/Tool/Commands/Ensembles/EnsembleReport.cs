using Coordination.Protocol;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Servers;
using Coordination.Storage;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Ensembles;

/// <summary>The servers of an ensemble, and what is wrong with them.</summary>
internal sealed class EnsembleReport(CommandResult result)
{
    public IEnumerable<string> Problems => HasLeader ? result.State.Servers.Select(ProblemOf).OfType<string>() : [result.Reason];

    private bool HasLeader => result.Error == ErrorCode.Ok;

    public void Write(bool isJson)
    {
        var servers = result.State.Servers.Select(server => new EnsembleServerJson(
            server.Id, server.Address, RoleOf(server), StateOf(server), LagOf(server), result.State.ClientAddressOf(server)));
        if (isJson)
        {
            JsonOutput.Write(new EnsembleStatusJson(ZnodeText.Hex(result.State.Version), servers, Problems));
            return;
        }
        var table = new ConsoleTable("#ID", "ADDRESS", "ROLE", "STATE", "#LAG", "CLIENTS");
        foreach (var (id, address, role, state, lag, clients) in servers)
            table.Add($"{id}", address, role, state, lag is null ? "-" : $"{lag}", clients ?? "-");
        table.Write();
    }

    private string RoleOf(EnsembleServer server) =>
        server.Role == SiloRole.Observer ? "observer"
        : !server.IsVoter ? "learner"
        : !HasLeader ? "voter"
        : server.Id == result.Leader ? "leader" : "follower";

    private string StateOf(EnsembleServer server) =>
        !HasLeader ? "unknown"
        : server.Folder == 0 ? "awaited"
        : LagOf(server) is null ? "down"
        : SiloOf(server) is null ? "loading" : "serving";

    private string? ProblemOf(EnsembleServer server) => StateOf(server) switch
    {
        "awaited" => $"server {server.Id} has not joined yet: start it with an empty data folder",
        "down" =>
            $"server {server.Id} does not respond. If its data folder is lost, run 'coordination ensemble replace {server.Id}'",
        "loading" => $"server {server.Id} does not serve clients yet",
        _ => RoleOf(server) == "learner" ? $"server {server.Id} does not vote yet" : null,
    };

    private long? LagOf(EnsembleServer server) => result.Lags.TryGetValue(server.Id, out long lag) ? lag : null;

    private RegisteredSilo? SiloOf(EnsembleServer server) =>
        result.State.Silos.FirstOrDefault(silo => (silo.Server, silo.Folder) == (server.Id, server.Folder));
}
