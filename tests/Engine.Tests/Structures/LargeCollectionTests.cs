using System.Text;
using Coordination.Engine.Tree;

namespace Coordination.Engine.Tests.Structures;

/// <summary>Checks how much of a collection of a million znodes is copied under the replica's lock by snapshots and
/// changes.</summary>
/// <remarks>Measures allocations, because every copy needs a new array.</remarks>
[Trait("Length", "long")]
public sealed class LargeCollectionTests
{
    private const int Million = 1_000_000;
    private const long BytesOfReferences = Million * 8;

    private static readonly Znode[] s_nodes = [.. Enumerable.Range(0, Million).Select(NodeOf)];

    [Fact]
    public void OwnedZnodes_copies_small_part_per_change()
    {
        var owned = new OwnedZnodes();
        Assert.InRange(MaxAllocated(s_nodes, owned.Add), 0, BytesOfReferences / 250);
        Assert.InRange(Allocated(() => owned.TakeSnapshot()), 0, BytesOfReferences / 900);
        Assert.InRange(MaxAllocated(s_nodes.Where(static (_, i) => i % 1000 == 7), owned.Remove), 0, BytesOfReferences / 250);
        Assert.InRange(MaxAllocated(s_nodes.Where(static (_, i) => i % 1000 == 7), owned.Add), 0, BytesOfReferences / 250);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    [InlineData(7919)]
    public void ZnodeChildren_copies_small_part_per_change(int step)
    {
        var children = new ZnodeChildren();
        var inOrder = Enumerable.Range(0, Million).Select(i => s_nodes[(int)((((long)i * step) + Million) % Million)]);
        Assert.InRange(MaxAllocated(inOrder, children.Add), 0, BytesOfReferences / 25);
        Assert.InRange(Allocated(() => children.TakeSnapshot()), 0, BytesOfReferences / 25);
        Assert.InRange(MaxAllocated(s_nodes.Where(static (_, i) => i % 1000 == 7), children.Remove), 0, BytesOfReferences / 1000);
        Assert.InRange(MaxAllocated(s_nodes.Where(static (_, i) => i % 1000 == 7), children.Add), 0, BytesOfReferences / 1000);
    }

    private static long MaxAllocated(IEnumerable<Znode> nodes, Action<Znode> change)
    {
        long max = 0;
        foreach (var node in nodes)
            max = Math.Max(max, Allocated(() => change(node)));
        return max;
    }

    private static long Allocated(Action action)
    {
        long before = GC.GetAllocatedBytesForCurrentThread();
        action();
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }

    private static Znode NodeOf(int number) => new(null, Encoding.ASCII.GetBytes($"{number:d7}"), default, hasData: false);
}
