using System.Diagnostics;
using System.Threading.Channels;
using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Coordination.Client.Tests.Documentation.Examples;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Client.Tests.Hosting;

/// <summary>Hosted workers: outages, stops, time limits, clocks and traces.</summary>
public sealed class QueueWorkerTests(Servers servers) : ClientTest(servers)
{
    private readonly string _path = NewPath();
    private readonly Channel<Call> _calls = Channel.CreateUnbounded<Call>();

    [Fact]
    public async Task Outage_makes_no_dead_letter_for_three_hours_of_the_application_clock()
    {
        var clock = new ManualTimeProvider();
        using var host = await StartAsync(services => services.AddSingleton<TimeProvider>(clock));
        var client = host.Services.GetRequiredService<ICoordinationClient>();
        await using var held = await new DistributedLock(client, $"{_path}/lock").AcquireAsync();
        int losses = 0;
        client.StateChanged += change => Interlocked.Add(ref losses, change.State == SessionState.Disconnected ? 1 : 0);
        var began = clock.GetUtcNow();
        await Queue(host).PutAsync(new(1));
        for (int attempt = 1; attempt < 15; attempt++)
        {
            (await NextAsync()).End.SetException(new IOException());
            var delay = TimeSpan.FromSeconds(Math.Min(1 << (attempt - 1), 3600));
            await Wait.UntilAsync(() => clock.IsAnySetTo(delay));
            clock.Advance(delay);
        }
        (await NextAsync()).End.SetException(new InvalidOperationException("not saved", new IOException("down")));
        Assert.Equal("not saved ---> down", (await DeadLetterAsync(host)).Reason);
        Assert.True(clock.GetUtcNow() - began > TimeSpan.FromHours(3));
        Assert.True(held.IsHeld);
        Assert.Equal(0, losses);
        await host.StopAsync();
    }

    [Fact]
    public async Task Stop_takes_no_new_work_and_waits_before_other_services_stop()
    {
        string other = NewPath();
        using var host = await StartAsync(services =>
            services.AddQueueWorker<Worker, Quota>(other, ExampleJson.Default.Quota).AddHostedService<ClosingService>());
        await using var observer = await ConnectAsync(ServerKind.Silo);
        var client = host.Services.GetRequiredService<ICoordinationClient>();
        var calls = new List<Call>();
        foreach (string name in (string[])[_path, other])
        {
            await Queue(host, name).PutAllAsync([new(1), new(2)], client.BeginTransaction());
            calls.Add(await NextAsync());
        }
        var stopping = host.StopAsync();
        foreach (var call in calls)
        {
            await Wait.AssertPendingAsync(stopping);
            Assert.False(call.Token.IsCancellationRequested);
            call.End.SetResult();
        }
        await Wait.ForAsync(stopping);
        foreach (string name in (string[])[_path, other])
            Assert.Equal(["queue-0000000001"], (await observer.GetChildrenAsync($"{name}/queue")).Names);
    }

    [Fact]
    public async Task Stop_cancels_and_releases_before_the_shutdown_timeout()
    {
        using var host = await StartAsync(static services => services.AddHostedService<ClosingService>()
            .Configure<HostOptions>(static options => options.ShutdownTimeout = TimeSpan.FromSeconds(6)));
        await Queue(host).PutAsync(new(1));
        var call = await NextAsync();
        call.Token.Register(() => call.End.SetException(new IOException("aborted")));
        var waited = Stopwatch.StartNew();
        await host.StopAsync();
        Assert.True(waited.Elapsed > TimeSpan.FromSeconds(2.9));
        await using var client = await ConnectAsync(ServerKind.Silo);
        var item = await new DistributedQueue(client, $"{_path}/queue", $"{_path}/claims", new() { MaxAttempts = 2 }).TakeAsync();
        Assert.Equal((call.Item.Id, 1), (item.Id, item.Attempt));
    }

    [Fact]
    public async Task Work_that_observes_the_stop_first_uses_no_attempt()
    {
        using var host = await StartAsync(static _ => { });
        await Queue(host).PutAsync(new(1));
        var call = await NextAsync();
        var lifetime = host.Services.GetRequiredService<IHostApplicationLifetime>();
        using var taken = new ManualResetEventSlim();
        // The last callback runs first, and delays all others.
        lifetime.ApplicationStopping.Register(() =>
        {
            call.End.SetCanceled();
            taken.Wait(Wait.Timeout);
        });

        var stopping = Task.Run(lifetime.StopApplication);

        await using var client = await ConnectAsync(ServerKind.Silo);
        var queue = new DistributedQueue(client, $"{_path}/queue", $"{_path}/claims", new() { MaxAttempts = 2 });
        var item = await Wait.ForAsync(queue.TakeAsync());
        taken.Set();
        await stopping;
        await host.StopAsync();
        Assert.Equal((call.Item.Id, 1), (item.Id, item.Attempt));
    }

