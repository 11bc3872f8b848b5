using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Coordination.Client.Diagnostics;
using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Client.Tests.Operations;

/// <summary>Traces and metrics of the client.</summary>
public sealed class DiagnosticsTests(Servers servers) : ClientTest(servers)
{
    [Fact]
    public async Task Wait_for_a_lock_is_one_activity_and_only_unexpected_errors_fail()
    {
        string path = NewPath();
        var activities = new ConcurrentQueue<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == CoordinationClient.ActivitySourceName,
            Sample = static (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
            ActivityStopped = activities.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        await using var client = await ConnectAsync(ServerKind.Silo);
        using var own = new Activity("own").Start();
        var ours = activities.Where(activity => activity.TraceId == own.TraceId);

        await using var held = await new DistributedLock(client, $"{path}/lock").AcquireAsync();
        Assert.Null(await new DistributedLock(client, $"{path}/lock").TryAcquireAsync(Wait.Short));
        await using var lease = await new DistributedSemaphore(client, $"{path}/slots", 1).AcquireAsync();

        var waits = ours.Where(static activity => activity.OperationName == "acquire").ToList();
        Assert.Equal([true, false, true], waits.Select(static activity => (bool)activity.GetTagItem("coordination.acquired")!));
        Assert.All(waits, activity => Assert.Equal(own.SpanId, activity.ParentSpanId));
        Assert.Contains(
            ours, activity => activity.ParentSpanId == waits[0].SpanId && activity.GetTagItem("error.type") is "NoNode");
        Assert.DoesNotContain(ours, static activity => activity.Status == ActivityStatusCode.Error);

        await Assert.ThrowsAnyAsync<CoordinationException>(() => new DistributedLock(client, held.Path).AcquireAsync());
        Assert.Contains(ours, static activity => activity is { OperationName: "create", Status: ActivityStatusCode.Error });
        Assert.Contains(ours, static activity => activity is { OperationName: "acquire", Status: ActivityStatusCode.Error });
    }

    [Fact]
    public async Task Requests_are_traced_and_measured()
    {
        string path = NewPath();
        var activities = new ConcurrentQueue<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == CoordinationClient.ActivitySourceName,
            Sample = static (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
            ActivityStopped = activities.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        var measurements = new ConcurrentQueue<(double Duration, Dictionary<string, object?> Tags)>();
        using var meter = new MeterListener
        {
            InstrumentPublished = static (instrument, meter) =>
            {
                if (instrument is { Name: "coordination.client.operation.duration", Meter.Name: CoordinationClient.MeterName })
                    meter.EnableMeasurementEvents(instrument);
            },
        };
        meter.SetMeasurementEventCallback<double>((_, duration, tags, _) => measurements.Enqueue((duration, new(tags.ToArray()))));
        meter.Start();

        await using var client = await ConnectAsync(ServerKind.Silo);
        using var own = new Activity("own").Start();
        await client.CreateAsync(path);
        await client.GetDataAsync(path);
        await Assert.ThrowsAsync<NoNodeException>(async () => await client.GetDataAsync(path + "/none"));
        Assert.Same(own, Activity.Current);

        var ours = activities.Where(activity => activity.TraceId == own.TraceId).ToList();
        Assert.Equal(["create", "getData", "getData"], ours.Select(static activity => activity.OperationName));
        Assert.All(ours, activity => Assert.Equal(own.SpanId, activity.ParentSpanId));
        Assert.Equal(path, ours[0].GetTagItem("coordination.path"));
        Assert.Equal(ActivityStatusCode.Unset, ours[1].Status);
        Assert.Equal(ActivityStatusCode.Unset, ours[2].Status);
        Assert.Equal([null, null, "NoNode"], ours.Select(static activity => activity.GetTagItem("error.type")));
        var server = Server(ServerKind.Silo).ClientEndPoint;
        Assert.All(ours, activity =>
        {
            Assert.Equal($"{server.Address}", activity.GetTagItem("server.address"));
            Assert.Equal(server.Port, activity.GetTagItem("server.port"));
        });

        // The clients of other tests are measured, too.
        var reads = measurements.Where(measurement =>
            measurement.Tags["coordination.operation"] is "getData"
            && Equals(measurement.Tags.GetValueOrDefault("server.port"), server.Port)).ToList();
        Assert.Contains(reads, static read => !read.Tags.ContainsKey("error.type"));
        Assert.Contains(reads, static read => read.Tags.GetValueOrDefault("error.type") is "NoNode");
        Assert.All(reads, read =>
        {
            Assert.InRange(read.Duration, 0, 60);
            Assert.Equal($"{server.Address}", read.Tags["server.address"]);
        });
    }

    [Fact]
    public async Task Only_the_application_and_its_work_begin_traces()
    {
        string root = NewPath();
        var traces = new ConcurrentQueue<string>();
        await using var client = await ConnectAsync(ServerKind.Silo);
        var queue = new DistributedQueue(client, $"{root}/queue", $"{root}/claims", new() { MaxAttempts = 1 });
        await queue.PutAsync("1"u8.ToArray());
        using var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == CoordinationClient.ActivitySourceName,
            Sample = static (ref _) => ActivitySamplingResult.AllData,
            ActivityStopped = activity =>
            {
                string name = activity.GetTagItem("coordination.path") as string ?? activity.DisplayName;
                if (activity.Parent is null && name.Contains(root, StringComparison.Ordinal))
                    traces.Enqueue(name.Replace(root, "", StringComparison.Ordinal));
            },
        };
        ActivitySource.AddActivityListener(listener);
        string[] expected = ["/leading", "/own", "/owning", "job /job", "process /queue"];
        using var settings = new ConfigurationManager();
        settings.AddCoordination(client, $"{root}/conf", Soon);
        var job = new DistributedJob(client, $"{root}/job", JobSchedule.Every(TimeSpan.FromMilliseconds(100)));
        await using (new Running(stop => Task.WhenAll(
            job.RunAsync((_, _) => ReadAsync("below-job"), stop),
            queue.RunAsync((_, _) => ReadAsync("below-worker"), stop, stop),
            new PartitionGroup(client, $"{root}/group", 1).RunAsync((_, _) => ReadAsync("owning"), stop),
            new LeaderSelector(client, $"{root}/leader", "a").LeadAsync((_, _) => ReadAsync("leading"), stop))))
        {
            await ReadAsync("own");
            await Wait.UntilAsync(() => !expected.Except(traces).Any());
        }
        Assert.Equal(expected, traces.Distinct().Order(StringComparer.Ordinal));

        Task ReadAsync(string name) => client.ExistsAsync($"{root}/{name}").AsTask();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Client_and_recipes_measure_with_the_factory_of_their_host(bool usesOrleans)
    {
        await using var silo = await TestSilo.StartAsync();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        if (usesOrleans)
            builder.AddCoordinationOrleansClient(silo.GatewayConnectionString);
        else
            builder.Services.AddCoordination(silo.ConnectionString);
        using var host = builder.Build();
        var factory = host.Services.GetRequiredService<IMeterFactory>();
        var measured = new ConcurrentDictionary<string, bool>();
        using var listener = new MeterListener
        {
            InstrumentPublished = (instrument, own) =>
            {
                if (instrument.Meter.Scope == factory && instrument.Meter.Name == CoordinationClient.MeterName)
                    own.EnableMeasurementEvents(instrument);
            },
        };
        listener.SetMeasurementEventCallback<long>((instrument, _, _, _) => measured[instrument.Name] = true);
        listener.SetMeasurementEventCallback<double>((instrument, _, _, _) => measured[instrument.Name] = true);
        listener.Start();
        await host.StartAsync();
        var client = host.Services.GetRequiredService<ICoordinationClient>();

        await new DistributedJob(client, "/job", CronSchedule.Parse("@daily")).RunNowAsync(static (_, _) => Task.CompletedTask);
        var queue = new DistributedQueue(client, "/queue", "/claims");
        await queue.PutAsync("1"u8.ToArray());
        await (await queue.TakeAsync()).CompleteAsync();

        Assert.Equal(
            ["coordination.client.job.runs", "coordination.client.operation.duration", "coordination.client.queue.attempts"],
            measured.Keys.Order(StringComparer.Ordinal));
        await host.StopAsync();
    }

    [Fact]
    public void Runs_of_many_jobs_keep_their_outcomes_within_two_thousand_series()
    {
        using var meter = new Meter("own");
        var metrics = new ClientMetrics(meter);
        var runs = new List<(object? Job, object? Outcome)>();
        using var listener = new MeterListener
        {
            InstrumentPublished = (instrument, own) =>
            {
                if (instrument.Meter == meter)
                    own.EnableMeasurementEvents(instrument);
            },
        };
        listener.SetMeasurementEventCallback<long>((_, _, tags, _) => runs.Add((tags[0].Value, tags[1].Value)));
        listener.Start();

        foreach (string outcome in (string[])["succeeded", "failed", "retried", "skipped", "abandoned"])
        {
            for (int job = 0; job < 2000; job++)
                metrics.JobEnded($"/{job}", outcome);
        }

        Assert.Equal(2000, runs.Count(static run => run.Outcome is "failed"));
        Assert.InRange(runs.Distinct().Count(), 1000, 1999);
        Assert.Contains(("/0", "failed"), runs);
        Assert.Contains(("other", "failed"), runs);
    }
}
