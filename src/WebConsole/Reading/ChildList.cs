using Coordination.Inspection.Searching;
using Coordination.Inspection.Trees;
using Coordination.WebConsole.Servers;

namespace Coordination.WebConsole.Reading;

/// <summary>A znode in a list.</summary>
/// <param name="Name">Its path below the listed znode.</param>
/// <param name="Stat">Its Stat; null if it may not be read.</param>
public sealed record ListedZnode(string Name, Stat? Stat)
{
    /// <summary>The line of its data in which a search has found its text; null if there is none.</summary>
    internal ValuePreview? Match { get; init; }
}

/// <summary>A page of children, or the first descendants that match a search.</summary>
/// <param name="Znodes">The znodes.</param>
/// <param name="HasMore">Whether others follow.</param>
/// <param name="Notes">What the list lacks.</param>
public sealed record ChildList(IReadOnlyList<ListedZnode> Znodes, bool HasMore, IReadOnlyList<string> Notes)
{
    // While a Stat is read: the name and the path in UTF-16, and the request on both sides.
    private const int MemoryPerCharacter = 6;

    internal static async Task<ChildList> ReadAsync(ConsoleRequest request, string after, string search, int max)
    {
        var client = await request.GetClientAsync();
        var children = request.Server.ListChildrenAsync(request, after, search);
        var (names, hasMore) = await NamePages.TakeAsync(children, static name => name, max, request.Token);
        long characters = names.Sum(static name => name.Length) + (ReadAhead.MaxInFlight * request.Path.Length);
        var memory = request.Http.Features.Get<IResponseMemory>();
        memory?.Hold(MemoryPerCharacter * characters);
        var znodes = await ReadAhead.SelectAsync(names, ReadStatAsync)
            .Select(static read => new ListedZnode(read.Item, read.Result)).ToListAsync(request.Token);
        memory?.Hold(-MemoryPerCharacter * characters);
        return new ChildList(znodes, hasMore, []);

        Task<Stat?> ReadStatAsync(string name) =>
            PermittedReads.OrAsync(null, () => client.ExistsAsync(Paths.Child(request.Path, name), request.Token).AsTask());
    }

    /// <summary>Searches all levels for a text in any case, as <c>find</c> and <c>grep</c> do.</summary>
    internal static async Task<ChildList> SearchDescendantsAsync(ConsoleRequest request, string search, bool inValues, int max)
    {
        var scan = new TreeScan(request) { WithData = inValues };
        int prefix = Paths.Child(request.Path, "").Length;
        var names = ZnodeFilter.ContainingName(search);
        var values = inValues ? new DataPattern(search, isFixed: true, ignoresCase: true) : null;
        var matches = scan.ReadAsync(request.Path).Where(static znode => znode.Depth > 0).Select(Find).OfType<ListedZnode>();
        var (found, hasMore) = await NamePages.TakeAsync(matches, static znode => znode.Name, max, request.Token);
        return new ChildList(found, hasMore, scan.Notes);

        ListedZnode? Find(TreeZnode znode)
        {
            var match = values?.Find(znode.Data.Span);
            if (inValues ? match is null : !names.Matches(znode))
                return null;
            return new ListedZnode(znode.Path[prefix..], znode.Stat)
            {
                Match = match is { Lines: [var line, ..] } ? ValuePreview.Around(search, line.Text) : null,
            };
        }
    }
}
