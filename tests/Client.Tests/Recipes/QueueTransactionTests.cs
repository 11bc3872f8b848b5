using Coordination.Client.Recipes;

namespace Coordination.Client.Tests.Recipes;

/// <summary>The ids that puts return, and the operations that a worker commits with its element.</summary>
public sealed class QueueTransactionTests(Servers servers) : ClientTest(servers)
{
    private readonly string _path = NewPath();

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Each_put_returns_the_id_that_the_consumer_gets(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        // With attempts, the delayed element would take the turn of a retry.
        var queue = new DistributedQueue(client, $"{_path}/queue", $"{_path}/claims", new() { MaxAttempts = null });
        List<Guid> ids = [await queue.PutAsync(default)];
        ids.AddRange(await queue.PutAllAsync([default, default], client.BeginTransaction().Create($"{_path}/along")));
        ids.Add(await queue.PutWithPriorityAsync(default, 1));
        ids.Add(await queue.PutDelayedAsync(default, DateTimeOffset.UnixEpoch));
        foreach (var id in ids)
            Assert.Equal(id, (await Wait.ForAsync(queue.TakeAsync())).Id);
        Assert.Distinct(ids);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Operations_are_committed_with_the_element(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        var (queue, next) = (Queue(client, "queue"), Queue(client, "missing/next"));
        await queue.PutAsync(default);
        var item = await queue.TakeAsync();
        item.Transaction.Create($"{_path}/state");
        item.AddSuccessor(next, default);
        await Assert.ThrowsAsync<InvalidOperationException>(async () => await item.Transaction.CommitAsync());
        await Assert.ThrowsAsync<InvalidOperationException>(async () => await next.PutAllAsync([default], item.Transaction));

        Assert.True(await item.CompleteAsync());

        var successor = await client.ExistsAsync($"{next.Path}/queue-0000000000");
        Assert.Equal(successor!.Value.Czxid, (await client.ExistsAsync($"{_path}/state"))?.Czxid);
        Assert.Empty(await OptionalRead.ChildrenAsync(client, queue.Path, default));
        Assert.Throws<InvalidOperationException>(() => item.Transaction);
    }

    [Theory]
    [InlineData(ServerKind.Silo, false)]
    [InlineData(ServerKind.Silo, true)]
    [InlineData(ServerKind.ZooKeeper, false)]
    [InlineData(ServerKind.ZooKeeper, true)]
    public async Task Failed_operation_creates_nothing_and_fails_the_attempt(ServerKind kind, bool isLockLost)
    {
        await using var client = await ConnectAsync(kind);
        var queue = Queue(client, "queue");
        await queue.PutAsync(default);
        await using var worker = new Running(stop => queue.RunAsync(WorkAsync, stop));
        await Wait.UntilAsync(async () => await queue.DeadLetters.ReadAsync().AnyAsync());
        var letter = await queue.DeadLetters.ReadAsync().SingleAsync();
        Assert.Equal(2, letter.Attempts);
        Assert.Contains("operation 1 of a multi", letter.Reason);
        Assert.All((await client.GetChildrenAsync(_path)).Names, static name => Assert.StartsWith("queue", name));

        Task WorkAsync(QueueItem item, CancellationToken token)
        {
            item.AddSuccessor(Queue(client, "next"), default);
            item.Transaction.Create($"{_path}/state");
            if (isLockLost)
                item.Transaction.CheckHeld($"{_path}/lock", 1);
            else
                item.Transaction.Create($"{_path}/parent/child");
            return Task.CompletedTask;
        }
    }

    private DistributedQueue Queue(ICoordinationClient client, string name) =>
        new(client, $"{_path}/{name}", $"{_path}/{name}-claims", new() { MaxAttempts = 2, RetryDelay = TimeSpan.Zero });
}
