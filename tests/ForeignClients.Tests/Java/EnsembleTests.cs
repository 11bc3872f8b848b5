namespace Coordination.ForeignClients.Tests.Java;

/// <summary>ZooKeeper's Java client, its shell and Curator on three silos without a database.</summary>
/// <remarks>With COORDINATION_ENSEMBLE_SUITES=all, all of Curator's scenarios run.</remarks>
[Trait("Length", "long")]
public sealed class EnsembleTests(EnsembleTests.Servers servers, ITestOutputHelper output) : IClassFixture<EnsembleTests.Servers>
{
    private static readonly TimeSpan s_longest = TimeSpan.FromSeconds(150);

    public static TheoryData<string> Scenarios => Environment.GetEnvironmentVariable("COORDINATION_ENSEMBLE_SUITES") == "all"
        ? CuratorTests.Scenarios
        : ["MutexExcludes", "LatchLeads"];

    [Theory(Timeout = 600_000)]
    [MemberData(nameof(Scenarios))]
    public Task Scenario_holds_when_the_leader_is_killed(string scenario) => RunAsync(scenario);

    [Fact(Timeout = 600_000)]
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

        public Task InitializeAsync() => Ensemble.StartAllAsync();

        public Task DisposeAsync() => Ensemble.DisposeAsync().AsTask();
    }
}
