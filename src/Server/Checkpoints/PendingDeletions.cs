namespace Coordination.Server.Checkpoints;

/// <summary>Estimates the bytes that clients have deleted, and that the checkpoint still stores. Only the task of the checkpoint
/// uses it.</summary>
internal sealed class PendingDeletions(Replica replica)
{
    // The largest tree that was observed, from the one that the checkpoint contains until now.
    private long _largestTree;

    public long Measure() => Math.Max(0, _largestTree - MeasureTree());

    /// <summary>Called before the target of an advance is read.</summary>
    /// <returns>The size of the tree, for <see cref="TargetReached"/>.</returns>
    public long ObserveTree()
    {
        long tree = MeasureTree();
        _largestTree = Math.Max(_largestTree, tree);
        return tree;
    }

    public void TargetReached(long tree) => _largestTree = tree;

    private long MeasureTree()
    {
        using (replica.Lock.EnterRead())
            return replica.State.Tree.ApproximateDataSize;
    }
}
