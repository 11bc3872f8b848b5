namespace Coordination.ForeignClients.Tests.KazooSuite;

/// <summary>kazoo's own tests on three silos without a database, including those that stop or reconfigure servers.</summary>
/// <remarks>With COORDINATION_ENSEMBLE_SUITES=all, all modules run.</remarks>
[Trait("Length", "long")]
[Collection(SuiteCollection.Name)]
public sealed class EnsembleSuiteTests(SuiteCluster.Ensemble servers, ITestOutputHelper output)
    : IClassFixture<SuiteCluster.Ensemble>
{
    public static TheoryData<string> Modules =>
        Environment.GetEnvironmentVariable("COORDINATION_ENSEMBLE_SUITES") == "all"
            ? [.. KazooSuiteTests.ListModules()]
            : ["client", "connection", "lock"];

    [Theory(Timeout = 600_000)]
    [MemberData(nameof(Modules))]
    public Task Module_passes(string module) => KazooSuiteTests.RunAsync(module, servers, output);
}
