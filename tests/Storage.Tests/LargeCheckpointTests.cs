using System.Diagnostics;
using System.Text;
using Coordination.Engine.Checkpoint;
using Coordination.Storage.Sqlite;

namespace Coordination.Storage.Tests;

/// <summary>Checkpoints that are written many rows at a time, and loaded in ranges by several threads.</summary>
public sealed class LargeCheckpointTests : IDisposable
{
    private const int Range = ZnodeReadAhead.RangeRows;
    private const int Cores = 4;

    private readonly TempFolder _folder = new();

    private string CheckpointPath => _folder.File("checkpoint.db");

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(0, Cores)]
    [InlineData(Range, Cores)]
    [InlineData(Range + 1, Cores)]
    [InlineData(4 * Range, Cores)]
    [InlineData((14 * Range) + 7, 1)]
    [InlineData((14 * Range) + 7, Cores)]
    public async Task Load_sends_all_znodes_in_order(int count, int cores)
    {
        // The large ones fill more chunks than a thread has, and do not fit into the buffer of an insert.
        var znodes = Numbered(count, static number => number switch
        {
            > 2 * Range and < (2 * Range) + 40 => new string('y', 40_000 + number),
            _ when number % 5 == 0 => null,
            _ => new string('x', number % 7 * 20),
        });
        foreach (var znode in znodes.Where(static znode => znode.Czxid % 3 == 0))
            (znode.Acl, znode.Aversion, znode.EphemeralOwner) = ("an acl"u8.ToArray(), 2, -znode.Czxid);
        await CreateAsync(znodes);
        var content = new CheckpointContent();
        Load(content, cores);
        Assert.Equal(znodes.Select(ZnodeRow.Of), content.Znodes);
    }

    [Fact]
    public async Task Load_ignores_an_advance_before_its_other_connections_open()
    {
        var znodes = Numbered(8 * Range);
        await CreateAsync(znodes);
        await using var checkpoint = SqliteCheckpoint.Open(CheckpointPath);
        var delta = Changes.Delta(checkpoint.ReadState(), Numbered(8 * Range, static _ => "later", ZnodeChangeKind.Put));
        var receiver = new Receiver { Beginning = () => Assert.True(checkpoint.AdvanceAsync(delta, default).AsTask().Result) };
        Assert.Equal(delta.Base, Load(receiver));
        Assert.Equal(znodes.Select(ZnodeRow.Of), receiver.Znodes);
    }

    [Fact]
    public async Task Load_reports_the_first_damaged_row_and_sends_no_later_one()
    {
        var znodes = Numbered(8 * Range);
        await CreateAsync(znodes);
        LogRows.ExecuteOnFile(CheckpointPath, $"UPDATE znode SET version = 1 WHERE path >= '{PathOf((3 * Range) - 1)}'");
        var receiver = new Receiver();
        var failure = Assert.Throws<LogCorruptException>(() => Load(receiver));
        Assert.Contains($"znode {PathOf((3 * Range) - 1)} is damaged", failure.Message);
        Assert.Equal(znodes[..(2 * Range)].Select(ZnodeRow.Of), receiver.Znodes);
    }

    [Fact]
    public async Task Load_detects_a_damaged_path_that_misleads_the_search_for_a_range()
    {
        await CreateAsync(Numbered(4 * Range));
        byte[] original = await File.ReadAllBytesAsync(CheckpointPath);
        // Some of them are in inner pages of the table.
        for (int number = (2 * Range) - 20; number <= (2 * Range) + 20; number++)
        {
            foreach (char wrong in "!~")
            {
                // Free space can contain old copies of a row.
                byte[] damaged = [.. original], path = Encoding.UTF8.GetBytes(PathOf(number));
                while (damaged.AsSpan().IndexOf(path) is >= 0 and int at)
                    damaged[at + 1] = (byte)wrong;
                await File.WriteAllBytesAsync(CheckpointPath, damaged);
                Assert.Contains(CheckpointPath, Assert.Throws<LogCorruptException>(() => Load(new Receiver())).Message);
            }
        }
    }

    [Fact]
    public async Task Load_ends_when_it_is_cancelled_or_the_receiver_fails()
    {
        await CreateAsync(Numbered(16 * Range));
        using var cancellation = new CancellationTokenSource();
        var cancelling = new Receiver { Receiving = cancellation.Cancel };
        Assert.ThrowsAny<OperationCanceledException>(() => Load(cancelling, Cores, cancellation.Token));
        Assert.Equal(Range, cancelling.Znodes.Count);
        Assert.Throws<FormatException>(() => Load(new Receiver { Receiving = static () => throw new FormatException() }));
    }

    [Fact]
    public async Task Existing_znode_among_many_new_ones_stops_the_checkpoint()
    {
        var znodes = Numbered(100);
        await CreateAsync([znodes[20]]);
        await using var checkpoint = SqliteCheckpoint.Open(CheckpointPath);
        var failure = await Assert.ThrowsAsync<LogCorruptException>(
            async () => await checkpoint.AdvanceAsync(Changes.Delta(checkpoint.ReadState(), znodes), default));
        Assert.Contains("it already has a row", failure.Message);
        var content = new CheckpointContent();
        Load(content);
        Assert.Equal([ZnodeRow.Of(znodes[20])], content.Znodes);
    }

    [Fact]
    public async Task Advances_are_large_only_while_their_znodes_share_pages()
    {
        await CreateAsync([]);
        await using var checkpoint = SqliteCheckpoint.Open(CheckpointPath);
        Assert.True(await checkpoint.AdvanceAsync(Changes.Delta(checkpoint.ReadState(), Numbered(8 * Range)), default));
        Assert.True(checkpoint.CreatesPerAdvance > 4 * ICheckpoint.MinCreatesPerAdvance);
        var scattered = Enumerable.Range(0, 80).Select(static number => Changes.Add($"{PathOf(number * 100)}/child"));
        Assert.True(await checkpoint.AdvanceAsync(Changes.Delta(checkpoint.ReadState(), [.. scattered]), default));
        Assert.Equal(ICheckpoint.MinCreatesPerAdvance, checkpoint.CreatesPerAdvance);
    }

    [Trait("Length", "long")]
    [Theory]
    [InlineData("/", "/")]
    [InlineData("/parent", "/parent/")]
    [InlineData("/parent", "/parent/nested-", "/x")]
    public async Task Large_znode_does_not_slow_the_changes_below_it(string parent, string prefix, string suffix = "")
    {
        var large = Changes.Put(parent, new string('x', 10_000_000));
        string[] paths = [.. Enumerable.Range(0, 20 * Range).Select(number => $"{prefix}{number:d5}{suffix}")];
        await CreateAsync([large, .. paths.Select(static path => Changes.Add(path))]);
        await using var checkpoint = SqliteCheckpoint.Open(CheckpointPath);
        var patch = Changes.Patch(parent);
        (patch.PzxidSet, patch.Pzxid, large.Pzxid) = (true, 7, 7);

        // Each deletion would read the 10 MB, which takes minutes in all.
        var clock = Stopwatch.StartNew();
        foreach (string[] step in paths.Chunk(2 * Range))
        {
            var delta = Changes.Delta(checkpoint.ReadState(), [patch, .. step.Select(Changes.Delete)]);
            Assert.True(await checkpoint.AdvanceAsync(delta, default));
            Assert.InRange(clock.Elapsed.TotalSeconds, 0, 30);
        }
        Assert.Equal([ZnodeRow.Of(large)], (await checkpoint.LoadAsync()).Znodes);
    }

    [Theory]
    [InlineData("small")]
    [InlineData(null)]
    public async Task Large_znode_is_replaced_or_deleted_together_with_its_children(string? data)
    {
        string[] paths = [.. Enumerable.Range(0, 100).Select(static number => $"/parent{PathOf(number)}")];
        await CreateAsync([Changes.Add("/parent", new string('x', 100_000)), .. paths.Select(static path => Changes.Add(path))]);
        await using var checkpoint = SqliteCheckpoint.Open(CheckpointPath);
        var change = data is null ? Changes.Delete("/parent") : Changes.Put("/parent", data);
        var delta = Changes.Delta(checkpoint.ReadState(), [change, .. paths.Select(Changes.Delete)]);
        Assert.True(await checkpoint.AdvanceAsync(delta, default));
        Assert.Equal(data is null ? [] : [ZnodeRow.Of(change)], (await checkpoint.LoadAsync()).Znodes);
    }

    private static string PathOf(int number) => $"/n{number:d5}";

    private static ZnodeChange[] Numbered(int count, Func<int, string?>? dataOf = null, ZnodeChangeKind kind = ZnodeChangeKind.Add)
    {
        dataOf ??= static _ => new string('x', 100);
        ZnodeChange[] znodes = [.. Enumerable.Range(0, count).Select(i => Changes.Add(PathOf(i), dataOf(i), zxid: i))];
        Array.ForEach(znodes, znode => znode.Kind = kind);
        return znodes;
    }

    private async Task CreateAsync(ZnodeChange[] znodes)
    {
        SqliteCheckpoint.Create(CheckpointPath, Guid.NewGuid(), Changes.Genesis, []);
        await using var checkpoint = SqliteCheckpoint.Open(CheckpointPath);
        Assert.True(await checkpoint.AdvanceAsync(Changes.Delta(Changes.Genesis, znodes), default));
    }

    private CheckpointState Load(ICheckpointReceiver receiver, int cores = Cores, CancellationToken cancellationToken = default)
    {
        using var reader = new CheckpointReader(SqliteDatabase.Open(CheckpointPath, SqliteAccess.Read, cacheKilobytes: 64));
        return reader.Load(receiver, cores, cancellationToken);
    }

    private sealed class Receiver : ICheckpointReceiver
    {
        public List<ZnodeRow> Znodes { get; } = [];

        public Action? Beginning { get; init; }

        public Action? Receiving { get; init; }

        public void Begin(CheckpointState state) => Beginning?.Invoke();

        public void Znode(scoped in ZnodeRecord record)
        {
            Receiving?.Invoke();
            Znodes.Add(ZnodeRow.Of(record));
        }

        public void Session(SessionRecord session)
        {
        }

        public void Counter(string name, long next)
        {
        }
    }
}
