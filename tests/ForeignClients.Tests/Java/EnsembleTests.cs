using Coordination.Testing.RawProtocol;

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
    public Task Scenario_holds_when_the_leader_is_killed(string scenario) =>
        Rounds.RetryAsync(_ => RunAsync(scenario), maxRounds: 3);

    [Fact(Timeout = 600_000)]
    public Task Curator_and_the_shell_reconfigure() => Rounds.RetryAsync(_ => RunAsync("EnsembleIsReconfigured"), maxRounds: 3);

    private async Task RunAsync(string scenario)
    {
        var ensemble = servers.Ensemble;
        await ensemble.WaitUntilReadyAsync();
        await DeleteZnodesAsync();
        string written = await JavaPrograms.RunAsync(
            scenario, [string.Join(',', ensemble.EndPoints)], s_longest, ensemble.Silos[await ensemble.FindLeaderAsync()]);
        output.WriteLine(written);
        Assert.Contains("holds\n", written);
    }

    // A repeated round must not find the znodes of the failed one.
    private async Task DeleteZnodesAsync()
    {
        await using var client = await servers.Ensemble.ConnectAsync(await servers.Ensemble.FindLeaderAsync());
        await client.SyncAsync("/");
        foreach (string name in (await client.GetChildrenAsync("/")).Value.Except(["zookeeper"]))
            Assert.Equal(ErrorCode.Ok, (await client.DeleteTreeAsync($"/{name}")).Error);
    }

    public sealed class Servers : IAsyncLifetime
    {
        // Session timeouts of 10 s have to be allowed.
        public EnsembleCluster Ensemble { get; } = new(new ClusterOptions
        {
            TickTime = TimeSpan.FromSeconds(1),
            Lease = TimeSpan.FromSeconds(10),
            Arguments = _ => ["--super-digest", "super:D/InIHSb7yEEbrWz8b9l71RjZJU="],
        });

        public Task InitializeAsync() => Ensemble.StartAllAsync();

        public Task DisposeAsync() => Ensemble.DisposeAsync().AsTask();
    }
}
