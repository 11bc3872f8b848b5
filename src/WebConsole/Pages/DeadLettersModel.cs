using Coordination.Client.Recipes;
using Coordination.WebConsole.Reading;

namespace Coordination.WebConsole.Pages;

/// <summary>A page of the dead letters of a queue, with the beginning of their data.</summary>
public sealed record DeadLettersModel(
    IReadOnlyList<(DeadLetter Letter, string Data)> Letters, int Count, string After, bool HasMore)
{
    internal const string All = "all";

    private const int MaxShown = 100;

    internal static async Task<DeadLettersModel> ReadAsync(ConsoleRequest request)
    {
        string after = request.Query("after");
        if (after.Length > 0 && !DeadLetters.IsName(after))
            throw ConsoleException.BadRequest("The parameter 'after' must be the name of a dead letter.");
        var client = await request.GetClientAsync();
        var letters = new DeadLetters(client, request.Path);
        var read = await letters.ReadAfterAsync(after, MaxShown + 1, request.Token)
            .Select(static letter => (letter with { Data = default }, Participant.Preview(letter.Data.Span)))
            .ToListAsync(request.Token);
        int count = (await client.ExistsAsync(letters.Path, request.Token))?.NumChildren ?? 0;
        return new DeadLettersModel([.. read.Take(MaxShown)], count, after, read.Count > MaxShown);
    }

    internal static async Task SubmitAsync(ConsoleRequest request)
    {
        var form = await request.ReadFormAsync();
        bool deletes = form.ContainsKey("delete");
        string[] names = $"{form[deletes ? "delete" : "name"]}".Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var letters = new DeadLetters(await request.GetClientAsync(), request.Path);
        // Only letters that the user has seen can be deleted.
        if (names is [All] && !deletes)
            names = [.. await letters.ListAsync(request.Token)];
        else if (names.Length is 0 or > MaxShown || !names.All(DeadLetters.IsName))
            throw ConsoleException.BadRequest($"Name from 1 to {MaxShown} dead letters.");
        // One at a time, so that each line of the audit has the result of its own letter.
        foreach (string name in names)
        {
            await request.Services.Audit.RecordAsync(
                request, [(deletes ? "delete" : "putBack", $"{letters.Path}/{name}")],
                () => deletes ? letters.DeleteManyAsync([name], request.Token) : letters.PutBackManyAsync([name], request.Token));
        }
        request.Http.Response.SeeOther(Urls.Of("dead-letters", request.Path).With(("after", request.Query("after"))));
    }
}
