using System.Text;
using Coordination.Client.Tests.ThroughGrains;
using Coordination.Hosting.Monitoring;
using Coordination.Server;
using Coordination.Server.Background;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Coordination.Client.Tests.Recipes;

/// <summary>The cost of a silo's walk for jobs and queues. The tests run alone, because they measure the heap.</summary>
[Collection(ExclusiveCollection.Name)]
public sealed class TreeMonitorTests : IAsyncLifetime
{
    private const string Element = "queue-0000000000";
    private const string OverdueJob =
        """{"type":"job","schedule":"","cursor":"2020-01-01T00:00:00Z","next":"2020-01-02T00:00:00Z","running":[],"last":null}""";

    private readonly RecordedLog _log = new();
    private SiloInProcess _silo = null!;
    private CoordinationClient _client = null!;
    private Replica _replica = null!;
    private JobMonitor _jobs = null!;
    private QueueMonitor _queues = null!;

    private string Metrics => Metric.Render([.. _jobs.ReadMetrics(), .. _queues.ReadMetrics()]);

    public async ValueTask InitializeAsync()
    {
        _silo = await SiloInProcess.StartAsync(FreePort.Take());
        _client = await CoordinationClient.ConnectAsync(
            new CoordinationClientOptions { ConnectionString = $"{_silo.ClientEndPoint}", SessionTimeout = Wait.Timeout });
        _replica = _silo.Services.GetRequiredService<Replica>();
        var tasks = new BackgroundTasks(TimeProvider.System);
        _jobs = new JobMonitor(_replica, tasks, TimeProvider.System, new Logger<JobMonitor>(_log));
        _queues = new QueueMonitor(_replica, tasks, TimeProvider.System, new Logger<QueueMonitor>(_log));
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _silo.DisposeAsync();
    }

    [Theory]
    [InlineData("many jobs", 300, "jobs_overdue 10000")]
    [InlineData("many queues", 1024, "queues_truncated 1")]
    [InlineData("many claims", 300, "queues_truncated 1")]
    [InlineData("large", 10, "jobs_overdue 20")]
    [InlineData("long", 10, "jobs_overdue 20")]
    [InlineData("deep", 1024, "jobs_overdue 3000")]
    [Trait("Length", "long")]
    public async Task Memory_and_steps_are_limited_in_any_tree(string shape, int maxStep, string metric)
    {
        await CreateShapeAsync(shape);
        // A running silo would change the heap.
        await _silo.EndAsync();
        long before = GC.GetTotalMemory(forceFullCollection: true);
        long during = 0;
        var probe = new Probe { AtEnd = () => during = GC.GetTotalMemory(forceFullCollection: true) };

        await WalkAsync(probe);

        Assert.Contains($"\n{metric}\n", Metrics, StringComparison.Ordinal);
        Assert.InRange(probe.MaxStep, 1, maxStep);
        Assert.InRange(during, 1, before + (12 << 20));
        await Wait.UntilAsync(() => GC.GetTotalMemory(forceFullCollection: true) < before + (4 << 20));
    }

    [Fact]
    public async Task Walk_keeps_no_deleted_znode_and_continues_after_it()
    {
        string[] deleted = ["/b", "/b/c", .. Enumerable.Range(0, 2 * TreeCursor.ZnodesPerStep).Select(static i => $"/b/c/{i}")];
        await CreateAsync(deleted);
        await CreateAsync(["/a", $"/a/{Element}", "/c", $"/c/{Element}"], OverdueJob);
        var znodes = Array.ConvertAll(deleted, Track);
        var probe = new Probe
        {
            AfterFirstStep = async () =>
            {
                await _client.DeleteRecursiveAsync("/b");
                await CreateAsync(["/later"], OverdueJob);
                await Wait.UntilAsync(() =>
                {
                    GC.Collect();
                    return !znodes.Any(static znode => znode.IsAlive);
                });
            },
        };

        await WalkAsync(probe);

        Assert.Null(probe.Failure);
        Assert.Matches("(?s)\njobs_overdue 4\n.*\nqueues_elements 2\n", Metrics);
    }

    [Fact]
    public async Task Cursor_visits_each_znode_once_wherever_its_steps_end()
    {
        var random = new Random(1);
        List<string> paths = ["/tree"];
        for (int i = 0; i < 2000; i++)
            paths.Add($"{paths[i % 3 == 0 ? 0 : random.Next(paths.Count)]}/é{i}");
        await CreateAsync(paths);
        foreach (int bytes in (int[])[0, 130_500, 1 << 20])
        {
            var visited = new List<string>();
            for (var cursor = new TreeCursor(_replica); !cursor.IsAtEnd;)
            {
                cursor.Advance((parent, node) =>
                {
                    visited.Add(Encoding.UTF8.GetString([.. parent, (byte)'/', .. node.Name]));
                    return bytes;
                });
            }
            visited.RemoveAll(static path => path.StartsWith("/zookeeper", StringComparison.Ordinal));
            Assert.Equal(paths.Order(StringComparer.Ordinal), visited.Order(StringComparer.Ordinal));
        }
    }

