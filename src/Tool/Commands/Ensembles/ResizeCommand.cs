using System.CommandLine;
using Coordination.Client;
using Coordination.Ensemble.Servers;
using Coordination.Inspection.Control;
using Coordination.Protocol;
using Coordination.Storage;
using Coordination.Tool.Commands.Locking;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Ensembles;

/// <summary><c>ensemble resize</c>: adds and removes servers until the ensemble has those of a list.</summary>
internal sealed class ResizeCommand(CommandScope scope, IReadOnlyList<EnsembleServer> wanted, bool needsHealth)
{
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(500);

    private string? _obstacle;
    // Whether a step was sent, and neither a response nor a later list of the servers has shown its outcome.
    private bool _isStepUnknown;

    public static Command Create()
    {
        var servers = new Argument<string>("SERVERS") { Description = "all servers, as in --ensemble" };
        var needsHealth = new Option<bool>("--healthy") { Description = "first wait until the servers that stay are healthy" };
        var wait = WaitOption.Create(minSeconds: 1);
        wait.Description = wait.Description!.Replace("other clients", "the servers", StringComparison.Ordinal);
        var command = new Command("resize", "Add and remove servers until the ensemble has those of a list.")
        {
            servers,
            needsHealth,
            wait,
        };
        CommandScope.SetAction(command, scope => new ResizeCommand(
            scope, Parse(scope.Arguments.GetValue(servers)!), scope.Arguments.GetValue(needsHealth))
            .RunAsync(WaitOption.Read(scope.Arguments, wait)));
        return command;
    }

    private static IReadOnlyList<EnsembleServer> Parse(string text)
    {
        var servers = ServerList.Parse(text);
        return servers.Any(static server => server.Role == SiloRole.Participant)
            ? servers
            : throw new ToolException(ExitCode.Usage, "an ensemble needs at least one participant");
    }

    private async Task RunAsync(TimeSpan wait)
    {
        scope.InterruptionMessage = "interrupted; a part of the change may have been made. See 'coordination ensemble status'";
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(scope.CancellationToken);
        limit.CancelAfter(wait);
        try
        {
            while (!await TryResizeAsync(limit.Token))
                await Task.Delay(s_poll, limit.Token);
        }
        catch (OperationCanceledException) when (!scope.CancellationToken.IsCancellationRequested)
        {
            string message = $"gave up after {wait.TotalSeconds:0.#} s: {_obstacle ?? "no server has responded"}";
            throw _isStepUnknown
                ? new ToolException(ExitCode.NoConnection, $"{message}. The last step may have been made")
                : new ToolException(ExitCode.ConditionFailed, message);
        }
    }

    // Returns false if the connection fails: the servers may not run yet, and one that is removed disconnects its clients.
    private async Task<bool> TryResizeAsync(CancellationToken cancellationToken)
    {
        try
        {
            var client = await scope.ConnectAsAdministratorAsync();
            while (!await TryStepAsync(client, cancellationToken))
                await Task.Delay(s_poll, cancellationToken);
            return true;
        }
        catch (CoordinationException e) when (FailureMessage.Of(e) is { ExitCode: ExitCode.NoConnection } failure)
        {
            Report(failure.Message);
            return false;
        }
    }

    // Returns true if the ensemble has the wanted servers.
    private async Task<bool> TryStepAsync(CoordinationClient client, CancellationToken cancellationToken)
    {
        var result = await EnsembleRequest.SendAsync(client, OperatorCommand.Status, "", cancellationToken);
        if (result.Error == ErrorCode.Ok)
            _isStepUnknown = false;
        switch (ResizeStep.Next(result, wanted, needsHealth))
        {
            case null:
                new EnsembleReport(result).Write(scope.IsJson);
                return true;
            case { Obstacle: { } obstacle }:
                Report(obstacle);
                return false;
            case var step:
                _isStepUnknown = true;
                result = await EnsembleRequest.SendAsync(client, step.Command, step.Server, cancellationToken);
                _isStepUnknown = result.Error == ErrorCode.OperationTimeout;
                if (result.Error is ErrorCode.OperationTimeout or ErrorCode.NewConfigNoQuorum)
                    Report(result.Reason);
                else if (result.Error != ErrorCode.Ok)
                    throw new ToolException(ExitCode.ConditionFailed, result.Reason);
                else
                    Messages.Hint($"{(step.Command == OperatorCommand.Add ? "Added" : "Removed")} server {step.Server}.");
                return false;
        }
    }

    private void Report(string obstacle)
    {
        if (obstacle != _obstacle)
            Messages.Hint($"Waiting: {_obstacle = obstacle}");
    }
}
