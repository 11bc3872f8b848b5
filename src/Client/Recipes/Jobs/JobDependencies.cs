using static System.FormattableString;

namespace Coordination.Client.Recipes;

/// <summary>Why a tick cannot start.</summary>
/// <param name="Reason">What it waits for, in words.</param>
/// <param name="IsStuck">Whether only an operator can end the wait.</param>
internal sealed record Obstacle(string Reason, bool IsStuck = false);

/// <summary>Checks the rule of <see cref="DistributedJobOptions.DependsOn"/> by the znodes of the other job.</summary>
/// <param name="job">The job that waits.</param>
/// <param name="watch">Returns the watcher for a znode that is read.</param>
internal sealed class JobDependencies(DistributedJob job, Func<string, Action<WatchEvent>> watch)
{
    private const int MaxCycleLength = 100;

    /// <returns>Null if the latest tick of the dependency up to this one has succeeded.</returns>
    internal async Task<Obstacle?> CheckAsync(string path, DateTimeOffset tick, CancellationToken cancellationToken)
    {
        try
        {
            if (await ReadAsync(path, cancellationToken).ConfigureAwait(false) is not { State: { } state } snapshot)
                return new Obstacle($"the job {path}, which does not exist", IsStuck: true);
            var names = ResultName.Sort(snapshot.Children!);
            var latest = names.LastOrDefault(name => name.Tick <= tick);
            if (Pending(snapshot, latest.Tick, tick) is not { } pending)
                return await CheckResultsAsync(path, names, tick, cancellationToken).ConfigureAwait(false);
            if (await FindCycleAsync(path, snapshot.Control, cancellationToken).ConfigureAwait(false) is { } cycle)
                return new Obstacle($"itself, through a cycle of dependencies: {cycle}", IsStuck: true);
            string paused = snapshot.Control.IsPaused && !state.IsRunning(pending) ? ", which is paused" : "";
            return new Obstacle(Invariant($"tick {pending:u} of {path}{paused}"));
        }
        catch (Exception exception) when (exception is InvalidDataException or AccessDeniedException)
        {
            string cause = exception is InvalidDataException ? "is not a job" : "its ACL hides";
            return new Obstacle($"{path}, which {cause}", IsStuck: true);
        }
    }

    // The tick that has not ended, but will be the latest one up to the limit.
    private static DateTimeOffset? Pending(JobSnapshot snapshot, DateTimeOffset latestResult, DateTimeOffset limit)
    {
        var state = snapshot.State!;
        if (state.Next <= limit)
            return state.Next;
        var requested = snapshot.Control.Requests.Where(request => request.First <= limit && request.Last >= latestResult);
        return state.Running.Select(static entry => entry.Tick).Where(tick => latestResult <= tick && tick <= limit)
            .Concat(requested.Select(static request => request.First)).Max(static tick => (DateTimeOffset?)tick);
    }

    private async Task<Obstacle?> CheckResultsAsync(
        string path, List<ResultName> names, DateTimeOffset tick, CancellationToken cancellationToken)
    {
        var znodes = new JobZnodes(job.Client, path);
        JobResult? result = null;
        foreach (var name in names.Where(name => name.Tick <= tick).Reverse())
        {
            // A request that was dropped says nothing about its ticks.
            result = await znodes.ReadResultAsync(name, cancellationToken).ConfigureAwait(false);
            if (result is not { Outcome: JobOutcome.Skipped, Run: > 0 })
                break;
        }
        // The results of the schedule have no holes, except that skipped ticks share one, which is named after the last.
        var later = names.FirstOrDefault(name => name.Run == 0 && name.Tick > tick);
        var range = later == default ? null : await znodes.ReadResultAsync(later, cancellationToken).ConfigureAwait(false);
        bool isCovered = result?.NextTick > tick;
        if (!isCovered && range?.FirstTick <= tick)
            return new Obstacle(Invariant($"{path}, which has skipped its ticks from {range.FirstTick:u}"), IsStuck: true);
        if (result is null || !(isCovered || names.Any(name => name.Run == 0 && name.Tick <= tick)))
            return new Obstacle(Invariant($"{path}, which has no result for its last tick up to {tick:u}"), IsStuck: true);
        string outcome = result.Outcome == JobOutcome.Failed ? "has failed" : $"was {result.Outcome}".ToLowerInvariant();
        return result.Outcome == JobOutcome.Succeeded
            ? null
            : new Obstacle(Invariant($"tick {result.Tick:u} of {path}, which {outcome}"), IsStuck: true);
    }

    // Follows what the jobs wait for now, not their options: a job may depend on the previous day's tick of its own successor.
    private async Task<string?> FindCycleAsync(string path, JobControl control, CancellationToken cancellationToken)
    {
        List<string> chain = [job.Path, path];
        while (chain.Count <= MaxCycleLength && control.Waits.MaxBy(static wait => wait.Tick)?.Dependency is { } next)
        {
            if (next == job.Path)
                return string.Join(" -> ", chain.Append(next));
            if (chain.Contains(next) || next is not ['/', ..])
                break;
            chain.Add(next);
            try
            {
                control = (await ReadAsync(next, cancellationToken).ConfigureAwait(false))?.Control ?? JobControl.None;
            }
            catch (Exception exception) when (exception is InvalidDataException or AccessDeniedException)
            {
                // The job that depends on it reports that.
                break;
            }
        }
        return null;
    }

    /// <returns>Null if the job does not exist. The watcher is then notified of its creation.</returns>
    private async Task<JobSnapshot?> ReadAsync(string path, CancellationToken cancellationToken)
    {
        for (int failures = 0; failures < Retry.MaxContradictions; failures++)
        {
            await Retry.DelayAsync(job.Client, failures, cancellationToken).ConfigureAwait(false);
            if (await job.Client.ExistsAsync(path, watch(path), cancellationToken).ConfigureAwait(false) is null)
                return null;
            var reading = new JobZnodes(job.Client, path).ReadAsync(null, cancellationToken, withChildren: true);
            if (await reading.ConfigureAwait(false) is { } snapshot)
                return snapshot;
        }
        throw new CoordinationException(Protocol.ErrorCode.BadVersion, "getChildren", path);
    }
}
