using System.Net;
using System.Text.Json.Nodes;

namespace Coordination.Cluster.Tests.Ensembles;

/// <summary>The servers of an ensemble ask each other for the reports of <c>top</c> and of the console.</summary>
public sealed class PeerReportTests
{
    private static readonly TimeSpan s_maxWait = TimeSpan.FromSeconds(60);

    private readonly int[] _httpPorts = [FreePort.Take(), FreePort.Take(), FreePort.Take()];

    [Fact]
    [Trait("Length", "long")]
    public async Task Servers_on_several_hosts_report_without_a_silo_address()
    {
        await using var networks = await SiloNetworks.MakeAsync(3);
        await using var ensemble = await EnsembleCluster.StartAsync(ClusterOptions.Default with
        {
            Networks = networks,
            Arguments = silo =>
            [
                .. HttpArguments(silo), "--http-address", $"{networks.ClientAddressOf(silo)}", "--console", "true",
                "--console-anonymous-read", "true",
            ],
        });
        await ExpectAllAsync(ensemble, 0);

        await ensemble.Silos[1].KillAsync();
        await ensemble.Silos[1].StartAgainAsync();
        await ExpectAllAsync(ensemble, 0);
        await using var client = await ensemble.ConnectAsync(1);
        Assert.True((await client.CreateAsync("/busy", [])).IsOk);
        string top = "";
        await Wait.UntilAsync(
            async () =>
            {
                await client.ExistsAsync("/busy");
                var run = await ToolRun.RunAsync(ensemble.Silos[0].HostAndPort, "top", "-o", "json");
                top = run.Text + run.Error;
                return top.Contains("/busy", StringComparison.Ordinal)
                    && !top.Contains("silos are included", StringComparison.Ordinal);
            },
            s_maxWait,
            () => $"top lacks a silo, or the path that a client of another one reads: {top}");

        // Also after the others have declared its silo dead.
        await ensemble.Silos[2].KillAsync();
        await ExpectMissingAsync();
        await Wait.UntilAsync(() => ensemble.Output.Contains("Declaring silo 3", StringComparison.Ordinal), () => ensemble.Output);
        await ExpectMissingAsync();

        async Task ExpectMissingAsync() => Assert.Matches(
            $"Only 2 of 3 silos are included. No response from ({ensemble.Silos[2].HostAndPort}|server 3)\\.",
            (await ToolRun.RunAsync(ensemble.Silos[0].HostAndPort, "top", "-o", "json")).Text);
    }

    private string[] HttpArguments(int silo) => ["--http-port", $"{_httpPorts[silo]}", .. SiloOptions.AnonymousConsole];

    private Task ExpectAllAsync(EnsembleCluster ensemble, int silo)
    {
        var console = new IPEndPoint(ensemble.EndPoints[silo].Address, _httpPorts[silo]);
        string page = "";
        return Wait.UntilAsync(
            async () => (page = await HealthPages.GetAsync(console, "/api/v1/cluster")) is ['{', ..]
                && JsonNode.Parse(page)!["servers"] is JsonArray { Count: 3 }
                && !page.Contains("does not respond", StringComparison.Ordinal),
            s_maxWait,
            () => $"the console of silo {silo} does not show three responding servers: {page}");
    }
}
