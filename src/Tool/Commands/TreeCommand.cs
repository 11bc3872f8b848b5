using System.CommandLine;
using Coordination.Inspection;
using Coordination.Inspection.Trees;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands;

/// <summary><c>tree</c>: a znode and everything below it.</summary>
internal static class TreeCommand
{
    public static Command Create()
    {
        var path = PathArgument.CreateOptional();
        var depth = NumberOption.Create("--depth", "LEVELS", "show only this many levels", minimum: 0, defaultValue: int.MaxValue);
        depth.Aliases.Add("-d");
        var command = new Command("tree", "Show a znode and everything below it.") { path, depth };
        CommandScope.SetAction(command, scope =>
            RunAsync(scope, scope.Arguments.GetValue(path)!, scope.Arguments.GetValue(depth)));
        return command;
    }

    private static async Task RunAsync(CommandScope scope, string path, int depth)
    {
        var client = await scope.ConnectAsync(isReadOnly: true);
        using var progress = StandardOutput.IsTerminal ? null : new Progress("znodes read");
        var tree = new TreeReader(client) { MaxDepth = depth }.ReadAsync(path, scope.CancellationToken).Select(znode =>
        {
            progress?.Add();
            return znode;
        });
        if (scope.IsJson)
            await WriteJsonAsync(tree);
        else
            await DrawAsync(tree);
    }

    private static async Task DrawAsync(IAsyncEnumerable<TreeZnode> tree)
    {
        await using var output = StandardOutput.OpenText();
        // Whether the line of each level above continues.
        var lines = new List<bool>();
        await foreach (var znode in tree)
        {
            if (znode.Depth > 0)
            {
                lines.RemoveRange(znode.Depth - 1, lines.Count - znode.Depth + 1);
                foreach (bool continues in lines)
                    output.Write(continues ? "│   " : "    ");
                output.Write(znode.IsLastChild ? "└── " : "├── ");
                lines.Add(!znode.IsLastChild);
            }
            output.WriteLine(Printable.Line(znode.Name) + (znode.Stat is null ? " (access denied)" : ""));
        }
    }

    // A record would contain its descendants, so the whole tree would be in memory.
    private static async Task WriteJsonAsync(IAsyncEnumerable<TreeZnode> tree)
    {
        using var output = new JsonOutput();
        var json = output.Writer;
        int open = 0;
        await foreach (var znode in tree)
        {
            CloseTo(znode.Depth);
            json.WriteStartObject();
            json.WriteString("name", znode.Name);
            json.WriteString("path", znode.Path);
            json.WriteBoolean("readable", znode.Stat is not null);
            json.WriteStartArray("children");
            open++;
            output.FlushIfFull();
        }
        CloseTo(0);
        output.Complete();

        void CloseTo(int depth)
        {
            for (; open > depth; open--)
            {
                json.WriteEndArray();
                json.WriteEndObject();
            }
        }
    }
}
