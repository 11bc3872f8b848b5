using System.CommandLine;
using Coordination.Client;
using Coordination.Inspection;
using Coordination.Inspection.Control;
using Coordination.Protocol;
using Coordination.Tool.Connecting;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Operating;

/// <summary><c>console-link</c>: prints a link that logs in to the console of a silo.</summary>
internal static class ConsoleLinkCommand
{
    public static Command Create()
    {
        var command = new Command("console-link", "Print a link that logs in to the console of a silo.");
        CommandScope.SetAction(command, RunAsync);
        return command;
    }

    private static async Task RunAsync(CommandScope scope)
    {
        var client = await scope.ConnectAsAdministratorAsync(isReadOnly: true);
        string url = await RequestAsync(client, scope.CancellationToken);
        if (url.Length == 0)
            throw new ToolException(ExitCode.ConditionFailed, "the silo serves no console; see its --http-port and --console");
        if (scope.IsJson)
        {
            JsonOutput.Write(new ConsoleLinkJson(url));
            return;
        }
        using (var output = StandardOutput.OpenText())
            output.WriteLine(Printable.Line(url));
        Messages.Hint("The link works once, within ten minutes.");
    }

    private static async Task<string> RequestAsync(CoordinationClient client, CancellationToken cancellationToken)
    {
        try
        {
            return await client.SendAsync(new ConsoleLinkRequest(), cancellationToken);
        }
        catch (AccessDeniedException)
        {
            throw new ToolException(ExitCode.AccessDenied, LocalLogin.Advice);
        }
        catch (CoordinationException e) when (e.Code == ErrorCode.Unimplemented)
        {
            throw new ToolException(ExitCode.ConditionFailed, "the server is no silo, or has a version that makes no links");
        }
    }
}

internal sealed record ConsoleLinkJson(string Url) : JsonRecord;
