using System.CommandLine;
using Coordination.Client;
using Coordination.Inspection;
using Coordination.Inspection.Copying;
using Coordination.Inspection.Trees;
using Coordination.Tool.Output;
using Coordination.Tool.Trees;

namespace Coordination.Tool.Commands.Data.Copying;

/// <summary><c>mv</c>: copies a subtree, and deletes the old one when the copy is complete.</summary>
internal sealed class MoveCommand
{
    private const int MaxAttempts = 5;

    private readonly CopyArguments _arguments = new();
    private readonly Option<bool> _isResumed = ResumeOption.Create();
    private readonly Option<bool> _acceptsLoss =
        new("--accept-loss") { Description = "also move if the copy may lack types, sequence counters or quotas" };

    public static Command Create()
    {
        var move = new MoveCommand();
        var command = new Command("mv", "Move a znode and everything below it, with ACLs and quotas, maybe to other servers.")
        {
            move._isResumed, move._acceptsLoss,
        };
        move._arguments.AddTo(command);
        CommandScope.SetAction(command, move.RunAsync);
        return command;
    }

    private static async Task CheckSourceAsync(SubtreeCopy move, CancellationToken cancellationToken)
    {
        using var progress = new Progress("znodes checked");
        var listing = new TreeReader(move.Source).ReadAsync(move.SourcePath, cancellationToken).Select(znode =>
        {
            progress.Add();
            return znode;
        });
        await move.CheckMoveAsync(listing, cancellationToken);
    }

    // The other client may have been a second run of this move, and then these copies are the only ones. So the user must decide.
    // A parent does not count, because the server deletes a container whose children this command has moved.
    private static async Task CheckSurvivorsAsync(SubtreeCopy move, Func<string, bool> isDeletedByOther, CommandScope scope)
    {
        long count = 0;
        await foreach (var znode in new TreeReader(move.Target).ReadAsync(move.TargetPath, scope.CancellationToken))
        {
            if (znode.Stat?.NumChildren > 0 || !isDeletedByOther(Paths.Rebase(znode.Path, move.TargetPath, move.SourcePath)))
                continue;
            Messages.Hint($"  {Printable.Line(znode.Path)}");
            count++;
        }
        if (count > 0)
        {
            throw new ToolException(
                ExitCode.ConditionFailed,
                $"the move is complete, but the sources of these {count} znodes were deleted by another client or expired after "
                + "they were copied. Delete the copies unless you need them");
        }
    }

    // The old quotas are deleted before their subtree, whose ACL decides who may do that.
    private static async Task MoveQuotasAsync(SubtreeCopy move, CopyLosses losses, CancellationToken cancellationToken)
    {
        var quotas = await QuotaMove.PlanAsync(move, losses, cancellationToken);
        if (quotas == QuotaMove.None)
            return;
        var creation = move.Target.BeginTransaction();
        foreach (var znode in quotas.Creations)
            creation.Create(znode.Path, znode.Data, new CreateOptions { Acl = znode.Acl });
        var deletion = move.Source.BeginTransaction();
        foreach (string path in quotas.Deletions)
            deletion.Delete(path);
        try
        {
            await creation.CommitAsync(cancellationToken);
            await deletion.CommitAsync(cancellationToken);
        }
        catch (TransactionFailedException failure)
        {
            losses.AddQuota(move.SourcePath, FailureMessage.Of(failure)!.Message);
        }
    }

    private async Task RunAsync(CommandScope scope)
    {
        var move = await _arguments.ConnectAsync(scope);
        await using var target = move.Target;
        if (!scope.Arguments.GetValue(_isResumed))
            await CopyArguments.CheckTargetIsFreeAsync(move, scope.CancellationToken);
        await CheckSourceAsync(move, scope.CancellationToken);
        var ofQuotas = await QuotaMove.IsNeededAsync(move.Source, move.SourcePath, scope.CancellationToken)
            ? await _arguments.ConnectWithoutRootsAsync(scope)
            : null;
        await using var targetOfQuotas = ofQuotas?.Target;
        if (ofQuotas is not null)
            await QuotaMove.PlanAsync(ofQuotas, move.Losses, scope.CancellationToken);
        CheckLosses(scope, move);
        long moved = await MoveAsync(scope, move, ofQuotas);
        foreach (string loss in move.Losses.Texts)
            Messages.Warning(loss);
        if (scope.IsJson)
            JsonOutput.Write(new MoveJson(move.TargetPath, moved));
    }

    /// <returns>The number of moved znodes.</returns>
    private async Task<long> MoveAsync(CommandScope scope, SubtreeCopy move, SubtreeCopy? ofQuotas)
    {
        PathSet copied = new(), copiedPaths = new();
        await using var deleting = await CopyArguments.ConnectAsync(scope);
        var deletion = new CopiedTreeDeletion(move.Source, deleting, move.SourcePath, copied);
        string? newRoot = scope.Arguments.GetValue(_isResumed) ? null : move.TargetPath;
        bool isDeleting = false;
        try
        {
            for (int attempt = 1; ; attempt++)
            {
                var check = new DeletionCheck(move.Source, move.SourcePath);
                var tree = move.CreateReader((path, stat) => copied.Add(CopiedTree.VersionOf(path, stat)));
                var copies = move.ReadAsync(tree, scope.CancellationToken).Select(copy =>
                {
                    string source = Paths.Rebase(copy.Path, move.TargetPath, move.SourcePath);
                    copiedPaths.Add(source);
                    check.Add(copy with { Path = source });
                    return copy;
                });
                await new TreeUpdate(scope, move.Target, move.Losses, "The copy is incomplete.", newRoot)
                    .WriteAsync(copies, scope.CancellationToken);
                newRoot = null;
                CheckLosses(scope, move);
                await check.RunAsync(scope.CancellationToken);
                scope.BeginWrites();
                if (ofQuotas is not null)
                    await MoveQuotasAsync(ofQuotas, move.Losses, scope.CancellationToken);
                CheckLosses(scope, move);
                isDeleting = true;
                if (await deletion.TryDeleteAsync(scope.CancellationToken))
                    break;
                if (attempt == MaxAttempts)
                    throw new ToolException(ExitCode.ConditionFailed, $"other clients keep changing {move.SourcePath}");
            }
        }
        // If the new root exists, there is nothing to continue.
        catch (Exception exception) when (exception is not NodeExistsException)
        {
            Messages.Hint(isDeleting
                ? $"A part of {move.SourcePath} may be deleted already. The same command with --resume moves the rest."
                : $"{move.SourcePath} is complete and unchanged. The same command with --resume continues.");
            throw;
        }
        if (deletion.Deleted.Count < copiedPaths.Count)
            await CheckSurvivorsAsync(move, path => copiedPaths.Contains(path) && !deletion.Deleted.Contains(path), scope);
        return deletion.Count;
    }

    private void CheckLosses(CommandScope scope, SubtreeCopy move)
    {
        if (move.Losses.Texts is [_, ..] losses && !scope.Arguments.GetValue(_acceptsLoss))
            throw new ToolException(ExitCode.ConditionFailed, $"{string.Join("; ", losses)}. To move anyway, add --accept-loss");
    }
}
