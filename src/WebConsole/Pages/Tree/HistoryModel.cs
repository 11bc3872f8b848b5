using Coordination.WebConsole.Servers;

namespace Coordination.WebConsole.Pages.Tree;

/// <summary>A page of the history of a znode or a subtree.</summary>
/// <param name="Page">The changes.</param>
/// <param name="Parameters">The parameters of the URL as the user has typed them, without the place in the history.</param>
public sealed record HistoryModel(HistoryPage Page, IReadOnlyDictionary<string, string> Parameters)
{
    private const int PageSize = 50;
    private const int GroupsPerPage = 100;

    private static readonly string[] _names = ["since", "until", "operation", "client", "search", "ephemeral", "only", "group"];

    public bool WithDescendants { get; init; }

    public bool WithEphemerals { get; init; }

    public bool IsGrouped { get; init; }

    public bool IsFirstPage { get; init; }

    /// <summary>Why a filter is invalid; null if all are valid.</summary>
    public string? Error { get; init; }

    public bool HasFilters => _names[..5].Any(name => Parameters[name].Length > 0);

    internal static async Task<HistoryModel> ReadAsync(ConsoleRequest request)
    {
        var history = request.History;
        var model = new HistoryModel(new HistoryPage([], null, null), _names.ToDictionary(static name => name, request.Query))
        {
            WithDescendants = !request.Flag("only"),
            WithEphemerals = request.Flag("ephemeral"),
            IsFirstPage = request.Query("before").Length == 0,
        };
        try
        {
            var search = HistorySearch.Of(request, model.WithDescendants, PageSize, withEphemerals: false);
            bool isAutomatic = request.Query("group").Length == 0 && model is { WithDescendants: true, IsFirstPage: true };
            if (search.IsGrouped || isAutomatic)
            {
                var groups = await history.ReadAsync(request, search with { IsGrouped = true, Max = GroupsPerPage });
                if (search.IsGrouped || groups.Changes.Count == 0 || NeedsGroups(groups))
                    return model with { Page = groups, IsGrouped = search.IsGrouped || groups.Changes.Count > 0 };
            }
            return model with { Page = await history.ReadAsync(request, search) };
        }
        catch (ConsoleException e) when (e.Status == StatusCodes.Status400BadRequest)
        {
            // The form stays, so that the user can correct it.
            request.Http.Response.StatusCode = e.Status;
            return model with { Error = e.Message };
        }
    }

    /// <summary>The URL of the history of a znode, with the current parameters except for some.</summary>
    public string UrlOf(string path, params (string Name, string? Value)[] changes) => Urls.Of("history", path).With(
    [
        .. Parameters.Where(parameter => changes.All(change => change.Name != parameter.Key))
            .Select(static parameter => (parameter.Key, (string?)parameter.Value)),
        .. changes,
    ]);

    // In a plain list, the changes of a busy znode would push those of the others to later pages.
    private static bool NeedsGroups(HistoryPage groups) =>
        (groups.Changes.Count > 1 || groups.Changes[0].Group!.Descendants > 0)
        && groups.Changes.Sum(static change => change.Group!.Count + change.Group.Descendants) > PageSize;
}
