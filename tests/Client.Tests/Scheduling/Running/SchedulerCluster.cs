using System.Globalization;
using System.Text.Json;
using Coordination.Client.Recipes;
using Coordination.Scheduler.Configuration;
using Coordination.Scheduler.Coordinating;
using Coordination.Scheduler.Results;

namespace Coordination.Client.Tests.Scheduling.Running;

/// <summary>A coordination service with some scheduler nodes, each in a process of its own.</summary>
internal sealed class SchedulerCluster : IAsyncDisposable
{
    /// <summary>The timeout of all waits, which is long enough for a busy machine.</summary>
    public static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(120);

    /// <summary>The default session timeout of the nodes.</summary>
    public static readonly TimeSpan SessionTimeout = TimeSpan.FromSeconds(3);

    // The short tick allows the nodes' short sessions.
    private static readonly ClusterOptions s_options = ClusterOptions.LongTimeouts with
    {
        TickTime = TimeSpan.FromMilliseconds(500),
        Lease = TimeSpan.FromSeconds(10),
        Arguments = _ => ["--max-session-timeout", "60000", "--sync-limit", "8000"],
    };

    private readonly TemporaryDirectory _folder = new();
    private readonly ITestCluster _service;
    private int _kills;

    private SchedulerCluster(ITestCluster service, CoordinationClient client)
    {
        _service = service;
        Client = client;
        Results = new ResultReader(ResultStore.FileIn(_folder.Path));
    }

    /// <summary>The test's own client.</summary>
    public CoordinationClient Client { get; }

    /// <summary>The results of the runs.</summary>
    public ResultReader Results { get; }

    public List<SampleProcess> Nodes { get; } = [];

    /// <summary>Starts a cluster.</summary>
    /// <param name="nodes">The number of nodes.</param>
    /// <param name="settings">The settings of the nodes.</param>
    /// <param name="mode">The mode of the coordination service.</param>
    public static async Task<SchedulerCluster> StartAsync(
        int nodes, ClusterSettings settings, ClusterMode mode = ClusterMode.Standalone)
    {
        var service = await TestCluster.StartAsync(mode, s_options);
        var client = await CoordinationClient.ConnectAsync(string.Join(',', service.EndPoints)).WaitAsync(WaitTimeout);
        var cluster = new SchedulerCluster(service, client);
        try
        {
            string file = cluster._folder.Combine("settings.json");
            await File.WriteAllTextAsync(file, cluster.Settings(settings));
            for (int i = 1; i <= nodes; i++)
                cluster.Nodes.Add(new SampleProcess($"node-{i}", ["node", "--settings", file, "--Scheduler:Node", $"node-{i}"]));
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    public SampleProcess Node(string name) => Nodes.Single(node => node.Name == name);

    /// <summary>Returns the name of a node that works on a run; null if there is none.</summary>
    public string? FindWorker() => Results.Runs().Where(static run => run.State == "running").MaxBy(static run => run.Token)?.Node;

    /// <summary>Returns the results that the nodes have recorded in the znodes of a job.</summary>
    public Task<IReadOnlyList<JobResult>> RecordedAsync(string job) =>
        new DistributedJob(Client, SchedulerPaths.Job(job), JobSchedule.Every(TimeSpan.FromSeconds(1))).GetResultsAsync();

    /// <summary>Changes the quota of a job.</summary>
    public async Task SetQuotaAsync(string job, Quota quota) => await new VersionedConfiguration<Quota>(
        Client, $"{SchedulerPaths.Quotas}/{job}", SchedulerJson.Default.Quota).UpdateAsync(_ => quota);

    /// <summary>Changes a setting of the nodes.</summary>
    public async Task ConfigureAsync(string key, string value)
    {
        string path = $"{SchedulerPaths.Configuration}/{key}";
        await Client.EnsurePathAsync(path);
        await Client.SetDataAsync(path, value);
    }

    /// <summary>Kills a silo and starts it again: the leader of an ensemble, otherwise each silo in turn.</summary>
    public async Task KillSiloAsync()
    {
        int index = _service.Mode == ClusterMode.Ensemble ? await _service.FindLeaderAsync() : _kills++ % _service.Silos.Count;
        await _service.Silos[index].KillAsync();
        await _service.Silos[index].StartAgainAsync();
    }

    /// <summary>Waits for a result that is not null, and fails if a node ends.</summary>
    public async Task<T> EventuallyAsync<T>(string what, Func<Task<T?>> read)
    {
        T? found = default;
        await Wait.UntilAsync(
            async () =>
            {
                Nodes.ForEach(static node => node.CheckRuns());
                return (found = await read()) is not null;
            },
            WaitTimeout, () => $"{what}:\n{string.Join("\n\n", Nodes.Select(node => node.Output))}");
        return found!;
    }

    /// <summary>Waits for a run in the results.</summary>
    public Task<RunRow> RunAsync(string what, Func<RunRow, bool> predicate) => EventuallyAsync(
        what, () => Task.FromResult(Results.Runs().Where(predicate).OrderBy(static run => run.Tick).FirstOrDefault()));

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Nodes.Select(static node => node.DisposeAsync().AsTask()));
        await Client.DisposeAsync();
        await _service.DisposeAsync();
        _folder.Dispose();
    }

    private string Settings(ClusterSettings settings) => JsonSerializer.Serialize(new Dictionary<string, object>
    {
        ["Coordination"] = new Dictionary<string, string?>
        {
            ["Transport"] = "orleans",
            ["Cluster"] = _service.Options.Name,
            ["Gateways"] = string.Join(',', _service.Gateways),
            ["ConnectionString"] = string.Join(',', _service.EndPoints),
            ["SessionTimeoutSeconds"] = settings.SessionTimeout.TotalSeconds.ToString(CultureInfo.InvariantCulture),
        },
        [SchedulerOptions.Section] = new Dictionary<string, string>
        {
            ["Folder"] = _folder.Path,
            ["OnLoss"] = $"{settings.OnLoss}",
        },
        [CleanOptions.Section] = settings.Clean,
        [JobCatalogue.Section] = settings.Jobs,
    });
}
