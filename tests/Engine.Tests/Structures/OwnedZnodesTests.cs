using System.Text;
using Coordination.Engine.Tests.Checks;
using Coordination.Engine.Tree;

namespace Coordination.Engine.Tests.Structures;

public sealed class OwnedZnodesTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData(8)]
    [InlineData(1100)]
    [InlineData(10_000)]
    public void Set_and_snapshots_contain_expected_znodes(int max)
    {
        var random = new Random(Effort.Seed(output));
        var owned = new OwnedZnodes();
        var expected = new List<Znode>();
        var snapshots = new List<(OwnedZnodes.Snapshot Snapshot, HashSet<Znode> Expected)>();
        for (int wave = 0; wave < 20; wave++)
        {
            // Waves of growth and shrinking.
            int adds = wave % 4 < 2 ? 7 : 2;
            for (int turn = 0; turn < max; turn++)
            {
                if (random.Next(10) < adds)
                    Add(owned, expected);
                else if (expected.Count > 0)
                    Remove(owned, expected, random.Next(expected.Count));
            }
            Assert.Equal(expected.Count, owned.Count);
            Assert.True(expected.ToHashSet().SetEquals(owned));
            snapshots.Add((owned.TakeSnapshot(), [.. expected]));
        }
        Assert.Contains(snapshots, one => one.Expected.Count > max / 4);
        foreach (var (snapshot, all) in snapshots)
        {
            Assert.Equal(all.Count, snapshot.Count);
            Assert.True(all.SetEquals(snapshot.Znodes));
        }
    }

    [Fact]
    public void Removed_znodes_are_garbage_collected()
    {
        var owned = new OwnedZnodes();
        var removed = AddAndRemove(owned);
        GC.Collect();
        Assert.DoesNotContain(removed, static node => node.TryGetTarget(out _));
        Assert.Single(owned);
        GC.KeepAlive(owned);
    }

    // Not inlined, so that the stack of the caller has no references.
    [System.Runtime.CompilerServices.MethodImpl(System.Runtime.CompilerServices.MethodImplOptions.NoInlining)]
    private static WeakReference<Znode>[] AddAndRemove(OwnedZnodes owned)
    {
        Znode[] nodes = [.. Enumerable.Range(0, 5000).Select(NodeOf)];
        foreach (var node in nodes)
            owned.Add(node);
        foreach (var node in nodes.Skip(1))
            owned.Remove(node);
        return [.. nodes.Skip(1).Select(static node => new WeakReference<Znode>(node))];
    }

    private static void Add(OwnedZnodes owned, List<Znode> expected)
    {
        var node = NodeOf(expected.Count);
        owned.Add(node);
        expected.Add(node);
    }

    private static void Remove(OwnedZnodes owned, List<Znode> expected, int index)
    {
        owned.Remove(expected[index]);
        expected[index] = expected[^1];
        expected.RemoveAt(expected.Count - 1);
    }

    private static Znode NodeOf(int number) => new(null, Encoding.ASCII.GetBytes($"{number}"), default, hasData: false);
}
