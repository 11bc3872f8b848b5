using Coordination.WebConsole.Reading;

namespace Coordination.WebConsole.Pages.Recipes;

/// <summary>The locks, elections and queues whose paths contain a text, and optionally only the contended ones.</summary>
public sealed record LocksModel(RecipeReport Report, string Search, bool IsContendedOnly)
{
    internal static async Task<LocksModel> ReadAsync(ConsoleRequest request)
    {
        var (search, isContendedOnly) = (request.Query("search"), request.Flag("contended"));
        return new(await RecipeReport.ReadAsync(request, search, isContendedOnly), search, isContendedOnly);
    }
}
