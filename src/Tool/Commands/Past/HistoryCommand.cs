using System.CommandLine;
using System.CommandLine.Parsing;
using Coordination.Client;
using Coordination.Inspection;
using Coordination.Inspection.Times;

namespace Coordination.Tool.Commands.Past;

/// <summary><c>history</c>: the past changes of a subtree.</summary>
internal sealed class HistoryCommand
{
    private const int DefaultLimit = 100;

    private readonly Argument<string> _path = PathArgument.CreateOptional("the znode, which need not exist any more");
    private readonly Option<Moment?> _since = MomentOption.Create("--since", "only changes since then, such as 10m or 14:05");
    private readonly Option<Moment?> _until = MomentOption.Create("--until", "only changes up to then", isEnd: true);
    private readonly Option<ZnodeChangeKind[]> _kinds = new("--change")
    {
        Description = "only these changes, separated by commas: create, update, delete, acl",
        HelpName = "CHANGES",
        CustomParser = ParseKinds,
    };

    private readonly Option<string?> _client = new("--client")
    {
        Description = "only changes by the client with this address, network or session, or with this text in its name or "
            + "identity; * is any text",
        HelpName = "TEXT",
        CustomParser = ParseClient,
    };

    private readonly Option<string?> _search =
        new("--search") { Description = "only paths that contain this text, in any case; * is any text", HelpName = "TEXT" };

    private readonly Option<bool> _isAlone = new("--only") { Description = "only the znode, without its descendants" };
    private readonly Option<bool> _withEphemerals = new("--ephemeral", "-e") { Description = "include ephemeral descendants" };
    private readonly Option<bool> _isGrouped =
        new("--group", "-g") { Description = "print only the deletions, and the newest change of each path with a count" };

    private readonly Option<long?> _limit =
        NumberOption.CreateOptional("--limit", "N", $"print at most N changes; without --since, {DefaultLimit} if omitted", 1L);

    public static Command Create()
    {
        var history = new HistoryCommand();
        var command = new Command("history", "Print the past changes of a znode and everything below it, newest first.")
        {
            history._path, history._since, history._until, history._kinds, history._client, history._search, history._isAlone,
            history._withEphemerals, history._isGrouped, history._limit,
        };
        CommandScope.SetAction(command, history.RunAsync);
        return command;
    }

    /// <summary>The name of a change in the output of <c>history</c> and <c>watch</c>.</summary>
    public static string NameOf(ZnodeChangeKind kind) => kind switch
    {
        ZnodeChangeKind.Created => "create",
        ZnodeChangeKind.Deleted => "delete",
        ZnodeChangeKind.DataSet => "update",
        ZnodeChangeKind.AclSet => "acl",
        _ => "lost",
    };

    private static ZnodeChangeKind[] ParseKinds(ArgumentResult result)
    {
        string[] names = [.. result.Tokens.SelectMany(static token => token.Value.Split(',', StringSplitOptions.TrimEntries))];
        if (names.FirstOrDefault(static name => FilterText.ParseKind(name) is null) is { } unknown)
            result.AddError($"--change needs create, update, delete or acl, not '{unknown}'.");
        return [.. names.Select(FilterText.ParseKind).OfType<ZnodeChangeKind>()];
    }

    private static string ParseClient(ArgumentResult result)
    {
        string text = result.Tokens[0].Value;
        if (!FilterText.TryParseClient(text, out string client, out string cause))
            result.AddError($"--client needs a client, not '{text}'. {cause}");
        return client;
    }

    private async Task RunAsync(CommandScope scope)
    {
        var arguments = scope.Arguments;
        var (since, until) = (arguments.GetValue(_since), arguments.GetValue(_until));
        if (since?.Time > until?.Time || since?.Zxid > until?.Zxid)
            throw new ToolException(ExitCode.Usage, "--since is later than --until");
        var filter = new Server.History.HistoryFilter
        {
            Since = PastReader.PointOf(since),
            Until = PastReader.PointOf(until),
            Kinds = arguments.GetValue(_kinds) is { Length: > 0 } kinds ? [.. kinds.Select(HistoryOutput.KindOf)] : null,
            Client = arguments.GetValue(_client),
            PathPart = arguments.GetValue(_search)?.Trim(),
            HidesEphemerals = !arguments.GetValue(_withEphemerals),
        };
        var request = new ZooKeeperFrontend.History.ChangesRequest(
            arguments.GetValue(_path)!, !arguments.GetValue(_isAlone), filter, arguments.GetValue(_isGrouped), 1, Before: null);
        var reader = new PastReader(scope, await scope.ConnectAsync(isReadOnly: true), "history");
        await new HistoryOutput(reader, request, arguments.GetValue(_limit) ?? (since is null ? DefaultLimit : long.MaxValue))
            .WriteAsync(scope.IsJson);
    }
}
