using System.Collections.Concurrent;
using Coordination.Client.Recipes;
using Coordination.Client.Tests.Networks;
using Coordination.Client.Tests.Sessions;

namespace Coordination.Client.Tests.Jobs;

/// <summary>Three instances under seeded faults: ended sessions, pauses beyond the session's timeout, and lost responses.</summary>
[Trait("Length", "long")]
public sealed class SchedulingFaultTests(Servers servers, ITestOutputHelper output) : ClientTest(servers)
{
    private const int Instances = 3;
    private const int Slots = 2;

    private static readonly TimeSpan _sessionTimeout = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan _duration = TimeSpan.FromSeconds(Setting("COORDINATION_SCHEDULER_SECONDS") ?? 12);

    private readonly string _root = NewPath();
    private readonly int _seed = Setting("COORDINATION_TEST_SEED") ?? Random.Shared.Next();
    private readonly ConcurrentQueue<string> _violations = new();

    // A client cannot know at once that another one has closed its session.
    private readonly ConcurrentDictionary<ClientSession, bool> _ended = new();

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Jobs_keep_results_dependencies_and_slots_under_commands(ServerKind kind)
    {
        await using var observer = await ConnectAsync(kind);
        var began = DateTimeOffset.UtcNow;
        var schedule = JobSchedule.Every(TimeSpan.FromMilliseconds(200));
        var options = new DistributedJobOptions
        {
            Slots = $"{_root}/slots",
            InitialSlots = Slots,
            Retries = 1,
            RetryDelay = TimeSpan.FromMilliseconds(20),
            KeptResults = 10_000,
            MissedAfter = TimeSpan.FromSeconds(1),
        };
        var jobs = new Dictionary<string, DistributedJobOptions>
        {
            [$"{_root}/first"] = options,
            [$"{_root}/second"] = options with { DependsOn = ["first"] },
            [$"{_root}/free"] = options with { Overlap = OverlapPolicy.Allow },
        };
        var (started, working) = (new ConcurrentQueue<JobTick>(), new ConcurrentDictionary<JobTick, bool>());
        var succeeded = new ConcurrentDictionary<DateTimeOffset, bool>();
        var controllers = jobs.Keys.Select(path => new DistributedJobController(observer, path)).ToArray();
        await RunAsync(
            kind,
            client => jobs.Select(
                job => new Running(stop => new DistributedJob(client, job.Key, schedule, job.Value).RunAsync(WorkAsync, stop))),
            CommandAsync, FinishAsync);

        foreach (var (path, controller) in jobs.Keys.Zip(controllers))
        {
            var (status, results) = (await controller.GetStatusAsync(), await controller.GetResultsAsync());
            var runs = started.Where(tick => tick.JobPath == path).GroupBy(static tick => (tick.Time, tick.Run)).ToList();
            Assert.Contains(results, static result => result.Outcome == JobOutcome.Succeeded);
            foreach (var run in runs)
            {
                var result = Assert.Single(results, result => (result.Tick, result.Run) == run.Key);
                Assert.NotEqual(JobOutcome.Skipped, result.Outcome);
                Assert.Distinct(run.Select(static tick => tick.Attempt));
                Assert.InRange(run.Max(static tick => tick.Attempt), 1, result.Attempts);
            }
            var due = results.Where(static result => result.Run == 0).ToList();
            Assert.Equal(
                due.Select(result => schedule.GetNextTick(result.Tick)),
                due.Skip(1).Select(static result => (DateTimeOffset?)result.FirstTick).Append(status.Next));
            output.WriteLine(
                $"{path}: {string.Join(", ", results.CountBy(static result => (result.Outcome, IsRequested: result.Run > 0)))}");
        }

        async Task WorkAsync(JobTick tick, CancellationToken cancellationToken)
        {
            started.Enqueue(tick);
            // A requested run of the dependency can lie between two of its ticks.
            var latest = schedule.Latest(tick.Time);
            if (tick.JobPath.EndsWith("second", StringComparison.Ordinal)
                && !succeeded.Keys.Any(time => latest <= time && time <= tick.Time))
            {
                _violations.Enqueue($"tick {tick.Time:O} has started before its dependency");
            }
            working[tick] = true;
            try
            {
                // The server says which claims exist at one moment. Work that is still listed afterwards has had its slot then.
                var ticks = working.Keys.ToList();
                var claims = await ticks.Aggregate(observer.BeginRead(), static (batch, one) => batch.GetData(one.Path))
                    .ReadAsync(default);
                if (ticks.Zip(claims).Count(one => one.Second is DataRead && working.ContainsKey(one.First)) > Slots)
                    _violations.Enqueue("live sessions exceed the slots");
                var random = new Random(_seed ^ (int)tick.FencingToken);
                await Task.Delay(random.Next(20) == 0 ? 600 : random.Next(80), cancellationToken);
                if (random.Next(5) == 0)
                    throw new IOException("a failure of the work");
                if (tick.JobPath.EndsWith("first", StringComparison.Ordinal))
                    succeeded[tick.Time] = true;
            }
            finally
            {
                working.TryRemove(tick, out _);
            }
        }

        async Task CommandAsync(Random random)
        {
            var job = controllers[random.Next(controllers.Length)];
            var tick = schedule.Latest(began + (DateTimeOffset.UtcNow - began) * random.NextDouble())!.Value;
            try
            {
                await (random.Next(10) switch
                {
                    0 => job.PauseAsync(),
                    1 => job.RunNowAsync(),
                    2 => job.RunAgainAsync(tick),
                    3 => job.FillAsync(tick, tick.AddSeconds(0.5)),
                    4 => job.CancelAsync(),
                    5 => observer.SetDataAsync(options.Slots, $"{random.Next(1, Slots + 1)}").AsTask(),
                    _ => job.ResumeAsync(),
                });
            }
            catch (Exception rejected) when (rejected is InvalidOperationException or NoNodeException or InvalidDataException)
            {
                // The command was not possible at this moment.
            }
        }

        async Task FinishAsync()
        {
            await Task.WhenAll(controllers.Select(static job => job.ResumeAsync()));
            var resumed = DateTimeOffset.UtcNow;
            foreach (var job in controllers)
            {
                await Wait.UntilAsync(async () => (await job.GetResultsAsync())
                    .Any(result => result is { Run: 0, Outcome: JobOutcome.Succeeded } && result.Tick > resumed));
            }
            foreach (var job in controllers)
            {
                await job.PauseAsync();
                await job.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                await Wait.UntilAsync(async () => await job.GetStatusAsync() is { Running: [], Requested: [] });
            }
        }
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Queue_loses_no_element_and_shares_no_claim(ServerKind kind)
    {
        await using var observer = await ConnectAsync(kind);
        var options = new DistributedQueueOptions { MaxAttempts = 3, RetryDelay = TimeSpan.FromMilliseconds(10) };
        DistributedQueue Queue(ICoordinationClient client, string name) =>
            new(client, $"{_root}/{name}", $"{_root}/claims-{name}", options);
        var (input, holders) = (Queue(observer, "in"), new ConcurrentDictionary<QueueItem, int>());
        int count = 0;
        await RunAsync(
            kind,
            client => Enumerable.Range(0, 3).Select(_ => new Running(stop => Queue(client, "in").RunAsync(
                (item, token) => WorkAsync(item, Queue(client, "out"), token), stop))),
            async random =>
            {
                for (int i = random.Next(8); i > 0; i--)
                    await input.PutAsync(BitConverter.GetBytes(count++));
                if (random.Next(4) == 0 && await input.DeadLetters.ReadAsync().FirstOrDefaultAsync() is { } letter)
                    Assert.True(await input.DeadLetters.PutBackAsync(letter.Name));
            },
            () => Wait.UntilAsync(async () => await observer.ExistsAsync($"{_root}/in") is null or { NumChildren: 0 }));

        var done = await observer.EnumerateChildrenAsync($"{_root}/out")
            .Select(static child => QueueElement.Decode(child.Data!.Value))
            .Concat(input.DeadLetters.ReadAsync().Select(static letter => letter.Data)).ToListAsync();
        Assert.Equal(Enumerable.Range(0, count), done.Select(static data => BitConverter.ToInt32(data.Span)).Order());

        async Task WorkAsync(QueueItem item, DistributedQueue next, CancellationToken cancellationToken)
        {
            int element = holders[item] = BitConverter.ToInt32(item.Data.Span);
            try
            {
                var live = holders.Where(other => other.Value == element).Select(static other => other.Key.Session)
                    .Where(session => session.IsAlive && !_ended.ContainsKey(session));
                if (item.Attempt > options.MaxAttempts || live.Count() > 1)
                    _violations.Enqueue($"element {element} has two live consumers, or attempt {item.Attempt}");
                item.AddSuccessor(next, item.Data);
                var random = new Random(_seed ^ (int)item.FencingToken);
                await Task.Delay(random.Next(60), cancellationToken);
                if (random.Next(3) == 0)
                    throw new IOException("a failure of the work");
            }
            finally
            {
                holders.TryRemove(item, out _);
            }
        }
    }

    private static int? Setting(string name) => int.TryParse(Environment.GetEnvironmentVariable(name), out int value)
        ? value : null;

    private async Task InjectAsync(TestNetwork network, CoordinationClient client, Random random, Task end)
    {
        while (await Task.WhenAny(end, Task.Delay(random.Next(1000))) != end)
        {
            var session = await client.ConnectedAsync().WaitAsync(Soon);
            int fault = random.Next(12);
            if (fault < 3)
            {
                _ended[session] = true;
                await SessionEnder.EndAsync(network, session);
                continue;
            }
            (fault == 3 ? network.Silence : (Action)network.SilenceAnswers)();
            await Task.Delay(fault == 3 ? _sessionTimeout * 1.5 : TimeSpan.FromMilliseconds(random.Next(100)));
            network.Cut();
            network.Restore();
        }
    }

    private async Task RunAsync(
        ServerKind kind, Func<ICoordinationClient, IEnumerable<Running>> start, Func<Random, Task> command, Func<Task> finish)
    {
        output.WriteLine($"COORDINATION_TEST_SEED={_seed}");
        var networks = Enumerable.Range(0, Instances).Select(_ => Network(kind)).ToList();
        var clients = await Task.WhenAll(networks.Select(static network => ConnectAsync(Options(network, _sessionTimeout))));
        var running = clients.SelectMany(start).ToList();
        try
        {
            var (random, end) = (new Random(_seed), Task.Delay(_duration));
            var faults = Task.WhenAll(
                networks.Zip(clients, (network, client) => InjectAsync(network, client, new Random(random.Next()), end)));
            while (await Task.WhenAny(end, Task.Delay(random.Next(200))) != end)
                await command(random);
            await faults;
            await finish();
        }
        finally
        {
            foreach (var part in running.Concat<IAsyncDisposable>(clients).Concat(networks))
                await part.DisposeAsync();
        }
        Assert.Empty(_violations);
    }
}
