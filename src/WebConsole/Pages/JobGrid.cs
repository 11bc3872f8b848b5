using System.Globalization;
using Coordination.Client.Recipes;

namespace Coordination.WebConsole.Pages;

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

    /// <summary>The states with their symbols. A cell shows the first one that occurs in its time.</summary>
    internal static (string Name, string Symbol)[] States { get; } =
    [
        ("failed", "✕"), ("dropped", "↓"), ("overdue", "!"), ("waiting", "…"), ("running", "▸"), ("requested", "+"), ("due", "○"),
        ("skipped", "–"), ("succeeded", "✓"), ("unknown", ""),
    ];

    internal static JobGrid Of(ConsoleRequest request, IEnumerable<DistributedJobStatus> jobs)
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
        return new JobGrid(step, back, columns, [.. jobs.Select(RowOf)]);

        JobGridRow RowOf(DistributedJobStatus job)
        {
            var spans = JobSpan.Of(job, now).ToList();
            return new JobGridRow(job.Path, [.. columns.Select(from => CellOf(job.Path, spans, from, from + length))]);
        }
    }

    internal string Label(DateTimeOffset column) =>
        column.ToString(Step switch { "minute" => "mm", "hour" => "HH", _ => "dd" }, CultureInfo.InvariantCulture);

    private static JobGridCell CellOf(string path, List<JobSpan> spans, DateTimeOffset from, DateTimeOffset until)
    {
        var inside = spans.Where(span => span.Overlaps(from, until)).ToLookup(static span => span.State);
        var states = States.Where(state => inside.Contains(state.Name)).DefaultIfEmpty(States[^1]).ToList();
        string text = string.Join("; ", states.Select(state => inside[state.Name].FirstOrDefault()?.Detail ?? state.Name));
        string url = Urls.Of("job", path).With(("from", JobSpan.Exact(from)), ("until", JobSpan.Exact(until)));
        return new JobGridCell(states[0].Name, states[0].Symbol, Printable.Line($"{Display.Utc(from)}: {text}"), url);
    }
}

public sealed record JobGridRow(string Path, IReadOnlyList<JobGridCell> Cells);

public sealed record JobGridCell(string State, string Symbol, string Text, string Url);
