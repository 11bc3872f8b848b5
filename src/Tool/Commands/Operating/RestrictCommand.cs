using System.CommandLine;
using System.Globalization;
using Coordination.Client;
using Coordination.Inspection.Control;
using Coordination.Protocol;
using Coordination.Tool.Connecting;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Operating;

/// <summary><c>restrict</c>: limits or blocks a login or an address on all silos, and lists the restrictions.</summary>
internal sealed class RestrictCommand
{
    private readonly Argument<string?> _client = new("CLIENT")
    {
        Description = "an address, sasl:NAME or x509:SUBJECT; without it, the restrictions are listed",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<int?> _rate = new("--rate")
    {
        Description = "limit it to N requests per second on each silo",
        HelpName = "N",
    };

    private readonly Option<bool> _block = new("--block") { Description = "disconnect it, and let its sessions expire" };
    private readonly Option<bool> _lift = new("--lift") { Description = "end its limit or block now" };
    private readonly Option<double?> _duration =
        DurationOption.CreateOptional("--for", "how long the limit or block lasts, such as 10m", 1, Restriction.MaxSeconds);

    public static Command Create()
    {
        var own = new RestrictCommand();
        var command = new Command("restrict", "Limit or block a login or an address on all silos.")
        {
            own._client, own._rate, own._block, own._duration, own._lift,
        };
        CommandScope.SetAction(command, own.RunAsync);
        return command;
    }

    private static ToolException? Describe(ErrorCode? error) => error switch
    {
        ErrorCode.Unimplemented =>
            new(ExitCode.ConditionFailed, "the server is no silo, or has a version that cannot restrict clients"),
        ErrorCode.NoAuth => new(ExitCode.AccessDenied, LocalLogin.Advice),
        ErrorCode.OperationTimeout => new(ExitCode.NoConnection, "the log does not respond; a change may still be made"),
        ErrorCode.SystemError => new(ExitCode.Failure, "the silo cannot write the log, so nothing has changed"),
        _ => null,
    };

    private async Task RunAsync(CommandScope scope)
    {
        var change = ReadChange(scope.Arguments);
        if (change.Seconds > 0 && Restriction.HasPort(scope.Arguments.GetValue(_client)!))
        {
            Messages.Warning(
                $"the port is ignored, so the restriction of {change.Client} applies to all clients on that host. "
                + "To disconnect only one client, use 'coordination end-session'");
        }
        var client = await scope.ConnectAsAdministratorAsync();
        RestrictionList list;
        try
        {
            list = await client.SendAsync(new RestrictRequest(change), scope.CancellationToken);
        }
        catch (CoordinationException e) when (Describe(e.Code) is { } failure)
        {
            throw failure;
        }
        if (list.Rejection is { } rejection)
            throw new ToolException(change.Seconds == 0 ? ExitCode.NotFound : ExitCode.ConditionFailed, rejection);
        var all = list.Restrictions.Select(static one =>
            new RestrictedJson(one.Client, one.Rate == 0 ? null : one.Rate, ZnodeText.Time(one.Until.ToUnixTimeMilliseconds())));
        if (scope.IsJson)
        {
            JsonOutput.WriteList(all);
            return;
        }
        ClientTable.Write(
            ["CLIENT", "#REQUESTS/S", "UNTIL"],
            [.. all.Select(static one => ((string[])
                [one.Client, one.Rate?.ToString(CultureInfo.InvariantCulture) ?? "blocked", one.Until], (string?)null))]);
    }

    private RestrictionChange ReadChange(ParseResult arguments)
    {
        var (text, rate, seconds) = (arguments.GetValue(_client), arguments.GetValue(_rate), arguments.GetValue(_duration));
        bool lifts = arguments.GetValue(_lift);
        int actions = ((bool[])[rate is not null, arguments.GetValue(_block), lifts]).Count(static isGiven => isGiven);
        if (text is null && actions == 0 && seconds is null)
            return new RestrictionChange();
        string client = Restriction.ParseClient(text ?? "") ?? throw new ToolException(
            ExitCode.Usage, $"{(text is null ? "the client is missing" : $"'{text}' is not a client")}. {Restriction.Forms}");
        string? problem = actions != 1 ? "give one of --rate, --block and --lift"
            : rate is < 1 or > Restriction.MaxRate ? $"--rate needs a number from 1 to {Restriction.MaxRate}"
            : lifts ? (seconds is null ? null : "--lift takes no --for")
            : seconds is null ? "say how long it lasts, such as --for 10m"
            : null;
        return problem is null
            ? new RestrictionChange(client, rate ?? 0, (int)Math.Ceiling(seconds ?? 0))
            : throw new ToolException(ExitCode.Usage, problem);
    }
}
