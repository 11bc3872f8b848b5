using Coordination.Storage.Disks;
using Coordination.Storage.Margins;

namespace Coordination.Storage.Tests;

/// <summary>The decisions of the margin, on a model of a volume of 1 GB. Its margin is 32 MB.</summary>
public sealed class DiskMarginTests : IFolderSpace, ILogCleaner
{
    private const long Megabyte = 1 << 20;
    private const long Volume = 1024 * Megabyte;

    private readonly ManualTimeProvider _time = new();
    private readonly DiskMargin _margin;
    // Null if the file system reports the truth.
    private (long Size, long Available)? _reported;
    private long _tree;
    private long _unusedInCheckpoint;
    private long _lag;
    private long _history;
    private long _trimmed;
    private long _position;
    private int _measurements;
    private int _probes;
    private bool _hasMarginFile;

    public DiskMarginTests() => _margin = new DiskMargin(this, _time);

    long IFolderSpace.CheckpointPosition => Volatile.Read(ref _position);

    private long Files => _tree + _unusedInCheckpoint + _lag + _history + _trimmed;

    [Theory]
    [InlineData(200, 25)]
    [InlineData(1024, 32)]
    [InlineData(10_000, 64)]
    [InlineData(1_000_000, 64)]
    public void Margin_is_small(long size, long margin) =>
        Assert.Equal(margin * Megabyte, new DiskSpace(size * Megabyte, 0, 0).Margin);

    [Theory]
    [InlineData(33, 0, false, false)]
    [InlineData(31, 0, false, true)]
    [InlineData(33, 0, true, true)]
    [InlineData(37, 0, true, false)]
    [InlineData(20, 20, true, false)]
    [InlineData(7, 500, false, true)]
    public void Unused_pages_of_the_checkpoint_count_as_room(long available, long unused, bool wasFull, bool isFull)
    {
        var space = new DiskSpace(Volume, available * Megabyte, 0) { UnusedInCheckpoint = unused * Megabyte };
        Assert.Equal(isFull, MarginRules.IsFull(space, wasFull));
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(1L << 40, 1L << 39)]
    [InlineData(long.MaxValue - Megabyte, long.MaxValue - Megabyte)]
    [InlineData(long.MaxValue, long.MaxValue)]
    public void Large_or_unknown_volume_is_measured_once_for_many_appends(long size, long available)
    {
        (_reported, _unusedInCheckpoint) = ((size, available), 100 * Megabyte);
        for (int i = 0; i < 10_000; i++)
            _margin.Admit(Megabyte, committed: 0, TimeSpan.Zero, default);

        Assert.Equal((1, 0), (_measurements, _probes));
        Assert.True(_margin.Measure() is { IsLow: false, IsAlmostFull: false, IsFull: false });
        Assert.False(_margin.IsUrgent);
        Assert.Equal(MarginRules.MaxStepBytes, _margin.StepBytes);
        Assert.InRange(_margin.MaxLag, 1024 * Megabyte, long.MaxValue);
    }

    [Fact]
    public async Task Append_waits_for_the_checkpoint_whose_room_it_would_take()
    {
        (_history, _lag) = (600 * Megabyte, 100 * Megabyte);
        var append = Task.Run(() => _margin.Admit(Megabyte, committed: 1, Wait.Timeout, default));
        await Wait.ForAsync(_margin.CleanupDue);
        await Wait.AssertPendingAsync(append);

        await _margin.CleanUpAsync(this, default);

        await Wait.ForAsync(append);
        Assert.Equal((700 * Megabyte, 0), (_history, _probes));
    }

    [Fact]
    public async Task Append_uses_the_margin_after_a_cleanup_that_includes_the_committed_rows()
    {
        _tree = Volume - (20 * Megabyte);
        var append = Task.Run(() => _margin.Admit(100, committed: 2, Wait.Timeout, default));
        await CleanUpWhenDueAsync();
        await Wait.AssertPendingAsync(append);

        await CleanUpWhenDueAsync();

        await Wait.ForAsync(append);
        Assert.True(_margin.IsFull);
    }

