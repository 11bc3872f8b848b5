using System.Diagnostics;
using System.Net;
using System.Text.Json.Nodes;
using Coordination.Cluster.Tests.Ensembles;

namespace Coordination.Cluster.Tests.Diagnosing;

/// <summary>A cluster with the default lease whose silos have HTTP ports. The first one is asked for the diagnosis.</summary>
internal sealed class DiagnosedCluster(ITestCluster cluster, int[] ports) : IAsyncDisposable
{
    private static readonly TimeSpan s_maxDetection = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<string, TimeSpan> _detections = [];

    public static ClusterOptions Options { get; } = ClusterOptions.LongTimeouts with { Lease = ClusterOptions.Default.Lease };

    public ITestCluster Cluster => cluster;

    public static async Task<DiagnosedCluster> StartAsync(ClusterMode mode, ClusterOptions options, PostgresServer? database = null)
    {
        int[] ports = [.. Enumerable.Range(0, options.Silos + 1).Select(static _ => FreePort.Take())];
        var withHttp = options with
        {
            NeedsNewProcesses = true,
            Arguments = silo => ["--http-port", $"{ports[silo]}", .. SiloOptions.AnonymousConsole, .. options.Arguments(silo)],
        };
        return new DiagnosedCluster(
            database is null ? await TestCluster.StartAsync(mode, withHttp) : await PostgresCluster.StartAsync(withHttp, database),
            ports);
    }

    public static string CauseOf(JsonNode? finding) => (string)finding!["cause"]!;

    public Task<string> GetAsync(int silo, string path) =>
        HealthPages.GetAsync(new IPEndPoint(IPAddress.Loopback, ports[silo]), path);

    public async Task<JsonArray> ReadFindingsAsync() =>
        JsonNode.Parse(await GetAsync(0, "/api/v1/cluster"))!["problems"]!.AsArray();

    /// <summary>Waits until the API has named each cause, and returns the first finding for each.</summary>
    /// <param name="injected">Runs since the faults have begun.</param>
    /// <param name="causes">The causes.</param>
    public async Task<Dictionary<string, JsonNode>> ExpectAsync(Stopwatch injected, params string[] causes)
    {
        var found = new Dictionary<string, JsonNode>();
        await WaitAsync($"named all of {string.Join(", ", causes)}", findings =>
        {
            foreach (var finding in findings.Where(finding => causes.Contains(CauseOf(finding))))
            {
                if (found.TryAdd(CauseOf(finding), finding!))
                    _detections[CauseOf(finding)] = injected.Elapsed;
            }
            return found.Count == causes.Length;
        });
        foreach (string field in (string[])["text", "evidence", "action", "server"])
            Assert.All(found.Values, finding => Assert.NotEmpty((string)finding[field]!));
        return found;
    }

    public Task ExpectEndAsync(params string[] causes) =>
        WaitAsync($"ended {string.Join(", ", causes)}", findings => !findings.Any(finding => causes.Contains(CauseOf(finding))));

    public Task ExpectNothingAsync() => WaitAsync("become empty", static findings => findings.Count == 0);

    /// <summary>Checks that a running silo reports a cause in its metrics.</summary>
    public async Task AssertMetricsAsync(params string[] causes)
    {
        string metrics = string.Concat(
            await Task.WhenAll(Enumerable.Range(0, cluster.Silos.Count).Select(silo => GetAsync(silo, "/metrics"))));
        Assert.All(causes, cause => Assert.Contains($"diagnosis_finding{{cause=\"{cause}\"}} 1\n", metrics));
    }

    /// <summary>Runs <c>coordination status</c> with the address of one silo.</summary>
    public async Task<JsonNode> RunStatusAsync(int exitCode, params string[] arguments)
    {
        var run = await ToolRun.RunAsync(cluster.Silos[0].HostAndPort, ["status", "-o", "json", .. arguments]);
        Assert.True(run.ExitCode == exitCode, $"exit code {run.ExitCode}: {run.Error}");
        return JsonNode.Parse(run.Text)!;
    }

    /// <summary>Checks the time that each detection has taken. Call it after all assertions.</summary>
    public void ExpectDetectionsInTime(Action<string> print)
    {
        foreach (var (cause, time) in _detections)
        {
            print($"{cause}: {time.TotalSeconds:0.0} s");
            Timing.ExpectAtMost(time, s_maxDetection, cause);
        }
    }

    public ValueTask DisposeAsync() => cluster.DisposeAsync();

    private async Task WaitAsync(string expected, Func<JsonArray, bool> condition)
    {
        JsonArray findings = [];
        await Wait.UntilAsync(
            async () =>
            {
                await Task.Delay(s_poll);
                return condition(findings = await ReadFindingsAsync());
            },
            () => $"the diagnosis has not {expected}: {findings}{cluster.Output}");
    }
}
