using Coordination.Inspection.Trees;
using Coordination.WebConsole.Reading;

namespace Coordination.WebConsole.Pages.Tree;

/// <summary>A znode in the expandable tree.</summary>
/// <param name="Name">Its path below the listed znode.</param>
/// <param name="Stat">Its Stat; null if it may not be read.</param>
/// <param name="Preview">Null if the data was not read.</param>
public sealed record ChildRow(string Name, Stat? Stat, ValuePreview? Preview)
{
    // The protocol reads only whole values, so these limits apply to the lengths in the Stats.
    private const int MaxValueLength = 64 * 1024;
    private const int MaxTotalLength = 1024 * 1024;

    /// <summary>Adds previews to a list. The visitor's client reads the data, so ACLs apply.</summary>
    internal static async Task<List<ChildRow>> ReadAsync(ConsoleRequest request, ChildList list)
    {
        var client = await request.GetClientAsync();
        int total = 0;
        HashSet<ListedZnode> shortest =
        [
            .. list.Znodes.Where(static znode => znode.Stat?.DataLength is > 0 and <= MaxValueLength)
                .OrderBy(static znode => znode.Stat!.Value.DataLength)
                .TakeWhile(znode => (total += znode.Stat!.Value.DataLength) <= MaxTotalLength),
        ];
        return await ReadAhead.SelectAsync(list.Znodes, ReadRowAsync).Select(static read => read.Result).ToListAsync(request.Token);

        async Task<ChildRow> ReadRowAsync(ListedZnode listed) =>
            listed.Match is not null || !shortest.Contains(listed) ? new ChildRow(listed.Name, listed.Stat, listed.Match)
            : await PermittedReads.DataAsync(client, Paths.Child(request.Path, listed.Name), request.Token) is { } znode
                ? new ChildRow(listed.Name, znode.Stat, ValuePreview.Of(znode.Data.Span))
                : new ChildRow(listed.Name, null, null);
    }
}

/// <summary>The next children of an expanded znode.</summary>
public sealed record BranchModel(IReadOnlyList<ChildRow> Rows, bool HasMore)
{
    private const int PageSize = 25;

    internal static async Task<BranchModel> ReadAsync(ConsoleRequest request)
    {
        var children = await ChildList.ReadAsync(request, request.Query("after"), "", PageSize);
        return new BranchModel(await ChildRow.ReadAsync(request, children), children.HasMore);
    }
}
