namespace Coordination.Client.Recipes;

/// <summary>Adds the results that a job's record lacks. Stored jobs can have results that were written without updating the
/// record. Time whose result was deleted becomes unknown.</summary>
internal static class RecordCatchUp
{
    /// <summary>The results that the record of a snapshot lacks.</summary>
    internal static IEnumerable<ResultName> Missing(JobSnapshot job)
    {
        var started = job.Record.Ranges.Select(static range => range.Owner).ToHashSet();
        return ResultName.Sort(job.Children!).Where(name => IsNew(job, name) || started.Contains(name));
    }

    /// <param name="job">The snapshot with the outdated record.</param>
    /// <param name="results">The <see cref="Missing"/> results.</param>
    internal static TickRecord Apply(JobSnapshot job, IReadOnlyList<JobResult> results)
    {
        var state = job.State!;
        var record = job.Record;
        var running = state.Running.Select(entry => new ResultName(entry.Tick, job.Control.RunOf(entry.Tick).Number)).ToList();
        var open = running.Concat(record.Retries.Select(static retry => new ResultName(retry.Run.Tick, retry.Run.Number)));
        var known = open.Concat(results.Select(NameOf)).ToHashSet();
        var ranges = new TickRanges(record.Ranges.Where(range => range.Owner is not { } owner || known.Contains(owner)));
        foreach (var result in results.Where(result => !IsNew(job, NameOf(result))))
            ranges.Finish(NameOf(result), result.Outcome, result.NextTick);
        if (state.Next != record.Next)
            ranges.Clear(state.Frontier, record.Next ?? DateTimeOffset.MaxValue);

        var added = results.Select(static result => new Addition(NameOf(result), result))
            .Concat(running.Select(static name => new Addition(name, null))).Where(one => IsNew(job, one.Name))
            .OrderBy(static one => (one.Name.Run, one.Name.Tick)).ToLookup(static one => one.Name.Run > 0);
        bool hasEarlierResult = ResultName.Sort(job.Children!).Exists(name => name.Run == 0 && name.Tick <= record.Cursor);
        AddScheduled(ranges, [.. added[false]], state.Frontier, hasEarlierResult);
        // A run whose result is deleted may have failed at any tick.
        if (job.HasRecord && added[true].Count() < job.Control.LastRun - record.LastRun)
            ranges.Clear(DateTimeOffset.MinValue, DateTimeOffset.MaxValue);
        // A request that was dropped says nothing about its ticks.
        foreach (var run in added[true].Where(static run => run.Result?.Outcome != JobOutcome.Skipped))
            ranges.Set(run.ToRange(run.Result?.NextTick ?? run.Name.Tick.AddTicks(1)));
        return (record with { Ranges = ranges.Merge() }).For(state, job.Control);
    }

    private static void AddScheduled(TickRanges ranges, List<Addition> ticks, DateTimeOffset next, bool hasEarlierResult)
    {
        int firstResult = hasEarlierResult ? 0 : ticks.FindIndex(static tick => tick.Result is not null);
        foreach (var (index, tick) in ticks.Index())
        {
            // The results between a tick that still runs and the oldest kept one may be deleted.
            // Any other range ends where the following one overwrites it.
            ranges.Set(tick.ToRange(index < firstResult ? tick.Name.Tick.AddTicks(1) : next));
        }
    }

    private static ResultName NameOf(JobResult result) => new(result.Tick, result.Run);

    private static bool IsNew(JobSnapshot job, ResultName name) => name.Run == 0
        ? job.Record.Cursor < name.Tick && name.Tick <= job.State!.Cursor
        : job.Record.LastRun < name.Run && name.Run <= job.Control.LastRun && name.Tick < DateTimeOffset.MaxValue;

    /// <summary>A run that the record lacks. Its result is null while it runs.</summary>
    private sealed record Addition(ResultName Name, JobResult? Result)
    {
        public TickRange ToRange(DateTimeOffset until) => Result is null
            ? new TickRange(Name.Tick, until, TickState.Started, Name)
            : new TickRange(Result.FirstTick, until, TickRanges.StateOf(Result.Outcome));
    }
}
