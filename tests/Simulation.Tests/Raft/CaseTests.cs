using Coordination.Simulation.Tests.Raft.Scenarios;
using Coordination.Testing.CaseFiles;

namespace Coordination.Simulation.Tests.Raft;

/// <summary>Runs each case in Cases/*.txt as a test.</summary>
public sealed class CaseTests
{
    private static readonly Lazy<Dictionary<(string, string), Case>> s_cases = new(() => CaseFolder.Files()
        .SelectMany(file => file.Cases.Select(one => ((Path.GetFileNameWithoutExtension(file.Path), one.Name), one)))
        .ToDictionary(pair => pair.Item1, pair => pair.one));

    public static TheoryData<string, string> All
    {
        get
        {
            var all = new TheoryData<string, string>();
            foreach (var (file, name) in s_cases.Value.Keys)
                all.Add(file, name);
            return all;
        }
    }

    [Theory]
    [MemberData(nameof(All))]
    public void Ensemble_matches_case(string file, string name)
    {
        if (CaseFolder.IsRewriting)
            return;
        var run = new ScenarioRun();
        foreach (var block in s_cases.Value[(file, name)].Blocks)
            Assert.Equal(string.Join('\n', block.Expected), string.Join('\n', run.Run(block)));
    }

    /// <summary>With COORDINATION_REWRITE_CASES=1, replaces the expected output in the files with the actual one.</summary>
    [Fact]
    public void Rewrite_changes_only_output()
    {
        foreach (var file in CaseFolder.Files())
        {
            string before = File.ReadAllText(file.Path);
            var actual = new Dictionary<CaseBlock, IReadOnlyList<string>>(ReferenceEqualityComparer.Instance);
            foreach (var one in file.Cases)
            {
                var run = new ScenarioRun();
                foreach (var block in one.Blocks)
                    actual.Add(block, CaseFolder.IsRewriting ? run.Run(block) : block.Expected);
            }
            file.Rewrite(actual);
            if (!CaseFolder.IsRewriting)
                Assert.Equal(before, File.ReadAllText(file.Path));
        }
    }
}
