using System.CommandLine;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using Coordination.Inspection;
using Coordination.Inspection.Trees;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Data.Searching;

/// <summary><c>grep</c>: the lines of data that match a pattern.</summary>
internal sealed class GrepCommand
{
    private readonly Argument<string> _pattern = new("PATTERN") { Description = "a regular expression" };
    private readonly Argument<string> _path = PathArgument.CreateOptional("where to search; / if omitted");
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
        var search = new Search(CreatePattern(scope.Arguments), scope.Arguments.GetValue(_isPathOnly));
        var client = await scope.ConnectAsync(isReadOnly: true);
        var tree = new TreeReader(client) { WithData = true }.ReadAsync(scope.Arguments.GetValue(_path)!, scope.CancellationToken);
        return await search.RunAsync(scope, tree, exitCodeIfNone: ExitCode.ConditionFailed);
    }

    private Regex CreatePattern(ParseResult arguments)
    {
        string pattern = arguments.GetValue(_pattern)!;
        // This engine needs linear time for any pattern.
        var options = RegexOptions.NonBacktracking | RegexOptions.CultureInvariant;
        if (arguments.GetValue(_ignoresCase))
            options |= RegexOptions.IgnoreCase;
        try
        {
            return new Regex(arguments.GetValue(_isFixed) ? Regex.Escape(pattern) : pattern, options);
        }
        catch (Exception exception) when (exception is ArgumentException or NotSupportedException)
        {
            string cause = exception is RegexParseException invalid
                ? string.Create(CultureInfo.InvariantCulture, $"{invalid.Error} at character {invalid.Offset}")
                : "it has a lookaround, a backreference or another construct that needs backtracking, or is too large";
            throw new ToolException(ExitCode.Usage, $"'{pattern}' is not a supported regular expression: {cause}; -F searches for plain text");
        }
    }

    private sealed class Search(Regex pattern, bool isPathOnly) : TreeSearch<MatchJson>
    {
        protected override MatchJson? Find(TreeZnode znode)
        {
            var data = znode.Data.Span;
            string text = Encoding.UTF8.GetString(data);
            if (data.Contains((byte)0) || !Utf8.IsValid(data))
                return pattern.IsMatch(text) ? new MatchJson(znode.Path, Binary: true, []) : null;
            var lines = new List<LineJson>();
            int number = 0;
            foreach (var range in text.AsSpan().Split('\n'))
            {
                var line = text.AsSpan()[range];
                number++;
                // The text after the last line feed is not a line if it is empty.
                if (line.IsEmpty && range.End.Value == text.Length)
                    break;
                line = line.TrimEnd('\r');
                if (pattern.IsMatch(line))
                    lines.Add(new(number, line.ToString()));
            }
            return lines.Count > 0 ? new MatchJson(znode.Path, Binary: false, lines) : null;
        }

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
