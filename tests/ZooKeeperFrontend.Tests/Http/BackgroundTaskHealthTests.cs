using System.Globalization;
using Microsoft.Data.Sqlite;

namespace Coordination.ZooKeeperFrontend.Tests.Http;

/// <summary>Health and metrics of a background task that keeps failing.</summary>
[Trait("Length", "long")]
public sealed class BackgroundTaskHealthTests
{
    static BackgroundTaskHealthTests() => SQLitePCL.Batteries_V2.Init();

    [SiloFact(Timeout = 180_000)]
    public async Task Health_and_metrics_show_a_failing_checkpoint_until_it_succeeds()
    {
        int port = FreePort.Take();
        await using var silo = await SiloProcess.StartAsync(
            new SiloOptions { Arguments = ["--http-port", port.ToString(CultureInfo.InvariantCulture)] });
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}") };
        await using var checkpoint = new SqliteConnection($"Data Source={Path.Combine(silo.DataDirectory, "checkpoint.db")};Pooling=False");
        await checkpoint.OpenAsync();
        await using (await checkpoint.BeginTransactionAsync())
        {
            await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
            Assert.True((await client.SetDataAsync("/", [1])).IsOk);
            string health = await WaitForHealthAsync("degraded: checkpoint has been failing for ");
            Assert.Contains("database is locked", health, StringComparison.Ordinal);
            string metrics = await http.GetStringAsync("/metrics");
            Assert.Matches("background_task_failure_info{task=\"checkpoint\",cause=\"[^\"]*database is locked[^\"]*\"} 1\n", metrics);
            Assert.Matches("background_task_failing_seconds{task=\"checkpoint\"} [1-9]", metrics);
        }
        await WaitForHealthAsync("ready\n");
        Assert.Contains("background_task_failing_seconds{task=\"checkpoint\"} 0\n", await http.GetStringAsync("/metrics"), StringComparison.Ordinal);

        async Task<string> WaitForHealthAsync(string start)
        {
            string text = "";
            await Wait.UntilAsync(
                async () => (text = await http.GetStringAsync("/healthz")).StartsWith(start, StringComparison.Ordinal), () => text);
            return text;
        }
    }
}
