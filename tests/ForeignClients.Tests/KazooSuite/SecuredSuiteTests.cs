namespace Coordination.ForeignClients.Tests.KazooSuite;

/// <summary>kazoo's own tests over TLS, with a certificate and a SASL login.</summary>
[Collection(SuiteCollection.Name)]
public sealed class SecuredSuiteTests(SuiteCluster.Secured server, ITestOutputHelper output) : IClassFixture<SuiteCluster.Secured>
{
    public static TheoryData<string> Modules => [.. KazooSuiteTests.ListModules()];

    [Theory(Timeout = 600_000)]
    [MemberData(nameof(Modules))]
    [Trait("Length", "release")]
    [Trait("Part", "clients")]
    public Task Module_passes(string module) => KazooSuiteTests.RunAsync(module, server, output);
}
