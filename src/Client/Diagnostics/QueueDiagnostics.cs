using System.Diagnostics;
using System.Diagnostics.Metrics;
using Coordination.Client.Recipes;

namespace Coordination.Client.Diagnostics;

/// <summary>The activities and the metrics of queues.</summary>
internal static class QueueDiagnostics
{
    private static readonly LimitedTag _queueTag = new("coordination.queue", maxValues: 100);
    private static readonly Meter _meter = new(ClientDiagnostics.Name, ClientDiagnostics.Source.Version);

    private static readonly Counter<long> _attempts = _meter.CreateCounter<long>(
        "coordination.client.queue.attempts", "{attempt}", "Number of elements that this instance has completed or moved.");

    private static readonly Counter<long> _hangs = _meter.CreateCounter<long>(
        "coordination.client.queue.hangs", "{attempt}", "Number of warnings about workers that may hang.");

    internal static Activity? StartPut(string queue) =>
        Describe(ClientDiagnostics.Source.StartActivity($"send {queue}", ActivityKind.Producer), queue, "send");

    internal static Activity? StartWork(string queue, QueueItem item, ActivityContext parent) =>
        Describe(WorkActivity.Start($"process {queue}", ActivityKind.Consumer, parent), queue, "process")?
            .SetTag("messaging.message.id", item.Id.ToString()).SetTag("coordination.queue.attempt", item.Attempt);

    internal static void AttemptEnded(string queue, string outcome)
    {
        if (_attempts.Enabled)
            _attempts.Add(1, _queueTag.Of(queue), new("coordination.queue.outcome", outcome));
    }

    internal static void WorkerHangs(string queue) => _hangs.Add(1, _queueTag.Of(queue));

    // Attributes of OpenTelemetry's semantic conventions.
    private static Activity? Describe(Activity? activity, string queue, string operation) => activity?
        .SetTag("messaging.system", "coordination").SetTag("messaging.destination.name", queue)
        .SetTag("messaging.operation.name", operation);
}
