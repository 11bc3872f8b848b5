using System.Text.RegularExpressions;

namespace Coordination.Inspection.Contenders;

/// <summary>What a client contends for.</summary>
internal enum RecipeKind
{
    /// <summary>An exclusive lock; also kazoo's WriteLock and Election, and Curator's LeaderSelector.</summary>
    Lock,

    /// <summary>The shared side of a read-write lock.</summary>
    Read,

    /// <summary>The exclusive side of a read-write lock.</summary>
    Write,

    /// <summary>A lease of a semaphore.</summary>
    Semaphore,

    /// <summary>Leadership, by a LeaderLatch.</summary>
    Latch,
}

/// <summary>The names that our recipes, Curator's and kazoo's give to the znodes of contenders.</summary>
internal static partial class RecipeName
{
    /// <summary>Reads the kind from a name; null for any other znode.</summary>
    public static RecipeKind? KindOf(string name)
    {
        var match = Contender().Match(name);
        return !match.Success ? null : match.Groups["kind"].Value switch
        {
            "lock-" or "__lock__" => RecipeKind.Lock,
            "__READ__" or "__rlock__" => RecipeKind.Read,
            "__WRIT__" => RecipeKind.Write,
            "latch-" => RecipeKind.Latch,
            // The leases of kazoo's semaphores have a GUID for a name, and nothing else.
            _ => RecipeKind.Semaphore,
        };
    }

    public static bool IsKazooLock(string name) => Contender().Match(name).Groups["kind"].Value is "__lock__" or "__rlock__";

    // The number of a sequential znode has ten characters. It becomes negative after 2^31 creates.
    [GeneratedRegex(
        "^(?:(?:_c_[0-9a-f-]{32,36}-)?(?<kind>lock-|lease-|latch-|__READ__|__WRIT__)[0-9-][0-9]{9,10}"
        + "|[0-9a-f]{32}(?:(?<kind>__r?lock__)[0-9-][0-9]{9,10})?)$")]
    private static partial Regex Contender();
}
