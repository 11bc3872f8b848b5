using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Coordination.Client.Tests.Recipes.Errors;
using Coordination.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Coordination.Client.Tests.Recipes;

/// <summary>Elements that fail permanently, are cancelled or have a conflict, with the default options.</summary>
public sealed class QueueEndingTests(Servers servers) : ClientTest(servers)
{
    private readonly string _path = NewPath();
    private readonly RecordedLog _log = new();

    private string State => $"{_path}/state";

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Permanent_failure_commits_only_its_own_operations(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        var queue = Queue(client);
        var id = await queue.PutAsync(default);
        var item = await queue.TakeAsync();
        item.Transaction.Create($"{_path}/result");
        item.AddSuccessor(queue, default);

        var rejected = client.BeginTransaction().Create(State).Create($"{_path}/missing/child");
        var failure = await Assert.ThrowsAsync<TransactionFailedException>(
            async () => await item.FailPermanentlyAsync("invalid", rejected));
        Assert.Equal(1, failure.Index);
        Assert.True(await item.FailPermanentlyAsync("invalid", client.BeginTransaction().Create(State)));

        Assert.False(await item.CompleteAsync());
        var letter = await queue.DeadLetters.ReadAsync().SingleAsync();
        Assert.Equal((id, 1, "invalid"), (letter.Id, letter.Attempts, letter.Reason));
        var stored = await client.ExistsAsync($"{queue.DeadLetters.Path}/{letter.Name}");
        Assert.Equal(stored!.Value.Czxid, (await client.ExistsAsync(State))?.Czxid);
        Assert.Null(await client.ExistsAsync($"{_path}/result"));
        Assert.Null(await client.ExistsAsync($"{_path}/missing"));
        Assert.Empty(await OptionalRead.ChildrenAsync(client, queue.Path, default));
    }

    [Fact]
    public async Task Worker_continues_after_a_permanent_failure_and_a_conflict()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var queue = Queue(client);
        await queue.PutAllAsync([new byte[1], default], client.BeginTransaction());
        await client.CreateAsync(State);
        int runs = 0;
        await using var worker = new Running(stop => queue.RunAsync(WorkAsync, stop));

        await Wait.UntilAsync(async () => (await client.GetDataAsync(State)).Text == "done");
        Assert.Equal(2, runs);
        Assert.Equal(1, (await queue.DeadLetters.ReadAsync().SingleAsync()).Attempts);
        Assert.Empty(await OptionalRead.ChildrenAsync(client, queue.Path, default));

        async Task WorkAsync(QueueItem item, CancellationToken token)
        {
            runs++;
            if (!item.Data.IsEmpty)
            {
                await item.FailPermanentlyAsync("invalid", cancellationToken: token);
                return;
            }
            item.Transaction.SetData(State, "stale"u8.ToArray(), version: 7);
            item.AddSuccessor(queue, default);
            await Assert.ThrowsAsync<TransactionFailedException>(async () => await item.CompleteAsync(token));
            item.ResetTransaction();
            item.Transaction.SetData(State, "done"u8.ToArray(), version: 0);
        }
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Element_is_cancelled_while_it_waits_runs_or_is_retried(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        var queue = Queue(client, new() { RetryDelay = TimeSpan.FromDays(1) });
        var ids = await queue.PutAllAsync(new ReadOnlyMemory<byte>[5], client.BeginTransaction());
        await (await queue.TakeAsync()).FailAsync("down");
        await (await queue.TakeAsync()).FailPermanentlyAsync("invalid");
        var running = await queue.TakeAsync();
        running.Transaction.Create(State);

        bool[] found = await Task.WhenAll(ids.Take(4).Select(id => queue.CancelAsync(id)));

        Assert.Equal([true, false, true, true], found);
        await Wait.UntilAsync(() => running.LostToken.IsCancellationRequested);
        Assert.False(await running.CompleteAsync());
        Assert.Null(await client.ExistsAsync(State));
        Assert.False(await queue.CancelAsync(running.Id));
        Assert.Single((await client.GetChildrenAsync(queue.Path)).Names);
        Assert.Equal(ids[4], (await queue.TakeAsync()).Id);
    }

    [Fact]
    public async Task Cancellation_finds_an_element_that_moves_during_the_search()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var id = await Queue(client).PutAsync(default);
        var item = await Queue(client).TakeAsync();
        var faulty = FaultyClient.Around(client);
        faulty.Choose = request =>
        {
            if (request.Method == nameof(client.ExistsAsync))
                item.FailAsync("down").AsTask().GetAwaiter().GetResult();
            return null;
        };

        Assert.True(await Queue(faulty.Client).CancelAsync(id));