    [Fact]
    public async Task Failed_check_does_not_stop_the_others()
    {
        await CreateAsync(["/job"], OverdueJob);
        var probe = new Probe { AfterFirstStep = static () => throw new IOException(), AtEnd = static () => Assert.Fail() };

        await WalkAsync(probe);

        Assert.IsType<IOException>(probe.Failure);
        Assert.Contains("\njobs_overdue 1\n", Metrics, StringComparison.Ordinal);
    }

    // Any other exception would make the silo exit with 1.
    [Fact]
    public async Task Check_that_fails_while_the_silo_stops_ends_the_walk_as_cancelled()
    {
        using var stopping = new CancellationTokenSource();
        var probe = new Probe
        {
            AfterFirstStep = async () =>
            {
                await stopping.CancelAsync();
                throw new IOException();
            },
        };

        await Assert.ThrowsAsync<OperationCanceledException>(() => TreeMonitor.WalkAsync(_replica, [probe], stopping.Token));

        Assert.Null(probe.Failure);
    }

    [Fact]
    public async Task Each_problem_is_logged_once_up_to_a_limit()
    {
        await CreateAsync(Enumerable.Range(0, ProblemLog.MaxLogged + 5).Select(static i => $"/{i:0000}"), OverdueJob);
        for (int walk = 0; walk <= ProblemLog.MaxLogged / ProblemLog.MaxLinesPerCheck; walk++)
            await WalkAsync(new Probe());
        Assert.StartsWith("5 more jobs", _log.Warnings[^1], StringComparison.Ordinal);

        await _client.DeleteAsync("/0000");
        await WalkAsync(new Probe());

        Assert.Equal(
            Enumerable.Range(0, ProblemLog.MaxLogged + 1).Select(static i => $"Job /{i:0000} is overdue"),
            _log.Warnings.Where(static line => line[0] == 'J').Select(static line => line.Split(';')[0]));
    }

    private Task WalkAsync(Probe probe) =>
        TreeMonitor.WalkAsync(_replica, [probe, _jobs.BeginCheck(), _queues.BeginCheck()], default);

    private WeakReference Track(string path)
    {
        using (_replica.Lock.EnterRead())
            return new WeakReference(_replica.State.Tree.Find(Encoding.UTF8.GetBytes(path))!);
    }

    // The tree stores the name of a parent once, but each path repeats it.
    private async Task CreateShapeAsync(string shape)
    {
        string parent = "/".PadRight(shape == "long" ? 500_000 : 990, 'p');
        await CreateAsync([parent]);
        var children = Enumerable.Range(0, 10_000).Select(i => $"{parent}/{i}");
        await (shape switch
        {
            "many jobs" => CreateAsync(children, OverdueJob),
            "many queues" => CreateAsync(children.SelectMany(static queue => new[] { queue, $"{queue}/{Element}" })),
            "many claims" => CreateAsync(
                Enumerable.Repeat("/queue-".PadRight(990, 'c'), 10_000), options: CreateOptions.EphemeralSequential),
            "large" => CreateAsync(children.Take(20), OverdueJob.PadRight(1_000_000)),
            "long" => CreateAsync(children.Take(20), OverdueJob),
            _ => CreateAsync(
                Enumerable.Range(1, 3000).Select(static depth => string.Concat(Enumerable.Repeat("/d", depth))), OverdueJob),
        });
    }

    private async Task CreateAsync(IEnumerable<string> paths, string data = "", CreateOptions? options = null)
    {
        foreach (string[] some in paths.Chunk(500))
            await Task.WhenAll(some.Select(path => _client.CreateAsync(path, data, options).AsTask()));
    }

    private sealed class Probe : ITreeCheck
    {
        private int _visited;

        public Func<Task> AfterFirstStep { get; init; } = static () => Task.CompletedTask;

        public Action? AtEnd { get; init; }

        /// <summary>The most znodes that were visited without releasing the lock.</summary>
        public int MaxStep { get; private set; }

        public Exception? Failure { get; private set; }

        public int Visit(ReadOnlySpan<byte> parent, Engine.Tree.Znode node)
        {
            _visited++;
            return 0;
        }

        public Task ExamineAsync(CancellationToken cancellationToken)
        {
            bool isFirst = MaxStep == 0;
            MaxStep = Math.Max(MaxStep, _visited);
            _visited = 0;
            return isFirst ? AfterFirstStep() : Task.CompletedTask;
        }

        public Task FinishAsync()
        {
            AtEnd?.Invoke();
            return Task.CompletedTask;
        }

        public void Fail(Exception failure) => Failure = failure;
    }
}
