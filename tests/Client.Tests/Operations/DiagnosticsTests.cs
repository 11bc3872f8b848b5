using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace Coordination.Client.Tests.Operations;

/// <summary>Traces and metrics of the client.</summary>
public sealed class DiagnosticsTests(Servers servers) : ClientTest(servers)
{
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
        Assert.Equal(ActivityStatusCode.Error, ours[2].Status);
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
}
