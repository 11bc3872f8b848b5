using Coordination.Client.Recipes;
using Coordination.Client.Tests.Recipes.Errors;
using Coordination.Protocol;

namespace Coordination.Client.Tests.Recipes;

/// <summary>How a silo chooses the element of a take.</summary>
public sealed class QueueClaimTests(Servers servers) : ClientTest(servers)
{
    private static readonly CreateOptions _claim = new() { Mode = (CreateMode)7000 };

    private readonly string _path = NewPath();

    // No request waits for the one before, so most of them see changes that are still in flight.
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Claims_follow_a_model_of_the_queue(int seed)
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        // The model needs each claim in the order of the other requests, so none may wait for the ACL of its parent.
        var (queue, random) = (Queue(FaultyClient.Around(client, new ManualTimeProvider()).Client), new Random(seed));
        await queue.EnsureAsync(default);
        await ParentAcls.Of(queue.Client).ReadAsync(queue.ClaimPath);
        SortedSet<string> elements = new(StringComparer.Ordinal), claims = new(StringComparer.Ordinal);
        var requests = new List<Task>();
        for (int step = 0; step < 6000; step++)
        {
            string name = $"{random.Next(seed == 1 ? 8 : 700)}", after = $"{random.Next(4)}", before = $"{random.Next(5, 10)}";
            requests.Add(random.Next(4) switch
            {
                0 or 1 => Toggle(elements, queue.Path, name),
                2 => Toggle(claims, queue.ClaimPath, name),
                _ => ClaimAsync(after, before),
            });
            if (random.Next(40) == 0)
                await requests[^1];
        }
        await Task.WhenAll(requests);

        Task Toggle(SortedSet<string> names, string parent, string name) => names.Add(name) || !names.Remove(name)
            ? client.CreateAsync($"{parent}/{name}").AsTask()
            : client.DeleteAsync($"{parent}/{name}").AsTask();

        async Task ClaimAsync(string after, string before)
        {
            string? expected = elements.GetViewBetween(after, before).Except([after, before, .. claims]).FirstOrDefault();
            if (expected is not null)
                claims.Add(expected);
            Assert.Equal(expected, (await QueueClaim.TryCreateFirstAsync(queue, after, before))?.Name);
        }
    }

    [Fact]
    public async Task Damaged_records_are_rejected_and_keep_the_session()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        await Queue(client).PutAsync(default);
        var (session, random) = (client.Session, new Random(1));
        byte[] valid = [0, 0, 0, 1, 0, 0, 0, 6, .. "/queue"u8, 0, 0, 0, 0, 0, 0, 0, 1, (byte)'z', 0, 0, 0, 0];
        Assert.EndsWith("/claims/queue-0000000000", (await client.CreateAsync($"{_path}/claims", valid, _claim)).Path);
        await Task.WhenAll(Enumerable.Range(0, 3000).Select(async _ =>
        {
            byte[] damaged = valid[..(random.Next(4) == 0 ? random.Next(1, valid.Length) : valid.Length)];
            damaged[random.Next(damaged.Length)] = (byte)(random.Next(2) == 0 ? random.Next(256) : random.Next(4));
            var error = await Assert.ThrowsAnyAsync<CoordinationException>(
                async () => await client.CreateAsync($"{_path}/claims", damaged, _claim));
            Assert.True(error.Code is ErrorCode.BadArguments or ErrorCode.NoNode or ErrorCode.NodeExists, error.Message);
        }));
        await Assert.ThrowsAnyAsync<CoordinationException>(
            async () => await client.BeginTransaction().Create($"{_path}/claims", valid, _claim).CommitAsync());
        Assert.Same(session, client.Session);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(50)]
    public async Task Element_costs_three_requests_with_any_number_of_consumers(int consumers)
    {
        const int Taken = 500;
        await using var client = await ConnectAsync(Options(ServerKind.Silo, _path));
        // As a container, the silo could remove it between two takes, and the next take would create it again.
        await client.EnsurePathAsync($"{_path}/claims");
        await Queue(client).PutAllAsync(new ReadOnlyMemory<byte>[2 * Taken], client.BeginTransaction());
        // The ACL of the claims is read once a second, however many elements are taken.
        var (counted, requests) = (FaultyClient.Around(client, new ManualTimeProvider()), 0);
        await ParentAcls.Of(counted.Client).ReadAsync($"{_path}/claims");
        counted.Choose = request =>
        {
            Interlocked.Increment(ref requests);
            Assert.NotEqual(nameof(client.GetChildrenAsync), request.Method);
            return null;
        };
        await Task.WhenAll(Enumerable.Range(0, consumers).Select(async _ =>
        {
            var queue = Queue(counted.Client);
            for (int i = 0; i < Taken / consumers; i++)
                Assert.True(await (await queue.TakeAsync()).CompleteAsync());
        }));
        Assert.Equal(3 * Taken, requests);
        Assert.Equal($"queue-{Taken:D10}", (await client.GetChildrenAsync($"{_path}/queue")).Names.Min(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Take_passes_more_claims_than_a_silo_skips()
    {
        const int Claimed = 5000;
        await using var client = await ConnectAsync(ServerKind.Silo);
        var queue = Queue(client);
        await queue.PutAllAsync(new ReadOnlyMemory<byte>[Claimed], client.BeginTransaction());
        await queue.PutAsync(new byte[1]);
        await Enumerable.Range(0, Claimed)
            .Aggregate(client.BeginTransaction(), (claims, i) => claims.Create($"{_path}/claims/queue-{i:D10}")).CommitAsync();
        Assert.Equal(1, (await queue.TakeAsync().WaitAsync(Soon)).Data.Length);
    }

    [Fact]
    public async Task Times_with_other_numbers_of_digits_keep_their_meaning()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var queue = Queue(client);
        await queue.PutDelayedAsync(new byte[] { 1 }, DateTimeOffset.MaxValue);
        await queue.PutDelayedAsync(new byte[] { 2 }, DateTimeOffset.MinValue);
        // The years 2600 and 2000, as Curator writes them.
        foreach (var (time, data) in new[] { ("1214D4B43400", 3), ("DC6ACFAC00", 4) })
            await client.CreateAsync(
                $"{_path}/queue/queue-|{time}|", QueueElement.Encode([(byte)data]), CreateOptions.PersistentSequential);
        Assert.Equal(2, (await queue.TakeAsync().WaitAsync(Soon)).Data.Span[0]);
        Assert.Equal(4, (await queue.TakeAsync().WaitAsync(Soon)).Data.Span[0]);
        using var limit = new CancellationTokenSource(Wait.Short);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => queue.TakeAsync(limit.Token));
    }

    private DistributedQueue Queue(ICoordinationClient client) =>
        new(client, $"{_path}/queue", $"{_path}/claims", new() { MaxAttempts = null });
}
