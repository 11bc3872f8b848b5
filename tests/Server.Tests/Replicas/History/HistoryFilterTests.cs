using Coordination.Engine.ChangeStreams;
using Coordination.Engine.Requests;
using Coordination.Protocol;
using Coordination.Server.History;

namespace Coordination.Server.Tests.Replicas.History;

public sealed class HistoryFilterTests : HistoryTest
{
    [Theory]
    [InlineData("10.0.0.1", "/alice")]
    [InlineData("10.0.0.", null)]
    [InlineData("SASL:B", "/bob")]
    [InlineData("0x7", "/session")]
    [InlineData("7", "/session")]
    [InlineData("10.0.0.2/31", "/bob")]
    [InlineData("10.*.2", "/bob")]
    [InlineData("sasl:a*e", "/alice")]
    public async Task Client_is_an_address_a_session_or_a_part_of_an_identity(string client, string? path)
    {
        await WriteAsync(Alice, Writes.Create("/alice"));
        await WriteAsync(Bob, Writes.Create("/bob"));
        await WriteInSessionAsync((await Silo.OpenSessionAsync(7)).AttachZxid, Writes.Create("/session"));
        Assert.Equal(path, (await ReadAsync(Query(new() { Client = client }))).Changes.SingleOrDefault()?.Path);
    }

    [Theory]
    [InlineData("/app/queue/ITEM-*", 0, true)]
    [InlineData("item*queue", 0, false)]
    [InlineData("app", 0, true)]
    [InlineData("app", 4, false)]
    [InlineData("/queue/item-*", 4, true)]
    public void Path_filter_takes_the_pattern_of_a_group_and_skips_the_root(string part, int rootLength, bool isIncluded) =>
        Assert.Equal(isIncluded, new HistoryFilter { PathPart = part, RootLength = rootLength }.IncludesPath("/app/queue/item-07"));

    [Fact]
    public async Task Page_is_filled_although_ephemerals_are_recognized_late()
    {
        await WriteAsync(Alice, Writes.Create("/a", "1"), Writes.Create("/b"), Writes.Set("/a", "2"), Writes.Delete("/b"));
        long attached = (await Silo.OpenSessionAsync(7)).AttachZxid;
        string[] locks = [.. Enumerable.Range(0, 200).Select(static i => $"/lock{i}")];
        await WriteInSessionAsync(
            attached, Writes.Multi([.. locks.Select(static path => Writes.Create(path, "", CreateMode.Ephemeral))]));
        await WriteInSessionAsync(attached, Writes.Multi([.. locks.Select(static path => Writes.Set(path, "x"))]));
        await WriteInSessionAsync(attached, Writes.Multi([.. locks.Skip(1).Select(static path => Writes.Delete(path))]));

        var query = Query(new() { HidesEphemerals = true }) with { Limit = 2 };
        var page = await ReadAsync(query);
        Assert.Equal(["Deleted /b:  -> NoZnode", "DataSet /a: 1 -> 2"], page.Changes.Select(TextOf));
        Assert.Equal(["/b", "/a"], (await ReadAsync(query with { Before = page.Next })).Changes.Select(change => change.Path));
        Assert.Equal(3, (await ReadAsync(query with { Path = "/lock1", Limit = 9 })).Changes.Count);
    }

    [Fact]
    public async Task Times_and_zxids_select_the_changes_between_them()
    {
        await WriteAsync(Alice, Writes.Create("/a", "0"));
        for (int i = 1; i <= 20; i++)
            await WriteAsync(Alice, Writes.Set("/a", $"{i}"));
        var all = (await ReadAsync(Query(HistoryFilter.None))).Changes.Where(change => change.Path == "/a").ToList();
        var (newer, older) = (all[5], all[12]);

        var page = await ReadAsync(Query(new() { Since = new(older.Zxid), Until = new(newer.Zxid) }));
        Assert.Equal(all[5..12].Select(TextOf), page.Changes.Select(TextOf));
        Assert.Null(page.Next);
        page = await ReadAsync(Query(new()
        {
            Since = new(Time: older.Time),
            Until = new(Time: newer.Time),
            Kinds = [ZnodeUpdateKind.DataSet],
        }));
        Assert.Equal(
            all[..^1].Where(change => change.Time >= older.Time && change.Time <= newer.Time).Select(TextOf),
            page.Changes.Select(TextOf));
    }

    [Fact]
    public async Task Groups_count_thousands_of_changes_and_keep_the_rare_one()
    {
        await WriteAsync(Alice, Writes.Create("/conf", "1"), Writes.Create("/queue"), Writes.Set("/conf", "2"));
        await WriteAsync(Alice, Writes.Create("/gone"), Writes.Create("/gone/a"), Writes.Create("/gone/a/b"));
        await WriteAsync(Alice, Writes.Multi(Writes.Delete("/gone/a/b"), Writes.Delete("/gone/a"), Writes.Delete("/gone")));
        for (int round = 0; round < 10; round++)
        {
            await WriteAsync(Alice, Writes.Multi([.. Enumerable.Range(500 * round, 500).SelectMany(static i => new WriteOperation[]
            {
                Writes.Set("/queue", $"{i}"), Writes.Create("/queue/item-", "", CreateMode.PersistentSequential),
            })]));
        }

        var query = Query(HistoryFilter.None) with { IsGrouped = true, Limit = 3 };
        var page = await ReadAsync(query);
        Assert.Equal(
            [("/queue/item-*", 5000, 0), ("/queue", 5000, 0), ("/gone", 1, 2)],
            page.Changes.Select(change => (change.Group!.Pattern, change.Group.Count, change.Group.Descendants)));
        Assert.Equal("DataSet /queue: 4998 -> 4999", TextOf(page.Changes[1]));
        page = await ReadAsync(query with { Limit = 50 });
        Assert.Contains("DataSet /conf: 1 -> 2", page.Changes.Select(TextOf));
    }

    [Theory]
    [InlineData("/jobs/a/result-2026-01-31T03:00:00.000Z", "/jobs/a/result-*")]
    [InlineData("/locks/_c_0f8fad5b-d9cb-469f-a165-70867728950e-lock-0000000012", "/locks/_c_*-lock-*")]
    [InlineData("/0000000001/db2", "/0000000001/db2")]
    public void Pattern_replaces_the_generated_parts_of_the_name(string path, string pattern) =>
        Assert.Equal(pattern, ChangeGroups.PatternOf(path));

    private static HistoryQuery Query(HistoryFilter filter) => new("/", Alice) { IsRecursive = true, Filter = filter };

    private async Task WriteInSessionAsync(long attachZxid, WriteOperation operation) =>
        Assert.Equal(ErrorCode.Ok, (await Silo.Writer.WriteAsync(new Caller(7, attachZxid, []), operation)).Error);
}
