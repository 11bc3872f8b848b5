using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Servers;
using Coordination.Inspection.Control;
using Coordination.Protocol;

namespace Coordination.Tool.Commands.Ensembles;

/// <summary>What <c>ensemble resize</c> does next: a command for one server, or nothing while there is an obstacle.</summary>
internal sealed record ResizeStep(OperatorCommand Command, string Server, string? Obstacle = null)
{
    /// <returns>Null if nothing is left to do.</returns>
    /// <exception cref="ToolException">The list contradicts the ensemble.</exception>
    public static ResizeStep? Next(CommandResult status, IReadOnlyList<EnsembleServer> wanted, bool needsHealth)
    {
        if (status.Error != ErrorCode.Ok)
            return Wait(status.Reason);
        var staying = status.State.Servers.Where(server => wanted.Any(other => other.Id == server.Id)).ToList();
        var leaving = status.State.Servers.Except(staying).ToList();
        ExpectSameServers(staying, wanted);
        // A new server does not vote before it has caught up, so it endangers no majority, and its process can start later.
        if (needsHealth && FindProblems(status, staying.Where(static server => server.Folder != 0)) is { } problems)
            return Wait(problems);
        if (wanted.FirstOrDefault(server => status.State.Find(server.Id) is null) is { } joining)
            return new ResizeStep(OperatorCommand.Add, joining.Line["server.".Length..]);
        if (leaving.MinBy(static server => (server.IsVoter, -server.Id)) is not { } next)
            return null;
        // The leader only demands that a majority remains. The next failure would then stop the service.
        return next.IsVoter && FindProblems(status, staying) is { } obstacle
            ? Wait(obstacle)
            : new ResizeStep(OperatorCommand.Remove, $"{next.Id}");
    }

    private static ResizeStep Wait(string obstacle) => new(OperatorCommand.Status, "", obstacle);

    // The list may be that of another ensemble.
    private static void ExpectSameServers(List<EnsembleServer> staying, IReadOnlyList<EnsembleServer> wanted)
    {
        if (staying.Count == 0)
            throw new ToolException(ExitCode.ConditionFailed, "the list has no server of this ensemble");
        foreach (var server in staying)
        {
            var listed = wanted.First(other => other.Id == server.Id);
            if (!ServerList.HaveSameAddress(server, listed) || server.Role != listed.Role)
            {
                throw new ToolException(
                    ExitCode.ConditionFailed,
                    $"server {server.Id} is the {server.RoleName} {server.Address}. Change that with 'coordination ensemble add'");
            }
        }
    }

    private static string? FindProblems(CommandResult status, IEnumerable<EnsembleServer> servers)
    {
        var report = new EnsembleReport(status with { State = status.State with { Servers = [.. servers] } });
        return report.Problems.Any() ? string.Join("; ", report.Problems) : null;
    }
}
