using Coordination.Protocol;
using Coordination.Server.Tests.Hosting;
using Coordination.Server.Tests.Logs;

namespace Coordination.Server.Tests.Replicas.Writing;

/// <summary>Writers of a shared log with an append lock.</summary>
public sealed class AppendLockTests : IDisposable
{
    // After a conflict, a writer takes the lock this often, and has no conflict meanwhile.
    private const int TurnsAfterALoss = 16;

    private readonly SemaphoreSlim _appendLock = new(1, 1);
    private readonly MemoryLog _shared = new() { IsShared = true };

    public void Dispose() => _appendLock.Dispose();

    [Fact]
    public async Task Append_lock_avoids_conflicts_between_writers()
    {
        const int each = 400;
        LogWithAppendLock[] logs = [new(_shared, _appendLock), new(_shared, _appendLock), new(_shared, _appendLock)];
        var writers = logs.Select((log, which) => WriterInProcess.Start(log, 1 + (which * 1_000_000))).ToArray();
        await Task.WhenAll(writers.Select((writer, which) => Task.Run(async () =>
        {
            for (int i = 0; i < each; i++)
                Assert.Equal(ErrorCode.Ok, (await writer.WriteAsync(Writes.Create($"/{which}-{i}"))).Error);
        })));
        foreach (var log in logs)
            Assert.InRange(log.Conflicts, 0, 1 + (log.Appends / TurnsAfterALoss));
        string truth = (await _shared.FoldAsync()).Describe();
        foreach (var writer in writers)
        {
            await Wait.ForAsync(writer.Loop.StopAsync(default));
            await writer.CatchUpAsync();
            Assert.Equal(truth, writer.Replica.State.Describe());
            await writer.DisposeAsync();
        }
        Assert.Equal(1, _appendLock.CurrentCount);
    }

    [Fact]
    public async Task Single_writer_takes_no_lock()
    {
        var log = new LogWithAppendLock(_shared, _appendLock);
        await using var writer = WriterInProcess.Start(log);
        for (int i = 0; i < 50; i++)
            await writer.WriteAsync(Writes.Create($"/{i}"));
        Assert.Equal((0, 0, 0), (log.Grants, log.Reads, log.Conflicts));
    }

    [Fact]
    public async Task Writer_appends_without_lock_after_timeout()
    {
        await _appendLock.WaitAsync();
        var log = new LogWithAppendLock(_shared, _appendLock) { NeverGrants = true };
        await using var writer = WriterInProcess.Start(log);
        Assert.Equal(ErrorCode.Ok, (await writer.WriteAsync(Writes.Create("/a"))).Error);
        Assert.Equal(ErrorCode.Ok, (await writer.WriteAsync(Writes.Create("/b"))).Error);
        Assert.Equal(1, log.Conflicts);
    }

    [Fact]
    public async Task Unused_lock_is_released()
    {
        var log = new LogWithAppendLock(_shared, _appendLock);
        await using var other = WriterInProcess.Start(new LogWithAppendLock(_shared, _appendLock));
        await using var writer = WriterInProcess.Start(log, 1_000_000);
        Assert.Equal(ErrorCode.Ok, (await other.WriteAsync(Writes.Create("/same"))).Error);
        // The request is valid until the conflict, after which the writer takes the lock and reads the other row.
        Assert.Equal(ErrorCode.NodeExists, (await writer.WriteAsync(Writes.Create("/same"))).Error);
        Assert.Equal((1, 1), (log.Conflicts, log.Grants));
        await Wait.UntilAsync(() => _appendLock.CurrentCount == 1, "the lock is released");
        Assert.Equal(ErrorCode.Ok, (await other.WriteAsync(Writes.Create("/another"))).Error);
    }

    [Fact]
    public async Task Error_is_checked_against_rows_of_others_in_one_request()
    {
        var log = new LogWithAppendLock(_shared, _appendLock);
        await using var other = WriterInProcess.Start(new LogWithAppendLock(_shared, _appendLock));
        await using var writer = WriterInProcess.Start(log, 1_000_000);
        // The first row of a silo begins an epoch, even if the request is rejected.
        Assert.Equal(ErrorCode.Ok, (await writer.WriteAsync(Writes.Create("/first"))).Error);
        Assert.Equal(ErrorCode.Ok, (await other.WriteAsync(Writes.Create("/parent"))).Error);
        // This silo does not know the parent, so it checks the log before it sends the error.
        Assert.Equal(ErrorCode.Ok, (await writer.WriteAsync(Writes.Create("/parent/child"))).Error);
        Assert.Equal((0, 0, 1), (log.Conflicts, log.Grants, log.Reads));
    }
}
