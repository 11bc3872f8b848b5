namespace Coordination.Client.Recipes;

/// <summary>An entry that may be missing only because its provider has failed.</summary>
/// <param name="Job">The job as it has run with that entry.</param>
/// <param name="Version">The hash of the entry's values.</param>
internal sealed record ReturnableEntry(DistributedJob Job, string Version);

/// <summary>A removal that the entry undoes if it returns unchanged.</summary>
/// <param name="Version">The hash of the entry's values.</param>
/// <param name="Time">When the removal was recorded.</param>
internal sealed record ReversibleRemoval(string Version, DateTimeOffset Time) : StoredRecord;

/// <summary>The changes of a job whose entry has left the configuration, so that no instance plans for it.</summary>
internal static class JobRemoval
{
    /// <summary>How long a removal can be undone. It allows for a failure in the night.</summary>
    internal static TimeSpan ReturnTime { get; } = TimeSpan.FromHours(24);

    /// <summary>The change after which the job has no further tick. The time from the next tick on stays unknown, so no dependent
    /// runs with an old success. The pause, started ticks and requests stay, for an entry that returns. An instance that still has
    /// the job restores its schedule.</summary>
    /// <param name="snapshot">The job.</param>
    /// <param name="entry">Null if the entry was certainly deleted.</param>
    /// <returns>Null if there is nothing to remove.</returns>
    internal static JobChange? Plan(JobSnapshot snapshot, ReturnableEntry? entry)
    {
        if (snapshot.State is not { IsRemoved: false } stored)
            return null;
        // If the job has never had this schedule, its ticks since the cursor were never due.
        var state = entry is { Job: var job } && HasScheduleOf(job, stored)
            ? stored.WithScheduleOf(job).AsRemoved() with { Removal = new ReversibleRemoval(entry.Version, job.Time.GetUtcNow()) }
            : stored.AsRemoved() with { Removal = null };
        var control = snapshot.Control with { Waits = [] };
        return new JobChange(state, control, snapshot.Record.For(state, control), []);
    }

    /// <summary>Whether a starting instance undoes the removal. The job then continues at its cursor, as after an outage.</summary>
    internal static bool IsUndoneBy(DistributedJob job, JobState state, DateTimeOffset now) =>
        state.Removal is { } removal && removal.Version == job.EntryVersion && now - removal.Time <= ReturnTime;

    /// <summary>Commits the <see cref="Plan"/>.</summary>
    internal static async Task RecordAsync(
        ICoordinationClient client, string path, ReturnableEntry? entry, CancellationToken cancellationToken)
    {
        var znodes = new JobZnodes(client, path);
        for (int conflicts = 0; conflicts < Retry.MaxContradictions; conflicts++)
        {
            await Retry.DelayAsync(client, conflicts, cancellationToken).ConfigureAwait(false);
            try
            {
                if (await znodes.ReadAsync(null, cancellationToken).ConfigureAwait(false) is not { } snapshot)
                    continue;
                if (Plan(snapshot, entry) is not { } change)
                    return;
                var readOnly = await DerivedAcl.ForInstanceAsync(client, path, cancellationToken).ConfigureAwait(false);
                var transaction = client.BeginTransaction();
                znodes.Write(transaction, snapshot, change, readOnly);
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
            results.Add(entry.ToResult(JobOutcome.Failed, now, run.DescribeCancellation()) with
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

    private static bool HasScheduleOf(DistributedJob job, JobState state) => state.Schedule == job.Schedule.ToString()
        && (state.Dates ?? job.Dates) == job.Dates && state.Next == state.Due(job.Schedule).Next(state.Cursor);
}