    [Fact]
    public async Task Lost_claim_cancels_during_a_stop()
    {
        using var host = await StartAsync(static services =>
            services.Configure<HostOptions>(static options => options.ShutdownTimeout = Timeout.InfiniteTimeSpan));
        await Queue(host).PutAsync(new(1));
        var call = await NextAsync();
        call.Token.Register(call.End.SetCanceled);
        var stopping = host.StopAsync();
        await Wait.AssertPendingAsync(stopping);
        await host.Services.GetRequiredService<ICoordinationClient>().DisposeAsync();
        await Wait.ForAsync(stopping);
    }

    [Fact]
    public async Task Time_limit_cancels_and_keeps_the_claim_until_the_return()
    {
        using var host = await StartAsync(services =>
            services.AddQueue(_path, new() { MaxAttempts = 1, TimeLimit = TimeSpan.FromMilliseconds(20) }));
        await Queue(host).PutAsync(new(1));
        var call = await NextAsync();
        await Wait.UntilAsync(() => call.Token.IsCancellationRequested);
        var claim = await host.Services.GetRequiredService<ICoordinationClient>().ExistsAsync($"{_path}/claims/queue-0000000000");
        Assert.Equal(call.Item.FencingToken, claim?.Czxid);
        call.End.SetException(new OperationCanceledException("returned late"));
        string reason = (await DeadLetterAsync(host)).Reason;
        Assert.StartsWith("the work has exceeded its time limit", reason, StringComparison.Ordinal);
        // Only the owner of the claim can write the dead letter, and only after the return can it know this text.
        Assert.Contains("returned late", reason, StringComparison.Ordinal);
        await host.StopAsync();
    }

    [Fact]
    public async Task Unreadable_element_is_retried_like_any_failure()
    {
        using var host = await StartAsync(services => services.AddQueue(_path, new() { MaxAttempts = 3, RetryDelay = default }));
        await host.Services.GetRequiredKeyedService<DistributedQueue>(_path).PutAsync("""{"value":{"Cpu":"x"}}"""u8.ToArray());
        var letter = await DeadLetterAsync(host);
        Assert.Equal((3, 0), (letter.Attempts, _calls.Reader.Count));
        Assert.Matches(@"^the element cannot be read as Quota ---> .*\$\.Cpu", letter.Reason);
        await host.StopAsync();
    }

    [Fact]
    public async Task Trace_leads_from_the_put_to_retries_and_successors()
    {
        using var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == CoordinationClient.ActivitySourceName,
            Sample = static (ref _) => ActivitySamplingResult.AllDataAndRecorded,
        };
        ActivitySource.AddActivityListener(listener);
        using var host = await StartAsync(services => services.AddQueue(_path, new() { RetryDelay = TimeSpan.Zero }));
        using var request = new Activity("checkout") { TraceStateString = "shop=1" }.Start();
        await Queue(host).PutAsync(new(1));
        var failed = await NextAsync();
        failed.End.SetException(new IOException());
        var retry = await NextAsync();
        retry.Item.AddSuccessor(Queue(host), new Quota(2));
        retry.End.SetResult();
        var successor = await NextAsync();
        successor.End.SetResult();
        Assert.Equal([1, 1, 2], [failed.Element.Cpu, retry.Element.Cpu, successor.Element.Cpu]);
        Assert.All([failed.Activity!, retry.Activity!, successor.Activity!], activity => Assert.Equal(
            (request.TraceId, "shop=1", ActivityKind.Consumer), (activity.TraceId, activity.TraceStateString, activity.Kind)));
        Assert.Equal(ActivityStatusCode.Error, failed.Activity!.Status);
        await host.StopAsync();
    }

    private async Task<IHost> StartAsync(Action<IServiceCollection> add)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        AddClient(builder, ServerKind.Silo);
        builder.Services.AddSingleton(_calls);
        add(builder.Services.AddQueueWorker<Worker, Quota>(_path, ExampleJson.Default.Quota));
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    private DistributedQueue<Quota> Queue(IHost host, string? name = null) =>
        host.Services.GetRequiredKeyedService<DistributedQueue<Quota>>(name ?? _path);

    private Task<Call> NextAsync() => Wait.ForAsync(_calls.Reader.ReadAsync().AsTask());

    private async Task<DeadLetter> DeadLetterAsync(IHost host)
    {
        await Wait.UntilAsync(async () => await Queue(host).DeadLetters.ReadAsync().AnyAsync());
        return await Queue(host).DeadLetters.ReadAsync().SingleAsync();
    }

    private sealed record Call(Quota Element, QueueItem Item, Activity? Activity, CancellationToken Token)
    {
        public TaskCompletionSource End { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private sealed class Worker(Channel<Call> calls) : IQueueWorker<Quota>
    {
        public Task ProcessAsync(Quota element, QueueItem item, CancellationToken cancellationToken)
        {
            var call = new Call(element, item, Activity.Current, cancellationToken);
            calls.Writer.TryWrite(call);
            return call.End.Task;
        }
    }

    // It is added last, so it stops first, and ends the session as an Orleans client does.
    private sealed class ClosingService(ICoordinationClient client) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => client.DisposeAsync().AsTask();
    }
}
