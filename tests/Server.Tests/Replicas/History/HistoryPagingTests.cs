using Coordination.Engine.Requests;
using Coordination.Server.History;

namespace Coordination.Server.Tests.Replicas.History;

public sealed class HistoryPagingTests(ITestOutputHelper output) : HistoryTest
{
    [Fact]
    public async Task Pages_contain_each_change_once_with_any_limits()
    {
        int seed = Random.Shared.Next();
        output.WriteLine($"seed {seed}");
        var random = new Random(seed);
        var expected = await WriteRandomlyAsync(random);
        using var history = new ChangeHistory(Silo.Log, Silo.Replica, Room, new HistoryLimits());
        for (int round = 0; round < 6; round++)
        {
            var limits = new HistoryLimits { PageCost = 1 << (round * 4), PageBytes = random.Next(1, 400) };
            var query = new HistoryQuery("/t", Bob) { IsRecursive = true, Limit = random.Next(1, 30) };
            var read = new List<string>();
            foreach (var change in (await ReadPagesAsync(query, limits)).SelectMany(page => page.Changes))
            {
                bool isComplete = change.Before.Status != PastDataStatus.NotSearched
                    && change.After.Status != PastDataStatus.NotSearched;
                read.Add(TextOf(isComplete ? change : (await history.ReadChangeAsync(change.Path, change.Cursor, Bob, default))!));
            }
            Assert.Equal(expected, read);
        }
    }

    [Fact]
    public async Task Page_ends_at_the_limit_of_its_cost()
    {
        await WriteAsync(Alice, Writes.Create("/a", "1"), Writes.Create("/other"));
        await WriteAsync(Alice, [.. Enumerable.Repeat(Writes.Set("/other", new byte[1000]), 30), Writes.Delete("/a")]);
        var pages = await ReadPagesAsync(new HistoryQuery("/a", Super), new HistoryLimits { PageCost = 10_000 });
        Assert.Equal([1, 0, 0, 1], pages.Select(page => page.Changes.Count));
        Assert.Equal("Deleted /a: NotSearched -> NoZnode", TextOf(pages[0].Changes[0]));
    }

    [Fact]
    public async Task Small_rows_after_large_ones_are_read_with_bounded_memory()
    {
        await WriteAsync(Alice, [Writes.Create("/a"), .. Enumerable.Repeat(Writes.Set("/a", new byte[1 << 20]), 20)]);
        await WriteAsync(Alice, Writes.Delete("/a"), Writes.Create("/a"));
        var pages = await ReadPagesAsync(new HistoryQuery("/a", Super), new HistoryLimits());
        Assert.Equal([10, 8, 5], pages.Select(page => page.Changes.Count));
    }

    [Fact]
    public async Task Entry_with_very_many_changes_is_paged()
    {
        string[] paths = [.. Enumerable.Range(0, 9000).Select(number => $"/{number}")];
        await WriteAsync(Alice, Writes.Multi([.. paths.Select(path => Writes.Create(path, path))]));
        await WriteAsync(Alice, Writes.Multi([.. paths.Select(path => Writes.Delete(path))]));
        var query = new HistoryQuery("/", Super) { IsRecursive = true, Limit = HistoryQuery.MaxLimit };
        var pages = await ReadPagesAsync(query, new HistoryLimits());
        Assert.Equal(
            paths.Select(path => $"Created {path}: NoZnode -> {path}")
                .Concat(paths.Select(path => $"Deleted {path}: {path} -> NoZnode")),
            pages.SelectMany(page => page.Changes).Select(TextOf).Reverse());
    }

    [Fact]
    public async Task Cursor_outside_the_log_is_harmless()
    {
        await WriteAsync(Alice, Writes.Create("/a"), Writes.Set("/a", "1"));
        var first = await ReadAsync(new HistoryQuery("/a", Super) { Limit = 1 });
        await TrimAsync();
        var second = await ReadAsync(new HistoryQuery("/a", Super) { Before = first.Next });
        Assert.Equal((0, null), (second.Changes.Count, second.Next));
        await WriteAsync(Alice, Writes.Delete("/a"));
        Assert.Single((await ReadAsync(new HistoryQuery("/a", Super) { Before = new HistoryCursor(long.MaxValue, 0) })).Changes);
        using var history = new ChangeHistory(Silo.Log, Silo.Replica, Room, new HistoryLimits());
        Assert.Null(await history.ReadChangeAsync("/a", first.Changes[0].Cursor, Super, default));
    }

    [Fact]
    public void Cursor_rejects_malformed_text() => Assert.All(
        [null, "", "1", "1-", "-1-2", "1-2-3", "1-2147483648", " 1-2"], text => Assert.False(HistoryCursor.TryParse(text, out _)));

    private async Task<List<HistoryPage>> ReadPagesAsync(HistoryQuery query, HistoryLimits limits)
    {
        List<HistoryPage> pages = [await ReadAsync(query, limits)];
        while (pages[^1].Next is { } next)
        {
            Assert.True(HistoryCursor.TryParse(next.ToString(), out var cursor));
            Assert.NotEqual(query.Before, cursor);
            pages.Add(await ReadAsync(query = query with { Before = cursor }, limits));
        }
        return pages;
    }

    // Returns the changes at and below /t, newest first.
    private async Task<List<string>> WriteRandomlyAsync(Random random)
    {
        await WriteAsync(Alice, Writes.Create("/t", "top"));
        List<string> changes = ["Created /t: NoZnode -> top"];
        var znodes = new Dictionary<string, string>();
        for (int row = 0; row < 80; row++)
        {
            WriteOperation[] operations = [.. Enumerable.Range(0, random.Next(1, 5)).Select(part => Next($"{row}.{part}"))];
            await WriteAsync(Alice, operations.Length == 1 ? operations[0] : Writes.Multi(operations));
        }
        changes.Reverse();
        return changes.FindAll(change => !change.Contains("/tx", StringComparison.Ordinal));

        WriteOperation Next(string data)
        {
            string path = random.GetItems(["/t/a", "/t/b", "/t/c", "/tx"], 1)[0];
            if (!znodes.Remove(path, out string? before))
            {
                changes.Add($"Created {path}: NoZnode -> {znodes[path] = data}");
                return Writes.Create(path, data);
            }
            switch (random.Next(4))
            {
                case 0:
                    changes.Add($"Deleted {path}: {before} -> NoZnode");
                    return Writes.Delete(path);
                case 1:
                    changes.Add($"AclSet {path}: {before} -> {znodes[path] = before}");
                    return new SetAclOperation(Writes.Utf8(path), [Protocol.Acl.Open], -1);
                default:
                    changes.Add($"DataSet {path}: {before} -> {znodes[path] = data}");
                    return Writes.Set(path, data);
            }
        }
    }
}
