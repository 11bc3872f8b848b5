using System.CommandLine;
using Coordination.Inspection;
using Coordination.Inspection.Copying;
using Coordination.Tool.Output;
using Coordination.Tool.Trees;

namespace Coordination.Tool.Commands.Data.Copying;

/// <summary><c>cp</c>: copies a subtree.</summary>
internal static class CopyCommand
{
    public static Command Create()
    {
        var arguments = new CopyArguments();
        var isResumed = ResumeOption.Create();
        var command = new Command("cp", "Copy a znode and everything below it, with ACLs, maybe to other servers.") { isResumed };
        arguments.AddTo(command);
        CommandScope.SetAction(command, async scope =>
        {
            var copy = await arguments.ConnectAsync(scope);
            await using var target = copy.Target;
            bool isNew = !scope.Arguments.GetValue(isResumed);
            if (isNew)
                await CopyArguments.CheckTargetIsFreeAsync(copy, scope.CancellationToken);
            var tree = copy.CreateReader();
            var update = new TreeUpdate(
                scope, target, copy.Losses, $"{copy.TargetPath} is incomplete. The same command with --resume completes it.",
                isNew ? copy.TargetPath : null);
            await update.WriteAsync(copy.ReadAsync(tree, scope.CancellationToken), scope.CancellationToken);
            update.Report();
            return UnreadableZnodes.Report(tree);
        });
        return command;
    }
}

/// <summary><c>mirror</c>: makes a subtree equal to another one.</summary>
internal static class MirrorCommand
{
    public static Command Create()
    {
        var arguments = new CopyArguments();
        var isDryRun = new Option<bool>("--dry-run", "-n") { Description = "only show the changes" };
        var isConfirmed = new Option<bool>("--yes", "-y") { Description = "do not ask before znodes are deleted" };
        var command = new Command(
            "mirror", "Make a subtree equal to another one: copy what differs, and delete what the other one lacks.")
        {
            isDryRun, isConfirmed,
        };
        arguments.AddTo(command);
        CommandScope.SetAction(command, scope => RunAsync(
            scope, arguments, scope.Arguments.GetValue(isDryRun), scope.Arguments.GetValue(isConfirmed)));
        return command;
    }

    private static async Task<int> RunAsync(CommandScope scope, CopyArguments arguments, bool isDryRun, bool isConfirmed)
    {
        if (!isDryRun && !isConfirmed && ToolHost.Current.IsInputRedirected)
            throw new ToolException(ExitCode.Usage, "mirror asks for a confirmation, which needs a terminal; use --yes");
        var copy = await arguments.ConnectAsync(scope);
        await using var target = copy.Target;
        var copied = new PathSet();
        var surplus = new SurplusZnodes(copy.Target);
        if (await TryListAsync(copy, copied, scope.CancellationToken))
        {
            await surplus.FindAsync(
                copy.TargetPath, path => copied.Contains(path) || ServerPaths.Contains(path), scope.CancellationToken);
            if (!isDryRun && !isConfirmed)
                await surplus.ConfirmAsync(copy.SourcePath, scope.CancellationToken);
        }
        var tree = copy.CreateReader();
        if (isDryRun)
        {
            var changes = new TreeComparison(copy.Target, newRoot: null)
                .CompareAsync(copy.ReadAsync(tree, scope.CancellationToken), scope.CancellationToken);
            await ChangeList.WriteAsync(scope, changes, surplus.Paths);
            return UnreadableZnodes.Report(tree);
        }
        var update = new TreeUpdate(scope, target, copy.Losses, $"{copy.TargetPath} is incomplete. The same command completes it.");
        var znodes = copy.ReadAsync(tree, scope.CancellationToken).Select(znode =>
        {
            copied.Add(znode.Path);
            return znode;
        });
        await update.WriteAsync(znodes, scope.CancellationToken);
        surplus.Exclude(copied);
        await update.DeleteAsync(surplus, scope.CancellationToken);
        update.Report();
        return UnreadableZnodes.Report(tree);
    }

    /// <summary>Lists what the copy will contain. False if a part of the source cannot be read: the copy may have it.</summary>
    private static async Task<bool> TryListAsync(SubtreeCopy copy, PathSet paths, CancellationToken cancellationToken)
    {
        using var progress = new Progress("znodes listed");
        var tree = new CopiedTree(copy.Source) { WithContent = false };
        await foreach (var znode in copy.ReadAsync(tree, cancellationToken))
        {
            paths.Add(znode.Path);
            progress.Add();
        }
        return !tree.IsIncomplete;
    }
}

/// <summary>The option <c>--resume</c>.</summary>
internal static class ResumeOption
{
    public static Option<bool> Create() =>
        new("--resume") { Description = "continue an interrupted command: the destination may exist" };
}
