using Coordination.Client.Recipes;
using Coordination.Client.Tests.Jobs;
using Coordination.Client.Tests.Recipes.Errors;
using Coordination.Protocol;

namespace Coordination.Client.Tests.Recipes;

/// <summary>The number of requests that recipes send, and the events on which they rely to send few.</summary>
public sealed class CostTests(Servers servers) : JobTest(servers)
{
    private int _requests;

    [Fact]
    public async Task Idle_consumers_send_few_requests_for_an_element()
    {
        const int Consumers = 20, Elements = 10;
        await using var client = await ConnectAsync(ServerKind.Silo);
        var counted = Count(client);
        int done = 0;
        await using var workers = new Running(stop => Task.WhenAll(Enumerable.Range(0, Consumers)
            .Select(_ => Queue(counted).RunAsync((_, _) => Task.FromResult(Interlocked.Increment(ref done)), stop))));
        await PutAsync(1);
        _requests = 0;
        for (int element = 2; element <= Elements + 1; element++)
            await PutAsync(element);
        Assert.InRange(_requests / Elements, 3, 2 * Consumers);

        async Task PutAsync(int number)
        {
            await Queue(client).PutAsync(default);
            await Wait.UntilAsync(() => done == number);
            await SettleAsync();
        }
    }

    [Fact]
    public async Task Waiting_consumer_notices_the_end_of_a_claim_that_it_may_not_read()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var queue = Queue(Count(client));
        var id = await queue.PutAsync(default);
        string claim = $"{queue.ClaimPath}/queue-0000000000";
        await client.CreateAsync(claim, "", CreateOptions.Ephemeral with { Acl = [new Acl(Permissions.Write, OwnIdentity)] });
        var taking = queue.TakeAsync();
        await SettleAsync();
        Assert.False(taking.IsCompleted);
        await client.DeleteAsync(claim);
        Assert.Equal(id, (await Wait.ForAsync(taking)).Id);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Waiting_consumer_finds_a_delayed_element_beyond_those_that_it_has_listed(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        var queue = new DistributedQueue(client, Sibling("queue"), Sibling("claims"), new() { TimeProvider = Clock });
        var first = Clock.GetUtcNow().AddMinutes(1);
        for (int i = 0; i < QueueWait.MaxDelayed; i++)
            await queue.PutDelayedAsync(default, first);
        var id = await queue.PutDelayedAsync(default, first.AddMinutes(1));
        var taking = queue.TakeAsync();
        await Wait.UntilAsync(() => Clock.Sleeps > 1);
        foreach (string name in (await client.GetChildrenAsync(queue.Path)).Names.Order(StringComparer.Ordinal).SkipLast(1))
            await client.DeleteAsync($"{queue.Path}/{name}");
        Clock.Set("01:00");
        Assert.Equal(id, (await Wait.ForAsync(taking)).Id);
    }

    [Fact]
    public async Task Tick_with_eight_instances_needs_at_most_thirty_requests()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var counted = Count(client);
        var job = new DistributedJob(counted, JobPath, Hourly, Named("any"));
        await using var instances = new Running(stop =>
            Task.WhenAll(Enumerable.Range(0, 8).Select(_ => job.RunAsync(static (_, token) => Task.Delay(100, token), stop))));
        await Wait.UntilAsync(() => Clock.Sleepers == 8);
        await SettleAsync();
        _requests = 0;
        Clock.Set("01:00");
        await ExpectAsync(client, "01:00 Succeeded");
        await SettleAsync();
        Assert.InRange(_requests, 8, 30);
    }

    [Fact]
    public async Task Concurrent_calls_of_a_counter_share_their_requests()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var counter = new AtomicCounter(Count(client), JobPath);
        await counter.SetAsync(0);
        _requests = 0;
        long[] sums = await Task.WhenAll(Enumerable.Range(0, 1000).Select(_ => counter.AddAsync(1).AsTask()));
        long[] reads = await Task.WhenAll(Enumerable.Range(0, 1000).Select(_ => counter.GetAsync().AsTask()));
        Assert.Equal(Enumerable.Range(1, 1000).Select(static sum => (long)sum), sums.Order());
        Assert.All(reads, static read => Assert.Equal(1000, read));
        Assert.InRange(_requests, 3, 200);
    }

    [Fact]
    public async Task Cancelled_or_overflowing_call_of_a_counter_affects_no_other()
    {
        await using var network = Network(ServerKind.Silo);
        await using var client = await ConnectAsync(Options(network));
        var counter = new AtomicCounter(client, JobPath);
        using var cancellation = new CancellationTokenSource();
        network.Silence();
        var first = counter.AddAsync(100, cancellation.Token).AsTask();
        var (kept, cancelled) = (counter.AddAsync(1).AsTask(), counter.AddAsync(10, cancellation.Token).AsTask());
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(first, cancelled));
        network.Restore();
        Assert.Equal(1, await Wait.ForAsync(kept));

        Task<long>[] calls = [.. ((long[])[1, long.MaxValue, 1]).Select(number => counter.AddAsync(number).AsTask())];
        await Assert.ThrowsAsync<OverflowException>(() => calls[1]);
        Assert.Equal((2, 3), (await calls[0], await calls[2]));
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Tree_is_deleted_with_many_requests_in_flight(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        await client.EnsurePathAsync(JobPath);
        var tree = client.BeginTransaction();
        for (int i = 0; i < 300; i++)
            tree.Create($"{JobPath}/{i}").Create($"{JobPath}/{i}/leaf");
        await tree.CommitAsync();
        var (faulty, order) = (FaultyClient.Around(client), new List<string>());
        faulty.Choose = request =>
        {
            lock (order)
                order.Add(request.Method);
            return null;
        };
        Assert.True(await faulty.Client.DeleteTreeAsync(JobPath));
        Assert.False(await client.DeleteTreeAsync(JobPath));
        // One at a time, each folder would need a list between its deletions.
        Assert.InRange(order.Zip(order.Skip(1)).Count(static pair => pair.First != pair.Second), 2, 10);
    }

    private DistributedQueue Queue(ICoordinationClient client) =>
        new(client, Sibling("queue"), Sibling("claims"), new() { MaxAttempts = 3 });

    private ICoordinationClient Count(ICoordinationClient client)
    {
        var faulty = FaultyClient.Around(client);
        faulty.Choose = _ =>
        {
            Interlocked.Increment(ref _requests);
            return null;
        };
        return faulty.Client;
    }

    private async Task SettleAsync()
    {
        for (int before = -1; before != Volatile.Read(ref _requests); await Task.Delay(Wait.Short * 4))
            before = Volatile.Read(ref _requests);
    }
}
