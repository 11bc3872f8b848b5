using System.CommandLine;
using Coordination.Client;
using Coordination.Inspection.Trees;
using Coordination.Tool.Output;
using Coordination.Tool.Trees;

namespace Coordination.Tool.Commands.Data.Copying;

/// <summary><c>mv</c>: copies a subtree, and deletes the old one when the copy is complete.</summary>
internal static class MoveCommand
{
    private const int MaxAttempts = 5;

    public static Command Create()
    {
        var arguments = new CopyArguments();
        var isResumed = ResumeOption.Create();
        var command = new Command("mv", "Move a znode and everything below it, with ACLs, maybe to other servers.") { isResumed };
        arguments.AddTo(command);
        CommandScope.SetAction(command, scope => RunAsync(scope, arguments, scope.Arguments.GetValue(isResumed)));
        return command;
    }

    private static async Task RunAsync(CommandScope scope, CopyArguments arguments, bool isResumed)
    {
        await using var copy = await arguments.ConnectAsync(scope);
        if (copy.SourcePath == "/")
            throw new ToolException(ExitCode.Usage, "the root cannot be moved; use cp or mirror");
        if (!isResumed)
            await copy.CheckTargetIsFreeAsync(scope.CancellationToken);
        await CheckSourceAsync(copy, scope.CancellationToken);
        var copied = new PathSet();
        await using var deleting = await CopyArguments.ConnectAsync(scope);
        var deletion = new CopiedTreeDeletion(copy.Source, deleting, copy.SourcePath, copied);
        string? newRoot = isResumed ? null : copy.TargetPath;
        bool isDeleting = false;
        try
        {
            for (int attempt = 1; ; attempt++)
            {
                var tree = new CopiedTree(copy.Source)
                {
                    WithServerPaths = copy.WithServerPaths, NeedsHashes = true, Versions = copied,
                };
                await new TreeUpdate(scope, copy.Target, "The copy is incomplete.", newRoot)
                    .WriteAsync(copy.ReadAsync(tree, scope.CancellationToken), scope.CancellationToken);
                newRoot = null;
                scope.BeginWrites();
                isDeleting = true;
                if (await deletion.TryDeleteAsync(scope.CancellationToken))
                    break;
                if (attempt == MaxAttempts)
                    throw new ToolException(ExitCode.ConditionFailed, $"other clients keep changing {copy.SourcePath}");
            }
        }
        // If the new root exists, there is nothing to continue.
        catch (Exception exception) when (exception is not NodeExistsException)
        {
            Messages.Hint(isDeleting
                ? $"A part of {copy.SourcePath} may be deleted already. The same command with --resume moves the rest."
                : $"{copy.SourcePath} is complete and unchanged. The same command with --resume continues.");
            throw;
        }
        if (scope.IsJson)
            JsonOutput.Write(new MoveJson(copy.TargetPath, deletion.Count));
    }

    private static async Task CheckSourceAsync(Copy copy, CancellationToken cancellationToken)
    {
        using var progress = new Progress("znodes checked");
        await foreach (var znode in new TreeReader(copy.Source).ReadAsync(copy.SourcePath, cancellationToken))
        {
            if (znode.Stat is not { } stat)
                throw new AccessDeniedException("getChildren", znode.Path);
            if (stat.EphemeralOwner != 0)
                throw new ToolException(ExitCode.ConditionFailed, $"{znode.Path} is ephemeral and cannot be moved");
            progress.Add();
        }
    }
}

/// <summary>Deletes a tree of which a copy exists, except for znodes that have changed since.</summary>
/// <param name="reader">Reads the tree.</param>
/// <param name="client">Deletes the znodes. Reads wait for earlier writes of their session, so it is another client.</param>
/// <param name="root">The root of the tree.</param>
/// <param name="copied">The <see cref="CopiedTree.VersionOf">versions</see> of the znodes that were copied.</param>
internal sealed class CopiedTreeDeletion(
    ICoordinationClient reader, ICoordinationClient client, string root, PathSet copied)
{
    private readonly Queue<Task<bool>> _deletions = new();

    /// <summary>How many znodes were deleted.</summary>
    public long Count { get; private set; }

    /// <summary>Deletes the znodes that are as they were copied. Returns whether these were all.</summary>
    public async Task<bool> TryDeleteAsync(CancellationToken cancellationToken)
    {
        using var progress = new Progress("old znodes deleted");
        await reader.SyncAsync(root, cancellationToken);
        // The parents of the current znode, which are deleted after all their children.
        var parents = new Stack<TreeZnode>();
        await foreach (var znode in new TreeReader(reader).ReadAsync(root, cancellationToken))
        {
            while (parents.Count > znode.Depth)
                await DeleteAsync(parents.Pop(), cancellationToken);
            parents.Push(znode);
            progress.Add();
        }
        while (parents.TryPop(out var znode))
            await DeleteAsync(znode, cancellationToken);
        // The root comes last, and cannot be deleted before the others.
        bool isRootDeleted = false;
        while (_deletions.Count > 0)
            isRootDeleted = await WaitAsync();
        return isRootDeleted;
    }

    // The server handles the requests in this order, so nothing needs to wait for the children.
    private async Task DeleteAsync(TreeZnode znode, CancellationToken cancellationToken)
    {
        if (_deletions.Count == ReadAhead.MaxInFlight)
            await WaitAsync();
        _deletions.Enqueue(znode.Stat is { } stat && copied.Contains(CopiedTree.VersionOf(znode.Path, stat))
            ? TryDeleteAsync(znode.Path, stat.Version, cancellationToken)
            : Task.FromResult(false));
    }

    private async Task<bool> WaitAsync()
    {
        bool isDeleted = await _deletions.Dequeue();
        if (isDeleted)
            Count++;
        return isDeleted;
    }

    private async Task<bool> TryDeleteAsync(string path, int version, CancellationToken cancellationToken)
    {
        try
        {
            await client.DeleteAsync(path, version, cancellationToken);
            return true;
        }
        catch (NoNodeException)
        {
            return true;
        }
        catch (Exception exception) when (exception is BadVersionException or NotEmptyException)
        {
            return false;
        }
    }
}
