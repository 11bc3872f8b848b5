namespace Coordination.ForeignClients.Tests.KazooSuite;

/// <summary>kazoo's own tests on three silos without a database, including those that stop or reconfigure servers.</summary>
[Collection(SuiteCollection.Name)]
public sealed class EnsembleSuiteTests(SuiteCluster.Ensemble servers, ITestOutputHelper output)
    : IClassFixture<SuiteCluster.Ensemble>
{
    public static TheoryData<string> Modules => [.. KazooSuiteTests.ListModules()];

    [Theory(Timeout = 600_000)]
    [MemberData(nameof(Modules))]
    [Trait("Length", "release")]
    [Trait("Part", "clients")]
    public Task Module_passes(string module) => KazooSuiteTests.RunAsync(module, servers, output);
}
