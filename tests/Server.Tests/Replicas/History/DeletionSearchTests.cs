using Coordination.Engine.Requests;
using Coordination.Protocol;
using Coordination.Server.History;

namespace Coordination.Server.Tests.Replicas.History;

public sealed class DeletionSearchTests : HistoryTest
{
    private static readonly HistoryQuery s_all = new("/", Alice) { IsRecursive = true, FindsDeletionStarts = true };

    // A step is a session, a write (- deletes, + creates, = sets) and a path. Sessions 1 and 2 have the same address and identity.
    [Theory]
    [InlineData("1-/a/x 1-/a/y/z 1-/a/y 1-/a", 0, 3)]
    [InlineData("1-/a/x 1-/ab 3=/a/y 1-/a/y/z 3+/other 1-/a/y 1-/a", 0, 3)]
    [InlineData("1-/a/x 3+/a/late 1-/a/y/z 1-/a/y 1-/a/late 1-/a", 0, 4)]
    [InlineData("2-/a/x 1-/a/y/z 1-/a/y 1-/a", 0, 3)]
    [InlineData("3-/a/x 1-/a/y/z 1-/a/y 1-/a", 1, 2)]
    [InlineData("1-/a/x 1=/a/y 1-/a/y/z 1-/a/y 1-/a", 2, 2)]
    [InlineData("2-/a/x 3=/a/y 1-/a/y/z 1-/a/y 1-/a", 2, 2)]
    [InlineData("1-/a/x 1-/a/y/z 1-/a/y 1-/a 3+/a 1-/a", 5, 0)]
    public async Task Deletion_begins_with_the_first_step_of_its_client(string steps, int first, int descendants)
    {
        long[] zxids = await RunAsync(steps);

        var top = (await ReadAsync(s_all with { IsGrouped = true })).Changes[0];
        Assert.Equal(("/a", zxids[^1], descendants), (top.Path, top.Zxid, top.Group!.Descendants));
        Assert.Equal(zxids[first], top.DeletionStart ?? top.Zxid);
        // Neither the end of the page nor its scope hides the start.
        var alone = await ReadAsync(s_all with { Path = "/a", IsRecursive = false, Limit = 1 });
        Assert.Equal(top.DeletionStart, alone.Changes[0].DeletionStart);
    }

    [Theory]
    [InlineData("1-/a/x 1-/a/y/z 1-/a/y 1-/a 3+/a 3+/a/y", "/a:3:0")]
    [InlineData("1-/a/x 3+/a/x 1-/a/x 3+/a/x 1-/a/x 3+/a/x 3=/a/x", "/a/x:4:4 /a/x:2:2 /a/x:0:0")]
    [InlineData("1-/a/y/z 1-/a/y 3+/a/y 3+/a/y/z 3-/a/y/z 3-/a/y", "/a/y:5:4 /a/y:1:0")]
    // The third group of one name and session also has all earlier deletions.
    [InlineData("1-/a/x 1+/a/x 1-/a/x 1+/a/x 1-/a/x 1+/a/x 1-/a/x 1+/a/x 1-/a/x", "/a/x:8:8 /a/x:6:6 /a/x:4:0")]
    // Generated names are one group for each session.
    [InlineData(
        "1+/0000000001 1+/0000000002 1+/0000000003 1-/0000000001 1-/0000000002 3-/0000000003 3+/0000000004",
        "/0000000003:5:5 /0000000002:4:3")]
    public async Task Groups_show_each_deletion_with_its_first_step(string steps, string deletions)
    {
        List<long> zxids = [.. await RunAsync(steps)];

        var page = await ReadAsync(s_all with { IsGrouped = true });

        Assert.Equal(deletions.Split(' '), page.Changes.Where(ChangeGroups.IsShownDeletion).Select(one =>
            $"{one.Path}:{zxids.IndexOf(one.Zxid)}:{zxids.IndexOf(one.Group!.FirstDeletion ?? one.DeletionStart ?? one.Zxid)}"));
    }

    [Fact]
    public async Task State_names_the_deletion_only_at_the_moments_inside_it()
    {
        long[] zxids = await RunAsync("1-/a/x 3=/ab 1-/a/y/z 1-/a/y 1-/a");
        using var history = new ChangeHistory(Silo.Log, Silo.Replica, Room, new HistoryLimits());
        for (long zxid = zxids[0] - 1; zxid <= zxids[^1]; zxid++)
        {
            var expected = zxid >= zxids[0] && zxid < zxids[^1] ? new SplitDeletion("/a", zxids[0]) : null;
            Assert.Equal(expected, (await history.ReadStateAsync("/a", isRecursive: true, zxid, Alice, default)).Deletion);
            Assert.Equal(expected, (await history.ReadStateAsync("/", isRecursive: true, zxid, Alice, default)).Deletion);
        }
    }

    [Fact]
    public async Task Group_counts_a_deletion_that_is_longer_than_a_round()
    {
        string[] paths = [.. Enumerable.Range(0, 5000).Select(static i => $"/a/{i}")];
        await WriteAsync(Alice, Writes.Create("/a"), Writes.Multi([.. paths.Select(static path => Writes.Create(path))]));
        long start = Silo.Replica.LastZxid + 1;
        foreach (string[] part in paths.Chunk(1000))
            await WriteAsync(Alice, Writes.Multi([.. part.Select(static path => Writes.Delete(path))]));
        await WriteAsync(Alice, Writes.Delete("/a"));

        var top = (await ReadAsync(s_all with { IsGrouped = true, Limit = 1 })).Changes[0];
        Assert.Equal((start, 5000), (top.DeletionStart, top.Group!.Descendants));
    }

    [Trait("Length", "long")]
    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 1)]
    [InlineData(false, 1000)]
    public async Task Start_of_a_very_deep_deletion_is_found(bool isGrouped, int limit)
    {
        string[] paths = [.. Enumerable.Range(1, 3000).Select(static depth => string.Concat(Enumerable.Repeat("/level", depth)))];
        await WriteAsync(Alice, [.. paths.Chunk(100).Select(static part => Writes.Multi([.. part.Select(Create)]))]);
        long start = Silo.Replica.LastZxid + 1;
        await WriteAsync(Alice, [.. paths.Reverse().Chunk(10).Select(static part => Writes.Multi([.. part.Select(Delete)]))]);

        var top = (await ReadAsync(s_all with { IsGrouped = isGrouped, Limit = limit })).Changes[0];
        Assert.Equal(("/level", start), (top.Path, top.DeletionStart));

        static WriteOperation Create(string path) => Writes.Create(path);
        static WriteOperation Delete(string path) => Writes.Delete(path);
    }

    private async Task<long[]> RunAsync(string steps)
    {
        await WriteAsync(Alice, [.. "/a /ab /a/x /a/y /a/y/z".Split(' ').Select(static path => Writes.Create(path))]);
        var callers = new List<Caller>();
        for (int id = 1; id <= 3; id++)
            callers.Add(new Caller(id, (await Silo.OpenSessionAsync(id)).AttachZxid, id == 3 ? Bob : Alice));
        var zxids = new List<long>();
        foreach (string step in steps.Split(' '))
        {
            WriteOperation write = step[1] switch
            {
                '-' => Writes.Delete(step[2..]),
                '+' => Writes.Create(step[2..]),
                _ => Writes.Set(step[2..], "new"),
            };
            Assert.Equal(ErrorCode.Ok, (await Silo.Writer.WriteAsync(callers[step[0] - '1'], write)).Error);
            zxids.Add(Silo.Replica.LastZxid);
        }
        return [.. zxids];
    }
}
