using System.CommandLine;
using System.Text;
using Coordination.Engine.Tree;
using Coordination.Tool.Commands.Data.Files;
using Coordination.Tool.Commands.Data.Searching;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Backups;

/// <summary><c>inspect</c>: shows what a backup contains, and which subtrees use the space.</summary>
internal sealed class InspectCommand
{
    private readonly Argument<string> _file = FileArgument.Create("a backup; - for standard input");
    private readonly Option<int> _depth =
        NumberOption.Create("--depth", "LEVELS", "how many levels of subtrees to show", minimum: 0, defaultValue: 1);
    private readonly Option<int> _top = NumberOption.Create("--top", "N", "show only the N largest", minimum: 1, defaultValue: 20);

    public static Command Create()
    {
        var inspect = new InspectCommand();
        var command = new Command("inspect", "Show what a backup contains, and what uses the space.")
        {
            inspect._file, inspect._depth, inspect._top,
        };
        BackupCommands.SetAction(command, inspect.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(CommandScope scope)
    {
        string file = scope.Arguments.GetValue(_file)!;
        using var input = await BackupInput.OpenAsync(file, scope.CancellationToken);
        var sizes = new SubtreeSizes(scope.Arguments.GetValue(_depth));
        long ephemerals = 0;
        using (var progress = new Progress("znodes read"))
        {
            while (await input.Backup.ReadAsync(scope.CancellationToken) is { } rows)
            {
                foreach (var znode in rows.Znodes)
                {
                    sizes.Add(znode.Path.Span, znode.Data.GetValueOrDefault().Length);
                    if (EphemeralType.SessionOf(znode.EphemeralOwner) != 0)
                        ephemerals++;
                }
                progress.Add(rows.Znodes.Count);
            }
        }
        var largest = sizes.Largest(scope.Arguments.GetValue(_top));
        var summary = BackupSummary.Of(input.Backup, file) with { Ephemerals = ephemerals, Subtrees = largest };
        if (scope.IsJson)
            JsonOutput.Write(summary);
        else
            Print(summary);
        return BackupSummary.ReportOmission(input.Backup);
    }

    private static void Print(BackupJson backup)
    {
        using (var output = StandardOutput.OpenText())
        {
            Line("origin", backup.Origin);
            Line("time", backup.Time);
            Line("zxid", backup.Zxid);
            Line("znodes", $"{backup.Znodes}");
            Line("ephemerals", $"{backup.Ephemerals}");
            Line("bytes", $"{backup.Bytes}");
            output.WriteLine();

            void Line(string name, string value) => output.WriteLine($"{name,-12} {value}");
        }
        var table = new ConsoleTable("#BYTES", "#ZNODES", "PATH");
        foreach (var (path, bytes, znodes) in backup.Subtrees!)
            table.Add($"{bytes}", $"{znodes}", path);
        table.Write();
    }

    /// <summary>Adds up the sizes of subtrees, whose znodes come in any order.</summary>
    private sealed class SubtreeSizes(int maxDepth)
    {
        private readonly Dictionary<string, (long Bytes, long Znodes)> _sizes = [];

        public void Add(ReadOnlySpan<byte> path, int length)
        {
            AddTo("/", length);
            int depth = 0;
            for (int i = 1; i <= path.Length && path.Length > 1 && depth < maxDepth; i++)
            {
                if (i < path.Length && path[i] != '/')
                    continue;
                AddTo(Encoding.UTF8.GetString(path[..i]), length);
                depth++;
            }
        }

        public IEnumerable<TreeSize> Largest(int count) => _sizes
            .Select(static size => new TreeSize(size.Key, size.Value.Bytes, size.Value.Znodes))
            .OrderByDescending(static size => size.Bytes)
            .ThenByDescending(static size => size.Znodes)
            .ThenBy(static size => size.Path, StringComparer.Ordinal)
            .Take(count);

        private void AddTo(string path, int length)
        {
            var (bytes, znodes) = _sizes.GetValueOrDefault(path);
            _sizes[path] = (bytes + length, znodes + 1);
        }
    }
}
