using System.Globalization;
using Coordination.Protocol;
using Coordination.Ensemble.Health;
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
            server.Id, server.Address, RoleOf(server), StateOf(server), LagOf(server), result.State.ClientAddressOf(server),
            HealthOf(server)?.FlushTime.TotalMilliseconds, HealthOf(server)?.Elections, HealthOf(server)?.Priority));
        if (isJson)
        {
            JsonOutput.Write(new EnsembleStatusJson(ZnodeText.Hex(result.State.VisibleVersion), servers, Problems));
            return;
        }
        var table = new ConsoleTable("#ID", "ADDRESS", "ROLE", "STATE", "#LAG", "CLIENTS", "#FLUSH", "#ELECTIONS", "#PRIORITY");
        foreach (var (id, address, role, state, lag, clients, flush, elections, priority) in servers)
        {
            table.Add(
                $"{id}", address, role, state, Text(lag), clients ?? "-", Text(flush, " ms"), Text(elections), Text(priority));
        }
        table.Write();
        // These servers serve, so the command succeeds.
        foreach (string remark in result.State.Servers.Where(server => StateOf(server) != "down").Select(RemarkOf).OfType<string>())
            Messages.Warning(remark);
    }

    private static string Text(double? number, string unit = "") =>
        number is { } value ? value.ToString("0.#", CultureInfo.InvariantCulture) + unit : "-";

    private string RoleOf(EnsembleServer server) =>
        server.Role == SiloRole.Observer ? "observer"
        : !server.IsVoter ? "learner"
        : !HasLeader ? "voter"
        : server.Id == result.Leader ? "leader" : "follower";

    private string StateOf(EnsembleServer server) =>
        !HasLeader ? "unknown"
        : server.Folder == 0 ? "awaited"
        : LagOf(server) is null ? "down"
        : HealthOf(server) is { Disk: DiskState.Stalled } ? "stalled"
        : CheckOf(server) is { Confirms: false } ? "behind"
        : HealthOf(server) is { Data: DataState.Damaged } ? "damaged"
        : HealthOf(server) is { Data: DataState.Different } ? "different"
        : SiloOf(server) is null || HealthOf(server) is { IsServing: false } ? "loading" : "serving";

    private string? ProblemOf(EnsembleServer server) => StateOf(server) switch
    {
        "awaited" => $"server {server.Id} has not joined yet: start it with an empty data folder, unless it runs already",
        "down" when server.Folder == EnsembleServer.UnreplacedFolder =>
            $"server {server.Id} has not been replaced yet: stop ZooKeeper there, and start a silo with --replace-zookeeper true",
        "down" when RemarkOf(server) is { } remark => $"server {server.Id} does not respond to the leader, and {remark}",
        "down" =>
            $"server {server.Id} does not respond. If its data folder is lost, run 'coordination ensemble replace {server.Id}'",
        "stalled" => $"the disk of server {server.Id} is stalled: a flush has not ended after {FlushTimeOf(server)}. "
            + "Check whether it is full or hangs",
        "behind" when HealthOf(server) is null => $"server {server.Id} does not confirm writes, or does not answer this silo",
        "behind" => $"server {server.Id} does not confirm writes in time; a flush of its disk takes {FlushTimeOf(server)}",
        "damaged" => $"server {server.Id} has a damaged file, and has not completed its repair",
        "different" => $"the tree of server {server.Id} differs from that of another server: see its /healthz",
        "loading" => $"server {server.Id} does not serve clients yet",
        _ => RoleOf(server) == "learner" ? $"server {server.Id} does not vote yet" : null,
    };

    private string? RemarkOf(EnsembleServer server) => result.Remarks?.GetValueOrDefault(server.Id);

    private CheckedServer? CheckOf(EnsembleServer server) => result.Checks?.GetValueOrDefault(server.Id);

    private ServerHealth? HealthOf(EnsembleServer server) => CheckOf(server)?.Health;

    private string FlushTimeOf(EnsembleServer server) => $"{(long?)HealthOf(server)?.FlushTime.TotalMilliseconds} ms";

    private long? LagOf(EnsembleServer server) => result.Lags.TryGetValue(server.Id, out long lag) ? lag : null;

    private RegisteredSilo? SiloOf(EnsembleServer server) =>
        result.State.Silos.FirstOrDefault(silo => (silo.Server, silo.Folder) == (server.Id, server.Folder));
}
