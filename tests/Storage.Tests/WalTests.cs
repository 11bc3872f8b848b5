using Coordination.Storage.Sqlite;

namespace Coordination.Storage.Tests;

[Trait("Length", "long")]
public class WalTests
{
    private const int FrameSize = 4096 + 24;

    // The number of commits during a copy depends on how long the scheduler and the disk delay it, hence the margin.
    [Fact]
    public Task Wal_stays_short_under_constant_load() => Timing.RepeatOnceAsync(async () =>
    {
        const int limit = 100;
        using var folder = new TempFolder();
        SqliteLog.Create(folder.File("log.db"), Guid.NewGuid());
        await using var log = SqliteLog.Open(folder.File("log.db"), limit);
        using var stop = new CancellationTokenSource();
        var reads = Task.Run(async () =>
        {
            while (!stop.IsCancellationRequested)
                await log.ReadTailAsync(default);
        });
        await log.AppendRowsAsync(default, 5000);
        await stop.CancelAsync();
        await reads;
        long frames = new FileInfo(folder.File("log.db-wal")).Length / FrameSize;
        Assert.True(frames >= limit, $"the WAL was copied at {frames} frames");
        if (frames > 30 * limit)
            throw new TimingException($"a copy of the WAL took until it had {frames} frames");
    });

