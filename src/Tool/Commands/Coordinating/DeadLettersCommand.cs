using System.CommandLine;
using System.Globalization;
using System.Text;
using System.Text.Unicode;
using Coordination.Client.Recipes;
using Coordination.Inspection;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Coordinating;

/// <summary><c>dead-letters</c>: lists the elements of a queue that have used up their attempts, and puts them back.</summary>
internal sealed class DeadLettersCommand
{
    private const int MaxShownBytes = 60;
    private const string All = "all";

    private readonly Argument<string> _path = PathArgument.Create("the path of the queue's elements", "The root is not a queue.");
    private readonly Option<string[]> _putBack = new("--put-back")
    {
        Description = $"move a dead letter to the end of the queue, or {All}; may be repeated",
        HelpName = "NAME",
    };

    public static Command Create()
    {
        var own = new DeadLettersCommand();
        var command = new Command("dead-letters", "List the dead letters of a queue, or put them back.")
        {
            own._path, own._putBack,
        };
        CommandScope.SetAction(command, own.RunAsync);
        return command;
    }

    private static DeadLetterJson ToJson(DeadLetter letter)
    {
        bool isText = Utf8.IsValid(letter.Data.Span);
        return new DeadLetterJson(
            letter.Name, SchedulingCommands.Time(letter.Time), letter.Attempts, letter.Reason,
            isText ? Encoding.UTF8.GetString(letter.Data.Span) : null, isText ? null : Convert.ToBase64String(letter.Data.Span));
    }

    private async Task RunAsync(CommandScope scope)
    {
        var (path, names, token) = (scope.Arguments.GetValue(_path)!, scope.Arguments.GetValue(_putBack)!, scope.CancellationToken);
        var client = await scope.ConnectAsync(isReadOnly: names.Length == 0);
        var letters = new DeadLetters(client, path);
        // A typing error must not look like a queue without dead letters.
        if (await client.ExistsAsync(letters.Path, token) is null)
        {
            var stat = await client.ExistsAsync(path, token)
                ?? throw new ToolException(ExitCode.NotFound, $"{path} does not exist");
            string? other = path.EndsWith(DeadLetters.Suffix, StringComparison.Ordinal) ? path[..^DeadLetters.Suffix.Length]
                : stat.NumChildren > 0 && (await client.ExistsAsync($"{path}/queue", token)
                    ?? await client.ExistsAsync($"{path}/queue{DeadLetters.Suffix}", token)) is not null ? $"{path}/queue"
                : null;
            if (other is not null)
                throw new ToolException(ExitCode.NotFound, $"{path} is not the path of a queue's elements; try {other}");
        }
        if (names.Length > 0)
            await PutBackAsync(scope, letters, names);
        else if (scope.IsJson)
            JsonOutput.WriteList(await letters.ReadAsync(token).Select(ToJson).ToListAsync(token));
        else
            await WriteTableAsync(letters, token);
    }

    private static async Task WriteTableAsync(DeadLetters letters, CancellationToken cancellationToken)
    {
        var table = new ConsoleTable("NAME", "TIME", "#ATTEMPTS", "DATA", "REASON");
        await foreach (var letter in letters.ReadAsync(cancellationToken))
        {
            var data = letter.Data;
            table.Add(
                letter.Name, SchedulingCommands.Time(letter.Time), letter.Attempts.ToString(CultureInfo.InvariantCulture),
                data.Length > MaxShownBytes ? Printable.Data(data.Span[..MaxShownBytes]) + "…" : Printable.Data(data.Span),
                letter.Reason);
        }
        table.Write();
    }

    private static async Task PutBackAsync(CommandScope scope, DeadLetters letters, string[] names)
    {
        // The names are read first, because an element that fails again gets a new one.
        var token = scope.CancellationToken;
        bool isAll = names.Contains(All);
        var moved = new List<string>();
        foreach (string name in isAll ? await letters.ReadAsync(token).Select(static one => one.Name).ToArrayAsync(token) : names)
        {
            if (await letters.PutBackAsync(name, token))
                moved.Add(name);
            scope.InterruptionMessage = $"interrupted after {moved.Count} dead letters";
        }
        if (scope.IsJson)
        {
            JsonOutput.Write(new PutBackJson(moved));
        }
        else
        {
            using var output = StandardOutput.OpenText();
            moved.ForEach(output.WriteLine);
        }
        if (!isAll && names.Except(moved).FirstOrDefault() is { } missing)
            throw new ToolException(ExitCode.NotFound, $"{letters.Path} has no dead letter '{missing}'");
    }
}
