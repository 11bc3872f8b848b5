using System.Collections.Concurrent;
using System.Text.Json.Serialization;
using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Client.Tests.Documentation.Examples;

/// <summary>The examples of typed queues.</summary>
public sealed partial class QueueExamples(Servers servers) : ClientTest(servers)
{
    public interface IPayments
    {
        Task ChargeAsync(Order order, Guid idempotencyKey, CancellationToken cancellationToken);
    }

    [Fact]
    public async Task Order_is_charged()
    {
        var payments = new Payments();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["ConnectionStrings:Coordination"] = HostAndPort(ServerKind.Silo) + NewPath();
        builder.Services.AddSingleton<IPayments>(payments);
        // example: typedqueue
        builder.AddCoordinationClient("Coordination"); // Or AddCoordinationOrleansClient.
        builder.Services.AddQueueWorker<ChargeWorker, Order>("orders", ShopJson.Default.Order, concurrency: 4);
        using var host = builder.Build();
        await host.StartAsync();

        var orders = host.Services.GetRequiredKeyedService<DistributedQueue<Order>>("orders");
        await orders.PutAsync(new Order("ada", 19.90m));
        // end
        await Wait.UntilAsync(() => payments.Charged.Values.Contains(new Order("ada", 19.90m)));
        await host.StopAsync();
    }

    [Fact]
    public async Task Worker_is_tested_without_a_server()
    {
        var payments = new Payments();
        // example: testitem
        var item = new QueueItem { Attempt = 2 };
        await new ChargeWorker(payments).ProcessAsync(new Order("ada", 19.90m), item, CancellationToken.None);
        // end
        Assert.Equal([item.Id], payments.Charged.Keys);
    }

    // example: chargeworker
    public sealed record Order(string Customer, decimal Amount);

    [JsonSourceGenerationOptions(RespectRequiredConstructorParameters = true)]
    [JsonSerializable(typeof(Order))]
    public sealed partial class ShopJson : JsonSerializerContext;

    public sealed class ChargeWorker(IPayments payments) : IQueueWorker<Order>
    {
        public Task ProcessAsync(Order order, QueueItem item, CancellationToken cancellationToken) =>
            payments.ChargeAsync(order, idempotencyKey: item.Id, cancellationToken);
    }
    // end

    private sealed class Payments : IPayments
    {
        public ConcurrentDictionary<Guid, Order> Charged { get; } = new();

        public Task ChargeAsync(Order order, Guid idempotencyKey, CancellationToken cancellationToken) =>
            Task.FromResult(Charged.TryAdd(idempotencyKey, order));
    }
}
