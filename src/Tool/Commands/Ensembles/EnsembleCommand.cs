using System.CommandLine;
using Coordination.Inspection.Control;
using Coordination.Protocol;
using Coordination.Tool.Output;
using CommandResult = Coordination.Ensemble.Messages.CommandResult;

namespace Coordination.Tool.Commands.Ensembles;

/// <summary><c>ensemble</c>: shows and changes the servers of silos without a database.</summary>
internal static class EnsembleCommand
{
    public static Command Create()
    {
        var status = new Command("status", "Show the servers, and fail unless all serve and confirm writes.");
        CommandScope.SetAction(status, ShowStatusAsync);
        return new Command("ensemble", "Show and change the servers of silos that were started with --ensemble.")
        {
            status,
            Change(
                OperatorCommand.Add, "Add a server, or change its address or role.", "SERVER",
                "ID=HOST:PORT, or ID=HOST:PORT:observer"),
            Change(OperatorCommand.Remove, "Remove a server.", "ID", "its server id"),
            Change(OperatorCommand.Replace, "Give up the data folder of a server, and admit its next one.", "ID", "its server id"),
            Change(OperatorCommand.Transfer, "Make another server the leader.", "ID", "its server id; by default any other voter"),
            ResizeCommand.Create(),
            RecoverCommand.Create(),
        };
    }

    private static Command Change(OperatorCommand kind, string description, string name, string meaning)
    {
        var server = new Argument<string?>(name)
        {
            Description = meaning,
            Arity = kind == OperatorCommand.Transfer ? ArgumentArity.ZeroOrOne : ArgumentArity.ExactlyOne,
        };
        var command = new Command(kind.ToString().ToLowerInvariant(), description) { server };
        CommandScope.SetAction(command, scope => ChangeAsync(scope, kind, scope.Arguments.GetValue(server) ?? ""));
        return command;
    }

    private static async Task<int> ShowStatusAsync(CommandScope scope)
    {
        // Without a majority, only read-only clients are served. Otherwise the new session is a row that all servers must confirm.
        var client = await scope.ConnectAsync(isReadOnly: true, withRoot: false);
        var report = new EnsembleReport(
            await EnsembleRequest.SendAsync(client, OperatorCommand.Status, "", scope.CancellationToken));
        report.Write(scope.IsJson);
        foreach (string problem in report.Problems)
            Messages.Error(problem);
        return report.Problems.Any() ? ExitCode.Failure : ExitCode.Success;
    }

    private static async Task ChangeAsync(CommandScope scope, OperatorCommand kind, string server)
    {
        var client = await scope.ConnectAsAdministratorAsync();
        if (kind == OperatorCommand.Remove)
        {
            // For reconfig, an unknown id is no error.
            var before = await EnsembleRequest.SendAsync(client, OperatorCommand.Status, "", scope.CancellationToken);
            if (int.TryParse(server, out int id) && before.State.Find(id) is null)
                throw new ToolException(ExitCode.NotFound, $"the ensemble has no server {id}");
        }
        scope.InterruptionMessage = "interrupted; the change may have been made. See 'coordination ensemble status'";
        var report = new EnsembleReport(Check(await EnsembleRequest.SendAsync(client, kind, server, scope.CancellationToken)));
        report.Write(scope.IsJson);
        foreach (string problem in report.Problems)
            Messages.Hint($"{problem}.");
    }

    private static CommandResult Check(CommandResult result) => result.Error switch
    {
        ErrorCode.Ok => result,
        ErrorCode.OperationTimeout => throw new ToolException(
            ExitCode.NoConnection, $"{result.Reason}. The change may have been made. See 'coordination ensemble status'"),
        _ => throw new ToolException(ExitCode.ConditionFailed, result.Reason),
    };
}
