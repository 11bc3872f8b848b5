using System.CommandLine;
using Coordination.Inspection;
using Coordination.Inspection.Searching;
using Coordination.Inspection.Trees;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Data.Searching;

/// <summary><c>find</c>: the paths of the znodes that meet conditions.</summary>
internal sealed class FindCommand
{
    private readonly Argument<string> _path = PathArgument.CreateOptional("where to search");

    // The find of Unix has -name.
    private readonly Option<string?> _name = new("--name", "-n", "-name")
    {
        // The help lists only one of two names that differ in their dashes.
        Description = "only znodes with this name, in which * stands for any text and ? for one character; also --name",
        HelpName = "PATTERN",
    };

    private readonly Option<bool> _ignoresCase =
        new("--ignore-case", "-i") { Description = "ignore the difference between upper and lower case in --name" };

    private readonly Option<bool> _isEphemeral = new("--ephemeral", "-e") { Description = "only ephemeral znodes" };

    private readonly Option<int?> _minSize =
        NumberOption.CreateOptional("--min-size", "BYTES", "only znodes with at least so much data", 0);

    private readonly Option<double?> _modifiedWithin =
        DurationOption.CreateOptional("--modified-within", "only znodes whose data was set in the last DURATION, such as 10m", 0);

    public static Command Create()
    {
        var find = new FindCommand();
        var command = new Command("find", "Print the paths of all znodes that meet the conditions.")
        {
            find._path, find._name, find._ignoresCase, find._isEphemeral, find._minSize, find._modifiedWithin,
        };
        CommandScope.SetAction(command, find.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(CommandScope scope)
    {
        var arguments = scope.Arguments;
        var filter = new ZnodeFilter
        {
            Name = arguments.GetValue(_name),
            IgnoresCase = arguments.GetValue(_ignoresCase),
            IsEphemeral = arguments.GetValue(_isEphemeral),
            MinSize = arguments.GetValue(_minSize) ?? 0,
            // In this form, a number that is too large for a time is no error.
            ModifiedSince = arguments.GetValue(_modifiedWithin) is { } seconds
                ? DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - (seconds * 1000) : 0,
        };
        var client = await scope.ConnectAsync(isReadOnly: true);
        var tree = new TreeReader(client).ReadAsync(arguments.GetValue(_path)!, scope.CancellationToken);
        return await new Search(filter).RunAsync(scope, tree, exitCodeIfNone: ExitCode.Success);
    }

    private sealed class Search(ZnodeFilter filter) : TreeSearch<TreeZnode>
    {
        protected override TreeZnode? Find(TreeZnode znode) => filter.Matches(znode) ? znode : null;

        protected override void Print(TextWriter output, TreeZnode match) => output.WriteLine(Printable.Line(match.Path));

        protected override JsonRecord ToJson(TreeZnode match) => new StatJson(match.Path, match.Stat!.Value);
    }
}
