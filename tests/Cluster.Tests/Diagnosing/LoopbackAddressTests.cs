using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;

namespace Coordination.Cluster.Tests.Diagnosing;

/// <summary>Silos on several machines whose plain client ports all have the default address, 127.0.0.1:2181.</summary>
[Trait("Length", "long")]
public sealed class LoopbackAddressTests
{
    private static readonly TimeSpan s_maxWait = TimeSpan.FromMinutes(2);
    private static readonly int[] s_silos = [0, 1, 2];

    [Fact]
    public async Task Reports_distinguish_silos_that_serve_only_Orleans_clients()
    {
        await using var networks = await SiloNetworks.MakeAsync(s_silos.Length);
        await using var database = await PostgresServer.StartForAsync(networks.Range);
        await ExpectReportsAsync(networks, silo => $"{networks.SiloAddressOf(silo)}:2181", silo =>
        [
            "--database", database.ConnectionString.Replace("127.0.0.1", networks.DatabaseAddressOf(silo)),
            "--silo-address", $"{networks.SiloAddressOf(silo)}",
        ]);
    }

    [Fact]
    public async Task Reports_distinguish_servers_that_serve_only_with_TLS()
    {
        await using var networks = await SiloNetworks.MakeAsync(s_silos.Length);
        using var folder = new TemporaryDirectory();
        using var authority = new TestAuthority("servers");
        using var certificate = authority.Sign("CN=server");
        using var key = certificate.GetECDsaPrivateKey()!;
        var (store, secret) = (folder.Combine("server.pem"), folder.Combine("secret"));
        await File.WriteAllLinesAsync(store, [certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem()]);
        await File.WriteAllTextAsync(secret, "the secret of the servers");
        string servers = string.Join(',', s_silos.Select(silo => $"{silo + 1}={networks.SiloAddressOf(silo)}:2888"));
        await ExpectReportsAsync(networks, silo => $"{networks.ClientAddressOf(silo)}:2281", silo =>
        [
            "--ensemble", servers, "--server-id", $"{silo + 1}", "--ensemble-secret-file", secret, "--no-founding", "false",
            "--secure-client-address", $"{networks.ClientAddressOf(silo)}", "--secure-client-port", "2281",
            "--tls-key-store", store, "--tls-client-auth", "none",
        ]);
    }

    private static async Task ExpectReportsAsync(SiloNetworks networks, Func<int, string> nameOf, Func<int, string[]> arguments)
    {
        await using SiloProcess first = Launch(0), second = Launch(1), third = Launch(2);
        await ExpectAsync(report => JsonNode.Parse(report)!["servers"] is JsonArray servers
            && servers.Select(static server => $"{server!["address"]}").Order().SequenceEqual(s_silos.Select(nameOf).Order()));
        // The first silo must have seen heartbeats of the others.
        await Task.Delay(ClusterOptions.Default.Lease);

        await third.KillAsync();

        await ExpectAsync(static report => report.Contains("2 of 3 silos remain"));

        SiloProcess Launch(int silo) => SiloProcess.Launch(new SiloOptions
        {
            NetworkNamespace = networks.NamespaceOf(silo),
            UsesDefaultPorts = true,
            Arguments = ["--client-port", "2181", .. SiloOptions.AnonymousConsole, .. arguments(silo)],
        });

        Task ExpectAsync(Func<string, bool> isExpected)
        {
            string report = "";
            string command = $"ip netns exec {networks.NamespaceOf(0)} curl -sf --noproxy '*' 127.0.0.1:8080/api/v1/cluster";
            return Wait.UntilAsync(
                async () =>
                {
                    await Task.Delay(TimeSpan.FromMilliseconds(500));
                    var run = await ToolRun.RunShellAsync("", command);
                    report = run.Text;
                    return run.ExitCode == 0 && isExpected(report);
                },
                s_maxWait,
                () => $"{report}\n{first.Output}{second.Output}{third.Output}");
        }
    }
}
