using Coordination.Engine.Tests.Checks;
using Coordination.Engine.Tests.Servers;
using Coordination.Testing.CaseFiles;

namespace Coordination.Engine.Tests.CaseFiles;

/// <summary>Runs the cases on Apache ZooKeeper 3.8.0, if COORDINATION_TEST_ORACLE contains the path of its start
/// script.</summary>
/// <remarks>Starts a server for each case, because cases may read the root. Takes more than a minute.</remarks>
public sealed class OracleTests(ITestOutputHelper output)
{
    private const string ScriptVariable = "COORDINATION_TEST_ORACLE";
    private const int RandomLength = 120;
    private const string OnlyVariable = "COORDINATION_TEST_ORACLE_CASES";

    [Fact]
    public void ZooKeeper_matches_cases()
    {
        if (Environment.GetEnvironmentVariable(ScriptVariable) is not { Length: > 0 } script)
            return;
        string only = Environment.GetEnvironmentVariable(OnlyVariable) ?? "";
        var failures = new List<string>();
        int count = 0;
        foreach (var ((file, name), one) in CaseTests.Cases)
        {
            if (!one.IsForAnyServer || !$"{file}: {name}".Contains(only, StringComparison.OrdinalIgnoreCase))
                continue;
            count++;
            if (Run(one, script) is not { } difference)
                continue;
            failures.Add($"== {file}: {name}\n{difference}");
            Console.Error.WriteLine(failures[^1]);
        }
        output.WriteLine($"{count} cases run on {script}");
        Assert.True(failures.Count == 0, string.Join("\n\n", failures));
    }

    [Fact]
    public void ZooKeeper_matches_engine_in_random_cases()
    {
        if (Environment.GetEnvironmentVariable(ScriptVariable) is not { Length: > 0 } script)
            return;
        int seed = Effort.Seed(output);
        for (int run = 0; run < Effort.Times(20); run++)
        {
            var one = new RandomCase(new Random(seed + run)).Generate(RandomLength);
            using var engine = new CaseRun(start => new EngineServer(start));
            using var zooKeeper = new CaseRun(_ => new ZooKeeperServer(script));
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

    private static string? Run(Case one, string script)
    {
        using var run = new CaseRun(_ => new ZooKeeperServer(script));
        var comparison = new OracleComparison();
        foreach (var block in one.Blocks)
        {
            try
            {
                comparison.Add(block.Expected, run.Run(block));
            }
            catch (Exception e) when (e is IOException or Xunit.Sdk.XunitException)
            {
                return $"{block.Commands[0].Line}\n  {e.Message}";
            }
        }
        return comparison.Difference;
    }
}