    [Fact]
    public async Task Large_rows_survive_repeated_copies_of_the_wal()
    {
        using var folder = new TempFolder();
        SqliteLog.Create(folder.File("log.db"), Guid.NewGuid());
        LogTail tail;
        await using (var log = SqliteLog.Open(folder.File("log.db")))
            tail = await log.AppendRowsAsync(default, 200, bodyLength: 600_000);
        await using var reopened = SqliteLog.Open(folder.File("log.db"));
        Assert.Equal(tail, (await reopened.ReadAllAsync())[^1].AsTail());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task Append_succeeds_after_a_full_disk_has_space(int fittingRows)
    {
        using var folder = new TempFolder();
        SqliteLog.Create(folder.File("log.db"), Guid.NewGuid());
        await using var log = SqliteLog.Open(folder.File("log.db"));
        var tail = await log.AppendRowsAsync(default, 10);
        log.LimitPages(20);
        var rows = LogRows.Chain(tail, [.. Enumerable.Repeat("small", fittingRows), new string('x', 100_000)]);
        for (int attempt = 0; attempt < 3; attempt++)
        {
            await Assert.ThrowsAsync<LogUnavailableException>(async () => await log.AppendAsync(rows, tail));
            Assert.Equal(tail, await log.ReadTailAsync(default));
        }

        log.LimitPages(1_000_000);
        Assert.True(await log.AppendAsync(rows, tail));
        Assert.Equal(11 + fittingRows, (await log.ReadAllAsync()).Count);
    }

    [Fact]
    public async Task Append_waits_for_another_writer()
    {
        using var folder = new TempFolder();
        SqliteLog.Create(folder.File("log.db"), Guid.NewGuid());
        await using var log = SqliteLog.Open(folder.File("log.db"));
        var tail = await log.AppendAsync(default, "one");
        using var other = SqliteDatabase.Open(folder.File("log.db"), SqliteAccess.WriteSynced, cacheKilobytes: 64);

        other.Execute("BEGIN IMMEDIATE");
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var append = Task.Run(async () =>
        {
            var row = LogRows.After(tail, "two");
            begun.SetResult();
            return await log.AppendAsync(row, tail);
        });
        await Wait.ForAsync(begun.Task);
        // SQLite does not show that it waits for the lock, so the lock is held for much longer than an append takes.
        await Task.Delay(100);
        Assert.False(append.IsCompleted);
        other.Execute("COMMIT");
        Assert.True(await append);
    }

    [Fact]
    public async Task Truncated_wal_ends_with_the_last_complete_commit()
    {
        using var folder = new TempFolder();
        var (database, wal, rows) = await KilledAsync(folder, count: 6);
        var random = new Random(1);
        foreach (int length in Enumerable.Range(0, 100).Select(_ => random.Next(wal.Length)).Append(0).Append(32))
        {
            await using var log = Open(folder, database, wal[..length]);
            var read = await log.ReadAllAsync();
            Assert.Equal(rows.Take(read.Count).Describe(), read.Describe());
            Assert.Equal(WholeCommits(wal.AsSpan(0, length)), read.Count);
            log.CloseUnchanged(new IOException("the test is done with it"));
        }
    }

    [Fact]
    public async Task Interrupted_last_commit_is_ignored()
    {
        using var folder = new TempFolder();
        var (database, wal, rows) = await KilledAsync(folder, count: 6);
        for (int at = wal.Length - FrameSize; at < wal.Length; at += 157)
        {
            byte[] torn = [.. wal];
            torn[at] ^= 0x10;
            await using var log = Open(folder, database, torn);
            Assert.InRange((await log.ReadAllAsync()).Count, rows.Count - 1, rows.Count);
            log.CloseUnchanged(new IOException("the test is done with it"));
        }
    }

    [Fact]
    public async Task Damage_to_synced_commits_is_detected()
    {
        using var folder = new TempFolder();
        var (database, wal, rows) = await KilledAsync(folder, count: 6);
        string all = rows.Describe();
        int damaged = 0;

        // Without the last three commits, where damage looks the same as an interrupted write.
        for (int at = 0; at < wal.Length - (3 * FrameSize); at += 61)
        {
            byte[] flipped = [.. wal];
            flipped[at] ^= 0x10;
            try
            {
                await using var log = Open(folder, database, flipped);
                Assert.Equal(all, (await log.ReadAllAsync()).Describe());
                log.CloseUnchanged(new IOException("the test is done with it"));
            }
            catch (LogCorruptException)
            {
                damaged++;
            }
        }
        Assert.True(damaged > wal.Length / 61 / 3, $"{damaged} found");
    }

    [Fact]
    public async Task Frame_count_matches_the_recovery_of_SQLite()
    {
        using var folder = new TempFolder();
        var (content, wal, _) = await KilledAsync(folder, count: 6);
        for (int at = 0; at < wal.Length; at += 397)
        {
            byte[] flipped = [.. wal];
            flipped[at] ^= 0x10;
            foreach (byte[] remains in (byte[][])[wal[..at], flipped])
            {
                string path = folder.File($"{Guid.NewGuid():n}.db");
                File.WriteAllBytes(path, content);
                File.WriteAllBytes(path + "-wal", remains);
                int counted = WalRecovery.SyncAndCountFrames(path);
                using var database = SqliteDatabase.Open(path, SqliteAccess.WriteSynced, cacheKilobytes: 64);
                Assert.Equal(database.CheckpointWal().Length, counted);
            }
        }
    }

    /// <summary>Returns the files after a kill: an empty database, and a WAL with one row per commit.</summary>
    private static async Task<(byte[] Database, byte[] Wal, List<LogRow> Rows)> KilledAsync(TempFolder folder, int count)
    {
        string path = folder.File("killed.db");
        SqliteLog.Create(path, Guid.NewGuid());
        await using var log = SqliteLog.Open(path);
        await log.AppendRowsAsync(default, count);
        return (File.ReadAllBytes(path), File.ReadAllBytes(path + "-wal"), await log.ReadAllAsync());
    }

    private static SqliteLog Open(TempFolder folder, byte[] database, byte[] wal)
    {
        string path = folder.File($"{Guid.NewGuid():n}.db");
        File.WriteAllBytes(path, database);
        File.WriteAllBytes(path + "-wal", wal);
        var log = SqliteLog.Open(path);
        try
        {
            log.TakeOver();
            return log;
        }
        catch (LogCorruptException failure)
        {
            log.CloseUnchanged(failure);
            throw;
        }
    }

    private static int WholeCommits(ReadOnlySpan<byte> wal)
    {
        int commits = 0;
        for (int at = 32; at + FrameSize <= wal.Length; at += FrameSize)
            commits += wal.Slice(at + 4, 4).IndexOfAnyExcept((byte)0) >= 0 ? 1 : 0;
        return commits;
    }
}
