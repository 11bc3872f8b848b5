using Coordination.Inspection.Trees;
using Coordination.WebConsole.Reading;

namespace Coordination.WebConsole.Pages.Tree;

/// <summary>A znode with a page of its children.</summary>
public sealed record TreeModel(Stat Stat, DataView Data, ChildList Children, IReadOnlyList<Acl> Acl, QuotaUsage? Quota)
{
    private const int PageSize = 100;

    public IReadOnlyList<ChildRow> Rows { get; private init; } = [];

    public string Search { get; private init; } = "";

    public bool SearchesDescendants { get; private init; }

    public bool IsFirstPage { get; private init; }

    public bool SearchesValues { get; private init; }

    /// <summary>The mode and the time to live; null if the server does not report them.</summary>
    public CreateOptions? Type { get; private init; }

    /// <summary>Whether the server never deletes the znode.</summary>
    public bool IsPermanent { get; private init; }

    internal static async Task<TreeModel> ReadAsync(ConsoleRequest request)
    {
        var client = await request.GetClientAsync();
        var znode = await client.GetDataAsync(request.Path, request.Token);
        string search = request.Query("search"), after = request.Query("after");
        bool isDeep = request.Flag("deep"), inValues = request.Flag("values");
        var children = search.Length > 0 && (isDeep || inValues)
            ? await ChildList.SearchDescendantsAsync(request, search, inValues, PageSize)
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
            SearchesValues = inValues,
            Type = await ZnodeType.ReadAsync(client, request.Path, request.Token),
            IsPermanent = ServerPaths.IsPermanent(client, request.Path),
        };
    }
}
