namespace Coordination.Compatibility.Tests.Differential.Generating;

/// <summary>The paths of a sequence. They are few, so that requests conflict, and some are unusual.</summary>
internal sealed class PathSource
{
    /// <summary>Represents the null path.</summary>
    public const string Null = "<null>";

    /// <summary>Represents the quota of the sequence's root.</summary>
    public const string Quota = "/zookeeper/quota~";

    private static readonly string[] s_ordinary =
    [
        "~/a", "~/b", "~/a/c", "~/a/c/d", "~/b/e", "~/a/s", "~/s", "~/ab", "~/a/c/d/f",
    ];

    // Names that sequential creates can assign.
    private static readonly string[] s_numbered =
    [
        "~/a0000000000", "~/a0000000001", "~/a/s0000000000", "~/a/s0000000001", "~/a/s0000000002", "~/s0000000002",
        "~/b/0000000000", "~/a/0000000001", "~/a/c0000000000", "~/0000000000",
    ];

    // Invalid and unusual paths. All are below the sequence's root, because sequences share the root of the tree.
    private static readonly string[] s_unusual =
    [
        "~/", "~/a/", "~//a", "~/a//c", "~/.", "~/..", "~/a/.", "~/a/..", "~/a/./c", "~/./a", "~/.../a", "~/.a", "~/a.",
        "~/a/...", "~/\u0001", "~/a\u001f", "~/\u007f", "~/a\u009f", "~/\u0000", "~/a\u0000", "~/ ", "~/ü", "~/木", "~/e\u0301",
        "~/\ud7ff", "~/\ue000", "~/\uf8ff", "~/\uf900", "~/\uffef", "~/\ufff0", "~/\ufffd", "~/\uffff", "~/😀", "~/a😀b",
        "~a", "~/a/%2e", "~/a\\b", "~/\u00a0", "~/a\t", "~/\n", "~/\u0085", "~/\u2028", "~/zookeeper", "~/é/ß",
    ];

    // Paths outside of the sequence's root that never exist. The empty path is not among them, because reads treat it as the root.
    private static readonly string[] s_outside =
    [
        "a", "nowhere", "~~", "//", "/.", "/..", "/nowhere/b", "/nowhere/a", "/nowhere/", " ", "/zookeeper/nowhere/a", ".",
        Null, Null, Null, Quota, Quota + "/a",
    ];

    private readonly Random _random;
    private readonly string[] _chosen;
    private readonly int _unusualOneIn;

    public PathSource(Random random)
    {
        _random = random;
        _chosen =
        [
            .. Shuffled(s_ordinary).Take(random.Next(2, 6)), .. Shuffled(s_numbered).Take(random.Next(0, 3)), "~/a",
        ];
        _unusualOneIn = Draw.From(random, [6, 25, 25, 100]);
    }

    public string Next()
    {
        if (!Draw.OneIn(_random, _unusualOneIn))
            return Draw.OneIn(_random, 12) ? "~" : Draw.From(_random, _chosen);
        return Draw.OneIn(_random, 5) ? Draw.From(_random, s_outside) : Draw.From(_random, s_unusual);
    }

    /// <summary>Returns a path that a response may contain. ZooKeeper does not encode supplementary characters as UTF-8.</summary>
    public string NextReturnable() => Next().Replace("😀", "ü").Replace(Null, "~/null");

    /// <summary>Whether a path is below the sequence's root. Outside of it, sequences share the counters of sequential
    /// znodes.</summary>
    public static bool IsInside(string path) => path.StartsWith("~/", StringComparison.Ordinal);

    /// <summary>Returns a prefix for getEphemerals, which can be an invalid path.</summary>
    public string NextPrefix() => _random.Next(4) switch
    {
        0 => "~",
        1 => "~/",
        2 => Next() + "/",
        _ => Next(),
    };

    private IEnumerable<string> Shuffled(string[] paths)
    {
        string[] copy = [.. paths];
        _random.Shuffle(copy);
        return copy;
    }
}
