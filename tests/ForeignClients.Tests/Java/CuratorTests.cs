namespace Coordination.ForeignClients.Tests.Java;

/// <summary>Curator's recipes, each between several clients and through a kill and a start of the server.</summary>
[Trait("Length", "long")]
public sealed class CuratorTests(CuratorServer server, ITestOutputHelper output) : IClassFixture<CuratorServer>
{
    internal static TimeSpan MaxDuration { get; } = TimeSpan.FromSeconds(150);

    public static TheoryData<string> Scenarios => [.. ListScenarios()];

    [Theory(Timeout = 600_000)]
    [MemberData(nameof(Scenarios))]
    public async Task Scenario_holds(string scenario)
    {
        string written = await JavaPrograms.RunAsync(scenario, [server.Process.HostAndPort], MaxDuration, server.Process);
        output.WriteLine(written);
        Assert.Contains("holds\n", written);
    }

    /// <summary>One class for each recipe.</summary>
    internal static IEnumerable<string> ListScenarios() => Directory
        .EnumerateFiles(Path.Combine(JavaPrograms.Folder, "curator"), "*.java")
        .Select(static file => Path.GetFileNameWithoutExtension(file))
        .Order(StringComparer.Ordinal);
}
