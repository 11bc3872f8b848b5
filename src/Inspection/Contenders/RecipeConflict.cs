namespace Coordination.Inspection.Contenders;

/// <summary>Recipes that share a path. Each orders only the znodes with its own names, so each has a holder.</summary>
/// <remarks>The znodes cannot prove that: our client has Curator's names but waits for every earlier znode, and kazoo can be
/// configured to do the same.</remarks>
internal static class RecipeConflict
{
    /// <summary>The recipe of a contender. Its clients wait for each other.</summary>
    public static string RecipeOf(Contender contender) => RecipeName.IsKazooLock(Paths.Name(contender.Znode))
        ? "kazoo's lock"
        : contender.Kind switch
        {
            RecipeKind.Read or RecipeKind.Write => "Curator's read-write lock",
            RecipeKind.Latch => "Curator's leader latch",
            RecipeKind.Semaphore => "Curator's semaphore",
            _ => "Curator's lock",
        };

    /// <summary>Describes the conflict among the contenders of one path; null if there is none.</summary>
    public static (string Text, string Action)? Describe(IReadOnlyList<Contender> contenders)
    {
        if (!contenders.Any(static contender => contender.MayHold))
            return null;
        var holders = contenders.Where(static contender => contender.IsHolder || contender.MayHold).ToList();
        string recipes = string.Join(" and ", holders.Select(RecipeOf).Distinct());
        return (
            $"{holders[0].Path} may have {holders.Count} holders at once: {recipes} ignore each other's znodes.",
            "Use one recipe for each path. Only the .NET client, which has Curator's names, and kazoo with extra_lock_patterns "
            + "wait for other recipes.");
    }
}
