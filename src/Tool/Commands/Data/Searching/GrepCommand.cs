using System.CommandLine;
using Coordination.Inspection;
using Coordination.Inspection.Searching;
using Coordination.Inspection.Trees;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Data.Searching;

/// <summary><c>grep</c>: the lines of data that match a pattern.</summary>
internal sealed class GrepCommand
{
    private readonly Argument<string> _pattern = new("PATTERN") { Description = "a regular expression" };
    private readonly Argument<string> _path = PathArgument.CreateOptional("where to search");
    private readonly Option<bool> _isFixed = new("--fixed-strings", "-F") { Description = "PATTERN is plain text" };
    private readonly Option<bool> _ignoresCase = new("--ignore-case", "-i") { Description = "ignore the difference between upper and lower case" };
    private readonly Option<bool> _isPathOnly = new("--paths-only", "-l") { Description = "print only the paths of the znodes" };

    public static Command Create()
    {
        var grep = new GrepCommand();
        var command = new Command("grep", "Print the lines of data that match a pattern, with the paths of their znodes.")
        {
            grep._pattern, grep._path, grep._isFixed, grep._ignoresCase, grep._isPathOnly,
        };
        CommandScope.SetAction(command, grep.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(CommandScope scope)
    {
        var arguments = scope.Arguments;
        var pattern =
            new DataPattern(arguments.GetValue(_pattern)!, arguments.GetValue(_isFixed), arguments.GetValue(_ignoresCase));
        var search = new Search(pattern, arguments.GetValue(_isPathOnly));
        var client = await scope.ConnectAsync(isReadOnly: true);
        var tree = new TreeReader(client) { WithData = true }.ReadAsync(scope.Arguments.GetValue(_path)!, scope.CancellationToken);
        return await search.RunAsync(scope, tree, exitCodeIfNone: ExitCode.ConditionFailed);
    }

    private sealed class Search(DataPattern pattern, bool isPathOnly) : TreeSearch<MatchJson>
    {
        protected override MatchJson? Find(TreeZnode znode) => pattern.Find(znode.Data.Span) is { } match
            ? new MatchJson(znode.Path, match.IsBinary, match.Lines.Select(static line => new LineJson(line.Number, line.Text)))
            : null;

        protected override void Print(TextWriter output, MatchJson match)
        {
            string path = Printable.Line(match.Path);
            if (isPathOnly)
                output.WriteLine(path);
            else if (match.Binary)
                output.WriteLine($"{path}: binary data matches");
            else
                foreach (var (_, text) in match.Lines)
                    output.WriteLine($"{path}:{Printable.Lines(text)}");
        }

        protected override JsonRecord ToJson(MatchJson match) => match;
    }
}
