namespace Coordination.Engine.Tree;

/// <summary>The containers and the znodes with a time to live, so that the unused ones are found without a walk of the
/// tree.</summary>
/// <remarks>Guarded by the replica's lock. Searched in chunks, from the last znode to the first: one that takes the place of a
/// removed znode was already visited.</remarks>
internal sealed class ExpiringZnodes
{
    private OwnedZnodes _znodes = new();

    internal ExpiringZnodes()
    {
    }

    public int Count => _znodes.Count;

    /// <summary>Finds znodes to remove among the next ones.</summary>
    /// <param name="below">Where to start: <see cref="Count"/> at first, then the previous result.</param>
    /// <param name="max">How many znodes to visit.</param>
    /// <param name="time">The current time, in milliseconds since 1970.</param>
    /// <param name="maxNeverUsed">See <see cref="IsUnused"/>.</param>
    /// <param name="unused">Receives the paths.</param>
    /// <returns>Where to continue; 0 at the end.</returns>
    public int FindUnused(int below, int max, long time, long maxNeverUsed, List<byte[]> unused)
    {
        int from = Math.Min(below, Count);
        int to = Math.Max(0, from - max);
        for (int i = from - 1; i >= to; i--)
        {
            if (IsUnused(_znodes[i], time, maxNeverUsed))
                unused.Add(_znodes[i].GetPath());
        }
        return to;
    }

    /// <summary>Whether a znode is to be removed; ZooKeeper's <c>ContainerManager.getCandidates</c>.</summary>
    /// <param name="node">The znode.</param>
    /// <param name="time">The current time, in milliseconds since 1970.</param>
    /// <param name="maxNeverUsed">How long a container that never had a child is kept after its last setData, in milliseconds;
    /// 0 for ever.</param>
    internal static bool IsUnused(Znode node, long time, long maxNeverUsed)
    {
        if (node.ChildCount > 0)
            return false;
        return node.Owner == EphemeralType.Container
            ? node.CreatedChildren != 0 || (maxNeverUsed > 0 && time - node.Mtime > maxNeverUsed)
            : EphemeralType.IsTimeToLive(node.Owner) && time - node.Mtime > EphemeralType.TimeToLiveOf(node.Owner);
    }

    /// <summary>Returns the paths of the znodes with certain owners.</summary>
    internal List<byte[]> FindOwned(Func<long, bool> isOwner)
    {
        var paths = new List<byte[]>();
        for (int i = 0; i < Count; i++)
        {
            if (isOwner(_znodes[i].Owner))
                paths.Add(_znodes[i].GetPath());
        }
        return paths;
    }

    internal void Clear() => _znodes = new OwnedZnodes();

    internal void Add(Znode node) => _znodes.Add(node);

    internal void Remove(Znode node) => _znodes.Remove(node);
}
