using System.Diagnostics;
using System.Text.Json.Nodes;
using static Coordination.Cluster.Tests.Diagnosing.DiagnosedCluster;

namespace Coordination.Cluster.Tests.Diagnosing;

/// <summary>Injects each cause of the diagnosis. Several share a cluster, because a start takes longer than a detection.</summary>
[Trait("Length", "long")]
public sealed class CauseTests(ITestOutputHelper output)
{
    private const int LostSessions = 30;

    private static readonly string[] s_repairable = ["slow-disk", "checkpoint-behind", "overdue-backup", "expiring-certificate"];

    [Theory]
    [AllModes]
    public Task Diagnosis_names_faults_of_a_running_cluster_until_they_end(ClusterMode mode) => Timing.RepeatOnceAsync(async () =>
    {
        using var faults = new InjectedFaults();
        var database = mode.HasDatabase ? await PostgresServer.StartAsync(faults.DiskEnvironment) : null;
        var options = Options with
        {
            ForwardsWrites = mode == ClusterMode.LogGrain,
            Arguments = _ => faults.CreateArguments(),
            Environment = _ => database is null ? faults.DiskEnvironment : [],
        };
        await using var diagnosed = await StartAsync(mode, options, database);
        await diagnosed.ExpectNothingAsync();

        await InjectLocalFaultsAsync(diagnosed, faults);
        if (mode == ClusterMode.Ensemble)
            await InjectElectionsAsync(diagnosed);
        if (mode != ClusterMode.Standalone)
            await InjectKillAsync(diagnosed);
        diagnosed.ExpectDetectionsInTime(output.WriteLine);
    });

    [Theory]
    [AllModes]
    public Task Diagnosis_names_a_slow_link_and_a_lack_of_memory(ClusterMode mode) => Timing.RepeatOnceAsync(async () =>
    {
        bool hasLinks = mode != ClusterMode.Standalone;
        await using var diagnosed = await StartAsync(mode, Options with
        {
            Silos = mode == ClusterMode.Ensemble ? 2 : 1,
            RoundTrip = TimeSpan.FromMilliseconds(hasLinks ? 120 : 0),
            // Every process exceeds this limit.
            Arguments = static _ => ["--memory-soft-limit", "1"],
        });
        var injected = Stopwatch.StartNew();
        await using var writer = await Writer.StartAsync(diagnosed.Cluster, TimeSpan.FromMilliseconds(100));
        string[] causes = hasLinks ? ["memory", "slow-link"] : ["memory"];

        var found = await diagnosed.ExpectAsync(injected, causes);

        Assert.Matches(@"^[1-9]\d+ MB .* the limit is 1 MB", (string)found["memory"]["evidence"]!);
        await diagnosed.AssertMetricsAsync(causes);
        if (hasLinks)
        {
            Assert.Contains(mode.HasDatabase ? "to the database" : "to server ", (string)found["slow-link"]["text"]!);
            // The time of a write belongs to the link, not to the disk.
            await Wait.UntilAsync(async () =>
                (await ReadFiguresAsync(diagnosed, "writeReplication")).Any(static time => time >= 100));
        }
        diagnosed.ExpectDetectionsInTime(output.WriteLine);
    });

    private static async Task InjectLocalFaultsAsync(DiagnosedCluster diagnosed, InjectedFaults faults)
    {
        var cluster = diagnosed.Cluster;
        var lost = await Task.WhenAll(Enumerable.Range(0, LostSessions).Select(_ =>
            cluster.ConnectAsync(0, new ConnectParameters { SessionTimeout = TimeSpan.FromSeconds(8) })));
        // Without a pause in the writes, the checkpoint is due last.
        await using var writer = await Writer.StartAsync(cluster, TimeSpan.FromMilliseconds(100));
        int flush = cluster.Mode.HasDatabase ? 800 : 200;
        await faults.BreakAsync(cluster, TimeSpan.FromMilliseconds(flush));
        var injected = Stopwatch.StartNew();
        foreach (var client in lost)
            await client.DisposeAsync();
        string[] causes = [.. s_repairable, "session-expiries"];

        var found = await diagnosed.ExpectAsync(injected, causes);

        Assert.Contains(cluster.Mode.HasDatabase ? "The database" : "The disk", (string)found["slow-disk"]["text"]!);
        Assert.Contains("expires in 3 days", (string)found["expiring-certificate"]["text"]!);
        await diagnosed.AssertMetricsAsync(causes);
        var status = await diagnosed.RunStatusAsync(exitCode: 0, "--all");
        Assert.Equal(
            cluster.Silos.Select(static silo => silo.HostAndPort).Order(),
            status["servers"]!.AsArray().Select(static server => (string)server!["server"]!).Order());
        Assert.Superset(causes.ToHashSet(), status["findings"]!.AsArray().Select(CauseOf).ToHashSet());
        Assert.Contains(await ReadFiguresAsync(diagnosed, "writeFlush"), time => time >= flush / 2);
        Assert.Contains(await ReadFiguresAsync(diagnosed, "writeP99"), time => time >= flush);

        faults.Repair();
        await diagnosed.ExpectEndAsync(s_repairable);
    }

