using System.Diagnostics;
using Coordination.Client.Recipes;

namespace Coordination.Client.Diagnostics;

/// <summary>The activities of queues.</summary>
internal static class QueueDiagnostics
{
    internal static Activity? StartPut(string queue) =>
        Describe(ClientDiagnostics.Source.StartActivity($"send {queue}", ActivityKind.Producer), queue, "send");

    internal static Activity? StartWork(string queue, QueueItem item, ActivityContext parent) =>
        Describe(WorkActivity.Start($"process {queue}", ActivityKind.Consumer, parent), queue, "process")?
            .SetTag("messaging.message.id", item.Id.ToString()).SetTag("coordination.queue.attempt", item.Attempt);

    // Attributes of OpenTelemetry's semantic conventions.
    private static Activity? Describe(Activity? activity, string queue, string operation) => activity?
        .SetTag("messaging.system", "coordination").SetTag("messaging.destination.name", queue)
        .SetTag("messaging.operation.name", operation);
}
