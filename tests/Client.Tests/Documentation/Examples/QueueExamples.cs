using System.Collections.Concurrent;
using System.Text;
using System.Text.Json.Serialization;
using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using static Coordination.Client.Tests.Documentation.Examples.ExampleWork;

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

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Report_runs_once_after_both_tasks(ServerKind kind)
    {
        string root = NewPath();
        await using var outside = await ConnectAsync(kind);
        await outside.CreateAsync(root);
        await using var client = await ConnectAsync(Options(kind, root));
        await using var running = new Running(stop => JoinAsync(client, stop));
        await Wait.UntilAsync(async () => await client.ExistsAsync("/runs/42/report") is not null || running.Task.IsCompleted);
        await Wait.UntilAsync(async () => await client.ExistsAsync("/joins/queue") is not { NumChildren: > 0 });

        var stats = await Task.WhenAll("sales stock report".Split(' ')
            .Select(async name => (await client.ExistsAsync($"/runs/42/{name}"))!.Value.Czxid));
        Assert.True(Math.Max(stats[0], stats[1]) < stats[2]);
        Assert.Empty(await OptionalRead.ChildrenAsync(client, "/tasks/queue", default));
    }

    [Fact]
    public async Task Invalid_task_fails_its_run()
    {
        await using var client = await ConnectAsync(Options(ServerKind.Silo, NewPath()));
        await client.EnsurePathAsync("/runs/42");
        var tasks = new DistributedQueue(client, "/tasks/queue", "/tasks/claims");
        await tasks.PutAsync(default);
        var item = await tasks.TakeAsync();
        var cancellationToken = item.LostToken;
        // example: permanent
        var along = client.BeginTransaction().SetData("/runs/42", "failed"u8.ToArray());
        await item.FailPermanentlyAsync("the input has no header", along, cancellationToken);
        // end
        Assert.Equal("failed", (await client.GetDataAsync("/runs/42")).Text);
    }

    private static async Task JoinAsync(ICoordinationClient client, CancellationToken cancellationToken)
    {
        // example: join
        await client.EnsurePathAsync("/quotas/tasks", cancellationToken: cancellationToken);
        await client.SetDataAsync("/quotas/tasks", "2", cancellationToken: cancellationToken);
        await client.EnsurePathAsync("/runs", cancellationToken: cancellationToken);
        var tasks = new DistributedQueue(client, "/tasks/queue", "/tasks/claims", new() { LimitPath = "/quotas/tasks" });
        var joins = new DistributedQueue(client, "/joins/queue", "/joins/claims");

        // The run and its first two tasks are created together.
        await tasks.PutAllAsync(
            ["/runs/42/sales"u8.ToArray(), "/runs/42/stock"u8.ToArray()], client.BeginTransaction().Create("/runs/42"),
            cancellationToken);
        await Task.WhenAll(tasks.RunAsync(RunTaskAsync, cancellationToken), joins.RunAsync(CheckRunAsync, cancellationToken));

        async Task RunTaskAsync(QueueItem item, CancellationToken token)
        {
            string task = Encoding.UTF8.GetString(item.Data.Span);
            await CleanAsync(item.FencingToken, token);
            item.Transaction.Create(task, "the result"u8.ToArray());
            item.AddSuccessor(joins, item.Data);
        }

        async Task CheckRunAsync(QueueItem item, CancellationToken token)
        {
            string task = Encoding.UTF8.GetString(item.Data.Span), run = task[..task.LastIndexOf('/')];
            if (await client.ExistsAsync($"{run}/sales", token) is not { } sales
                || await client.ExistsAsync($"{run}/stock", token) is not { } stock)
                return;
            // Only the element of the later task starts the report, so it starts once.
            if (task == (sales.Czxid > stock.Czxid ? $"{run}/sales" : $"{run}/stock"))
                item.AddSuccessor(tasks, Encoding.UTF8.GetBytes($"{run}/report"));
        }
        // end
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
