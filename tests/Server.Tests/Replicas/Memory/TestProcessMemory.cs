using Coordination.Server.Memory;

namespace Coordination.Server.Tests.Replicas.Memory;

/// <summary>The memory of a process, as set by the test.</summary>
internal sealed class TestProcessMemory : IProcessMemory
{
    private long _live;
    private long _fullCollection;

    /// <summary>The bytes that remain after a collection.</summary>
    public long Tree { get; set; }

    /// <summary>The bytes of pools, which a collection does not free either.</summary>
    public long Buffers { get; init; }

    /// <summary>The bytes that a collection frees.</summary>
    public long Garbage { get; set; }

    /// <summary>How often a collection was requested.</summary>
    public int Requests { get; private set; }

    public MemoryUsage Measure() => new(Tree + Buffers + Garbage, _live, _fullCollection);

    public void RequestCollection()
    {
        Requests++;
        Collect();
    }

    /// <summary>A collection by the runtime itself.</summary>
    public void Collect()
    {
        Garbage = 0;
        _live = Tree + Buffers;
        _fullCollection++;
    }
}
