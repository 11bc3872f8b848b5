using Coordination.Client.Recipes;
using Coordination.Inspection.Scheduling;
using Coordination.WebConsole.Changing;
using Coordination.WebConsole.Reading;

namespace Coordination.WebConsole.Pages.Jobs;

/// <summary>A job, with the cell of its grid that the user has chosen, if any.</summary>
public sealed record JobModel(Job Job, IReadOnlyList<JobEnd> Results, JobGrid Grid, JobCell? Cell, JobWorkflow Workflow)
{
    internal static async Task<JobModel> ReadAsync(ConsoleRequest request)
    {
        var (status, results) = await JobOperations.ReadStatusAsync(request);
        var cell = request.Query("from") == "" ? null : JobCell.Of(status, results, TimeOf("from"), TimeOf("until"));
        // The results include old failures, but the grid expects no gaps between them.
        var children = await OptionalRead.ChildrenAsync(await request.GetClientAsync(), request.Path, request.Token);
        var grid = JobGrid.Of(request, [(status, ResultName.Sort(children))]);
        var workflow = await JobWorkflow.ReadAsync(request, status);
        return new JobModel(Job.Of(status), [.. results.Select(JobEnd.Of)], grid, cell, workflow);

        DateTimeOffset TimeOf(string name)
        {
            try
            {
                return JobCommand.TimeOf($"'{name}'", request.Query(name), null);
            }
            catch (FormatException exception)
            {
                throw ConsoleException.BadRequest($"{exception.Message}.");
            }
        }
    }
}

/// <summary>The ticks that cover a period, with those first that need attention.</summary>
public sealed record JobCell(DateTimeOffset From, DateTimeOffset Until, IReadOnlyList<JobSpan> Spans)
{
    internal static JobCell Of(
        DistributedJobStatus job, IReadOnlyList<JobResult> results, DateTimeOffset from, DateTimeOffset until)
    {
        if (from >= until)
            throw ConsoleException.BadRequest("The period ends before it begins.");
        var spans = JobSpan.Of(job, DateTimeOffset.UtcNow).SelectMany(span => span.HasEnded ? Divide(span, results) : [span])
            .Where(span => span.Overlaps(from, until)).DefaultIfEmpty(new JobSpan(from, until, "unknown") { HasEnded = true })
            .Select(span => span.HasEnded ? WithCommands(span, from, until) : span);
        return new JobCell(from, until, [.. spans.OrderBy(static span => (RankOf(span), span.From))]);
    }

    private static int RankOf(JobSpan span) => Array.FindIndex(JobGrid.States, state => state.Name == span.State);

    // The record merges equal ticks. The kept results show where each one begins.
    private static IEnumerable<JobSpan> Divide(JobSpan span, IReadOnlyList<JobResult> results)
    {
        var inside = results.Where(result => span.From <= result.Tick && result.Tick < span.Until)
            .Where(static result => result.Run == 0 || result.NextTick is not null).ToList();
        var byTick = inside.ToLookup(static result => result.Tick);
        var bounds = inside.SelectMany(static result => new[] { result.FirstTick, result.Tick, result.NextTick ?? result.Tick })
            .Where(time => span.From < time && time < span.Until).Append(span.From).Append(span.Until).Distinct().Order().ToList();
        return bounds.Zip(bounds.Skip(1), (from, until) => span with
        {
            From = from,
            Until = until,
            IsOneTick = byTick[from].Any(static result => !result.IsMark),
            Detail = byTick[from].LastOrDefault()?.Message,
        });
    }

    private static JobSpan WithCommands(JobSpan span, DateTimeOffset from, DateTimeOffset until)
    {
        (string, string)[] mark = span.State == "succeeded" ? [] : [("mark", "Mark as succeeded")];
        if (span.IsOneTick)
        {
            (string, string)[] runs =
                [("rerun", "Rerun"), ("rerun-dependents", "Rerun with dependents"), ("force", "Run without dependencies")];
            return span with { Commands = [.. runs, .. mark] };
        }
        // A span can last a year, and the user has chosen only a part.
        return span with
        {
            From = span.From > from ? span.From : from,
            Until = span.Until < until ? span.Until : until,
            Commands = [("fill", "Run each tick"), .. mark],
        };
    }
}
