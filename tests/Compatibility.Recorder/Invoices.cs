using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Coordination.Client;
using Coordination.Client.Recipes;

namespace Coordination.Compatibility.Recorder;

/// <summary>Leaves typed elements: a dead letter, one with a priority, a delayed one, and one with a trace.</summary>
internal static class Invoices
{
    public static async Task RecordAsync(ICoordinationClient client)
    {
        var options = new DistributedQueueOptions { MaxAttempts = 1 };
        var untyped = new DistributedQueue(client, "/invoices/queue", "/invoices/claims", options);
        var type = (JsonTypeInfo<Invoice>)JsonSerializerOptions.Web.GetTypeInfo(typeof(Invoice));
        var queue = new DistributedQueue<Invoice>(untyped, type);
        await queue.PutAsync(new Invoice(1, "dead"));
        await using (var item = await Wait.ForAsync(untyped.TakeAsync()))
        {
            await client.CreateAsync("/invoices/dead-id", item.Id.ToByteArray());
            await item.FailAsync("the printer is off");
        }

        await queue.PutWithPriorityAsync(new Invoice(2, "urgent é 中文"), 1);
        await queue.PutDelayedAsync(new Invoice(3, "delayed"), DateTimeOffset.UtcNow.AddMinutes(1));
        using var activity = new Activity("bill") { TraceStateString = "shop=7" };
        activity.SetParentId("00-0123456789abcdef0123456789abcdef-0123456789abcdef-01").Start();
        await queue.PutAsync(new Invoice(4, "traced"));
    }

    private sealed record Invoice(int Number, string Text);
}
