using System.Text;
using Coordination.Engine.Requests;
using Coordination.Protocol;
using Coordination.Server.History;

namespace Coordination.Server.Tests.Replicas.History;

public sealed class PastStateTests(ITestOutputHelper output) : PastAccessTest
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task State_is_that_of_the_zxid_and_has_no_secret(bool trims)
    {
        int seed = Random.Shared.Next();
        output.WriteLine($"seed {seed}");
        var random = new Random(seed);
        for (int round = 0; round < 30; round++)
        {
            string top = $"/{round}";
            var tree = new Dictionary<string, ModelZnode>();
            await WriteRandomlyAsync(top, tree, random);
            if (trims)
                await TrimAsync();
            await WriteRandomlyAsync(top, tree, random);
            var then = tree.ToDictionary(pair => pair.Key, pair => (Znode: pair.Value, pair.Value.Data, pair.Value.IsOpen));
            StartHere();
            await WriteRandomlyAsync(top, tree, random);

            var restored = tree.ToDictionary(pair => pair.Key, pair => (pair.Value.Data, pair.Value.IsOpen));
            foreach (var znode in (await ReadStateAsync(top, Super)).Znodes)
            {
                restored.Remove(znode.Path, out var now);
                if (!znode.Existed)
                    continue;
                Assert.True(trims || (znode.DataStatus != PastValue.OutsideLog && znode.AclStatus != PastValue.OutsideLog));
                restored[znode.Path] = (
                    Pick(znode.DataStatus, now.Data, () => Encoding.UTF8.GetString(znode.Data!), then[znode.Path].Data),
                    Pick(znode.AclStatus, now.IsOpen, () => znode.Acl!.SequenceEqual(Open), then[znode.Path].IsOpen));
            }
            Assert.Equal(then.ToDictionary(pair => pair.Key, pair => (pair.Value.Data, pair.Value.IsOpen)), restored);

            foreach (var znode in (await ReadStateAsync(top, Bob)).Znodes)
            {
                Assert.NotEqual(false, tree.GetValueOrDefault(znode.Path)?.IsOpen);
                if (znode.Data is not null || znode.Acl is not null)
                    Assert.True(then[znode.Path] is { IsOpen: true, Znode.IsOpen: true }, znode.Path);
            }
        }
    }

    [Fact]
    public async Task Hashes_of_others_need_the_permission_admin()
    {
        Acl[] acl =
            [new(Permissions.All, Alice[1]), new(Permissions.Read, Bob[1]), new(Permissions.Read, new("digest", "carol:hash"))];
        await WriteAsync(Alice, Create("/a", "data", acl));
        StartHere();
        await WriteAsync(Alice, Writes.Delete("/a"));
        Assert.Equal(acl, (await ReadStateAsync("/a", Alice)).Znodes.Single().Acl);
        Assert.True(
            (await ReadStateAsync("/a", Bob)).Znodes.Single() is { AclStatus: PastValue.Withheld, Acl: null, Data: not null });
    }

    [Fact]
    public async Task Hidden_deletion_is_a_gap_only_for_readers_of_the_parent()
    {
        await WriteAsync(Alice, Create("/open", "", Open), Create("/open/a", "", Closed));
        await WriteAsync(Alice, Create("/closed", "", Closed), Create("/closed/a", "", Closed));
        StartHere();
        await WriteAsync(Alice, Writes.Delete("/open/a"), Writes.Delete("/closed/a"));
        Assert.True(await ReadStateAsync("/open", Bob) is { Znodes: [], Gaps: PastGaps.Forbidden });
        Assert.True(await ReadStateAsync("/closed", Bob) is { Znodes: [], Gaps: PastGaps.None });
    }

    [Fact]
    public async Task Search_reports_its_limits_and_a_trimmed_log()
    {
        await WriteAsync(Alice, Create("/a", new string('x', 2000), Open));
        StartHere();
        await WriteAsync(Alice, Writes.Set("/a", "1"), Writes.Set("/a", "2"));
        Assert.Equal(PastGaps.TooLarge, (await ReadStateAsync("/a", Super, new() { StateBytes = 1000 })).Gaps);
        Assert.Equal(PastGaps.TooLarge, (await ReadStateAsync("/a", Super, new() { ChangeCost = 1 })).Gaps);
        await TrimAsync();
        Assert.Equal(PastGaps.Trimmed, (await ReadStateAsync("/a", Super)).Gaps);
    }

    private static T Pick<T>(PastValue status, T now, Func<T> known, T unknown) =>
        status switch { PastValue.Unchanged => now, PastValue.Known => known(), _ => unknown };

    private async Task<PastState> ReadStateAsync(string top, Identity[] reader, HistoryLimits? limits = null)
    {
        using var history = new ChangeHistory(Silo.Log, Silo.Replica, Room, limits ?? new HistoryLimits());
        return await history.ReadStateAsync(top, isRecursive: true, Start, reader, default);
    }

    private async Task WriteRandomlyAsync(string top, Dictionary<string, ModelZnode> tree, Random random)
    {
        for (int left = random.Next(1, 9); left > 0; left--)
        {
            var operations = Enumerable.Range(0, random.Next(1, 3)).Select(_ => Next(top, tree, random)).ToArray();
            await WriteAsync(Alice, operations.Any(one => one is SetAclOperation) ? operations : [Writes.Multi(operations)]);
        }
    }

    private static WriteOperation Next(string top, Dictionary<string, ModelZnode> tree, Random random)
    {
        string path = tree.Count == 0 ? top : random.GetItems([top, $"{top}/a", $"{top}/b"], 1)[0];
        var (data, isOpen) = ($"{random.Next()}", random.Next(3) > 0);
        if (tree.TryAdd(path, new ModelZnode { Data = data, IsOpen = isOpen }))
            return Create(path, data, isOpen ? Open : Closed);
        switch (random.Next(3))
        {
            case 0 when path != top || tree.Count == 1:
                tree.Remove(path);
                return Writes.Delete(path);
            case 1:
                tree[path].IsOpen = isOpen;
                return SetAcl(path, isOpen ? Open : Closed);
            default:
                tree[path].Data = data;
                return Writes.Set(path, data);
        }
    }

    private sealed class ModelZnode
    {
        public required string Data { get; set; }

        public required bool IsOpen { get; set; }
    }
}
