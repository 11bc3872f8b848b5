using Coordination.Engine.Checkpoint;
using Coordination.Storage.Sqlite;

namespace Coordination.Storage.Tests;

/// <summary>The size of a checkpoint and of its copies after a large deletion.</summary>
public sealed class CheckpointSpaceTests : IAsyncLifetime
{
    private const int Count = 200;
    private const int Size = 200_000;

    private readonly TempFolder _folder = new();
    private SqliteCheckpoint _checkpoint = null!;

    private string CheckpointPath => _folder.File("checkpoint.db");

    private long Length => new FileInfo(CheckpointPath).Length;

    public ValueTask InitializeAsync()
    {
        string data = new('x', Size);
        SqliteCheckpoint.Create(
            CheckpointPath, Guid.NewGuid(), Changes.Genesis, Enumerable.Range(0, Count).Select(i => Changes.Put($"/{i}", data)));
        _checkpoint = SqliteCheckpoint.Open(CheckpointPath);
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        await _checkpoint.DisposeAsync();
        _folder.Dispose();
    }

    [Theory]
    [InlineData(90, Count)]
    [InlineData(110, 90)]
    public async Task File_shrinks_when_half_is_free_and_stays_usable(int deleted, int stored)
    {
        await DeleteAsync(deleted);
        var before = await _checkpoint.LoadAsync();
        await File.WriteAllTextAsync(_folder.File(CheckpointShrinker.CopyName), "left by a crash");

        _checkpoint.Shrink(default);

        Assert.InRange(Length, stored * Size, (stored + 5) * Size);
        Assert.All(Directory.GetFiles(_folder.Path), file => Assert.StartsWith(CheckpointPath, file, StringComparison.Ordinal));
        await AdvanceAsync(Changes.Add("/later"));
        await _checkpoint.FlushAsync(default);
        await _checkpoint.DisposeAsync();
        CheckpointFile.Format.CheckHeader(CheckpointPath);
        _checkpoint = SqliteCheckpoint.Open(CheckpointPath);
        Assert.Equal([.. before.Znodes, ZnodeRow.Of(Changes.Add("/later"))], (await _checkpoint.LoadAsync()).Znodes);
    }

    [Fact]
    public async Task File_gets_room_for_the_pages_that_a_reader_keeps_in_the_WAL()
    {
        string data = new('y', Size);
        using (var reader = SqliteDatabase.Open(CheckpointPath, SqliteAccess.Read, cacheKilobytes: 64))
        {
            reader.Execute("BEGIN; SELECT count(*) FROM state");
            await AdvanceAsync(Changes.Add("/first", data));
            _checkpoint.CopyWal();
            await AdvanceAsync(Changes.Add("/second", data));
            Assert.Equal("ok", reader.QueryText("PRAGMA quick_check"));
        }
        long allocated = Length;

        _checkpoint.TruncateWal();

        Assert.Equal(allocated, Length);
        Assert.Equal(Count + 2, (await _checkpoint.LoadAsync()).Znodes.Count());
    }

    // The remaining rows exceed the writer's cache, one step of the replacement, and the usual length of the WAL.
    [Fact]
    [Trait("Length", "long")]
    public async Task Large_tree_keeps_its_rows_and_the_WAL_returns_its_space_too()
    {
        const int kept = 100_000;
        var (small, large) = (new string('k', 700), new string('x', 1_000_000));
        await AdvanceAsync([.. Enumerable.Range(0, 80).Select(i => Changes.Add($"/{Count + i}", large))]);
        await AdvanceAsync([.. Enumerable.Range(0, kept).Select(i => Changes.Add($"/kept-{i:000000}", small))]);
        await DeleteAsync(Count + 80);
        long before = Length;

        _checkpoint.Shrink(default);
        await AdvanceAsync(Changes.Delete("/kept-000000"), Changes.Add("/later"));

        Assert.InRange(Length, kept * small.Length, before / 2);
        Assert.InRange(new FileInfo($"{CheckpointPath}-wal").Length, 0, 64 << 20);
        Assert.Equal(kept, CheckpointScan.VerifyCopy(CheckpointPath, default).Counts.Znodes);
    }

    [Fact]
    public async Task Reader_keeps_its_state_and_only_delays_the_shrinking()
    {
        const string sum = "SELECT sum(length(hex(data))) / 2 FROM znode";
        using (var reader = SqliteDatabase.Open(CheckpointPath, SqliteAccess.Read, cacheKilobytes: 64))
        {
            reader.Execute("BEGIN; SELECT * FROM state");
            await DeleteAsync(Count - 1);
            _checkpoint.Shrink(default);
            Assert.Equal($"{Count * Size}", reader.QueryText(sum));
        }
        // The files of a crash at this moment have the new pages only in the WAL.
        using var crashed = new TempFolder();
        foreach (string name in (string[])["checkpoint.db", "checkpoint.db-wal"])
            File.Copy(_folder.File(name), crashed.File(name));
        Assert.Equal(1, CheckpointScan.VerifyCopy(crashed.File("checkpoint.db"), default).Counts.Znodes);

        _checkpoint.Shrink(default);

        Assert.InRange(Length, Size, 2 * Size);
    }

    [Fact]
    public async Task Cancellation_and_damage_leave_the_checkpoint_in_use()
    {
        await DeleteAsync(Count - 1);
        Assert.Throws<OperationCanceledException>(() => _checkpoint.Shrink(new CancellationToken(canceled: true)));
        LogRows.ExecuteOnFile(CheckpointPath, "UPDATE znode SET mzxid = 9");

        var failure = Assert.Throws<LogUnavailableException>(() => _checkpoint.Shrink(default));

        Assert.StartsWith(CheckpointPath, failure.Message, StringComparison.Ordinal);
        Assert.False(File.Exists(_folder.File(CheckpointShrinker.CopyName)));
        await AdvanceAsync(Changes.Add("/later"));
    }

    [Fact]
    public async Task Copy_for_a_transfer_has_no_free_pages()
    {
        await DeleteAsync(Count - 1);
        string copy = _folder.File("the server's copy");

        Assert.Equal(_checkpoint.ReadState(), CheckpointFile.Copy(CheckpointPath, copy, default));

        Assert.InRange(new FileInfo(copy).Length, Size, 2 * Size);
    }

    private Task DeleteAsync(int count) =>
        AdvanceAsync([.. Enumerable.Range(0, count).Select(static i => Changes.Delete($"/{i}"))]);

    private async Task AdvanceAsync(params ZnodeChange[] changes) =>
        Assert.True(await _checkpoint.AdvanceAsync(Changes.Delta(_checkpoint.ReadState(), changes), default));
}
