using System.Diagnostics;
using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Coordination.Client.Tests.Providers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans;
using Orleans.Runtime;

namespace Coordination.Client.Tests.Embedding;

/// <summary>Applications whose servers form an ensemble, or share PostgreSQL.</summary>
[Trait("Length", "long")]
public sealed class EmbeddedClusterTests : EmbeddingTest
{
    private static readonly TimeSpan s_maxStop = TimeSpan.FromSeconds(10);

    private string _ensemble = NewEnsemble();

    [Fact]
    public async Task Only_calls_wait_for_a_majority_and_an_observer_serves()
    {
        _ensemble += $",4=127.0.0.1:{FreePort.Take()}:observer";
        int http = FreePort.Take();
        var first = await StartAsync([.. Member(1), $"HttpPort={http}", "Client:RequestTimeout=00:02:00"]);
        var creating = first.Client.CreateAsync("/jobs", "3 jobs").AsTask();
        await Wait.UntilAsync(() => first.Log.Warnings.Any(static line => line.Contains("server: waiting for the ensemble: ")));
        using var browser = new HttpClient();
        await Wait.UntilAsync(() => first.Log.Messages.Any(static line => line.StartsWith("Answering only health checks")));
        Assert.Equal("live\n", await browser.GetStringAsync($"http://127.0.0.1:{http}/healthz/live"));
        Assert.False(creating.IsCompleted);

        EmbeddedApplication[] others = [await StartAsync(Member(2)), await StartAsync(Member(3)), await StartAsync(Member(4))];
        await Wait.ForAsync(creating);
        await others[2].Client.CreateAsync("/observer");
        await first.Client.CreateAsync("/first", "", CreateOptions.Ephemeral);
        await first.StopAsync();
        foreach (var other in others)
        {
            await other.Client.SyncAsync();
            Assert.Equal(["jobs", "observer", "zookeeper"], (await other.Client.GetChildrenAsync("/")).Names.Order());
        }
    }

    [Fact]
    public Task Stop_of_a_silo_without_a_majority_ends_in_ten_seconds() => Timing.RepeatOnceAsync(async () =>
    {
        _ensemble = NewEnsemble();
        var copies = Enumerable.Range(1, 3).Select(id => Create(Member(id), AddWork)).ToList();
        await Task.WhenAll(copies.Select(static copy => copy.StartAsync()));
        await Task.WhenAll(Enumerable.Range(0, 20).Select(i => copies[0].Grains.GetGrain<ICounterGrain>($"{i}").AddAsync()));
        // Their silos remain members, as after a kill.
        foreach (var copy in copies[1..])
            await copy.Client.DisposeAsync();
        await Task.WhenAll(copies[1..].Select(static copy => copy.StopAsync()));
        var writing = copies[0].Client.CreateAsync("/unconfirmed").AsTask();
        var elapsed = await MeasureAsync(DisposeAsync(copies[0]));
        var failure = await Record.ExceptionAsync(() => writing);
        Assert.True(failure is ObjectDisposedException or ConnectionLossException or SessionExpiredException, $"{failure}");
        Assert.DoesNotContain(copies[0].Log.Warnings, static line => line.StartsWith("Abandoning"));
        Timing.ExpectAtMost(elapsed, s_maxStop);
    });

    [Fact]
    public Task Stop_ends_in_ten_seconds_when_the_majority_is_lost_at_its_end() => Timing.RepeatOnceAsync(async () =>
    {
        _ensemble = NewEnsemble();
        EmbeddedApplication[] others = [await StartAsync(Member(2)), await StartAsync(Member(3))];
        var last = Create(Member(1), EmbeddedApplication.AddSilo);
        var sinceLoss = new Stopwatch();
        // The silo has then written all but its last status.
        last.Services.GetRequiredService<ISiloLifecycle>().Subscribe(
            "loss", ServiceLifecycleStage.RuntimeInitialize + 3, static _ => Task.CompletedTask, async _ =>
            {
                await others[0].StopAsync(waitsForOthers: false);
                var stopping = others[1].StopAsync(waitsForOthers: false);
                await Task.WhenAny(stopping, Task.Delay(1000, CancellationToken.None));
                sinceLoss.Start();
            });
        await last.StartAsync();
        await DisposeAsync(last);
        Assert.Contains(last.Log.Warnings, static line => line.StartsWith("Closing the client during the stop"));
        Timing.ExpectAtMost(sinceLoss.Elapsed, s_maxStop);
    });

