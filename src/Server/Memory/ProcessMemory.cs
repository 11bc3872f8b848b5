namespace Coordination.Server.Memory;

/// <summary>The memory of this process, as reported by the runtime and the operating system.</summary>
/// <remarks>The memory of connections does not count. It has its own limit, and must not make the creates of other clients fail.
/// </remarks>
internal sealed class ProcessMemory(MemoryBudget connections) : IProcessMemory
{
    // A heap of this size is compacted within milliseconds.
    private const long MaxSmallHeap = 32 << 20;

    private long _collection;
    // The most that connections can have held during that collection.
    private long _heldAtCollection;

    /// <summary>Returns the garbage of the start to the operating system, if the heap is small. An idle silo would keep it, because
    /// it allocates too little for a collection.</summary>
    public static void ReleaseGarbageOfStart()
    {
        if (GC.GetTotalMemory(forceFullCollection: false) < MaxSmallHeap)
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
    }

    public MemoryUsage Measure()
    {
        var last = GC.GetGCMemoryInfo(GCKind.Any);
        var background = GC.GetGCMemoryInfo(GCKind.Background);
        var full = GC.GetGCMemoryInfo(GCKind.FullBlocking);
        if (background.Index > full.Index)
            full = background;
        // Committed memory of the heap is not all in use, and the process also uses memory outside the heap.
        long outside = Math.Max(0, Environment.WorkingSet - last.TotalCommittedBytes);
        if (full.Index != _collection)
        {
            _collection = full.Index;
            _heldAtCollection = connections.TakePeak();
        }
        return new MemoryUsage(
            outside + Math.Max(0, InUse(last) - connections.Used), outside + Math.Max(0, InUse(full) - _heldAtCollection),
            full.Index);
    }

    /// <remarks>In the background: a compacting collection of a heap of gigabytes would stop all threads for longer than a session
    /// timeout.</remarks>
    public void RequestCollection() =>
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false, compacting: false);

    private static long InUse(in GCMemoryInfo collection) => collection.HeapSizeBytes - collection.FragmentedBytes;
}

/// <summary>The measured memory of the process, without that of clients.</summary>
internal interface IProcessMemory
{
    MemoryUsage Measure();

    /// <summary>Requests a full collection without waiting for it.</summary>
    void RequestCollection();
}

/// <param name="Used">The bytes in use, including garbage since the last full collection.</param>
/// <param name="Live">The bytes in use right after the last full collection.</param>
/// <param name="FullCollection">The number of that collection; 0 if there was none. It increases.</param>
internal readonly record struct MemoryUsage(long Used, long Live, long FullCollection);
