using System.Diagnostics;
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

    public static readonly TimeSpan TickTime = TimeSpan.FromMilliseconds(500);

    /// <summary>The session timeout of the nodes.</summary>
    public static readonly TimeSpan SessionTimeout = TimeSpan.FromSeconds(3);

    private readonly TemporaryDirectory _folder = new();
    private readonly ICoordinationService _service;

    private SchedulerCluster(ICoordinationService service, CoordinationClient client)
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
    /// <param name="service">The coordination service, which the cluster disposes; null for a single silo.</param>
    public static async Task<SchedulerCluster> StartAsync(int nodes, ClusterSettings settings, ICoordinationService? service = null)
    {
        service ??= await SingleSilo.StartAsync();
        var client = await CoordinationClient.ConnectAsync(
            new CoordinationClientOptions { ConnectionString = service.ConnectionString }).WaitAsync(WaitTimeout);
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

    /// <summary>Returns the name of the leader; null if there is none.</summary>
    public async Task<string?> LeaderAsync() =>
        (await LeaderLatch.GetCandidatesAsync(Client, SchedulerPaths.Master)).FirstOrDefault();

    /// <summary>Returns how far the schedule of a job has been triggered; null if it has not.</summary>
    public async Task<TickCursor?> CursorAsync(string job) => (await new VersionedConfiguration<TickCursor>(
        Client, SchedulerPaths.Cursor(job), SchedulerJson.Default.TickCursor).GetAsync()).Value;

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

    /// <summary>Kills a silo and starts it again.</summary>
    public Task KillSiloAsync() => _service.KillAsync();

    /// <summary>Waits for a result that is not null, and fails if a node ends.</summary>
    public async Task<T> EventuallyAsync<T>(string what, Func<Task<T?>> read)
    {
        var started = Stopwatch.StartNew();
        while (true)
        {
            if (await read() is { } found)
                return found;
            foreach (var node in Nodes)
                node.CheckRuns();
            Assert.True(
                started.Elapsed < WaitTimeout,
                $"{what}, within {WaitTimeout}:\n{string.Join("\n\n", Nodes.Select(node => node.Output))}");
            await Task.Delay(20);
        }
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
        ["Coordination"] = new Dictionary<string, string>(_service.OrleansSettings)
        {
            ["Transport"] = "orleans",
            ["ConnectionString"] = _service.ConnectionString,
            ["SessionTimeoutSeconds"] = SessionTimeout.TotalSeconds.ToString(CultureInfo.InvariantCulture),
        },
        [SchedulerOptions.Section] = new Dictionary<string, string>
        {
            ["Folder"] = _folder.Path,
            ["Slots"] = settings.Slots.ToString(CultureInfo.InvariantCulture),
            ["OnLoss"] = $"{settings.OnLoss}",
        },
        [CleanOptions.Section] = settings.Clean,
        [JobCatalogue.Section] = settings.Jobs,
    });
}
