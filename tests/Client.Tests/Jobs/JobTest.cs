using System.Collections.Concurrent;
using System.Globalization;
using Coordination.Client.Hosting;
using Coordination.Client.Recipes;

namespace Coordination.Client.Tests.Jobs;

/// <summary>Shared parts of the tests with one hourly job, whose clock starts at 00:30.</summary>
public abstract class JobTest(Servers servers) : ClientTest(servers)
{
    protected static JobSchedule Hourly { get; } = CronSchedule.Parse("0 * * * *");

    protected string JobPath { get; } = $"{NewPath()}/job";

    /// <summary>The attempts of all instances, in the order of their starts.</summary>
    protected ConcurrentQueue<JobTick> Started { get; } = new();

    private protected ShiftedClock Clock { get; } = new("00:30");

    protected DistributedJobOptions Named(string name) => new() { InstanceName = name, TimeProvider = Clock, KeptResults = 100 };

    protected static Task BlockAsync(JobTick tick, CancellationToken cancellationToken) =>
        Task.Delay(Timeout.Infinite, cancellationToken);

    /// <summary>Starts an instance, and waits until the job has its schedule.</summary>
    private protected async Task<Running> StartAsync(
        ICoordinationClient client, DistributedJobOptions options, Func<JobTick, CancellationToken, Task>? work = null,
        JobSchedule? schedule = null)
    {
        schedule ??= Hourly;
        var running = new Running(stop => new DistributedJob(client, JobPath, schedule, options).RunAsync(
            (tick, cancellationToken) =>
            {
                Started.Enqueue(tick);
                return work?.Invoke(tick, cancellationToken) ?? Task.CompletedTask;
            },
            stop));
        await Wait.UntilAsync(async () => await OptionalRead.DataAsync(client, JobPath, default) is { } znode
            && JobState.TryParse(znode.Data.Span)?.Schedule == schedule.ToString());
        return running;
    }

    protected async Task<JobTick> AttemptAsync(int number)
    {
        await Wait.UntilAsync(() => Started.Count >= number);
        return Started.ElementAt(number - 1);
    }

    /// <summary>Waits for a number of results, and compares them: <c>01:00 Succeeded</c>, <c>02:00-04:00 Skipped</c>.</summary>
    protected async Task<IReadOnlyList<JobResult>> ExpectAsync(ICoordinationClient client, params string[] expected)
    {
        var job = new DistributedJob(client, JobPath, Hourly);
        IReadOnlyList<JobResult> results = [];
        await Wait.UntilAsync(
            async () => (results = await job.GetResultsAsync()).Count >= expected.Length,
            () => $"the results are {string.Join(", ", results.Select(Describe))}");
        Assert.Equal(expected, results.Select(Describe));
        return results;
    }

    private protected string Sibling(string name) => JobPath[..^"job".Length] + name;

    private protected async Task WaitsAsync(ICoordinationClient client, params string[] parts)
    {
        string reasons = "";
        await Wait.UntilAsync(
            async () => parts.All((reasons = string.Concat(
                (await new DistributedJobController(client, JobPath).GetStatusAsync()).Waiting.Select(static wait => wait.Reason)))
                    .Contains),
            () => $"the job waits for '{reasons}'");
    }

    private protected async Task<Running> StartOtherAsync(
        ICoordinationClient client, string name, DistributedJobOptions options, Func<JobTick, CancellationToken, Task>? work = null,
        JobSchedule? schedule = null)
    {
        var job = new DistributedJob(client, Sibling(name), schedule ?? Hourly, options);
        var running = new Running(stop => job.RunAsync(work ?? (static (_, _) => Task.CompletedTask), stop));
        await Wait.UntilAsync(async () => await client.ExistsAsync(job.Path) is { DataLength: > 0 });
        return running;
    }

    // An instance sets a timer only when it has acted on all events that it has received. So give each instance its own clock.
    private protected static Task WaitUntilAtRestAsync(IEnumerable<ShiftedClock> clocks)
    {
        var before = clocks.ToDictionary(static clock => clock, static clock => clock.Sleeps);
        return Wait.UntilAsync(() => before.All(static sleeps => sleeps.Key.Sleeps >= sleeps.Value + 20), "all instances sleep");
    }

    private static string Describe(JobResult result) => string.Create(
        CultureInfo.InvariantCulture,
        $"{(result.FirstTick == result.Tick ? "" : $"{result.FirstTick:HH:mm}-")}{result.Tick:HH:mm} {result.Outcome}");
}