    [Fact]
    public async Task Wait_for_a_cleanup_ends_at_its_timeout_or_cancellation()
    {
        _tree = Volume - (20 * Megabyte);
        _margin.Admit(10 * Megabyte, committed: 1, Wait.Timeout, new CancellationToken(canceled: true));
        var append = Task.Run(() => _margin.Admit(10 * Megabyte, committed: 1, TimeSpan.FromSeconds(5), default));
        await Wait.ForAsync(_margin.CleanupDue);
        _time.Advance(TimeSpan.FromSeconds(5));
        await Wait.ForAsync(append);
    }

    [Theory]
    [InlineData(100, 300)]
    [InlineData(0, 0)]
    public async Task History_goes_only_if_unused_space_does_not_suffice(long trimmed, long history)
    {
        (_history, _trimmed) = (300 * Megabyte, trimmed * Megabyte);
        _tree = Volume - Files - (20 * Megabyte);
        _margin.Measure();

        await CleanUpWhenDueAsync();

        Assert.Equal((history * Megabyte, 0), (_history, _trimmed));
        Assert.False(_margin.IsFull);
    }

    [Fact]
    public async Task Deletions_end_a_full_disk_although_no_file_shrinks()
    {
        _tree = Volume - (20 * Megabyte);
        _margin.Measure();
        await CleanUpWhenDueAsync();
        Assert.True(_margin.Measure().IsFull);

        (_tree, _unusedInCheckpoint) = (_tree - (50 * Megabyte), 50 * Megabyte);

        Assert.False(_margin.Measure().IsFull);
    }

    [Theory]
    [InlineData(Volume, 0)]
    [InlineData(Volume, 5 * Megabyte)]
    [InlineData(4096, 0)]
    public async Task Wrong_shortage_costs_no_history_and_rejects_nothing(long size, long available)
    {
        (_reported, _history) = ((size, available), 100 * Megabyte);
        for (int i = 0; i < 300; i++)
        {
            _tree += Megabyte;
            _margin.Measure();
            if (_margin.CleanupDue.IsCompleted)
                await _margin.CleanUpAsync(this, default);
            Assert.False(_margin.IsFull);
            _time.Advance(TimeSpan.FromSeconds(1));
        }
        Assert.Equal(100 * Megabyte, _history);
        Assert.InRange(_probes, 1, 12);
    }

    [Fact]
    public async Task Stale_figure_does_not_keep_a_disk_full()
    {
        (_tree, _reported) = (Volume - (20 * Megabyte), (Volume, 20 * Megabyte));
        _margin.Measure();
        await CleanUpWhenDueAsync();
        Assert.True(_margin.IsFull);

        _tree = 0;
        _time.Advance(TimeSpan.FromSeconds(2));
        _margin.Measure();
        await CleanUpWhenDueAsync();

        Assert.False(_margin.IsFull);
    }

    [Theory]
    [InlineData(1024, 0)]
    [InlineData(500, 500)]
    public async Task Failed_write_frees_the_log_unless_there_is_room_again(long history, long remaining)
    {
        (_reported, _history) = ((long.MaxValue, long.MaxValue), history * Megabyte);
        _margin.ReportFailure(new LogUnavailableException("the file is busy"));
        Assert.False(_margin.IsUrgent);

        _margin.ReportFailure(new LogUnavailableException("the quota is exceeded") { IsDiskFull = true });
        await CleanUpWhenDueAsync();

        Assert.Equal(remaining * Megabyte, Files);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(long.MaxValue)]
    public async Task Tree_that_fills_a_quota_stops_growing_until_there_is_room(long reported)
    {
        (_reported, _history) = ((reported, reported), 10 * Megabyte);
        _margin.Measure();
        Assert.True(_hasMarginFile);
        _tree = Volume - Files - MarginRules.RoomForAppend;

        _margin.ReportFailure(new LogUnavailableException("the quota is exceeded") { IsDiskFull = true });
        await CleanUpWhenDueAsync();
        Assert.True(_margin.Measure().IsFull);
        Assert.False(_hasMarginFile);

        _tree = 0;
        _time.Advance(TimeSpan.FromSeconds(2));
        _margin.Measure();
        await CleanUpWhenDueAsync();
        Assert.False(_margin.Measure().IsFull);
    }

