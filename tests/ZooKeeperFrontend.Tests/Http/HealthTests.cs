using System.Net;

namespace Coordination.ZooKeeperFrontend.Tests.Http;

/// <summary>The health pages.</summary>
[Collection(HttpSiloCollection.Name)]
public sealed class HealthTests(HttpSilo silo)
{
    [SiloTheory(Timeout = 120_000)]
    [InlineData("/healthz/live", "live\n")]
    [InlineData("/healthz/ready", "ready\n")]
    [InlineData("/healthz", "ready\n")]
    public async Task Healthy_silo_reports_live_and_ready(string page, string expected)
    {
        await Readiness.ReadAfterStartAsync(silo.Http);
        using var response = await silo.Http.GetAsync(page);
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        // Probes may not follow redirects.
        Assert.Equal(page, response.RequestMessage!.RequestUri!.AbsolutePath);
        Assert.Equal(expected, await response.Content.ReadAsStringAsync());
    }

    [SiloTheory(Timeout = 120_000)]
    [InlineData("/healthz/live")]
    [InlineData("/healthz/ready")]
    [InlineData("/healthz")]
    [InlineData("/metrics")]
    public async Task Head_request_is_supported(string page)
    {
        using var response = await silo.Http.SendAsync(new HttpRequestMessage(HttpMethod.Head, page));
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        Assert.Empty(await response.Content.ReadAsByteArrayAsync());
    }

    [SiloFact(Timeout = 120_000)]
    public async Task Unknown_page_is_not_found()
    {
        using var response = await silo.Http.GetAsync("/command/stats");
        Assert.Equal(HttpStatusCode.NotFound, response.StatusCode);
    }

    [SiloFact(Timeout = 120_000)]
    public async Task Client_port_closes_HTTP_connection()
    {
        using var wire = await silo.OpenWireAsync();
        await wire.SendAsync("GET /healthz/live HTTP/1.1\r\nHost: localhost\r\n\r\n"u8.ToArray());
        await wire.ExpectCloseAsync();
    }

    [SiloFact]
    public Task Startup_message_contains_the_health_page() =>
        silo.Process.ExpectOutputAsync($"{silo.Http.BaseAddress!.Authority}/healthz/ready");
}