    [Fact]
    public async Task Servers_stay_until_all_stopping_copies_have_written()
    {
        _ensemble = NewEnsemble();
        var copies = Enumerable.Range(1, 3).Select(id => Create(Member(id))).ToList();
        await Task.WhenAll(copies.Select(static copy => copy.StartAsync()));
        await Task.WhenAll(copies.Select(static copy => Wait.ForAsync(copy.Client.ConnectedAsync())));
        var slow = copies[0];
        slow.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        await Wait.UntilAsync(async () => (await slow.Client.GetChildrenAsync("/zookeeper")).Names.Any(IsMarker));

        var clients = copies[1..].ConvertAll(static copy => copy.Client);
        var stops = Task.WhenAll(copies[1..].Select(static copy => copy.StopAsync()));
        // After its session, a copy has only its server left to stop.
        await Wait.UntilAsync(() => clients.TrueForAll(static client => client.State == SessionState.Closed));
        await Task.WhenAny(stops, Task.Delay(TimeSpan.FromSeconds(4)));

        Assert.False(stops.IsCompleted);
        await Wait.ForAsync(slow.Client.CreateAsync("/last-state").AsTask());
        await Task.WhenAll(slow.StopAsync(), stops);

        static bool IsMarker(string name) => name.StartsWith("stopping-", StringComparison.Ordinal);
    }

    [Fact]
    public Task Stop_ends_a_start_that_waits_for_a_majority() => Timing.RepeatOnceAsync(async () =>
    {
        var alone = Create(Member(1), AddWork);
        var starting = alone.StartAsync();
        await Wait.UntilAsync(() => alone.Log.Messages.Any(static line => line.StartsWith("Waiting up to")));
        var elapsed = await MeasureAsync(StopAsync());
        Timing.ExpectAtMost(elapsed, s_maxStop);

        async Task StopAsync()
        {
            alone.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => starting);
            await DisposeAsync(alone);
        }
    });

    [Fact]
    public Task Servers_share_a_database_and_a_fatal_error_stops_the_host() => Timing.RepeatOnceAsync(async () =>
    {
        await using var database = await PostgresServer.StartAsync();
        string[] options = [$"Database={database.ConnectionString}"];
        var (first, second) = (await StartAsync(options), await StartAsync(options, AddWork));
        await first.Client.CreateAsync("/jobs", "3 jobs");
        await second.Client.SyncAsync();
        Assert.Equal("3 jobs", (await second.Client.GetDataAsync("/jobs")).Text);
        Assert.Equal(1, await second.Grains.GetGrain<ICounterGrain>("a").AddAsync());

        // This is how the others declare a silo dead.
        await database.RunScriptAsync(new MemoryStream("DELETE FROM coordination.silo WHERE number = 1"u8.ToArray()));
        await Wait.UntilAsync(() => first.Stopping.IsCancellationRequested);
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(first.StopAsync);
        Assert.Matches("^The Coordination server has failed: .*dead", failure.Message);
        Assert.Equal(2, await second.Grains.GetGrain<ICounterGrain>("a").AddAsync());

        database.Pause();
        var elapsed = await MeasureAsync(DisposeAsync(second));
        database.Continue();
        Timing.ExpectAtMost(elapsed, s_maxStop);
    });

    private static string NewEnsemble() =>
        string.Join(',', Enumerable.Range(1, 3).Select(static id => $"{id}=127.0.0.1:{FreePort.Take()}"));

    private static void AddWork(HostApplicationBuilder builder)
    {
        EmbeddedApplication.AddSilo(builder);
        builder.Services.AddRecurringJob<EndlessJob>($"endless-{Guid.NewGuid()}", "* * * * * *");
    }

    private static async Task<TimeSpan> MeasureAsync(Task stop)
    {
        var watch = Stopwatch.StartNew();
        await stop;
        return watch.Elapsed;
    }

    private string[] Member(int id) =>
        [$"Ensemble={_ensemble}", $"ServerId={id}", $"DataDir={Folder.Combine($"{(uint)_ensemble.GetHashCode()}-{id}")}"];

    private sealed class EndlessJob : IRecurringJob
    {
        public Task RunAsync(JobTick tick, CancellationToken cancellationToken) => Task.Delay(Timeout.Infinite, cancellationToken);
    }
}
