namespace Coordination.ForeignClients.Tests.Java;

/// <summary>ZooKeeper's Java client, its shell and Curator on three silos without a database.</summary>
public sealed class EnsembleTests(EnsembleTests.Servers servers, ITestOutputHelper output) : IClassFixture<EnsembleTests.Servers>
{
    private static readonly TimeSpan s_longest = TimeSpan.FromSeconds(150);
    private static readonly string[] s_mainScenarios = ["MutexExcludes", "LatchLeads"];

    public static TheoryData<string> MainScenarios => [.. s_mainScenarios];

    public static TheoryData<string> OtherScenarios => [.. CuratorTests.ListScenarios().Except(s_mainScenarios)];

    [Theory(Timeout = 600_000)]
    [MemberData(nameof(MainScenarios))]
    [Trait("Length", "long")]
    public Task Scenario_holds_when_the_leader_is_killed(string scenario) => RunAsync(scenario);

    [Theory(Timeout = 600_000)]
    [MemberData(nameof(OtherScenarios))]
    [Trait("Length", "release")]
    [Trait("Part", "clients")]
    public Task Other_scenario_holds_when_the_leader_is_killed(string scenario) => RunAsync(scenario);

    [Fact(Timeout = 600_000)]
    [Trait("Length", "long")]
    public Task Curator_and_the_shell_reconfigure() => RunAsync("EnsembleIsReconfigured");

    private async Task RunAsync(string scenario)
    {
        var ensemble = servers.Ensemble;
        await ensemble.WaitUntilReadyAsync();
        string written = await JavaPrograms.RunAsync(
            scenario, [string.Join(',', ensemble.EndPoints)], s_longest, ensemble.Silos[await ensemble.FindLeaderAsync()]);
        output.WriteLine(written);
        Assert.Contains("holds\n", written);
    }

    public sealed class Servers : IAsyncLifetime
    {
        // Curator ignores a configuration without client addresses.
        public EnsembleCluster Ensemble { get; } = new(ClusterOptions.LongTimeouts with
        {
            Arguments = _ => ["--super-digest", "super:D/InIHSb7yEEbrWz8b9l71RjZJU=", "--advertised-client-address", "127.0.0.1"],
        });

        public async ValueTask InitializeAsync() => await Ensemble.StartAllAsync();

        public ValueTask DisposeAsync() => Ensemble.DisposeAsync();
    }
}
