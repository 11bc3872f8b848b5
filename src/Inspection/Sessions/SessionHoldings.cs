using Coordination.Client;
using Coordination.Inspection.Contenders;
using Coordination.Inspection.Trees;

namespace Coordination.Inspection.Sessions;

/// <summary>Something that ends with a session.</summary>
/// <param name="Path">The path of the lock or the election, or of another ephemeral znode.</param>
/// <param name="Relation">What the session has to do with it, such as "holds the lock".</param>
/// <param name="IsHeld">Whether the session holds it.</param>
/// <param name="Waiting">The number of other contenders that wait for it.</param>
internal sealed record Holding(string Path, string Relation, bool IsHeld = false, int Waiting = 0)
{
    /// <summary>How long the next holder waits after the end of the session.</summary>
    public TimeSpan Delay { get; init; }
}

/// <summary>Explains the ephemeral znodes of a session.</summary>
internal static class SessionHoldings
{
    private const int MaxRecipes = 200;

    /// <summary>Lists what the session holds, then what it waits for, then its other ephemeral znodes.</summary>
    public static async Task<List<Holding>> ReadAsync(
        ICoordinationClient client, long session, IReadOnlyList<string> ephemerals, CancellationToken cancellationToken)
    {
        var holdings = new List<Holding>();
        var explained = new HashSet<string>();
        var roots = ephemerals.Where(static path => RecipeName.KindOf(Paths.Name(path)) is not null)
            .Select(ContenderReader.RootOf).Distinct().Take(MaxRecipes);
        foreach (var (root, depth) in roots)
        {
            foreach (var recipe in (await ReadContendersAsync(client, root, depth, cancellationToken)).GroupBy(one => one.Path))
            {
                int waiting = recipe.Count(other => other is { IsHolder: false, MayHold: false } && other.Session != session);
                holdings.AddRange(recipe.Where(own => own.Session == session && explained.Add(own.Znode))
                    .Select(own => new Holding(own.Path, RelationOf(own), own.IsHolder || own.MayHold, waiting)
                    {
                        Delay = own.IsHolder ? own.Delay : TimeSpan.Zero,
                    }));
            }
        }
        return
        [
            .. holdings.OrderByDescending(static holding => holding.IsHeld).ThenBy(static one => one.Path, StringComparer.Ordinal),
            .. ephemerals.Except(explained).Order(StringComparer.Ordinal)
                .Select(static path => new Holding(path, "owns the znode")),
        ];
    }

    private static async Task<List<Contender>> ReadContendersAsync(
        ICoordinationClient client, string root, int depth, CancellationToken cancellationToken)
    {
        try
        {
            return await new ContenderReader(client, new TreeReader(client) { MaxDepth = depth }.ReadAsync, static _ => { })
                .ReadAsync(root, cancellationToken);
        }
        catch (CoordinationException e) when (e is NoNodeException or AccessDeniedException)
        {
            // Its znodes are listed without an explanation.
            return [];
        }
    }

    private static string RelationOf(Contender contender) =>
        (contender.IsHolder ? "holds" : contender.MayHold ? "may hold" : "waits for") + contender.Kind switch
        {
            RecipeKind.Read => " the read lock",
            RecipeKind.Write => " the write lock",
            RecipeKind.Semaphore => " a lease of",
            RecipeKind.Latch => " the leadership",
            _ => " the lock",
        };
}