    [Fact]
    public async Task Lasting_quota_is_probed_rarely_and_its_end_is_noticed_in_time()
    {
        (_reported, _tree) = ((long.MaxValue, long.MaxValue), Volume - Megabyte);
        _margin.ReportFailure(new LogUnavailableException("the quota is exceeded") { IsDiskFull = true });
        await PassAsync(seconds: 300);
        Assert.True(_margin.IsFull);
        Assert.InRange(_probes, 1, 35);

        _tree = 0;
        await PassAsync(seconds: 13);

        Assert.False(_margin.IsFull);

        async Task PassAsync(int seconds)
        {
            for (int second = 0; second < seconds; second++)
            {
                _margin.Measure();
                if (_margin.CleanupDue.IsCompleted)
                    await _margin.CleanUpAsync(this, default);
                _time.Advance(TimeSpan.FromSeconds(1));
            }
        }
    }

    [Fact]
    public async Task Lasting_or_repeated_shortage_is_probed_only_once()
    {
        for (int second = 0; second < 60; second++)
        {
            bool isShort = second % 20 >= 5;
            _tree = isShort ? Volume - Megabyte : 0;
            _margin.Measure();
            if (isShort)
                _margin.ReportFailure(new LogUnavailableException("the disk is full") { IsDiskFull = true });
            if (_margin.CleanupDue.IsCompleted)
                await _margin.CleanUpAsync(this, default);
            Assert.Equal(isShort, _margin.IsFull);
            _time.Advance(TimeSpan.FromSeconds(1));
        }
        Assert.InRange(_probes, 0, 1);
    }

    [Fact]
    public async Task Waiting_append_notices_room_without_a_cleanup()
    {
        _tree = Volume;
        var append = Task.Run(() => _margin.Admit(100, committed: 1, Wait.Timeout, default));
        await Wait.ForAsync(_margin.CleanupDue);

        _tree = 0;
        _time.Advance(TimeSpan.FromSeconds(1));

        await Wait.ForAsync(append);
    }

    [Fact]
    public async Task Transfer_costs_the_history_only_if_it_then_fits()
    {
        (_tree, _history) = (Volume - (400 * Megabyte), 300 * Megabyte);
        _margin.AdmitTransfer(60 * Megabyte, default);
        var failure = Assert.Throws<IOException>(() => _margin.AdmitTransfer(380 * Megabyte, default));
        Assert.Contains("has 100 MB free", failure.Message);
        Assert.False(_margin.IsUrgent);

        var transfer = Task.Run(() => _margin.AdmitTransfer(300 * Megabyte, default));
        await CleanUpWhenDueAsync();

        await Wait.ForAsync(transfer);
        Assert.Equal((0, false), (_history, _margin.IsFull));
    }

    DiskSpace IFolderSpace.Measure()
    {
        _measurements++;
        var (size, available) = _reported ?? (Volume, Volume - Files);
        return new DiskSpace(size, available, _lag + _history + _trimmed) { UnusedInCheckpoint = _unusedInCheckpoint };
    }

    long IFolderSpace.MeasureFiles() => Files;

    long IFolderSpace.MeasureLag() => _lag;

    long IFolderSpace.MeasureTrim(long first, long firstKept) => first < firstKept ? _history : 0;

    bool IFolderSpace.CanStore(long bytes)
    {
        _probes++;
        return Files + bytes + (_hasMarginFile ? MarginRules.RoomForAppend : 0) <= Volume;
    }

    void IFolderSpace.KeepMarginFile() => _hasMarginFile = true;

    bool IFolderSpace.DeleteMarginFile() => Interlocked.Exchange(ref _hasMarginFile, false);

    void IFolderSpace.CopyCheckpointWal()
    {
    }

    void IFolderSpace.ReturnUnused() => _trimmed = 0;

    Task<bool> ILogCleaner.TryAdvanceCheckpointAsync(CancellationToken cancellationToken)
    {
        (_history, _lag) = (_history + _lag, 0);
        Interlocked.Increment(ref _position);
        return Task.FromResult(true);
    }

    Task ILogCleaner.TrimAsync(long maxKept, CancellationToken cancellationToken)
    {
        if (maxKept < long.MaxValue)
            (_trimmed, _history) = (_trimmed + _history, 0);
        return Task.CompletedTask;
    }

    private async Task CleanUpWhenDueAsync()
    {
        await Wait.ForAsync(_margin.CleanupDue);
        await _margin.CleanUpAsync(this, default);
    }
}
