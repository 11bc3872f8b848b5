using Coordination.Inspection.Control;

namespace Coordination.WebConsole.Pages.Sessions;

/// <summary>The busiest clients and paths in a subtree.</summary>
public sealed class TopModel
{
    private const int DefaultLimit = 10;

    private TopModel(TopQuery query, TopReport report) => (Query, Report) = (query, report);

    internal TopQuery Query { get; }

    internal TopReport Report { get; }

    internal bool MayRestrict { get; private init; }

    internal static string NameOf(TopOrder order) => order.ToString().ToLowerInvariant();

    internal static async Task<TopModel> ReadAsync(ConsoleRequest request)
    {
        request.RequireSilo("counts requests");
        var orders = Enum.GetValues<TopOrder>();
        int index = request.Query("by") is { Length: > 0 } by ? Array.FindIndex(orders, order => NameOf(order) == by) : 0;
        if (index < 0)
            throw ConsoleException.BadRequest($"The parameter by must be one of {string.Join(", ", orders.Select(NameOf))}.");
        var query = new TopQuery(request.Path, orders[index], request.Number("limit", DefaultLimit, min: 1, TopQuery.MaxLimit));
        var report = await (await request.GetClientAsync()).SendAsync(new TopRequest(query), request.Token);
        return new(query, report) { MayRestrict = request.Server.MayAdminister(request) };
    }

    /// <summary>The URL of this page with another path, order or limit.</summary>
    internal string UrlWith(string? path = null, TopOrder? by = null, int? limit = null) => Urls.Of("top", path ?? Query.Path).With(
        ("by", (by ?? Query.By) is not TopOrder.Requests and var order ? NameOf(order) : null),
        ("limit", (limit ?? Query.Limit) is not DefaultLimit and var count ? $"{count}" : null));
}
