using System.CommandLine;
using System.Globalization;
using System.Text;
using System.Text.Unicode;
using Coordination.Client.Recipes;
using Coordination.Inspection;
using Coordination.Inspection.Scheduling;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Scheduling;

/// <summary><c>dead-letters</c>: lists, puts back and deletes the elements that have used up their attempts.</summary>
internal sealed class DeadLettersCommand
{
    private const int MaxShownBytes = 60;
    private const string All = DeadLetterCommand.All;

    private readonly Argument<string> _path = PathArgument.Create("the path of the queue's elements", "The root is not a queue.");
    private readonly Option<string[]> _putBack = new("--put-back")
    {
        Description = $"move a dead letter to the end of the queue, or {All}; may be repeated",
        HelpName = "NAME",
    };

    private readonly Option<string[]> _delete = new("--delete")
    {
        Description = $"delete a dead letter, or {All}; may be repeated",
        HelpName = "NAME",
    };

    private readonly Option<string> _after = new("--after") { Description = "list only those after this one", HelpName = "NAME" };
    private readonly Option<int?> _limit = new("--limit") { Description = "list at most this many", HelpName = "N" };
    private readonly Option<bool> _yes = new("--yes", "-y") { Description = $"do not ask before --delete {All}" };

    public static Command Create()
    {
        var own = new DeadLettersCommand();
        var command = new Command("dead-letters", "List the dead letters of a queue, put them back, or delete them.")
        {
            own._path, own._putBack, own._delete, own._after, own._limit, own._yes,
        };
        CommandScope.SetAction(command, own.RunAsync);
        return command;
    }

    private static DeadLetterJson ToJson(DeadLetter letter)
    {
        bool isText = Utf8.IsValid(letter.Data.Span);
        return new DeadLetterJson(
            letter.Name, SchedulingCommands.Time(letter.Time), letter.Attempts, letter.Reason,
            isText ? Encoding.UTF8.GetString(letter.Data.Span) : null, isText ? null : Convert.ToBase64String(letter.Data.Span),
            letter.Id);
    }

    private async Task RunAsync(CommandScope scope)
    {
        var (arguments, token) = (scope.Arguments, scope.CancellationToken);
        string[] putBack = arguments.GetValue(_putBack)!;
        string[] delete = arguments.GetValue(_delete)!;
        string? after = arguments.GetValue(_after);
        int? limit = arguments.GetValue(_limit);
        bool lists = putBack.Length + delete.Length == 0;
        if (putBack.Length > 0 && delete.Length > 0)
            throw new ToolException(ExitCode.Usage, "use either --put-back or --delete");
        if (!lists && (after is not null || limit is not null))
            throw new ToolException(ExitCode.Usage, "--after and --limit apply only to the list");
        if (limit < 1)
            throw new ToolException(ExitCode.Usage, "--limit must be at least 1");
        if (after is not null && !DeadLetters.IsName(after))
            throw new ToolException(ExitCode.Usage, $"--after needs the name of a dead letter, not '{after}'");
        var client = await scope.ConnectAsync(isReadOnly: lists);
        var letters = await DeadLetterCommand.FindAsync(client, arguments.GetValue(_path)!, token);
        var page = letters.ReadAfterAsync(after ?? "", limit ?? int.MaxValue, token);
        if (!lists)
            await RemoveAsync(scope, letters, [.. putBack, .. delete], deletes: delete.Length > 0);
        else if (scope.IsJson)
            JsonOutput.WriteList(await page.Select(ToJson).ToListAsync(token));
        else
            await WriteTableAsync(page);
    }

    private static async Task WriteTableAsync(IAsyncEnumerable<DeadLetter> letters)
    {
        var table = new ConsoleTable("NAME", "TIME", "#ATTEMPTS", "DATA", "REASON");
        await foreach (var letter in letters)
        {
            var data = letter.Data;
            table.Add(
                letter.Name, SchedulingCommands.Time(letter.Time), letter.Attempts.ToString(CultureInfo.InvariantCulture),
                data.Length > MaxShownBytes ? Printable.Data(data.Span[..MaxShownBytes]) + "…" : Printable.Data(data.Span),
                letter.Reason);
        }
        table.Write();
    }

    private async Task RemoveAsync(CommandScope scope, DeadLetters letters, string[] names, bool deletes)
    {
        var token = scope.CancellationToken;
        var command = await DeadLetterCommand.PlanAsync(letters, names, deletes, token);
        if (deletes && command.IsForAll && !scope.Arguments.GetValue(_yes))
        {
            if (ToolHost.Current.IsInputRedirected)
                throw new ToolException(ExitCode.Usage, $"without a terminal, --delete {All} needs --yes");
            await Confirmation.AskAsync($"Delete {command.Names.Count} dead letters of {letters.QueuePath}?", token);
        }
        var moved = new List<string>();
        await foreach (string name in command.RunAsync(around: null, token))
        {
            moved.Add(name);
            scope.InterruptionMessage = $"interrupted after {moved.Count} dead letters";
        }
        if (scope.IsJson && deletes)
        {
            JsonOutput.Write(new DeletedLettersJson(moved));
        }
        else if (scope.IsJson)
        {
            JsonOutput.Write(new PutBackJson(moved));
        }
        else
        {
            using var output = StandardOutput.OpenText();
            moved.ForEach(output.WriteLine);
        }
        if (command.FindMissing(moved) is { } missing)
            throw missing;
    }
}
