using Coordination.Inspection.Trees;

namespace Coordination.WebConsole.Reading;

/// <summary>A znode in a list.</summary>
/// <param name="Name">Its path below the listed znode.</param>
/// <param name="Stat">Its Stat; null if it may not be read.</param>
public sealed record ListedZnode(string Name, Stat? Stat);

/// <summary>A page of children, or the first descendants that match a search.</summary>
/// <param name="Znodes">The znodes.</param>
/// <param name="HasMore">Whether others follow.</param>
/// <param name="Notes">What the list lacks.</param>
public sealed record ChildList(IReadOnlyList<ListedZnode> Znodes, bool HasMore, IReadOnlyList<string> Notes)
{
    internal static async Task<ChildList> ReadAsync(ConsoleRequest request, string after, string search, int max)
    {
        var client = await request.GetClientAsync();
        var names = await request.Server.ListChildrenAsync(request, after, search, max + 1);
        var znodes = await ReadAhead.SelectAsync(names.Take(max), ReadStatAsync)
            .Select(static read => new ListedZnode(read.Item, read.Result)).ToListAsync(request.Token);
        return new ChildList(znodes, names.Count > max, []);

        Task<Stat?> ReadStatAsync(string name) =>
            PermittedReads.OrAsync(null, () => client.ExistsAsync(Paths.Child(request.Path, name), request.Token).AsTask());
    }

    internal static async Task<ChildList> SearchDescendantsAsync(ConsoleRequest request, string search, int max)
    {
        var scan = new TreeScan(request);
        int prefix = Paths.Child(request.Path, "").Length;
        var found = await scan.ReadAsync(request.Path)
            .Where(znode => znode.Depth > 0 && znode.Name.Contains(search, StringComparison.OrdinalIgnoreCase))
            .Select(znode => new ListedZnode(znode.Path[prefix..], znode.Stat)).Take(max + 1).ToListAsync(request.Token);
        return new ChildList([.. found.Take(max)], found.Count > max, scan.Notes);
    }
}
