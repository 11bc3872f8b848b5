using System.Text.Json;
using Coordination.Client.Diagnostics;

namespace Coordination.Client.Recipes;

/// <summary>Writes the changes that an instance makes to its job.</summary>
internal sealed class JobStore(DistributedJob job)
{
    // A range of a dependency can run far ahead of the same range of the job that needs its results.
    private const int MinKeptRuns = 1000;

    // Keeps the transaction small after the number of kept results was reduced.
    private const int MaxDeletions = 100;

    /// <inheritdoc cref="JobZnodes.ReadAsync"/>
    /// <remarks>Creates the job's znode if it is missing.</remarks>
    internal async Task<JobSnapshot?> ReadAsync(Action<WatchEvent>? watcher, CancellationToken cancellationToken)
    {
        try
        {
            return await job.Znodes.ReadAsync(watcher, cancellationToken).ConfigureAwait(false);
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
        var results = write.Results.Select(result => Numbered(result, snapshot.Control)).ToList();
        var state = results.Aggregate(write.State, static (before, result) => before.With(result));
        // During an upgrade, the stored schedule can be another one. Its next tick stays as long as it is ahead.
        if (job.TriggerName is null && (state.Schedule == job.Schedule.ToString() || !(state.Next > state.Cursor)))
            state = state with { Next = job.Schedule.Next(state.Cursor) };
        var transaction = job.Znodes.BeginChange(
            snapshot, JsonSerializer.SerializeToUtf8Bytes(state, SchedulingJson.Default.JobState), write.Control.For(state));
        if (results.Count == 0)
            return transaction;
        var names = ResultName.Sort(snapshot.Children
            ?? await OptionalRead.ChildrenAsync(job.Client, job.Path, cancellationToken).ConfigureAwait(false)).ToHashSet();
        foreach (var result in results)
        {
            var name = new ResultName(result.Tick, result.Run);
            byte[] data = JsonSerializer.SerializeToUtf8Bytes(result, SchedulingJson.Default.JobResult);
            // The result exists only if an operator has reset the state.
            if (!names.Add(name))
                transaction.Delete($"{job.Path}/{name}");
            transaction.Create($"{job.Path}/{name}", data, JobZnodes.ReadOnly);
        }
        var surplus = names.OrderBy(static name => (name.Run, name.Tick)).GroupBy(static name => name.Run == 0)
            .SelectMany(kind => kind.SkipLast(Math.Max(job.Options.KeptResults, kind.Key ? 0 : MinKeptRuns)));
        foreach (var name in surplus.Take(MaxDeletions))
            transaction.Delete($"{job.Path}/{name}");
        return transaction;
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

    private JobResult Numbered(JobResult result, JobControl control) =>
        result.Outcome != JobOutcome.Skipped && control.RunOf(result.Tick).Number is > 0 and var number
            ? result with { Run = number, NextTick = job.Schedule.Next(result.Tick) ?? DateTimeOffset.MaxValue }
            : result;
}
