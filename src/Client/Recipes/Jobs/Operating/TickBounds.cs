using static System.FormattableString;

namespace Coordination.Client.Recipes;

/// <summary>Finds where the periods of past ticks begin. Results go before the schedule, which may have changed since.</summary>
internal static class TickBounds
{
    /// <summary>The first tick at or after a time, but at most the job's next tick.</summary>
    /// <exception cref="InvalidOperationException">Only the schedule has the answer, and it is null.</exception>
    internal static DateTimeOffset AtOrAfter(OperatorCommands job, JobSchedule? schedule, DateTimeOffset time)
    {
        var state = job.Job.State!;
        // A request that was dropped says nothing about its ticks.
        var results = job.Results.Where(static result => result.Run == 0 || result.NextTick is not null).ToList();
        var bounds = results.SelectMany(static result => new[] { result.FirstTick, result.Tick, result.NextTick ?? result.Tick })
            .Concat(job.Job.Record.Ranges.SelectMany(static range => new[] { range.From, range.Until })).ToList();
        var next = bounds.Where(bound => bound >= time).Append(state.Frontier).Min();
        var previous = bounds.Where(bound => bound < time).DefaultIfEmpty().Max();
        bool isOneTick = job.Job.HasStarted(previous) || results.Exists(result => result.Tick == previous && !result.IsMark);
        if (next == time || time > state.Cursor || isOneTick)
            return next;
        var tick = schedule?.EndOf(time - JobSchedule.Precision) ?? throw new InvalidOperationException(
            Invariant($"the results of {job.Path} do not show its first tick from {time:u}, and its schedule cannot be read here; ")
            + "use 'coordination job mark' for a cron expression, mark a whole period, or force the dependent ticks");
        return tick < next ? tick : next;
    }
}
