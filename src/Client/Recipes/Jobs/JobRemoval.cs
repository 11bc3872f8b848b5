namespace Coordination.Client.Recipes;

/// <summary>The changes of a job whose entry has left the configuration, so that no instance plans for it.</summary>
internal static class JobRemoval
{
    /// <summary>Records that the job has no further tick. The time from the next tick on stays unknown, so no dependent runs with
    /// an old success. Started ticks and requests stay, for an entry that returns. An instance that still has the job restores its
    /// schedule.</summary>
    internal static async Task RecordAsync(ICoordinationClient client, string path, CancellationToken cancellationToken)
    {
        var znodes = new JobZnodes(client, path);
        for (int conflicts = 0; conflicts < Retry.MaxContradictions; conflicts++)
        {
            await Retry.DelayAsync(client, conflicts, cancellationToken).ConfigureAwait(false);
            try
            {
                if (await znodes.ReadAsync(null, cancellationToken).ConfigureAwait(false) is not { } snapshot)
                    continue;
                if (snapshot.State is not { IsRemoved: false } stored)
                    return;
                var state = stored.AsRemoved();
                var control = snapshot.Control with { Waits = [] };
                var readOnly = await DerivedAcl.ForInstanceAsync(client, path, cancellationToken).ConfigureAwait(false);
                var transaction = client.BeginTransaction();
                znodes.Write(transaction, snapshot, new(state, control, snapshot.Record.For(state, control), []), readOnly);
                await transaction.CommitAsync(cancellationToken).ConfigureAwait(false);
                return;
            }
            catch (NoNodeException)
            {
                // The job has never run, or an operator has deleted it.
                return;
            }
            catch (TransactionFailedException failure) when (failure.Reason is BadVersionException)
            {
                // Another instance was faster.
            }
        }
        throw new CoordinationException(Protocol.ErrorCode.BadVersion, "multi", path);
    }

    /// <summary>Adds the results of the cancelled runs without an owner, if the job has no instance that would.</summary>
    internal static JobChange EndCancelled(JobSnapshot job, JobChange cancellation, DateTimeOffset now)
    {
        var (state, control, record, _) = cancellation;
        if (!state.IsRemoved)
            return cancellation;
        var retries = record.Retries.Where(retry => retry.Run.IsCancelled && !state.IsRunning(retry.Run.Tick)).ToList();
        var runs = state.Running.Where(entry => !job.IsClaimed(entry)).Select(entry => (entry, run: control.RunOf(entry.Tick)))
            .Where(static one => one.run.IsCancelled)
            .Concat(retries.Select(static retry => (entry: retry.ToEntry(), run: retry.Run)));
        var ranges = new TickRanges(record.Ranges);
        var results = new List<JobResult>();
        foreach (var (entry, run) in runs)
        {
            var end = ranges.Finish(new ResultName(entry.Tick, run.Number), JobOutcome.Failed, nextTick: null);
            results.Add(entry.ToResult(JobOutcome.Failed, now, JobControl.CancelledMessage) with
            {
                Owner = entry.Owner is "" ? null : entry.Owner,
                Run = run.Number,
                NextTick = run.Number == 0 ? null : end,
            });
        }
        var ended = results.Aggregate(state, static (earlier, result) => earlier.With(result));
        record = record with { Ranges = ranges.Merge(), Retries = [.. record.Retries.Except(retries)] };
        return new JobChange(ended, control.For(ended, record), record, results);
    }
}
