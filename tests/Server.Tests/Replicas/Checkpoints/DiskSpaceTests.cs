using Coordination.Engine.Requests;
using Coordination.Server.Background;
using Coordination.Server.Backups;
using Coordination.Server.Checkpoints;
using Coordination.Server.Tests.Hosting;
using Coordination.Server.Tests.Logs;
using Coordination.Storage.Backups;
using Coordination.Storage.Disks;
using Coordination.Storage.Margins;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.Server.Tests.Replicas.Checkpoints;

/// <summary>The log on a disk that fills.</summary>
public sealed class DiskSpaceTests : CheckpointTest
{
    private const long Megabyte = 1 << 20;

    [Theory]
    [InlineData(200, 101, false, false)]
    [InlineData(200, 99, true, false)]
    [InlineData(200, 49, true, true)]
    [InlineData(10_000, 999, true, false)]
    [InlineData(10_000, 499, true, true)]
    [InlineData(1_000_000, 11_000, false, false)]
    [InlineData(1_000_000, 2_000, true, false)]
    [InlineData(1_000_000, 1_000, true, true)]
    public void Limits_depend_on_the_size_of_the_volume(long size, long available, bool isLow, bool isAlmostFull)
    {
        var space = new DiskSpace(size * Megabyte, available * Megabyte, LogFile: 0);
        Assert.Equal((isLow, isAlmostFull), (space.IsLow, space.IsAlmostFull));
    }

    [Fact]
    public async Task Almost_full_disk_trims_only_rows_of_the_flushed_checkpoint()
    {
        long available = 90 * Megabyte;
        var lines = new RecordingLogger<Checkpointer>();
        var (checkpointer, disk) = Create(() => available, lines);
        long first = FirstPosition();
        await WriteMegabytesAsync(3);
        await RunUntilAsync(checkpointer, CheckpointedAsync);
        Assert.Equal(first, FirstPosition());
        Assert.Null(checkpointer.ShortenedReach);

        // The checkpoint lacks more rows than the reduced retention keeps.
        long checkpointed = TailPosition();
        await WriteMegabytesAsync(3);
        var firstAfterTrim = new TaskCompletionSource<long>();
        _log.Trim = async trim =>
        {
            bool hasMore = await trim();
            if (!hasMore)
                firstAfterTrim.TrySetResult(FirstPosition());
            return hasMore;
        };
        available = 40 * Megabyte;
        disk.Refresh();
        await RunUntilAsync(checkpointer, () => Wait.UntilAsync(() => checkpointer.ShortenedReach is not null));
        Assert.Equal(checkpointed, await Wait.ForAsync(firstAfterTrim.Task));
        Assert.Equal(Megabyte, checkpointer.Retention);
        Assert.Single(lines.All, static line => line.Level == LogLevel.Warning);

        available = 150 * Megabyte;
        disk.Refresh();
        Assert.Equal(256 * Megabyte, checkpointer.Retention);
    }

    [Fact]
    public async Task Early_trim_is_logged_for_each_shortage_and_each_lower_retention()
    {
        long available = 0;
        var lines = new RecordingLogger<Checkpointer>();
        var (checkpointer, disk) = Create(() => available, lines);
        foreach (int megabytes in (int[])[40, 40, 150, 40])
        {
            available = megabytes * Megabyte;
            disk.Refresh();
            var reach = checkpointer.ShortenedReach;
            await RunUntilAsync(checkpointer, () => Wait.UntilAsync(async () =>
            {
                await WriteMegabytesAsync(1);
                await CheckpointedAsync();
                return megabytes == 150 || checkpointer.ShortenedReach != reach;
            }));
        }
        Assert.Equal(2, lines.Lines.Count(static line => line.Contains("Trimming the log to 1 MB", StringComparison.Ordinal)));

        await ((ILogCleaner)checkpointer).TrimAsync(maxKept: 0, default);

        Assert.Contains("Trimming the log to 0 MB", lines.Lines[^1]);
    }

    [Fact]
    public async Task Backup_is_complete_if_an_early_trim_overtakes_it()
    {
        var (checkpointer, _) = Create(static () => 40 * Megabyte, NullLogger<Checkpointer>.Instance);
        await _silo.Writer.WriteAsync(Caller.Service, Writes.Create("/trimmed"));
        await WriteMegabytesAsync(3);
        long acknowledged = _silo.Replica.LastZxid;
        // The backup has read the position of the checkpoint, and is about to read the rows after it.
        var log = new FaultyLog(_log)
        {
            BeforeRead = () => RunUntilAsync(checkpointer, async () =>
            {
                await CheckpointedAsync();
                await WriteMegabytesAsync(1);
                await Wait.UntilAsync(() => checkpointer.ShortenedReach is not null);
            }),
        };
        using var backup = new MemoryStream();
        var counts = await new BackupProducer(log, _silo.Checkpoint, TimeProvider.System).WriteAsync(backup, default);

        Assert.NotNull(checkpointer.ShortenedReach);
        Assert.Equal(_silo.Replica.State.Tree.Count, counts.Znodes);
        backup.Position = 0;
        using var reader = await BackupReader.OpenAsync(backup, "test", default);
        Assert.InRange(reader.Header.State.Zxid, acknowledged, _silo.Replica.LastZxid);
    }

    private (Checkpointer, DiskSpaceMonitor) Create(Func<long> available, ILogger<Checkpointer> logger)
    {
        var disk = new DiskSpaceMonitor(
            () => new DiskSpace(200 * Megabyte, available(), LogFile: 4 * Megabyte), new BackgroundTasks(TimeProvider.System),
            new IdleDetector(), TimeProvider.System, NullLogger<DiskSpaceMonitor>.Instance);
        disk.Refresh();
        var options = _eager with { LogRetention = 256 * Megabyte };
        var checkpointer = Defaults.Checkpointer(
            _log, _silo.Checkpoint, _silo.Replica, _silo.Cluster, options, TimeProvider.System, logger, disk: disk);
        return (checkpointer, disk);
    }

    private static async Task RunUntilAsync(Checkpointer checkpointer, Func<Task> wait)
    {
        using var stopping = new CancellationTokenSource();
        var running = Task.Run(() => checkpointer.RunAsync(stopping.Token));
        await wait();
        await stopping.CancelAsync();
        await Wait.ForAsync(running);
    }

    private async Task WriteMegabytesAsync(int megabytes)
    {
        for (int i = 0; i < 4 * megabytes; i++)
            await _silo.Znode("/").SetAsync(new byte[Megabyte / 4]);
    }
}