    private static async Task InjectElectionsAsync(DiagnosedCluster diagnosed)
    {
        var cluster = diagnosed.Cluster;
        for (int election = 0; election < 4; election++)
        {
            int leader = await cluster.FindLeaderAsync();
            cluster.Silos[leader].Pause();
            await Wait.UntilAsync(async () => await cluster.TryFindLeaderAsync(silo => silo != leader) is not null);
            cluster.Silos[leader].Continue();
            await Wait.UntilAsync(async () => await cluster.TryFindLeaderAsync(silo => silo == leader) is null);
            await cluster.WaitUntilReadyAsync();
        }
        await diagnosed.ExpectAsync(Stopwatch.StartNew(), "frequent-elections");
        await diagnosed.AssertMetricsAsync("frequent-elections");
    }

    private static async Task InjectKillAsync(DiagnosedCluster diagnosed)
    {
        var cluster = diagnosed.Cluster;
        var (stopped, killed) = (cluster.Silos[1], cluster.Silos[2]);
        await killed.KillAsync();
        var found = await diagnosed.ExpectAsync(Stopwatch.StartNew(), "vanished-silo");

        Assert.Contains(killed.HostAndPort, (string)found["vanished-silo"]["text"]!);
        await diagnosed.AssertMetricsAsync("vanished-silo");
        if (cluster.Mode.HasDatabase)
        {
            // The API has the findings of all silos, but the status only those of the first, which can notice the loss later.
            await Wait.UntilAsync(async () =>
                (await diagnosed.RunStatusAsync(exitCode: 0))["findings"]!.AsArray().Select(CauseOf).Contains("vanished-silo"));
            // A replacement at another address.
            await cluster.AddSiloAsync();
        }
        else
        {
            await killed.StartAgainAsync();
        }
        await diagnosed.ExpectEndAsync("vanished-silo");

        // This comes last, because a silo that returns within a heartbeat of a kill counts as the killed silo's replacement.
        await stopped.TerminateAsync(Wait.Timeout);
        await Wait.UntilAsync(async () =>
        {
            var servers = JsonNode.Parse(await diagnosed.GetAsync(0, "/api/v1/cluster"))!["servers"]!.AsArray();
            // An ensemble still needs its stopped server, so that stays in the list.
            return servers.Count == (cluster.Mode.HasDatabase ? 2 : 3) && servers.Count(static one => one!["zxid"] is not null) == 2
                && !(await diagnosed.ReadFindingsAsync()).Select(CauseOf).Contains("no-response");
        });
        Assert.DoesNotContain("vanished-silo", (await diagnosed.ReadFindingsAsync()).Select(CauseOf));
    }

    private static async Task<List<double?>> ReadFiguresAsync(DiagnosedCluster diagnosed, string name) =>
    [
        .. JsonNode.Parse(await diagnosed.GetAsync(0, "/api/v1/figures"))!["servers"]!.AsArray()
            .SelectMany(server => server![name]!.AsArray()).Select(static value => (double?)value),
    ];

    /// <summary>A client that writes to the first silo, with pauses.</summary>
    private sealed class Writer : IAsyncDisposable
    {
        private readonly CancellationTokenSource _stop = new();
        private readonly RawZooKeeperClient _client;
        private readonly Task _writing;

        private Writer(RawZooKeeperClient client, TimeSpan pause) => (_client, _writing) = (client, WriteAsync(client, pause));

        public static async Task<Writer> StartAsync(ITestCluster cluster, TimeSpan pause) =>
            new(await cluster.ConnectAsync(0, new ConnectParameters { SessionTimeout = TimeSpan.FromSeconds(40) }), pause);

        public async ValueTask DisposeAsync()
        {
            await _stop.CancelAsync();
            await Wait.ForAsync(_writing);
            await _client.DisposeAsync();
            _stop.Dispose();
        }

        private async Task WriteAsync(RawZooKeeperClient client, TimeSpan pause)
        {
            while (!_stop.IsCancellationRequested)
            {
                Assert.Equal(ErrorCode.Ok, (await client.SetDataAsync("/", [1])).Error);
                await Task.Delay(pause, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }
}
