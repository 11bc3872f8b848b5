using Coordination.Engine.Tests.Servers;
using Coordination.Testing.CaseFiles;

namespace Coordination.Engine.Tests.CaseFiles;

/// <summary>Runs each case in Cases/*.txt as a test.</summary>
public sealed class CaseTests
{
    private static readonly Lazy<Dictionary<(string, string), Case>> s_cases = new(() => CaseFolder.Files()
        .SelectMany(file => file.Cases.Select(one => ((NameOf(file), one.Name), one)))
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

    internal static IReadOnlyDictionary<(string File, string Name), Case> Cases => s_cases.Value;

    [Theory]
    [MemberData(nameof(All))]
    public void Engine_matches_case(string file, string name)
    {
        if (CaseFolder.IsRewriting)
            return;
        using var run = new CaseRun(start => new EngineServer(start));
        foreach (var block in s_cases.Value[(file, name)].Blocks)
            Assert.Equal(string.Join('\n', block.Expected), string.Join('\n', run.Run(block)));
        run.Check();
    }

    /// <summary>With COORDINATION_REWRITE_CASES=1, replaces the expected output in the files with the actual one.</summary>
    [Fact]
    public void Rewrite_changes_only_responses()
    {
        foreach (var file in CaseFolder.Files())
        {
            string before = File.ReadAllText(file.Path);
            var actual = new Dictionary<CaseBlock, IReadOnlyList<string>>(ReferenceEqualityComparer.Instance);
            foreach (var one in file.Cases)
            {
                using var run = new CaseRun(start => new EngineServer(start));
                foreach (var block in one.Blocks)
                    actual.Add(block, CaseFolder.IsRewriting ? run.Run(block) : block.Expected);
                run.Check();
            }
            file.Rewrite(actual);
            if (!CaseFolder.IsRewriting)
                Assert.Equal(before, File.ReadAllText(file.Path));
        }
    }

    private static string NameOf(CaseFile file) => Path.GetFileNameWithoutExtension(file.Path);
}
