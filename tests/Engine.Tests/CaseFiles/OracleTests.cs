using Coordination.Engine.Tests.Checks;
using Coordination.Engine.Tests.Servers;
using Coordination.Testing.CaseFiles;

namespace Coordination.Engine.Tests.CaseFiles;

/// <summary>Runs the cases on Apache ZooKeeper.</summary>
/// <remarks>Starts a server for each case, because cases may read the root.</remarks>
[Trait("Length", "release")]
[Trait("Part", "zookeeper")]
public sealed class OracleTests(ITestOutputHelper output)
{
    private const int RandomLength = 120;

    public static IEnumerable<object[]> Cases => CaseTests.Cases.Where(static pair => pair.Value.IsForAnyServer)
        .Select(static pair => new object[] { pair.Key.File, pair.Key.Name });

    [Theory]
    [MemberData(nameof(Cases))]
    public void ZooKeeper_matches_case(string file, string name)
    {
        using var run = new CaseRun(static _ => new ZooKeeperServer());
        var comparison = new OracleComparison();
        foreach (var block in CaseTests.Cases[(file, name)].Blocks)
            comparison.Add(block.Expected, run.Run(block));
        Assert.True(comparison.Difference is null, comparison.Difference);
    }

    [Fact]
    public void ZooKeeper_matches_engine_in_random_cases()
    {
        int seed = Effort.Seed(output);
        for (int run = 0; run < Effort.Times(20); run++)
        {
            var one = new RandomCase(new Random(seed + run)).Generate(RandomLength);
            using var engine = new CaseRun(start => new EngineServer(start));
            using var zooKeeper = new CaseRun(static _ => new ZooKeeperServer());
            var comparison = new OracleComparison();
            var history = new List<string>();
            foreach (var block in one.Blocks)
            {
                history.Add($"{block.Commands[0].Line}{string.Concat(block.Commands[0].Operations.Select(o => "\n  " + o.Line))}");
                comparison.Add(Sorted(block, engine.Run(block)), Sorted(block, zooKeeper.Run(block)));
                Assert.True(
                    comparison.Difference is null, $"seed {seed + run}\n{string.Join('\n', history)}\n{comparison.Difference}");
            }
            engine.Check();
        }
    }

    // ZooKeeper does not define the order in which the ephemerals of a closed session are deleted.
    private static IReadOnlyList<string> Sorted(CaseBlock block, IReadOnlyList<string> lines) =>
        block.Commands[0].Verb == "close" ? [.. lines.Order(StringComparer.Ordinal)] : lines;
}
