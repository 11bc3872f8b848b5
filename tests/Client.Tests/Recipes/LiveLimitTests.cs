using System.Collections.Concurrent;
using Coordination.Client.Recipes;

namespace Coordination.Client.Tests.Recipes;

/// <summary>Semaphores and queues whose count is a znode.</summary>
public sealed class LiveLimitTests(Servers servers) : ClientTest(servers)
{
    private readonly string _path = NewPath();
    private readonly RecordedLog _log = new();

    private string Limit => $"{_path}/limit";

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Semaphore_follows_its_count(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        await SetAsync(client, "1");
        var semaphore = new DistributedSemaphore(client, $"{_path}/semaphore", Limit);
        var first = await semaphore.AcquireAsync();
        var waiting = semaphore.AcquireAsync();
        await WaiterAsync(client, $"{_path}/semaphore");
        await Wait.AssertPendingAsync(waiting);
        await SetAsync(client, " 2\n");
        var second = await Wait.ForAsync(waiting);

        waiting = semaphore.AcquireAsync();
        await WaiterAsync(client, $"{_path}/semaphore");
        await SetAsync(client, "0");
        await first.DisposeAsync();
        Assert.Null(await semaphore.TryAcquireAsync(TimeSpan.Zero));
        await SetAsync(client, "1");
        await Wait.AssertPendingAsync(waiting);
        Assert.True(second.IsHeld);
        await second.DisposeAsync();
        Assert.True((await Wait.ForAsync(waiting)).IsHeld);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Missing_or_invalid_count_admits_nobody_and_is_logged(ServerKind kind)
    {
        await using var client = await ConnectAsync(Options(kind) with { LoggerFactory = _log });
        var semaphore = new DistributedSemaphore(client, Limit, countPath: Limit);
        var waiting = semaphore.AcquireAsync();
        await Wait.UntilAsync(() => _log.Warnings.Count == 1);
        Assert.Null(await semaphore.TryAcquireAsync(TimeSpan.Zero));
        await client.EnsurePathAsync(_path);
        await client.CreateAsync(Limit, "-1");
        await Wait.UntilAsync(() => _log.Warnings.Count == 2);
        await Wait.AssertPendingAsync(waiting);
        await SetAsync(client, "1");
        await Wait.ForAsync(waiting);
        Assert.Collection(
            _log.Warnings, line => Assert.Contains($"{Limit} does not exist", line),
            line => Assert.Contains($"{Limit} is not a whole number", line));
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Waiting_contenders_do_not_create_a_deleted_count(ServerKind kind)
    {
        await using var client = await ConnectAsync(Options(kind) with { LoggerFactory = _log });
        await SetAsync(client, "1");
        var semaphore = new DistributedSemaphore(client, Limit, countPath: Limit);
        await using var held = await semaphore.AcquireAsync();
        var waiting = Task.WhenAll(Enumerable.Range(0, 3).Select(_ => semaphore.AcquireAsync()));
        await WaiterAsync(client, Limit);

        await client.DeleteRecursiveAsync(Limit);

        await Wait.UntilAsync(() => _log.Warnings.Any(static line => line.Contains("does not exist")));
        await Wait.AssertPendingAsync(waiting);
        await client.CreateAsync(Limit, "3");
        await Wait.ForAsync(waiting);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Workers_of_two_queues_share_a_limit(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        await SetAsync(client, "0");
        DistributedQueue[] queues = [Queue(client, "a"), Queue(client, "b")];
        var started = new ConcurrentQueue<TaskCompletionSource>();
        await using var workers = new Running(stop =>
            Task.WhenAll(queues.SelectMany(queue => Enumerable.Range(0, 3).Select(_ => queue.RunAsync(WorkAsync, stop)))));
        foreach (var queue in queues.Concat(queues))
            await queue.PutAsync(default);
        await ExpectAsync(started: 0, claims: 0);

        await SetAsync(client, "2");
        await ExpectAsync(started: 2, claims: 2);
        await SetAsync(client, "1");
        started.ElementAt(0).SetResult();
        await ExpectAsync(started: 2, claims: 1);
        foreach (int index in (int[])[1, 2])
        {
            started.ElementAt(index).SetResult();
            await ExpectAsync(started: index + 2, claims: 1);
        }
        started.Last().SetResult();
        await LeasesAsync(client, Limit, 0);
        await ExpectAsync(started: 4, claims: 0);

        Task WorkAsync(QueueItem item, CancellationToken token)
        {
            var end = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            started.Enqueue(end);
            return end.Task.WaitAsync(token);
        }

        async Task ExpectAsync(int started, int claims)
        {
            await Wait.UntilAsync(async () => await CountAsync() == (started, claims));
            await Task.Delay(Wait.Short * 4);
            Assert.Equal((started, claims), await CountAsync());
        }

        async Task<(int, int)> CountAsync()
        {
            var parents = await Task.WhenAll(queues.Select(queue => client.ExistsAsync(queue.ClaimPath).AsTask()));
            return (started.Count, parents.Sum(static stat => stat?.NumChildren ?? 0));
        }
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Consumer_asks_for_no_lease_until_an_element_is_due(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        await SetAsync(client, "1");
        var queue = Queue(client, "a");
        var taking = queue.TakeAsync();
        var due = DateTimeOffset.UtcNow.AddSeconds(1);
        var id = await queue.PutDelayedAsync(default, due);
        var item = await Wait.ForAsync(taking);
        Assert.Equal(id, item.Id);
        // The first contender creates this znode.
        Assert.True((await client.ExistsAsync($"{Limit}/leases"))!.Value.Ctime >= due.ToUnixTimeMilliseconds());
        await item.FailAsync("down");
        Assert.Empty(await OptionalRead.ChildrenAsync(client, $"{Limit}/leases", default));
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Idle_workers_fill_their_limit_when_a_backlog_arrives(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        await SetAsync(client, "40");
        var queue = Queue(client, "a");
        int started = 0;
        await using var workers = new Running(stop => Task.WhenAll(Enumerable.Range(0, 50).Select(_ => queue.RunAsync(
            (_, token) =>
            {
                Interlocked.Increment(ref started);
                return Task.Delay(Timeout.Infinite, token);
            },
            stop))));

        await queue.PutAllAsync(new ReadOnlyMemory<byte>[100], client.BeginTransaction());

        await Wait.UntilAsync(() => started >= 40);
        await WaiterAsync(client, Limit);
        Assert.Equal(40, started);
    }

    [Fact]
    public async Task Lost_lease_cancels_the_work()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await SetAsync(client, "1");
        var queue = Queue(client, "a");
        await queue.PutAsync(default);
        int runs = 0;
        await using var worker = new Running(stop => queue.RunAsync(
            async (item, token) =>
            {
                if (Interlocked.Increment(ref runs) > 1)
                    return;
                await client.DeleteAsync(item.Lease!.Path, cancellationToken: CancellationToken.None);
                await Task.Delay(Timeout.Infinite, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            },
            stop));
        await Wait.UntilAsync(() => runs == 2);
    }

    private static Task LeasesAsync(ICoordinationClient client, string semaphore, int count) =>
        Wait.UntilAsync(async () => (await OptionalRead.ChildrenAsync(client, $"{semaphore}/leases", default)).Count == count);

    private static Task WaiterAsync(ICoordinationClient client, string semaphore) =>
        Wait.UntilAsync(async () => (await OptionalRead.ChildrenAsync(client, $"{semaphore}/locks", default)).Count == 1);

    private DistributedQueue Queue(ICoordinationClient client, string name) =>
        new(client, $"{_path}/{name}/queue", $"{_path}/{name}/claims", new() { MaxAttempts = 3, LimitPath = Limit });

    private async Task SetAsync(CoordinationClient client, string count)
    {
        await client.EnsurePathAsync(Limit);
        await client.SetDataAsync(Limit, count);
    }
}
