using System.CommandLine;
using System.Globalization;
using Coordination.Client;
using Coordination.Tool.Output;
using Coordination.Tool.Trees;

namespace Coordination.Tool.Commands;

/// <summary><c>rm</c>: deletes a znode, with <c>-r</c> everything below it, too.</summary>
internal static class RemoveCommand
{
    public static Command Create()
    {
        var path = PathArgument.Create(rootError: "The root cannot be deleted; delete its children one by one.");
        var isRecursive = new Option<bool>("--recursive", "-r")
        {
            Description = "delete everything below the znode, too, after a confirmation",
        };
        var isConfirmed = new Option<bool>("--yes", "-y") { Description = "do not ask for the confirmation" };
        var version = VersionOption.Create();
        var command = new Command("rm", "Delete a znode.") { path, isRecursive, isConfirmed, version };
        CommandScope.SetAction(command, scope => scope.Arguments.GetValue(isRecursive)
            ? RemoveTreeAsync(
                scope, scope.Arguments.GetValue(path)!, scope.Arguments.GetValue(isConfirmed), scope.Arguments.GetValue(version))
            : RemoveAsync(scope, scope.Arguments.GetValue(path)!, scope.Arguments.GetValue(version)));
        return command;
    }

    private static async Task RemoveAsync(CommandScope scope, string path, int version)
    {
        var client = await scope.ConnectAsync();
        try
        {
            await client.DeleteAsync(path, version, scope.CancellationToken);
        }
        catch (NotEmptyException)
        {
            throw new ToolException(ExitCode.ConditionFailed, $"{path} has children; rm -r deletes them, too");
        }
        Report(scope, path, 1);
    }

    private static async Task RemoveTreeAsync(CommandScope scope, string path, bool isConfirmed, int version)
    {
        if (!isConfirmed && ToolHost.Current.IsInputRedirected)
            throw new ToolException(ExitCode.Usage, "rm -r asks for a confirmation, which needs a terminal; use --yes");
        var client = await scope.ConnectAsync();
        var removal = new TreeRemoval(client, path, version);
        await removal.ListAsync(scope.CancellationToken);
        if (!isConfirmed)
        {
            string count = removal.Count.ToString("N0", CultureInfo.InvariantCulture);
            string note = removal.IsAtomic ? "" : " This takes several transactions, so other clients may see it half done.";
            await Confirmation.AskAsync($"Delete {path} and everything below it (znodes: {count})?{note}", scope.CancellationToken);
        }
        scope.InterruptionMessage = removal.IsAtomic
            ? $"interrupted; {path} is either deleted or unchanged"
            : $"interrupted; a part of {path} may be deleted. The same command deletes the rest";
        if (!removal.IsAtomic)
            scope.BeginWrites();
        await removal.DeleteAsync(scope.CancellationToken);
        Report(scope, path, removal.Count);
    }

    private static void Report(CommandScope scope, string path, int count)
    {
        if (scope.IsJson)
            JsonOutput.Write(new RemovalJson(path, count));
    }
}
