using Coordination.Inspection.Scheduling;
using Coordination.WebConsole.Changing;
using Coordination.WebConsole.Forms;

namespace Coordination.WebConsole.Pages.Jobs;

/// <summary>The buttons on the page of a job.</summary>
internal static class JobForm
{
    public static async Task<FormOutcome> SubmitAsync(ConsoleRequest request)
    {
        var form = request.Form;
        var result = await JobOperations.OperateAsync(
            request, form.Find, form.Has(Question.Confirm) ? null : fill => Ask(form, fill));
        return result.Unchanged is { } cause
            ? throw new ConsoleException(StatusCodes.Status409Conflict, $"Nothing has changed: {cause}.")
            : new FormOutcome.Done(Urls.Of(request), Describe(form["action"], result));
    }

    // The answer has exact times, because "now" would be later by then.
    private static Task Ask(FormFields form, LargeFill fill) => throw new QuestionException(new Question(
        $"Run {(fill.IsMinimum ? "at least " : "")}{Display.Number(fill.Ticks)} ticks?",
        $"The job runs each tick from {Display.Utc(fill.From)} to {Display.Utc(fill.To)}, whether it has run before or not.",
        "Run all of them", form.With("from", JobSpan.Exact(fill.From)).With("to", JobSpan.Exact(fill.To))));

    private static string Describe(string action, JobCommandResult result) => (action, result) switch
    {
        ("pause", _) => "The job is paused.",
        ("resume", _) => "The job is resumed.",
        (_, { Marked: { } marked }) => $"The ticks from {Display.Utc(marked.From)} "
            + (marked.Until == DateTimeOffset.MaxValue ? "on" : $"until {Display.Utc(marked.Until)}") + " are marked as succeeded.",
        (_, { Runs: [var (path, first, last), ..] runs }) =>
            (first == last ? $"A run of {Display.Utc(first)} is" : $"The runs from {Display.Utc(first)} to {Display.Utc(last)} are")
            + " requested"
            + (action == "rerun-dependents" ? DescribeDependents(runs.Select(static run => run.Path), path) : ".")
            + (result.FailedTick is { } failed ? $" It does not replace the failed tick of {Display.Utc(failed)}." : ""),
        _ => "The cancellation is requested.",
    };

    private static string DescribeDependents(IEnumerable<string> jobs, string own) =>
        jobs.Except([own]).Count() is > 0 and var count
            ? $", and runs of {Display.Count(count, "dependent job", "dependent jobs")}."
            : ". No tick of another job depends on it.";
}
