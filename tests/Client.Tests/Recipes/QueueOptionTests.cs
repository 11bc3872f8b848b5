using System.Text;
using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Coordination.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Client.Tests.Recipes;

/// <summary>Attempts, dead letters, the limit of the backlog, successors and workers.</summary>
public sealed class QueueOptionTests(Servers servers) : ClientTest(servers)
{
    private static readonly DistributedQueueOptions _twice = new() { MaxAttempts = 2, RetryDelay = TimeSpan.Zero };

    private readonly string _path = NewPath();

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Failed_element_waits_while_later_ones_run(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        var delay = TimeSpan.FromMilliseconds(300);
        var queue = Queue(client, _twice with { RetryDelay = delay });
        await queue.PutWithPriorityAsync("bad"u8.ToArray(), 1);
        var first = await TakeAsync(queue, "bad", 1);
        var failed = DateTimeOffset.UtcNow;
        await first.DisposeAsync();
        await (await TakeAsync(queue, "bad", 2)).FailAsync("<still bad>");
        Assert.True(DateTimeOffset.UtcNow - failed >= delay - TimeSpan.FromMilliseconds(1));

        var letter = Assert.Single(await queue.DeadLetters.ReadAsync().ToListAsync());
        Assert.Equal(("bad", 2, "<still bad>"), (Encoding.UTF8.GetString(letter.Data.Span), letter.Attempts, letter.Reason));
        await queue.PutWithPriorityAsync("later"u8.ToArray(), 2);
        await queue.PutWithPriorityAsync("sooner"u8.ToArray(), 0);
        Assert.True(await queue.DeadLetters.PutBackAsync(letter.Name));
        Assert.False(await queue.DeadLetters.PutBackAsync(letter.Name));
        var patient = Queue(client, _twice with { RetryDelay = TimeSpan.FromDays(1) });
        foreach (string text in (string[])["sooner", "bad", "later"])
            await (await TakeAsync(patient, text, 1)).DisposeAsync();
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Retries_and_new_elements_take_turns(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        var failing = Queue(client, _twice);
        await failing.PutAllAsync([.. "abcd".Select(static name => new[] { (byte)name })], client.BeginTransaction());
        foreach (var item in new[] { await TakeAsync(failing, "a", 1), await TakeAsync(failing, "b", 1) })
            await item.FailAsync("down");
        var queue = Queue(client, _twice);
        foreach (int attempt in (int[])[2, 1, 2, 1])
            Assert.Equal(attempt, (await queue.TakeAsync().WaitAsync(Soon)).Attempt);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Crashes_count_as_attempts_and_releases_do_not(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        var queue = Queue(client, _twice);
        await queue.PutAsync("killer"u8.ToArray());
        for (int attempt = 1; attempt <= 2; attempt++)
        {
            await using var victim = await ConnectAsync(kind);
            await (await TakeAsync(Queue(victim, _twice), "killer", attempt)).ReleaseAsync();
            await TakeAsync(Queue(victim, _twice), "killer", attempt);
        }
        await client.CreateAsync($"{_path}/queue/queue-", "not framed", CreateOptions.PersistentSequential);
        await queue.PutAsync("good"u8.ToArray());
        await TakeAsync(queue, "good", 1);
        Assert.Equal(
            ["its consumer was lost, and the limit of attempts is reached", "the znode is not a single element of a queue"],
            await queue.DeadLetters.ReadAsync().Select(static letter => letter.Reason).ToListAsync());
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Successors_are_added_only_with_the_claim(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        var (queue, next) = (Queue(client, new()), new DistributedQueue(client, $"{_path}/next", $"{_path}/next-claims"));
        await queue.PutAsync("one"u8.ToArray());
        var lost = await TakeAsync(queue, "one", 1);
        await client.DeleteAsync($"{_path}/claims/queue-0000000000");
        var item = await TakeAsync(queue, "one", 2);
        lost.AddSuccessor(next, "lost"u8.ToArray());
        item.AddSuccessor(next, "two"u8.ToArray());
        Assert.Equal((false, true), (await lost.CompleteAsync(), await item.CompleteAsync()));
        Assert.Single((await client.GetChildrenAsync($"{_path}/next")).Names);
        await TakeAsync(next, "two", 1);
        Assert.Throws<InvalidOperationException>(() => item.AddSuccessor(next, default));
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Item_of_a_deleted_queue_leaves_a_new_element_with_its_name(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        var queue = Queue(client, _twice);
        await queue.PutAllAsync(["a"u8.ToArray(), "b"u8.ToArray()], client.BeginTransaction());
        var (a, b) = (await TakeAsync(queue, "a", 1), await TakeAsync(queue, "b", 1));
        await client.BeginTransaction().Delete($"{_path}/queue/queue-0000000000").Delete($"{_path}/queue/queue-0000000001")
            .Delete($"{_path}/queue").CommitAsync();
        await queue.PutAllAsync(["c"u8.ToArray(), "d"u8.ToArray()], client.BeginTransaction());
        Assert.False(await a.CompleteAsync());
        await b.FailAsync("down");
        await TakeAsync(queue, "c", 1);
        await TakeAsync(queue, "d", 1);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Elements_that_cannot_be_moved_are_passed_over(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        var queue = Queue(client, _twice);
        await Assert.ThrowsAsync<ArgumentException>(async () => await queue.PutAsync(new byte[1_000_001]));
        await Queue(client, new() { MaxAttempts = null }).PutAsync(new byte[1_048_400]);
        await queue.PutAsync(default);
        await client.CreateAsync($"{_path}/queue/queue-0000000001/child", "");
        string largest = new('x', 1_000_000);
        await queue.PutAsync(Encoding.UTF8.GetBytes(largest));
        for (int attempt = 1; attempt <= 2; attempt++)
            await (await TakeAsync(queue, largest, attempt)).FailAsync(new string('\u20ac', 600));
        Assert.Equal(largest.Length, (await queue.DeadLetters.ReadAsync().SingleAsync()).Data.Length);
        Assert.Equal(2, (await client.GetChildrenAsync($"{_path}/queue")).Names.Count);
    }

    [Fact]
    public async Task Puts_at_the_same_time_stay_within_the_backlog()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var queue = Queue(client, new() { MaxBacklog = 5 });
        // A put that is rejected takes no room from the others.
        var tooMany = queue.PutAllAsync(new ReadOnlyMemory<byte>[6], client.BeginTransaction()).AsTask();
        var errors = await Task.WhenAll(
            Enumerable.Range(0, 50).Select(_ => Record.ExceptionAsync(() => queue.PutAsync(new byte[1]).AsTask()).AsTask()));
        await Assert.ThrowsAsync<QueueFullException>(() => tooMany);
        Assert.Equal(5, errors.Count(static error => error is null));
        Assert.Equal(45, errors.OfType<QueueFullException>().Count());
        await Assert.ThrowsAsync<QueueFullException>(async () => await queue.PutDelayedAsync(default, DateTimeOffset.UtcNow));
        await (await queue.TakeAsync()).CompleteAsync();
        // Neither does one that fails.
        var failing = queue.PutAllAsync([default], client.BeginTransaction().Check($"{_path}/missing", 0)).AsTask();
        await queue.PutAsync(default);
        Assert.True(await Record.ExceptionAsync(() => failing) is TransactionFailedException or QueueFullException);
        Assert.Equal(5, (await client.ExistsAsync($"{_path}/queue"))?.NumChildren);
    }

    [Fact]
    public async Task Hosted_worker_completes_buries_and_releases()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        var blocked = new TaskCompletionSource();
        AddClient(builder, ServerKind.Silo);
        builder.Services.AddSingleton(blocked);
        builder.Services.AddQueue(_path).AddQueueWorker<Worker>(_path, concurrency: 2, _twice).AddQueue(_path);
        builder.Services.Configure<CoordinationHostOptions>(static options => options.DrainTimeout = TimeSpan.Zero);
        builder.Services.Configure<HostOptions>(static options => options.ShutdownTimeout = Timeout.InfiniteTimeSpan);
        using var host = builder.Build();
        await host.StartAsync();
        var queue = host.Services.GetRequiredKeyedService<DistributedQueue>(_path);
        foreach (byte element in "bfg"u8.ToArray())
            await queue.PutAsync(new[] { element });
        await using var client = await ConnectAsync(ServerKind.Silo);
        await Wait.UntilAsync(async () => blocked.Task.IsCompleted
            && await client.ExistsAsync($"{_path}/queue") is { NumChildren: 1 });
        Assert.Equal("down", (await queue.DeadLetters.ReadAsync().SingleAsync()).Reason);
        await Wait.ForAsync(host.StopAsync());
        await TakeAsync(Queue(client, _twice), "b", 1);
    }

    [Fact]
    public async Task Worker_ends_if_it_must_not_read_the_queue()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var queue = Queue(client, _twice);
        await queue.PutAsync(default);
        await client.SetAclAsync($"{_path}/queue", [new Acl(Permissions.All & ~Permissions.Read, OwnIdentity)]);
        await Assert.ThrowsAsync<AccessDeniedException>(() => queue.RunAsync(static (_, _) => Task.CompletedTask, default));
        Assert.Empty((await client.GetChildrenAsync($"{_path}/claims")).Names);
    }

    private static async Task<QueueItem> TakeAsync(DistributedQueue queue, string text, int attempt)
    {
        var item = await queue.TakeAsync().WaitAsync(Soon);
        Assert.Equal((text, attempt), (Encoding.UTF8.GetString(item.Data.Span), item.Attempt));
        return item;
    }

    private DistributedQueue Queue(ICoordinationClient client, DistributedQueueOptions options) =>
        new(client, $"{_path}/queue", $"{_path}/claims", options);

    private sealed class Worker(TaskCompletionSource blocked) : IQueueWorker
    {
        public Task ProcessAsync(QueueItem item, CancellationToken cancellationToken) => (char)item.Data.Span[0] switch
        {
            'b' when blocked.TrySetResult() => Task.Delay(Timeout.Infinite, cancellationToken),
            'f' => throw new IOException("down"),
            _ => Task.CompletedTask,
        };
    }
}
