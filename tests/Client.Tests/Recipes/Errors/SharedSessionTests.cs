using Coordination.Client.Recipes;

namespace Coordination.Client.Tests.Recipes.Errors;

/// <summary>A caller neither adopts nor deletes the znode of another caller with the same session and path.</summary>
public sealed class SharedSessionTests(Servers servers) : ClientTest(servers)
{
    [Theory]
    [Trait("Length", "long")]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Consumers_get_different_claims_when_their_responses_are_lost(ServerKind kind)
    {
        const int Consumers = 8;
        await using var network = Network(kind);
        await using var client = await ConnectAsync(Options(network));
        await using var observer = await ConnectAsync(kind);
        string path = NewPath();
        await Queue(observer, path).PutAllAsync(
            Enumerable.Range(0, Consumers).Select(static i => (ReadOnlyMemory<byte>)new[] { (byte)i }),
            observer.BeginTransaction());
        // All consumers claim at once, on ZooKeeper the same element.
        using var together = new Barrier(Consumers, _ => network.SilenceAnswers());
        int creates = 0;
        var taking = Task.WhenAll(Enumerable.Range(0, Consumers).Select(_ => Task.Run(() =>
        {
            // The recipes of one client object send their creates one after the other, so each consumer has its own wrapper.
            var faulty = FaultyClient.Around(client);
            faulty.Choose = request =>
            {
                if (request.IsCreate && Interlocked.Increment(ref creates) <= Consumers)
                    Assert.True(together.SignalAndWait(Soon));
                return null;
            };
            return Queue(faulty.Client, path).TakeAsync();
        })));
        await Wait.UntilAsync(async () => (await observer.GetChildrenAsync(path + "/claims")).Names.Count > 0);
        await Task.Delay(Wait.Short);
        network.Refuse();
        network.Restore();
        var items = await taking.WaitAsync(Soon);
        Assert.Distinct(items.Select(static item => item.FencingToken));
        Assert.Distinct(items.Select(static item => item.Data.Span[0]));
        foreach (var item in items)
            Assert.True(await item.CompleteAsync());
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Repeated_release_keeps_the_next_claim(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        var faulty = FaultyClient.Around(client);
        var queue = Queue(faulty.Client, NewPath());
        await queue.PutAsync(new byte[1]);
        var first = await queue.TakeAsync();
        QueueItem? second = null;
        faulty.FailOnce(static request => request.MayDelete, RequestFault.ResponseLost);
        faulty.BeforeError = async () => second = await queue.TakeAsync();
        await first.DisposeAsync();
        Assert.False(await first.CompleteAsync());
        Assert.True(second!.FencingToken > first.FencingToken);
        Assert.True(await second.CompleteAsync());
    }

    [Theory]
    [InlineData(ServerKind.Silo, false)]
    [InlineData(ServerKind.Silo, true)]
    [InlineData(ServerKind.ZooKeeper, false)]
    [InlineData(ServerKind.ZooKeeper, true)]
    public async Task Item_whose_claim_was_deleted_keeps_the_next_claim(ServerKind kind, bool completes)
    {
        await using var client = await ConnectAsync(kind);
        string path = NewPath();
        var queue = Queue(client, path);
        await queue.PutAsync(new byte[1]);
        var first = await queue.TakeAsync();
        await client.DeleteAsync(path + "/claims/queue-0000000000");
        var second = await queue.TakeAsync();
        if (completes)
            Assert.False(await first.CompleteAsync());
        await first.DisposeAsync();
        Assert.True(await second.CompleteAsync());
    }

    [Fact]
    public async Task Repeated_lift_keeps_the_next_barrier()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var faulty = FaultyClient.Around(client);
        string path = NewPath();
        var barrier = new DistributedBarrier(faulty.Client, path);
        await barrier.SetAsync();
        faulty.FailOnce(static request => request.MayDelete, RequestFault.ResponseLost);
        faulty.BeforeError = () => barrier.SetAsync().AsTask();
        await barrier.LiftAsync();
        Assert.NotNull(await client.ExistsAsync(path));
    }

    [Fact]
    public async Task Repeated_deletion_of_a_node_keeps_the_next_znode()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var faulty = FaultyClient.Around(client);
        var node = new PersistentNode(faulty.Client, NewPath(), new byte[1]);
        await node.CreatedAsync();
        faulty.FailOnce(static request => request.MayDelete, RequestFault.ResponseLost);
        faulty.BeforeError = () => client.CreateAsync(node.Path, CreateOptions.Ephemeral).AsTask();
        await node.DisposeAsync();
        Assert.NotNull(await client.ExistsAsync(node.Path));
    }

    [Fact]
    public async Task Newest_node_of_a_path_takes_over_its_znode()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        string path = NewPath();
        var faulty = FaultyClient.Around(client);
        var rounds = new NodeRounds();
        faulty.Choose = rounds.Observe;
        var older = rounds.Start(faulty.Client, path, "older"u8.ToArray());
        await older.CreatedAsync();
        var before = await client.GetDataAsync(path);
        var newer = new PersistentNode(faulty.Client, path, "newer"u8.ToArray());
        await newer.CreatedAsync();
        await rounds.CompleteOneAsync();
        await older.DisposeAsync();
        var after = await client.GetDataAsync(path);
        Assert.Equal(("newer", before.Stat.Czxid, 1), (after.Text, after.Stat.Czxid, after.Version));
        await newer.DisposeAsync();
        Assert.Null(await client.ExistsAsync(path));
    }

    [Fact]
    public async Task Older_node_keeps_the_data_that_a_newer_one_sets_during_its_read()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var faulty = FaultyClient.Around(client);
        string path = NewPath();
        var takenOver = new TaskCompletionSource<PersistentNode>(TaskCreationOptions.RunContinuationsAsynchronously);
        var rounds = new NodeRounds();
        int reads = 0;
        faulty.Choose = request =>
        {
            if (request.Method == nameof(client.GetDataAsync) && Interlocked.Increment(ref reads) == 1)
                TakeOver();
            return rounds.Observe(request);
        };

        await using var older = rounds.Start(faulty.Client, path, "older"u8.ToArray());
        await using var newer = await Wait.ForAsync(takenOver.Task);
        await rounds.CompleteOneAsync();

        var after = await client.GetDataAsync(path);
        Assert.Equal(("newer", 1), (after.Text, after.Version));

        void TakeOver()
        {
            // The newer node must not inherit the context by which the requests of the older one are recognized.
            PersistentNode node;
            using (ExecutionContext.SuppressFlow())
                node = new PersistentNode(faulty.Client, path, "newer"u8.ToArray());
            if (SpinWait.SpinUntil(() => node.CreatedAsync().IsCompleted, Wait.Timeout))
                takenOver.SetResult(node);
        }
    }

    private static DistributedQueue Queue(ICoordinationClient client, string path) =>
        new(client, path + "/queue", path + "/claims", new() { MaxAttempts = null });
}
