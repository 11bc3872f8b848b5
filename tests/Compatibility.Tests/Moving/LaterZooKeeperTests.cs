using Coordination.Hosting.Options;
using Coordination.Migration.Checking;
using Coordination.Migration.Files;

namespace Coordination.Compatibility.Tests.Moving;

/// <summary>The settings and the defaults that ZooKeeper 3.10 has introduced.</summary>
public sealed class LaterZooKeeperTests
{
    [Fact]
    public void Trust_store_for_incoming_connections_replaces_the_shared_one()
    {
        var options = new ZooCfgOptions(Create(
            "ssl.trustStore.location=servers.p12", "ssl.trustStore.password=first", "ssl.trustStore.passwordPath=file",
            "ssl.server.trustStore.location=clients.p12", "ssl.server.trustStore.password=second",
            "ssl.client.keyStore.location=outgoing.p12"));

        Assert.Equal("clients.p12", options[KnownOptions.TlsTrust]);
        Assert.Equal("second", options.Values[ZooCfgOptions.TrustStorePassword]);
        Assert.Null(options[KnownOptions.TlsTrustPasswordFile]);
        Assert.Empty(options.Check.FindUnsupported());
    }

    [Theory]
    [InlineData("3.9.7-1a2b, built on 2026-09-01 10:00 UTC", "tickTime=2000", 0)]
    [InlineData("3.10.0-1a2b, built on 2026-12-01 10:00 UTC", "tickTime=2000", 2)]
    [InlineData("3.10.0-1a2b, built on 2026-12-01 10:00 UTC", "admin.enableServer=true", 1)]
    [InlineData(null, "tickTime=2000", 0)]
    public void Check_names_the_defaults_of_the_running_version(string? version, string line, int findings) =>
        Assert.Equal(findings, VersionDefaults.Find(version, Create(line), static _ => false).Count());

    private static ZooCfg Create(params string[] lines) =>
        new("zoo.cfg", lines.Select(static line => line.Split('=')).ToDictionary(static pair => pair[0], static pair => pair[1]));
}
