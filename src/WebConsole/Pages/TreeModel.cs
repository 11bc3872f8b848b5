using Coordination.WebConsole.Reading;

namespace Coordination.WebConsole.Pages;

/// <summary>A znode with a page of its children.</summary>
public sealed record TreeModel(Stat Stat, DataView Data, ChildList Children, IReadOnlyList<Acl> Acl, QuotaUsage? Quota)
{
    private const int PageSize = 100;

    public IReadOnlyList<ChildRow> Rows { get; private init; } = [];

    public string Search { get; private init; } = "";

    public bool SearchesDescendants { get; private init; }

    public bool IsFirstPage { get; private init; }

    /// <summary>The action that has led to this page; empty if there is none.</summary>
    public string Done { get; private init; } = "";

    internal static async Task<TreeModel> ReadAsync(ConsoleRequest request)
    {
        var client = await request.GetClientAsync();
        var znode = await client.GetDataAsync(request.Path, request.Token);
        string search = request.Query("search"), after = request.Query("after");
        bool isDeep = request.Flag("deep");
        var children = isDeep && search.Length > 0
            ? await ChildList.SearchDescendantsAsync(request, search, PageSize)
            : await ChildList.ReadAsync(request, after, search, PageSize);
        var acl = await client.GetAclAsync(request.Path, request.Token);
        var data = DataView.Of(znode.Data, request.Query("view"), request.Flag("all"));
        return new TreeModel(
            znode.Stat, data, children, acl.Entries, await QuotaUsage.ReadAsync(client, request.Path, request.Token))
        {
            Rows = await ChildRow.ReadAsync(request, children),
            Search = search,
            SearchesDescendants = isDeep,
            IsFirstPage = after.Length == 0,
            Done = request.Query("done"),
        };
    }
}
