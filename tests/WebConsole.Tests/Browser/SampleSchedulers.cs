using Coordination.Client.Recipes;

namespace Coordination.WebConsole.Tests.Browser;

/// <summary>Jobs in each state, and a group of partitions with two running members.</summary>
internal sealed class SampleSchedulers(CoordinationClient client, string root) : IAsyncDisposable
{
    // A page that does not escape this text loses the address as a tag.
    public const string Failure = "Connection refused by <db2.example.org:5432>";
    public const string NightFailure = "orders.csv has not arrived";

    private static readonly JobSchedule s_daily = JobSchedule.Every(TimeSpan.FromDays(1));

    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _running = [];

    public DateTimeOffset Today { get; } = new(DateTime.UtcNow.Date);

    public PartitionGroup Group => Member("reader");

    public static async Task<SampleSchedulers> StartAsync(ConsoleUnderTest console, string root)
    {
        var schedulers = new SampleSchedulers(await console.ConnectAsync(), root);
        await schedulers.RunAsync();
        return schedulers;
    }

    /// <summary>A workflow whose first job has failed, in an application with a root.</summary>
    public static async Task<SampleSchedulers> StartFailedNightAsync(ConsoleUnderTest console, string root)
    {
        var options = new CoordinationClientOptions
        {
            ConnectionString = console.Server.HostAndPort + root,
            SessionTimeout = TimeSpan.FromSeconds(40),
        };
        var schedulers = new SampleSchedulers(await CoordinationClient.ConnectAsync(options), "");
        await schedulers.RunNightAsync();
        return schedulers;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await client.DisposeAsync();
        _stop.Dispose();
    }

    private async Task RunAsync()
    {
        await Job("archive", "batch-1:2291").RunTickAsync(Today.AddDays(-3), static (_, _) => Task.CompletedTask);
        await Job("backup", "batch-1:2291").RunTickAsync(Today, static (_, _) => Task.CompletedTask);
        await Assert.ThrowsAsync<IOException>(() =>
            Job("invoices", "batch-3:2293").RunTickAsync(Today, static (_, _) => throw new IOException(Failure)));
        await Job("export", "batch-3:2293").RunTickAsync(Today.AddDays(-1), static (_, _) => Task.CompletedTask);
        _running.Add(await StartTickAsync("export", _stop.Token));
        using var interruption = new CancellationTokenSource();
        var interrupted = await StartTickAsync("reindex", interruption.Token);
        await interruption.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => interrupted);

        foreach (string name in (string[])["web-1:4711", "web-2:4712"])
            _running.Add(Member(name).RunAsync(static (_, _) => Task.CompletedTask, _stop.Token));
        await Wait.UntilAsync(async () =>
            await Task.WhenAll(Enumerable.Range(0, Group.Count).Select(index => Group.GetOwnerAsync(index).AsTask())) is var owners
            && owners.CountBy(static owner => owner ?? "").All(static owned => owned is { Key: not "", Value: 4 }));
    }

    private async Task RunNightAsync()
    {
        foreach (int day in (int[])[-2, -1, 0])
            await Step("rates").RunTickAsync(Today.AddDays(day), static (_, _) => Task.CompletedTask);
        await Assert.ThrowsAsync<IOException>(() =>
            Step("extract").RunTickAsync(Today, static (_, _) => throw new IOException(NightFailure)));
        DistributedJob[] waiting =
            [Step("load", "extract"), Step("report", "load", "rates"), Step("mail", "report"), Step("publish", "report")];
        foreach (var job in waiting)
        {
            _running.Add(job.RunTickAsync(Today, static (_, _) => Task.CompletedTask, _stop.Token));
            await Wait.UntilAsync(async () => await client.ExistsAsync($"{job.Path}/control") is not null);
        }

        DistributedJob Step(string name, params string[] dependencies) =>
            new(client, $"/night/{name}", s_daily, new() { InstanceName = "batch-1:2291", DependsOn = dependencies });
    }

    private async Task<Task> StartTickAsync(string job, CancellationToken cancellationToken)
    {
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var run = Job(job, "batch-2:2292").RunTickAsync(
            Today,
            (_, token) =>
            {
                started.SetResult();
                return Task.Delay(Timeout.Infinite, token);
            },
            cancellationToken);
        await Wait.ForAsync(started.Task);
        return run;
    }

    private DistributedJob Job(string name, string instance) =>
        new(client, $"{root}/jobs/{name}", s_daily, new() { InstanceName = instance });

    private PartitionGroup Member(string name) =>
        new(client, $"{root}/shards/orders", 8, new() { InstanceName = name, Standbys = 1 });
}
