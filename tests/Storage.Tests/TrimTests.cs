using Coordination.Storage.Segments;

namespace Coordination.Storage.Tests;

public sealed class TrimTests : IAsyncLifetime
{
    private readonly TempFolder _folder = new();
    private SegmentLog _log = null!;

    private string LogPath => _folder.File("log.db");

    public ValueTask InitializeAsync()
    {
        _log = TestLog.Create(LogPath, TestLog.SmallSegments);
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        await _log.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task Trim_deletes_exactly_the_earlier_rows()
    {
        await _log.AppendRowsAsync(default, 1000);
        Assert.False(await _log.TrimAsync(601, default));
        Assert.Equal(601, await _log.ReadFirstPositionAsync(default));
        Assert.False(await _log.TrimAsync(601, default));
        Assert.False(await _log.TrimAsync(1, default));
        Assert.False(await _log.TrimAsync(-5, default));
        Assert.Equal(601, await _log.ReadFirstPositionAsync(default));
    }

    [Fact]
    public async Task Trim_keeps_the_last_row()
    {
        var tail = await _log.AppendRowsAsync(default, 10);
        await _log.TrimAllAsync(long.MaxValue);
        Assert.Equal(10, await _log.ReadFirstPositionAsync(default));
        Assert.Equal(tail, await _log.ReadTailAsync(default));

        await _log.DisposeAsync();
        _log = TestLog.Open(LogPath);
        Assert.Equal(10, await _log.ReadFirstPositionAsync(default));
        await _log.AppendAsync(tail, "and on it goes");
        Assert.Single(await _log.ReadAllAsync(tail));
    }

    [Fact]
    public async Task Trim_of_an_empty_log_deletes_nothing()
    {
        Assert.False(await _log.TrimAsync(100, default));
        Assert.Equal(1, await _log.ReadFirstPositionAsync(default));
        await _log.AppendAsync(default, "one");
    }

    [Fact]
    public async Task Repeated_append_of_a_trimmed_row_throws()
    {
        var first = LogRows.After(default, "one");
        await _log.AppendAsync(first, default);
        await _log.AppendRowsAsync(first.AsTail(), 20);
        await _log.TrimAllAsync(11);
        await Assert.ThrowsAsync<LogHistoryChangedException>(async () => await _log.AppendAsync(first, default));
    }

    [Trait("Length", "long")]
    [Fact]
    public async Task Trims_and_appends_run_concurrently()
    {
        var tail = await _log.AppendRowsAsync(default, 1000);
        var trims = Task.Run(() => _log.TrimAllAsync(1000));
        tail = await _log.AppendRowsAsync(tail, 1000);
        await trims;
        Assert.Equal(1000, await _log.ReadFirstPositionAsync(default));
        Assert.Equal(tail, await _log.ReadTailAsync(default));
    }
}
