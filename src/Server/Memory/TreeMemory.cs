namespace Coordination.Server.Memory;

/// <summary>Estimates the memory of the tree, for a silo in the process of an application. The heap there is mostly the
/// application's, and a forced collection would pause it.</summary>
internal sealed class TreeMemory(Replica replica) : IProcessMemory
{
    // The object, the header of its array, and its places in the index and among its siblings.
    private const int BytesPerZnode = 160;

    private long _measurements;

    /// <remarks>The estimate contains no garbage, so each one counts as the result of a new collection.</remarks>
    public MemoryUsage Measure()
    {
        using (replica.Lock.EnterRead())
        {
            var tree = replica.State.Tree;
            long bytes = tree.ApproximateDataSize + tree.Acls.Bytes + (long)tree.Count * BytesPerZnode;
            return new MemoryUsage(bytes, bytes, ++_measurements);
        }
    }

    public void RequestCollection()
    {
    }
}
