using Coordination.Client.Diagnostics;
using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>Writes the changes that an instance makes to its job.</summary>
internal sealed class JobStore(DistributedJob job)
{
    // An operator reads the results after a fill.
    private const int MinKeptRuns = 1000;

    private const int MaxKeptFailures = 10;

    // Keeps the transaction small after the number of kept results was reduced.
    private const int MaxDeletions = 100;

    private volatile RecordOptions? _recordOptions;

    /// <inheritdoc cref="JobZnodes.ReadAsync"/>
    /// <remarks>Creates the job's znode if it is missing.</remarks>
    internal async Task<JobSnapshot?> ReadAsync(Action<WatchEvent>? watcher, CancellationToken cancellationToken)
    {
        try
        {
            return await (watcher is null && JobZnodes.CanReadAtOnce(job.Client.Session)
                ? job.Znodes.ReadAtOnceAsync(cancellationToken)
                : job.Znodes.ReadAsync(watcher, cancellationToken)).ConfigureAwait(false);
        }
        catch (NoNodeException)
        {
            await RecipeCreate.EnsurePathAsync(job.Client, job.Path, CreateOptions.Persistent, cancellationToken)
                .ConfigureAwait(false);
            return null;
        }
    }

    /// <summary>Builds the transaction for a change. Its first operation sets the state, if that is still the snapshot's.</summary>
    internal async Task<(Transaction Transaction, JobChange Change)> PrepareAsync(
        JobSnapshot snapshot, JobStep.Write write, CancellationToken cancellationToken)
    {
        var change = TickRecorder.Apply(job, snapshot, write, job.Time.GetUtcNow());
        if (change.Results.Count > 0 && snapshot.Children is null)
        {
            var children = await OptionalRead.ChildrenAsync(job.Client, job.Path, cancellationToken).ConfigureAwait(false);
            snapshot = snapshot with { Children = children };
        }
        var readOnly = await FindRecordOptionsAsync(snapshot.Znode.Stat, cancellationToken).ConfigureAwait(false);
        var transaction = job.Client.BeginTransaction();
        job.Znodes.Write(transaction, snapshot, change, readOnly);
        if (change.Results.Count == 0)
            return (transaction, change);
        var names = ResultName.Sort(snapshot.Children!)
            .Union(change.Results.Select(static one => new ResultName(one.Tick, one.Run)));
        var surplus = names.OrderBy(static name => (name.Run, name.Tick)).GroupBy(static name => name.Run == 0)
            .SelectMany(kind => kind.SkipLast(Math.Max(job.Options.KeptResults, kind.Key ? 0 : MinKeptRuns)));
        foreach (var name in surplus.Take(MaxDeletions))
            transaction.Delete($"{job.Path}/{name}");
        var failures = ResultName.SortFailures(snapshot.Children!)
            .Union(change.Results.Where(static one => one.IsFailure).Select(static one => new ResultName(one.Tick, one.Run)))
            .OrderBy(static name => (name.Tick, name.Run));
        foreach (var name in failures.SkipLast(Math.Min(job.Options.KeptResults, MaxKeptFailures)).Take(MaxDeletions))
            transaction.Delete($"{job.Path}/{name.FailureName}");
        return (transaction, change);
    }

    /// <summary>Counts the results of a committed transaction, and logs those of ticks that have not run to their end.</summary>
    internal void Report(JobSnapshot before, JobChange change)
    {
        // The firings of a trigger can arrive in any order, so one that was passed over may still run.
        foreach (var result in change.Results.Where(result => result.Outcome != JobOutcome.Skipped || job.TriggerName is null))
        {
            ClientMetrics.Of(job.Client).JobEnded(job.MetricName, result.Outcome.ToString().ToLowerInvariant());
            if (result.FencingToken == 0)
                job.Log.TicksNotRun(job.Path, result.FirstTick, result.Tick, result.Outcome, result.Message);
        }
        if (job.TriggerName is null)
            ReportGaps(before, change);
        if (before.State is { IsRemoved: true } && !change.State.IsRemoved && change.Control.IsPaused)
            job.Log.JobReturnsPaused(job.Path);
    }

    private void ReportGaps(JobSnapshot before, JobChange change)
    {
        foreach (var range in change.Record.Ranges.Where(static range => range.State == TickState.Dropped))
        {
            if (!WasDropped(range.From) || !WasDropped(range.Until.AddTicks(-1)))
                job.Log.TicksDropped(job.Path, range.From, range.Until, "the schedule has changed");
        }
        if (before is { State.IsRemoved: true, Record.Ranges: [.., var last] }
            && last.Until < change.State.Next && change.Record.At(last.Until) is null)
        {
            job.Log.TicksDropped(job.Path, last.Until, change.State.Frontier, "the job was removed");
        }

        bool WasDropped(DateTimeOffset time) => before.Record.At(time)?.State == TickState.Dropped;
    }

    // The Stat shows each change of the job's ACL, so a tick needs no further read.
    private async Task<CreateOptions> FindRecordOptionsAsync(Stat stat, CancellationToken cancellationToken)
    {
        if (_recordOptions is { } known && (known.Czxid, known.Aversion) == (stat.Czxid, stat.Aversion))
            return known.Options;
        var options = await DerivedAcl.ForInstanceAsync(job.Client, job.Path, cancellationToken).ConfigureAwait(false);
        _recordOptions = new RecordOptions(stat.Czxid, stat.Aversion, options);
        return options;
    }

    private sealed record RecordOptions(long Czxid, int Aversion, CreateOptions Options);
}
