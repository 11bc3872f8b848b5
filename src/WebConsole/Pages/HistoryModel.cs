using Coordination.WebConsole.Servers;

namespace Coordination.WebConsole.Pages;

/// <summary>A page of the history of a znode or a subtree.</summary>
public sealed record HistoryModel(HistoryPage Page, bool WithDescendants, bool IsFirstPage)
{
    private const int PageSize = 50;

    internal static async Task<HistoryModel> ReadAsync(ConsoleRequest request)
    {
        bool withDescendants = !request.Flag("only");
        string before = request.Query("before");
        return new(
            await request.History.ReadAsync(request, withDescendants, before, PageSize), withDescendants, before.Length == 0);
    }
}
