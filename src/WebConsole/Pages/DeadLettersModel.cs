using Coordination.Client.Recipes;
using Coordination.WebConsole.Reading;

namespace Coordination.WebConsole.Pages;

/// <summary>The oldest dead letters of a queue, with the beginning of their data.</summary>
public sealed record DeadLettersModel(IReadOnlyList<(DeadLetter Letter, string Data)> Letters, int Count)
{
    private const int MaxShown = 100;

    internal static async Task<DeadLettersModel> ReadAsync(ConsoleRequest request)
    {
        var client = await request.GetClientAsync();
        var letters = new DeadLetters(client, request.Path);
        var shown = await letters.ReadAsync(request.Token).Take(MaxShown)
            .Select(static letter => (letter with { Data = default }, Participant.Preview(letter.Data.Span)))
            .ToListAsync(request.Token);
        return new DeadLettersModel(shown, (await client.ExistsAsync(letters.Path, request.Token))?.NumChildren ?? 0);
    }

    internal static async Task SubmitAsync(ConsoleRequest request)
    {
        var form = await request.ReadFormAsync();
        string[] names = [.. $"{form["name"]}".Split(' ', StringSplitOptions.RemoveEmptyEntries)];
        if (names.Length is 0 or > MaxShown || !names.All(DeadLetters.IsName))
            throw ConsoleException.BadRequest($"Name from 1 to {MaxShown} dead letters.");
        var letters = new DeadLetters(await request.GetClientAsync(), request.Path);
        foreach (string name in names)
        {
            await request.Services.Audit.RecordAsync(
                request, [("putBack", $"{letters.Path}/{name}")], () => letters.PutBackAsync(name, request.Token));
        }
        request.Http.Response.SeeOther(Urls.Of("dead-letters", request.Path));
    }
}
