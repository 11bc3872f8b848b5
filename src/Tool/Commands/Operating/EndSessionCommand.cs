using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Coordination.Client;
using Coordination.Inspection;
using Coordination.Inspection.Control;
using Coordination.Inspection.Sessions;
using Coordination.Protocol;
using Coordination.Tool.Connecting;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Operating;

/// <summary><c>end-session</c>: ends the session of another client, which releases its locks.</summary>
internal static class EndSessionCommand
{
    public static Command Create()
    {
        var session = new Argument<long>("SESSION") { Description = "the id, as 'locks' and 'top' show it", CustomParser = Parse };
        var isConfirmed = new Option<bool>("--yes", "-y") { Description = "do not ask for the confirmation" };
        var isDryRun = new Option<bool>("--dry-run") { Description = "only show what the session holds" };
        var command = new Command("end-session", "End the session of a client, which releases its locks.")
        {
            session, isConfirmed, isDryRun,
        };
        CommandScope.SetAction(command, scope => RunAsync(
            scope, scope.Arguments.GetValue(session), scope.Arguments.GetValue(isConfirmed), scope.Arguments.GetValue(isDryRun)));
        return command;
    }

    private static long Parse(ArgumentResult result)
    {
        string text = result.Tokens[0].Value;
        if (text is ['0', 'x' or 'X', .. var digits]
            && long.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out long id))
        {
            return id;
        }
        result.AddError($"'{text}' is not a session id such as 0x10000d2b5f50001.");
        return 0;
    }

    private static async Task RunAsync(CommandScope scope, long session, bool isConfirmed, bool isDryRun)
    {
        if (!isConfirmed && !isDryRun && ToolHost.Current.IsInputRedirected)
            throw new ToolException(ExitCode.Usage, "end-session asks for a confirmation, which needs a terminal; use --yes");
        // A session can hold znodes outside the root of the connection string.
        var client = await scope.ConnectAsAdministratorAsync();
        string id = ZnodeText.Hex(session);
        var ephemerals = await SendAsync(client, session, isDryRun: true, scope.CancellationToken);
        if (!scope.IsJson || !(isConfirmed || isDryRun))
            await ShowAsync(scope, client, session, ephemerals);
        if (!isDryRun)
        {
            if (!isConfirmed)
                await Confirmation.AskAsync($"End the session {id}? This does not stop its program.", scope.CancellationToken);
            scope.InterruptionMessage = $"interrupted; the session {id} may still be ended";
            ephemerals = await SendAsync(client, session, isDryRun: false, scope.CancellationToken);
        }
        if (scope.IsJson)
            JsonOutput.Write(new EndedSessionJson(id, !isDryRun, ephemerals.Count, ephemerals.Paths));
    }

    private static async Task ShowAsync(CommandScope scope, CoordinationClient client, long session, SessionEphemerals ephemerals)
    {
        var holdings = await SessionHoldings.ReadAsync(client, session, ephemerals.Paths, scope.CancellationToken);
        using var text = scope.IsJson ? null : StandardOutput.OpenText();
        var output = text ?? ToolHost.Current.Error;
        foreach (var holding in holdings)
        {
            string waiting = holding is { IsHeld: true, Waiting: > 0 } ? $" ({holding.Waiting} waiting)" : "";
            output.WriteLine(Printable.Line($"{holding.Relation} {holding.Path}{waiting}"));
        }
        if (ephemerals.Count == 0)
            output.WriteLine("has no locks and no other ephemeral znodes");
        else if (ephemerals.Count > ephemerals.Paths.Count)
            output.WriteLine($"owns ephemeral znodes that are not listed: {ephemerals.Count - ephemerals.Paths.Count}");
    }

    private static async Task<SessionEphemerals> SendAsync(
        CoordinationClient client, long session, bool isDryRun, CancellationToken cancellationToken)
    {
        try
        {
            return await client.SendAsync(new EndSessionRequest(session, isDryRun), cancellationToken);
        }
        catch (CoordinationException e) when (Describe(e.Code, ZnodeText.Hex(session), isDryRun) is { } failure)
        {
            throw failure;
        }
    }

    private static ToolException? Describe(ErrorCode? error, string session, bool isDryRun) => error switch
    {
        ErrorCode.Unimplemented =>
            new(ExitCode.ConditionFailed, "the server is no silo, or has a version that cannot end sessions"),
        ErrorCode.NoAuth => new(ExitCode.AccessDenied, LocalLogin.Advice),
        ErrorCode.NoNode or ErrorCode.BadArguments => new(ExitCode.NotFound, $"no other client has the session {session}"),
        ErrorCode.OperationTimeout =>
            new(ExitCode.NoConnection, "the log does not respond" + (isDryRun ? "" : "; the session may still be ended")),
        ErrorCode.SystemError => new(ExitCode.Failure, "the silo cannot write the log, so the session stays open"),
        _ => null,
    };
}
