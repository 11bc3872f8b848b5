using Coordination.Client.Diagnostics;

namespace Coordination.Client.Recipes;

/// <summary>Writes the changes that an instance makes to its job.</summary>
internal sealed class JobStore(DistributedJob job)
{
    // An operator reads the results after a fill, and so do released instances of the dependent jobs.
    private const int MinKeptRuns = 1000;

    // Keeps the transaction small after the number of kept results was reduced.
    private const int MaxDeletions = 100;

    /// <inheritdoc cref="JobZnodes.ReadAsync"/>
    /// <remarks>Creates the job's znode if it is missing.</remarks>
    internal async Task<JobSnapshot?> ReadAsync(Action<WatchEvent>? watcher, CancellationToken cancellationToken)
    {
        try
        {
            var snapshot = await job.Znodes.ReadAsync(watcher, cancellationToken).ConfigureAwait(false);
            OpenZnodeWarning.Check(job.Client, job.Path);
            return snapshot;
        }
        catch (NoNodeException)
        {
            await job.Client.EnsurePathAsync(job.Path, cancellationToken: cancellationToken).ConfigureAwait(false);
            return null;
        }
    }

    /// <summary>Builds the transaction for a change. Its first operation sets the state, if that is still the snapshot's.</summary>
    internal async Task<Transaction> PrepareAsync(JobSnapshot snapshot, JobStep.Write write, CancellationToken cancellationToken)
    {
        var change = TickRecorder.Apply(job, snapshot, write, job.Time.GetUtcNow());
        if (change.Results.Count > 0 && snapshot.Children is null)
        {
            var children = await OptionalRead.ChildrenAsync(job.Client, job.Path, cancellationToken).ConfigureAwait(false);
            snapshot = snapshot with { Children = children };
        }
        var readOnly = await DerivedAcl.ForInstanceAsync(job.Client, job.Path, cancellationToken).ConfigureAwait(false);
        var transaction = job.Client.BeginTransaction();
        job.Znodes.Write(transaction, snapshot, change, readOnly);
        if (change.Results.Count == 0)
            return transaction;
        var names = ResultName.Sort(snapshot.Children!)
            .Union(change.Results.Select(static one => new ResultName(one.Tick, one.Run)));
        var surplus = names.OrderBy(static name => (name.Run, name.Tick)).GroupBy(static name => name.Run == 0)
            .SelectMany(kind => kind.SkipLast(Math.Max(job.Options.KeptResults, kind.Key ? 0 : MinKeptRuns)));
        foreach (var name in surplus.Take(MaxDeletions))
            transaction.Delete($"{job.Path}/{name}");
        return transaction;
    }

    /// <summary>Records that the job has no further tick, so that it does not become overdue. The time from the next tick on
    /// stays unknown, so no dependent runs with an old success. An instance that still has the job restores its schedule.</summary>
    internal async Task RemoveScheduleAsync(CancellationToken cancellationToken)
    {
        for (int conflicts = 0; conflicts < Retry.MaxContradictions; conflicts++)
        {
            await Retry.DelayAsync(job.Client, conflicts, cancellationToken).ConfigureAwait(false);
            if (await job.Znodes.ReadAsync(null, cancellationToken).ConfigureAwait(false) is not { } snapshot)
                continue;
            if (snapshot.State is not { Next: not null } stored)
                return;
            var state = stored with { Schedule = "removed", Next = null };
            var control = snapshot.Control with { Waits = [] };
            var change = new JobChange(state, control, snapshot.Record.For(state, control), []);
            var readOnly = await DerivedAcl.ForInstanceAsync(job.Client, job.Path, cancellationToken).ConfigureAwait(false);
            var transaction = job.Client.BeginTransaction();
            job.Znodes.Write(transaction, snapshot, change, readOnly);
            try
            {
                await transaction.CommitAsync(cancellationToken).ConfigureAwait(false);
                return;
            }
            catch (TransactionFailedException failure) when (failure.Reason is BadVersionException)
            {
                // Another instance was faster.
            }
        }
        throw new CoordinationException(Protocol.ErrorCode.BadVersion, "multi", job.Path);
    }

    /// <summary>Counts the results of a committed transaction, and logs those of ticks that have not run to their end.</summary>
    internal void Report(IReadOnlyList<JobResult> results)
    {
        // The firings of a trigger can arrive in any order, so one that was passed over may still run.
        foreach (var result in results.Where(result => result.Outcome != JobOutcome.Skipped || job.TriggerName is null))
        {
            ClientDiagnostics.JobEnded(job.MetricName, result.Outcome.ToString().ToLowerInvariant());
            if (result.FencingToken == 0)
                job.Log.TicksNotRun(job.Path, result.FirstTick, result.Tick, result.Outcome, result.Message);
        }
    }
}
