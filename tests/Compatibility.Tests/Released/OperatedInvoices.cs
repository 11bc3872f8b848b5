using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Coordination.Client;
using Coordination.Client.Recipes;

namespace Coordination.Compatibility.Tests.Released;

/// <summary>Processes the typed elements of <see cref="OperatedDataTests"/> with today's client.</summary>
internal static class OperatedInvoices
{
    internal static async Task ExpectAsync(ICoordinationClient client)
    {
        var options = new DistributedQueueOptions { MaxAttempts = 1 };
        var queue = new DistributedQueue<Invoice>(
            new DistributedQueue(client, "/invoices/queue", "/invoices/claims", options),
            (JsonTypeInfo<Invoice>)JsonSerializerOptions.Web.GetTypeInfo(typeof(Invoice)));
        var id = new Guid((await client.GetDataAsync("/invoices/dead-id")).Data.Span);
        var letter = await queue.DeadLetters.ReadAsync().SingleAsync();
        Assert.Equal((id, "the printer is off"), (letter.Id, letter.Reason));
        Assert.True(await queue.DeadLetters.PutBackAsync(letter.Name));

        using var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == "Coordination.Client",
            Sample = static (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
        };
        ActivitySource.AddActivityListener(listener);
        var processed = new ConcurrentQueue<(Invoice Invoice, Guid Id, string Trace)>();
        using var stop = new CancellationTokenSource();
        var running = queue.RunAsync(ProcessAsync, stop.Token);
        await Wait.UntilAsync(() => processed.Count >= 4, () => $"only {processed.Count} invoices arrive: {running.Exception}");
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Wait.ForAsync(running));

        var all = processed.OrderBy(static one => one.Invoice.Number).ToList();
        Assert.Equal<Invoice>(
            [new(1, "dead"), new(2, "urgent é 中文"), new(3, "delayed"), new(4, "traced")], all.Select(static one => one.Invoice));
        Assert.Equal(id, all[0].Id);
        Assert.Equal("0123456789abcdef0123456789abcdef shop=7", all[3].Trace);

        Task ProcessAsync(Invoice invoice, QueueItem item, CancellationToken cancellationToken)
        {
            processed.Enqueue((invoice, item.Id, $"{Activity.Current?.TraceId} {Activity.Current?.TraceStateString}"));
            return Task.CompletedTask;
        }
    }

    private sealed record Invoice(int Number, string Text);
}
