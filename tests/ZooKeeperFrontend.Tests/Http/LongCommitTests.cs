using System.Globalization;
using System.Text.Json;

namespace Coordination.ZooKeeperFrontend.Tests.Http;

/// <summary>The warning for slow commits.</summary>
[Trait("Length", "long")]
public sealed class LongCommitTests
{
    [SiloFact(Timeout = 180_000)]
    public async Task Slow_commit_is_logged_and_counted()
    {
        int httpPort = FreePort.Take();
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{httpPort}"), Timeout = RunningSilo.Soon };
        await using var silo = await SiloProcess.StartAsync(new SiloOptions
        {
            // Every commit exceeds this threshold.
            Arguments = ["--fsync-warning-threshold", "0", "--http-port", httpPort.ToString(CultureInfo.InvariantCulture)],
        });
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        Assert.True((await client.CreateAsync("/slow", null)).IsOk);
        await silo.ExpectOutputAsync("ms to become durable");
        using var answer = JsonDocument.Parse(await http.GetStringAsync("/commands/server_stats"));
        var stats = answer.RootElement.GetProperty("server_stats");
        Assert.True(stats.GetProperty("fsync_threshold_exceed_count").GetInt64() > 0);
        await client.CloseSessionAsync();
        Assert.Equal(0, await silo.TerminateAsync(RunningSilo.Soon));
    }
}
