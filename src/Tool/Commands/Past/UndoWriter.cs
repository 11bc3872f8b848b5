using Coordination.Client;
using Coordination.Inspection.Copying;
using Coordination.Inspection.Restoring;
using Coordination.Inspection.Trees;
using Coordination.Protocol;
using Coordination.Tool.Output;
using Coordination.Tool.Trees;

namespace Coordination.Tool.Commands.Past;

/// <summary>Applies a plan, unless another client has changed one of its znodes since the user has seen it.</summary>
internal sealed class UndoWriter(CommandScope scope, ICoordinationClient client, UndoPlan plan)
{
    private readonly CopyLosses _losses = new();
    private readonly CancellationToken _cancellationToken = scope.CancellationToken;

    private TreeWriter Writer => field ??= new(client, newRoot: null, scope.MaxRequestLength, _losses) { IsConditional = true };

    /// <param name="repetition">The command that completes an interrupted undo.</param>
    /// <exception cref="ToolException">Another client has changed a znode.</exception>
    public async Task WriteAsync(string repetition)
    {
        var jobs = await JobUndo.PrepareAsync(client, plan.Changes, _cancellationToken);
        await CheckAsync();
        if (plan.Changes.Count > 0)
            scope.BeginWrites();
        try
        {
            await ApplyAsync(jobs);
        }
        catch (Exception e)
        {
            Messages.Hint($"Some changes may have been applied. {repetition} shows the remaining ones and completes the undo.");
            if (Writer.HasTemporaryAcls)
                Messages.Hint("Until it is complete, the ACLs of some znodes have an additional entry for this client.");
            var cause = (e as TransactionFailedException)?.Reason ?? e;
            if (cause is BadVersionException or NodeExistsException or NoNodeException or NotEmptyException)
                throw new ToolException(ExitCode.ConditionFailed, ChangedMeanwhile(((CoordinationException)e).Path));
            throw;
        }
        TreeUpdate.Report(scope, _losses, new UpdateJson(
            plan.Count(ChangeKind.Create), plan.Count(ChangeKind.Update), plan.Count(ChangeKind.Delete), plan.Unchanged));
    }

    private static string ChangedMeanwhile(string? path) => $"another client has changed {path} meanwhile";

    // A version alone would also match a znode that was created again.
    private static bool IsSame(TreeChange change, Stat? now) => (change.Stat, now) switch
    {
        ({ } seen, { } found) => (seen.Czxid, seen.Mzxid, seen.Aversion) == (found.Czxid, found.Mzxid, found.Aversion)
            && (change.Kind != ChangeKind.Delete || seen.Pzxid == found.Pzxid),
        (null, null) => true,
        _ => false,
    };

    // The user may have taken minutes to confirm. A conflict of that time must be found before the first write.
    private async Task CheckAsync()
    {
        if (plan.Changes.Count > 0)
            await client.SyncAsync("/", _cancellationToken);
        await foreach (var (change, now) in
            ReadAhead.SelectAsync(plan.Changes, change => client.ExistsAsync(change.Path, _cancellationToken).AsTask()))
        {
            if (!IsSame(change, now))
            {
                throw new ToolException(
                    ExitCode.ConditionFailed, $"{ChangedMeanwhile(change.Path)}, so nothing was changed. Repeat the command");
            }
        }
    }

    private async Task ApplyAsync(JobUndo jobs)
    {
        using var progress = new Progress("znodes written");
        foreach (var change in jobs.RestOf(plan.Changes).Where(static change => change.Kind != ChangeKind.Delete))
        {
            await Writer.WriteAsync(change, _cancellationToken);
            progress.Add();
        }
        await Writer.WaitAsync();
        // Before the final ACLs, which may forbid the deletions and the counters.
        var deletions = jobs.RestOf(plan.Changes).Where(static change => change.Kind == ChangeKind.Delete).Reverse();
        await foreach (var _ in ReadAhead.SelectAsync(deletions, DeleteAsync))
            progress.Add();
        foreach (var transaction in jobs.Transactions)
            await transaction.CommitAsync(_cancellationToken);
        await NoteCounters().AdvanceAsync(static () => { }, _losses, _cancellationToken);
        await Writer.CompleteAsync(_cancellationToken);
    }

    private SequenceCounters NoteCounters()
    {
        var counters = new SequenceCounters(client, scope.MaxRequestLength);
        foreach (var znode in plan.Returning)
            counters.Add(znode);
        // A backup has the counters of the subtree, but not that of its parent.
        if (plan.Returning.FirstOrDefault() is { Counter: not null } top)
            counters.Add(top with { Counter = null });
        return counters;
    }

    private async Task<bool> DeleteAsync(TreeChange change)
    {
        await client.DeleteAsync(change.Path, change.Stat!.Value.Version, _cancellationToken);
        return true;
    }
}
