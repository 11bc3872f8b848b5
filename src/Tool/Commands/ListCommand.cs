using System.CommandLine;
using Coordination.Client;
using Coordination.Inspection;
using Coordination.Inspection.Trees;
using Coordination.Protocol;
using Coordination.Tool.Commands.Data;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands;

/// <summary><c>ls</c>: the children of a znode.</summary>
internal static class ListCommand
{
    public static Command Create()
    {
        var path = PathArgument.CreateOptional();
        var isLong = new Option<bool>("--long", "-l")
        {
            Description = "show size, children, version, time and session of each child",
        };
        // zkCli and the ls of Unix have this option, so it gets an error that names the alternative.
        var isRecursive = new Option<bool>("--recursive", "-R", "-r") { Hidden = true };
        var command = new Command("ls", "List the children of a znode.") { path, isLong, isRecursive };
        command.Validators.Add(result =>
        {
            if (result.GetResult(isRecursive) is { Implicit: false })
                result.AddError("ls lists only the children. For all descendants, use 'coordination tree'.");
        });
        CommandScope.SetAction(command, scope =>
            RunAsync(scope, scope.Arguments.GetValue(path)!, scope.Arguments.GetValue(isLong)));
        return command;
    }

    private static async Task<int> RunAsync(CommandScope scope, string path, bool isLong)
    {
        var client = await scope.ConnectAsync(isReadOnly: true);
        var children = await client.GetChildrenAsync(path, scope.CancellationToken);
        string[] names = [.. children.Names];
        Array.Sort(names, StringComparer.Ordinal);
        if (isLong)
            return await ShowStatsAsync(scope, client, path, names);
        if (scope.IsJson)
        {
            JsonOutput.WriteList(names.Select(name => new ChildJson(name, Paths.Child(path, name))));
        }
        else
        {
            using var output = StandardOutput.OpenText();
            foreach (string name in names)
                output.WriteLine(Printable.Line(name));
        }
        return ExitCode.Success;
    }

    private static async Task<int> ShowStatsAsync(CommandScope scope, CoordinationClient client, string path, string[] names)
    {
        var stats = new List<(string Name, Stat Stat)>(names.Length);
        var unreadable = new UnreadableZnodes();
        var reads = ReadAhead.SelectAsync(names, name => ReadAsync(Paths.Child(path, name)));
        await foreach (var (name, stat) in reads)
        {
            // Another client may have deleted it since.
            if (stat is { } known)
                stats.Add((name, known));
        }
        if (scope.IsJson)
        {
            JsonOutput.WriteList(stats.Select(child =>
                new StatJson(Paths.Child(path, child.Name), child.Stat) { Name = child.Name }));
            return unreadable.Report();
        }
        var table = new ConsoleTable("#SIZE", "#CHILDREN", "#VERSION", "MODIFIED", "SESSION", "NAME");
        foreach (var (name, stat) in stats)
        {
            table.Add(
                $"{stat.DataLength}", $"{stat.NumChildren}", $"{stat.Version}", ZnodeText.Time(stat.Mtime),
                ZnodeText.Session(stat.EphemeralOwner) ?? "-", name);
        }
        table.Write();
        return unreadable.Report();

        async Task<Stat?> ReadAsync(string child)
        {
            try
            {
                return await client.ExistsAsync(child, scope.CancellationToken);
            }
            catch (AccessDeniedException)
            {
                unreadable.Add(child);
                return null;
            }
        }
    }
}
