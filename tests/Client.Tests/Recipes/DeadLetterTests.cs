using System.Text;
using Coordination.Client.Recipes;
using Coordination.Protocol;

namespace Coordination.Client.Tests.Recipes;

/// <summary>The ids of elements, and dead letters in bulk.</summary>
public sealed class DeadLetterTests(Servers servers) : ClientTest(servers)
{
    private readonly string _path = NewPath();

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Element_keeps_its_id_and_its_bytes_in_each_delivery(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        var queue = Queue(client, attempts: 3);
        await queue.PutAsync("pay"u8.ToArray());
        Guid id;
        await using (var lost = await ConnectAsync(Options(kind, root: _path)))
            id = (await TakeAsync(new(lost, "/queue", "/claims", new() { MaxAttempts = 3 }))).Id;
        await (await ExpectAsync(2)).ReleaseAsync();
        await (await ExpectAsync(2)).FailAsync("down");
        await (await ExpectAsync(3)).FailAsync("down");
        Assert.Equal(id, (await queue.DeadLetters.ReadAsync().SingleAsync()).Id);
        await client.DeleteTreeAsync($"{_path}/queue");
        Assert.Single(await queue.DeadLetters.PutBackAllAsync());
        await (await ExpectAsync(1)).FailAsync("down");
        await ExpectAsync(2);

        async Task<QueueItem> ExpectAsync(int attempt)
        {
            var item = await TakeAsync(queue);
            Assert.Equal((id, attempt), (item.Id, item.Attempt));
            var znode = await client.EnumerateChildrenAsync($"{_path}/queue").SingleAsync();
            Assert.Equal("00010001010000000370617902", Convert.ToHexString(znode.Data!.Value.Span));
            Assert.Equal(0, znode.Stat?.NumChildren);
            return item;
        }
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Ids_differ_in_a_transaction_and_after_a_deletion(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        var ids = new List<Guid>();
        for (int round = 0; round < 2; round++)
        {
            await Queue(client).PutAsync(default);
            var first = await TakeAsync(Queue(client));
            var next = "aab".Select(name => new DistributedQueue(client, $"{_path}/{name}", $"{_path}/{name}s")).ToList();
            foreach (var queue in next)
                first.AddSuccessor(queue, default);
            await first.CompleteAsync();
            foreach (var queue in next)
                ids.Add((await TakeAsync(queue)).Id);
            await client.DeleteRecursiveAsync(_path);
        }
        Assert.Distinct(ids);
    }

    [Fact]
    public async Task Id_of_a_znode_never_changes()
    {
        await using var client = await ConnectAsync(Options(HostAndPort(ServerKind.Silo)));
        var id = ElementId.Of(client, "/q/queue-0000000001", default(Stat) with { Czxid = 7, Ctime = 0x0123_4567_89ab });
        // The time, and bytes 6 to 15 of the SHA-256 of "7/q/queue-0000000001" with the version and the variant.
        Assert.Equal("01234567-89ab-70e0-99e4-f6196ceef29f", id.ToString());
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Letters_are_paged_deleted_and_put_back_in_order(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        var queue = Queue(client);
        // Together they exceed both limits of a transaction.
        string[] texts = [.. Enumerable.Range(0, 80).Select(static i => $"{i}".PadRight(i is > 10 and < 14 ? 400_000 : 0))];
        await BuryAsync(queue, texts);
        var first = await queue.DeadLetters.ReadPageAsync(null, 5);
        string[] names = [.. first.Select(static letter => letter.Name)];
        Assert.Equal(names, await queue.DeadLetters.DeleteManyAsync([.. names, .. names, "../queue", "dead-0000000000000000"]));
        var rest = await queue.DeadLetters.ReadPageAsync(names[^1], 100);
        Assert.Equal(texts, first.Concat(rest).Select(static letter => Encoding.UTF8.GetString(letter.Data.Span)));
        Assert.Equal(rest[^1].Id, Assert.Single(await queue.DeadLetters.ReadPageAsync(rest[^2].Name, 2)).Id);

        await queue.PutAsync("before"u8.ToArray());
        Assert.Equal(75, (await queue.DeadLetters.PutBackAllAsync()).Count);
        await queue.PutAsync("after"u8.ToArray());
        foreach (string text in (string[])["before", .. texts[5..], "after"])
        {
            await using var item = await TakeAsync(queue);
            Assert.Equal(text, Encoding.UTF8.GetString(item.Data.Span));
        }
        Assert.Equal(77, (await queue.DeadLetters.DeleteAllAsync()).Count);
        Assert.Empty(await queue.DeadLetters.ReadPageAsync(null, 1));
    }

    [Fact]
    public async Task Competing_operators_move_each_letter_once()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        var queue = Queue(client);
        await BuryAsync(queue, ["a", "b", "c", "d"]);
        var names = await queue.DeadLetters.ListAsync(default);
        var moved = await Task.WhenAll(
            queue.DeadLetters.PutBackManyAsync(names[..3]), queue.DeadLetters.PutBackManyAsync(names[1..]));
        Assert.Equal(names, moved.SelectMany(static some => some).Order(StringComparer.Ordinal));
        Assert.Equal(4, (await client.ExistsAsync($"{_path}/queue"))?.NumChildren);
    }

    private static Task<QueueItem> TakeAsync(DistributedQueue queue) => queue.TakeAsync().WaitAsync(Soon);

    private static async Task BuryAsync(DistributedQueue queue, string[] texts)
    {
        foreach (string text in texts)
        {
            await queue.PutAsync(Encoding.UTF8.GetBytes(text));
            await (await TakeAsync(queue)).FailAsync("down");
        }
    }

    private DistributedQueue Queue(ICoordinationClient client, int attempts = 1) =>
        new(client, $"{_path}/queue", $"{_path}/claims", new() { MaxAttempts = attempts, RetryDelay = TimeSpan.Zero });
}
