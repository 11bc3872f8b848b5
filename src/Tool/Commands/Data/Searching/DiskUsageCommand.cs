using System.CommandLine;
using Coordination.Inspection.Trees;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Data.Searching;

/// <summary><c>du</c>: the largest subtrees or znodes.</summary>
internal sealed class DiskUsageCommand
{
    private readonly Argument<string> _path = PathArgument.CreateOptional();

    private readonly Option<int> _depth =
        NumberOption.Create("--depth", "LEVELS", "how many levels of subtrees to show", minimum: 0, defaultValue: 1);

    private readonly Option<int> _top = NumberOption.Create("--top", "N", "show only the N largest", minimum: 1, defaultValue: 20);
    private readonly Option<bool> _isSingle = new("--znodes", "-z") { Description = "show the largest single znodes instead of subtrees" };

    public static Command Create()
    {
        var usage = new DiskUsageCommand();
        var command = new Command("du", "Show the subtrees or znodes with the most data.") { usage._path, usage._depth, usage._top, usage._isSingle };
        CommandScope.SetAction(command, usage.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(CommandScope scope)
    {
        bool isSingle = scope.Arguments.GetValue(_isSingle);
        var sizes = new TreeSizes(isSingle ? null : scope.Arguments.GetValue(_depth), scope.Arguments.GetValue(_top));
        var unreadable = new UnreadableZnodes();
        var client = await scope.ConnectAsync(isReadOnly: true);
        using (var progress = new Progress("znodes counted"))
        {
            await foreach (var znode in new TreeReader(client).ReadAsync(scope.Arguments.GetValue(_path)!, scope.CancellationToken))
            {
                if (znode.Stat is null)
                    unreadable.Add(znode.Path);
                sizes.Add(znode);
                progress.Add();
            }
        }
        if (scope.IsJson)
            JsonOutput.WriteList(sizes.Largest());
        else
            Print(sizes.Largest(), isSingle);
        return unreadable.Report();
    }

    private static void Print(IEnumerable<TreeSize> sizes, bool isSingle)
    {
        var table = isSingle ? new ConsoleTable("#BYTES", "PATH") : new ConsoleTable("#BYTES", "#ZNODES", "PATH");
        foreach (var (path, bytes, znodes) in sizes)
        {
            if (isSingle)
                table.Add($"{bytes}", path);
            else
                table.Add($"{bytes}", $"{znodes}", path);
        }
        table.Write();
    }
}
