using System.Net;

namespace Coordination.ZooKeeperFrontend.Tests.Http;

/// <summary><c>--metrics-port</c>.</summary>
public sealed class MetricsPortTests
{
    [SiloTheory(Timeout = 180_000)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Port_has_the_metrics_and_nothing_else(bool hasHttpPort)
    {
        var (metrics, other) = (FreePort.Take(), hasHttpPort ? FreePort.Take() : 0);
        await using var silo = await SiloProcess.StartAsync(
            new SiloOptions { Arguments = ["--metrics-port", $"{metrics}", "--http-port", $"{other}"] });
        await silo.ExpectOutputAsync("  connect  ");
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{metrics}"), Timeout = RunningSilo.Soon };
        Assert.Contains("\nznode_count ", await http.GetStringAsync("/metrics"));
        foreach (string path in (string[])["/", "/commands/dump", "/api/v1/nodes", "/healthz"])
            Assert.Equal(HttpStatusCode.NotFound, (await http.GetAsync(path)).StatusCode);
        if (hasHttpPort)
            Assert.Contains("ruok", await http.GetStringAsync($"http://127.0.0.1:{other}/commands"));
    }
}
