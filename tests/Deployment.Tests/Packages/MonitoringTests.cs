using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Coordination.Deployment.Tests.Packages;

/// <summary>The files in deploy/monitoring, with a real Prometheus.</summary>
[Trait("Length", "long")]
public sealed partial class MonitoringTests
{
    private const string Package = "prometheus";

    private static readonly string s_folder = Path.Combine(RepositoryRoot.Path, "deploy", "monitoring");
    private static readonly TimeSpan s_maxRun = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task Each_alert_is_tested_and_documented()
    {
        var test = new ProcessStartInfo("promtool", ["test", "rules", Path.Combine(s_folder, "alerts.test.yml")]);
        Assert.Contains("SUCCESS", await ClientProgram.RunAsync(test, Package, s_maxRun));
        string[] alerts = Names(AlertName(), Read("alerts.yml"));
        Assert.Equal(alerts, Names(AlertName(), Read("alerts.test.yml")));
        Assert.Equal(alerts, Names(AlertName(), Read("../../docs/operate/alerts.md")));
    }

    [Fact]
    public async Task Alerts_and_panels_find_the_metrics_of_silos()
    {
        var (siloPort, memberPort) = (FreePort.Take(), FreePort.Take());
        using var folder = new TemporaryDirectory();
        string[] backups = ["--backup-dir", folder.Combine("backups"), "--backup-changes", "true"];
        // Every process exceeds this limit.
        await using var silo = await TestSilo.StartAsync(
            new TestSiloOptions { Arguments = ["--http-port", $"{siloPort}", "--memory-hard-limit", "1", .. backups] });
        await using var ensemble = await EnsembleCluster.StartAsync(
            ClusterOptions.LongTimeouts with { Silos = 1, Arguments = _ => ["--http-port", $"{memberPort}"] });
        string settings = PackedLibraries.Replace(
            Read("prometheus.yml"), "127.0.0.1:8080", $"127.0.0.1:{siloPort}\", \"127.0.0.1:{memberPort}");
        await File.WriteAllTextAsync(folder.Combine("prometheus.yml"), PackedLibraries.Replace(settings, "15s", "1s"));
        File.Copy(Path.Combine(s_folder, "alerts.yml"), folder.Combine("alerts.yml"));
        string address = $"127.0.0.1:{FreePort.Take()}";
        var command = new ProcessStartInfo(
            Package, ["--config.file=prometheus.yml", "--storage.tsdb.path=data", $"--web.listen-address={address}"])
        {
            WorkingDirectory = folder.Path,
        };
        using var ending = new CancellationTokenSource();
        var prometheus = ClientProgram.RunAsync(
            command, Package, s_maxRun, static _ => Task.FromResult<string?>(null), ending.Token);
        try
        {
            foreach (string query in Queries())
                await ExpectResultAsync(address, query, prometheus);
        }
        finally
        {
            await ending.CancelAsync();
            await Task.WhenAny(prometheus);
        }
    }

    private static IEnumerable<string> Queries()
    {
        yield return """ALERTS{alertname="CoordinationMemoryLimit", alertstate="firing"}""";
        yield return "serving_clients == 1";
        // Only a silo that follows ZooKeeper has that one; FollowTests checks it.
        foreach (string metric in Names(MetricName(), Read("alerts.yml")).Except(["follow_lag_ms"]))
            yield return metric;
        var panels = JsonNode.Parse(Read("dashboard.json"))!["panels"]!.AsArray();
        var targets = panels.SelectMany(static panel => panel!["targets"]!.AsArray());
        foreach (string query in targets.Select(static target => $"{target!["expr"]}"))
            yield return query.Replace("$job", "coordination").Replace("$instance", ".*").Replace("$__rate_interval", "1m");
    }

    // A rate has a result after two scrapes.
    private static async Task ExpectResultAsync(string address, string query, Task prometheus)
    {
        using var http = new HttpClient();
        string response = "";
        await Wait.UntilAsync(HasResultAsync, () => $"{query} has no result: {response}");

        async Task<bool> HasResultAsync()
        {
            if (prometheus.IsCompleted)
            {
                await prometheus;
                Assert.Fail("Prometheus has ended");
            }
            try
            {
                response = await http.GetStringAsync($"http://{address}/api/v1/query?query={Uri.EscapeDataString(query)}");
                return JsonNode.Parse(response)!["data"]!["result"]!.AsArray().Count > 0;
            }
            catch (HttpRequestException failure)
            {
                response = failure.Message;
                return false;
            }
        }
    }

    private static string Read(string file) => File.ReadAllText(Path.Combine(s_folder, file));

    private static string[] Names(Regex name, string text) =>
        [.. name.Matches(text).Select(static match => match.Value).Distinct().Order()];

    [GeneratedRegex(@"Coordination[A-Z]\w+")]
    private static partial Regex AlertName();

    [GeneratedRegex(@"\w+(?=\{job)")]
    private static partial Regex MetricName();
}
