namespace Coordination.Tool.Tests;

/// <summary><c>status --all</c> with TLS, on the secure port or on a unified one.</summary>
[Trait("Length", "long")]
public sealed class SecureStatusTests(Servers servers)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Status_shows_the_kind_of_port_that_it_was_given(bool isUnified)
    {
        var (certificate, key) = servers.TlsFiles;
        int securePort = FreePort.Take();
        await using var silo = await SiloProcess.StartAsync(new SiloOptions
        {
            Arguments =
            [
                "--ensemble", $"1=127.0.0.1:{FreePort.Take()}", "--server-id", "1", "--advertised-client-address", "localhost",
                "--secure-client-port", $"{securePort}", "--client-port-unification", isUnified ? "true" : "false",
                "--tls-certificate", certificate, "--tls-key", key, "--tls-trust", servers.AuthorityFile,
                "--tls-handshake-timeout", "30000", "--no-founding", "false",
            ],
        });
        string address = isUnified ? silo.HostAndPort.Replace("127.0.0.1", "localhost") : $"localhost:{securePort}";

        var run = await ToolRun.RunAsync(
            address, "status", "--all", "--tls-ca", servers.AuthorityFile, "--tls-cert", certificate, "--tls-key", key);

        DataTesting.Expect(0, run);
        Assert.Matches($"{address} +leader", run.Text);
        Assert.DoesNotContain("only the given servers are shown", run.Error);
    }
}