        Assert.Empty(await OptionalRead.ChildrenAsync(client, $"{_path}/queue", default));
    }

    [Fact]
    public async Task Cancellation_reads_few_elements_of_a_long_queue()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var (counted, requests) = (FaultyClient.Around(client), 0);
        var queue = Queue(counted.Client);
        await queue.PutAllAsync(new ReadOnlyMemory<byte>[2000], counted.Client.BeginTransaction());
        await Task.Delay(Wait.Short);
        var id = await queue.PutWithPriorityAsync(default, 1);
        await queue.PutAllAsync(new ReadOnlyMemory<byte>[2000], counted.Client.BeginTransaction());
        counted.Choose = _ =>
        {
            Interlocked.Increment(ref requests);
            return null;
        };

        Assert.True(await queue.CancelAsync(id));

        Assert.InRange(requests, 1, 200);
    }

    [Fact]
    public async Task Concurrent_cancellations_share_their_search()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var (counted, lists) = (FaultyClient.Around(client), 0);
        var queue = Queue(counted.Client);
        var ids = await queue.PutAllAsync(new ReadOnlyMemory<byte>[2000], counted.Client.BeginTransaction());
        counted.Choose = request =>
        {
            Interlocked.Add(ref lists, request.Method == nameof(client.GetChildrenAsync) ? 1 : 0);
            return null;
        };

        bool[] found = await Task.WhenAll(ids.Skip(1000).Append(ids[^1]).Select(id => queue.CancelAsync(id)));

        Assert.Equal(1000, found.Count(static wasInQueue => wasInQueue));
        Assert.Equal(1000, (await client.ExistsAsync(queue.Path))?.NumChildren);
        Assert.InRange(lists, 1, 100);
    }

    [Theory]
    [InlineData(ServerKind.Silo, "claims/queue-0000000000")]
    [InlineData(ServerKind.Silo, "queue")]
    [InlineData(ServerKind.ZooKeeper, "claims/queue-0000000000")]
    [InlineData(ServerKind.ZooKeeper, "queue")]
    public async Task Deletion_cancels_the_token_of_a_watched_attempt(ServerKind kind, string deleted)
    {
        await using var client = await ConnectAsync(kind);
        var queue = Queue(client);
        await queue.PutAsync(default);
        var item = await queue.TakeAsync();
        await WatchedAsync(client, queue);
        Assert.False(item.LostToken.IsCancellationRequested);

        await client.DeleteRecursiveAsync($"{_path}/{deleted}");

        await Wait.UntilAsync(() => item.LostToken.IsCancellationRequested);
    }

    [Fact]
    public async Task Own_completion_cancels_no_token_and_leaves_no_watch()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var queue = Queue(client);
        await queue.PutAsync(default);
        var item = await queue.TakeAsync();
        await WatchedAsync(client, queue);

        Assert.True(await item.CompleteAsync());

        await client.SyncAsync();
        await Wait.UntilAsync(async () => !await client.CheckWatchesAsync($"{queue.Path}/queue-0000000000", WatcherType.Any));
        Assert.False(item.LostToken.IsCancellationRequested);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Successor_inherits_its_priority_or_gets_one(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        var queue = Queue(client, new() { RetryDelay = TimeSpan.Zero });
        var other = new DistributedQueue(client, $"{_path}/other", $"{_path}/other-claims");
        await queue.PutWithPriorityAsync(default, 100);
        await (await queue.TakeAsync()).FailAsync("down");
        var item = await Wait.ForAsync(queue.TakeAsync());
        await queue.PutWithPriorityAsync(new byte[] { 2 }, 100);
        await queue.PutWithPriorityAsync(new byte[] { 4 }, 101);
        item.AddSuccessor(queue, new byte[] { 3 });
        item.AddSuccessorWithPriority(queue, new byte[] { 1 }, -1);
        item.AddSuccessor(other, default);

        await item.CompleteAsync();

        for (int expected = 1; expected <= 4; expected++)
            Assert.Equal(expected, (await queue.TakeAsync()).Data.Span[0]);
        Assert.Equal(["queue-0000000000"], (await client.GetChildrenAsync(other.Path)).Names);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Failing_element_blocks_only_a_queue_without_a_limit_of_attempts(bool hasDefault)
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var queue = Queue(client, hasDefault ? new() { RetryDelay = TimeSpan.FromDays(1) } : new() { MaxAttempts = null });
        var ids = await queue.PutAllAsync(new ReadOnlyMemory<byte>[2], client.BeginTransaction());
        await (await queue.TakeAsync()).FailAsync("down");
        Assert.Equal(ids[hasDefault ? 1 : 0], (await queue.TakeAsync()).Id);
    }

    [Theory]
    [InlineData(ServerKind.Silo, false)]
    [InlineData(ServerKind.Silo, true)]
    [InlineData(ServerKind.ZooKeeper, false)]
    public async Task Consumer_that_may_not_count_continues_and_logs_an_error(ServerKind kind, bool mayWrite)
    {
        await using var client = await ConnectAsync(kind);
        var queue = Queue(client, new() { MaxAttempts = 1, Logger = _log });
        var id = await queue.PutAsync(default);
        await client.EnsurePathAsync(queue.DeadLetters.Path);
        string denied = mayWrite ? queue.DeadLetters.Path : $"{queue.Path}/queue-0000000000";
        await client.SetAclAsync(denied, [new Acl(Permissions.Read | Permissions.Admin, OwnIdentity)]);

        for (int take = 0; take < 3; take++)
            await (await Wait.ForAsync(queue.TakeAsync())).FailAsync("down");

        var item = await Wait.ForAsync(queue.TakeAsync());
        Assert.Equal(id, item.Id);
        Assert.True(await item.CompleteAsync());
        Assert.Single(_log.Lines, static line => line.Level == LogLevel.Error && line.Text.Contains("cannot count attempts"));
    }

    [Theory]
    [InlineData("orders")]
    [InlineData("/queues/orders")]
    public void Second_registration_with_other_options_fails(string name)
    {
        var services = new ServiceCollection().AddQueue("orders", new() { LimitPath = "/quota" });
        services.AddQueue(name).AddQueue(name, new() { LimitPath = "/quota" });

        var failure = Assert.Throws<ArgumentException>(() => services.AddQueue(name, new() { MaxBacklog = 1 }));

        Assert.Contains("/queues/orders is registered twice", failure.Message);
    }

    private static Task WatchedAsync(CoordinationClient client, DistributedQueue queue) =>
        Wait.UntilAsync(async () => await client.CheckWatchesAsync($"{queue.Path}/queue-0000000000", WatcherType.Any));

    private DistributedQueue Queue(ICoordinationClient client, DistributedQueueOptions? options = null) =>
        new(client, $"{_path}/queue", $"{_path}/claims", options ?? new());
}
