using Coordination.Client.Recipes;
using Coordination.Inspection.Scheduling;
using Coordination.WebConsole.Forms;
using Coordination.WebConsole.Reading;

namespace Coordination.WebConsole.Pages.Recipes;

/// <summary>A page of the dead letters of a queue, with the beginning of their data.</summary>
public sealed record DeadLettersModel(
    IReadOnlyList<(DeadLetter Letter, string Data)> Letters, int Count, string After, bool HasMore)
{
    internal const string All = DeadLetterCommand.All;

    private const int MaxShown = 100;

    internal static async Task<DeadLettersModel> ReadAsync(ConsoleRequest request)
    {
        string after = request.Query("after");
        if (after.Length > 0 && !DeadLetters.IsName(after))
            throw ConsoleException.BadRequest("The parameter 'after' must be the name of a dead letter.");
        var client = await request.GetClientAsync();
        // An empty queue has no znodes, so a form can have removed the last one.
        var letters = request.Query(ResultMessages.Parameter).Length == 0 && request.Error is null
            ? await DeadLetterCommand.FindAsync(client, request.Path, request.Token)
            : new DeadLetters(client, request.Path);
        var read = await letters.ReadAfterAsync(after, MaxShown + 1, request.Token)
            .Select(static letter => (letter with { Data = default }, Participant.Preview(letter.Data.Span)))
            .ToListAsync(request.Token);
        int count = (await client.ExistsAsync(letters.Path, request.Token))?.NumChildren ?? 0;
        return new DeadLettersModel([.. read.Take(MaxShown)], count, after, read.Count > MaxShown);
    }

    internal static async Task<FormOutcome> SubmitAsync(ConsoleRequest request)
    {
        var form = request.Form;
        bool deletes = form.Has("delete");
        string[] names = form[deletes ? "delete" : "name"].Split(' ', StringSplitOptions.RemoveEmptyEntries);
        // Only letters that the user has seen can be deleted.
        if ((deletes || names is not [All]) && (names.Length is 0 or > MaxShown || !names.All(DeadLetters.IsName)))
            throw ConsoleException.BadRequest($"Name from 1 to {MaxShown} dead letters.");
        if (deletes && !form.Has(Question.Confirm))
        {
            throw new QuestionException(new Question(
                $"Delete {CountOf(names.Length)} of {request.Path}?", "The work of a deleted dead letter is never done.", "Delete",
                form));
        }
        var letters = new DeadLetters(await request.GetClientAsync(), request.Path);
        var command = await DeadLetterCommand.PlanAsync(letters, names, deletes, request.Token);
        var removed = await command.RunAsync(AuditAsync, request.Token).ToListAsync(request.Token);
        string result = $"{CountOf(removed.Count)} {(removed.Count == 1 ? "was" : "were")} {(deletes ? "deleted" : "put back")}.";
        if (command.FindMissing(removed) is { } missing)
            throw new ConsoleException(StatusCodes.Status404NotFound, $"{Display.Sentence(missing.Message)} {result}");
        return removed.Count > 0
            ? new FormOutcome.Done(Urls.Of(request), result)
            : throw new ConsoleException(StatusCodes.Status404NotFound, "Nothing has changed: no dead letter is left.");

        Task<IReadOnlyList<string>> AuditAsync(string[] step, Func<Task<IReadOnlyList<string>>> remove) =>
            request.Services.Audit.RecordAsync(
                request, step.Select(name => (deletes ? "delete" : "putBack", $"{letters.Path}/{name}")), remove,
                static (done, path) => done.Contains(Paths.Name(path)));
    }

    private static string CountOf(int letters) => Display.Count(letters, "dead letter", "dead letters");
}
