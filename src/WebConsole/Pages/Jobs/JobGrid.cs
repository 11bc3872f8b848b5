using System.Globalization;
using Coordination.Client.Recipes;

namespace Coordination.WebConsole.Pages.Jobs;

/// <summary>Jobs by periods of time.</summary>
/// <param name="Step">The length of a column: one of <see cref="Steps"/>.</param>
/// <param name="Back">By how many whole grids the last column is before the present.</param>
/// <param name="Columns">The beginnings of the columns.</param>
/// <param name="Rows">The jobs.</param>
public sealed record JobGrid(string Step, int Back, IReadOnlyList<DateTimeOffset> Columns, IReadOnlyList<JobGridRow> Rows)
{
    internal const int MaxBack = 500;

    private const int Width = 24;

    internal static string[] Steps { get; } = ["minute", "hour", "day"];

    /// <summary>The states with their symbols. A cell shows the first one of the ticks in its time.</summary>
    internal static (string Name, string Symbol)[] States { get; } =
    [
        ("failed", "✕"), ("dropped", "↓"), ("overdue", "!"), ("waiting", "…"), ("running", "▸"), ("requested", "+"), ("due", "○"),
        ("skipped", "–"), ("succeeded", "✓"), ("unknown", ""),
    ];

    internal JobNames Names { get; } = JobNames.Of(Rows.Select(static row => row.Path));

    /// <param name="request">The request.</param>
    /// <param name="jobs">The jobs with their kept results. The record merges equal ticks, so only these show each run.</param>
    internal static JobGrid Of(ConsoleRequest request, IEnumerable<(DistributedJobStatus Status, List<ResultName> Results)> jobs)
    {
        string step = request.Query("step") is { Length: > 0 } given ? given : "hour";
        var length = step switch
        {
            "minute" => TimeSpan.FromMinutes(1),
            "hour" => TimeSpan.FromHours(1),
            "day" => TimeSpan.FromDays(1),
            _ => throw ConsoleException.BadRequest("The step must be minute, hour or day."),
        };
        int back = request.Number("back", 0, 0, MaxBack);
        var now = DateTimeOffset.UtcNow;
        var current = now.AddTicks(-(now.UtcTicks % length.Ticks));
        var columns = Enumerable.Range(1 - (Width * (back + 1)), Width).Select(i => current.AddTicks(length.Ticks * i)).ToList();
        return new JobGrid(step, back, columns, [.. jobs.Select(job => RowOf(job.Status, job.Results))]);

        JobGridRow RowOf(DistributedJobStatus job, List<ResultName> results)
        {
            var spans = JobSpan.Of(job, now).ToList();
            var keptSince = results.Find(static result => result.Run == 0).Tick;
            return new JobGridRow(job.Path, [.. columns.Select(from => CellOf(from, from + length))]);

            JobGridCell CellOf(DateTimeOffset from, DateTimeOffset until)
            {
                var ticks = results.FindAll(result => from <= result.Tick && result.Tick < until);
                var covering = spans.FindAll(span => span.Overlaps(from, until));
                // A tick without a result keeps a mark when it has left the grid.
                var beginning = covering.FindAll(span => span.From >= from
                    || (span.HasEnded ? ticks.Exists(result => result.Tick < span.Until) : from == columns[0]));
                bool isMerged = from < keptSince && covering.Exists(static span => span.HasEnded);
                string url = Urls.Of("job", job.Path).With(
                    ("from", JobSpan.Exact(from)), ("until", JobSpan.Exact(until)), ("step", step), ("back", $"{back}"));
                return beginning.Count > 0
                    ? Describe(url, "mark", beginning, from)
                    : Describe(url, isMerged ? "band" : "line", covering, from);
            }
        }
    }

    internal string Label(DateTimeOffset column) =>
        column.ToString(Step switch { "minute" => "mm", "hour" => "HH", _ => "dd" }, CultureInfo.InvariantCulture);

    private static JobGridCell Describe(string url, string shape, List<JobSpan> spans, DateTimeOffset from)
    {
        var inside = spans.ToLookup(static span => span.State);
        var states = States.Where(state => inside.Contains(state.Name)).DefaultIfEmpty(States[^1]).ToList();
        string text = string.Join("; ", states.Select(state => inside[state.Name].FirstOrDefault()?.Detail ?? state.Name));
        string symbol = shape == "mark" ? states[0].Symbol : "";
        string origin = shape == "line" && spans.Count > 0 ? "an earlier tick: " : "";
        return new JobGridCell(shape, states[0].Name, symbol, Printable.Lines($"{Display.Utc(from)}: {origin}{text}"), url);
    }
}

public sealed record JobGridRow(string Path, IReadOnlyList<JobGridCell> Cells);

/// <summary>A cell is a mark if ticks begin in it, a line if an earlier tick covers it, and a band if that is unknown.</summary>
public sealed record JobGridCell(string Shape, string State, string Symbol, string Text, string Url);
