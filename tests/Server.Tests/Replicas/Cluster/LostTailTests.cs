using Coordination.Server.Background;
using Coordination.Server.Cluster;
using Coordination.Server.Tests.Hosting;
using Coordination.Server.Tests.Logs;
using Coordination.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.Server.Tests.Replicas.Cluster;

/// <summary>A restore of the database loses rows that a silo has heard of, but has not applied. The silo continues.</summary>
public sealed class LostTailTests
{
    private readonly FaultyLog _log = new(new MemoryLog { IsShared = true }) { LostTail = new LogTail(5, 50, 0) };

    [Fact]
    public async Task Silo_serves_again_without_new_writes()
    {
        await using var silo = new WriterInProcess(_log);
        var permission = new ServingPermission(TimeSpan.FromSeconds(2), TimeProvider.System);
        permission.SetFreshUntil(permission.Now);
        using var stopping = new CancellationTokenSource();
        var following = new LogFollower(
            ReaderOf(silo), new TestNotices(), silo.Replica, silo.Pipeline, permission, TimeSpan.FromMinutes(5),
            TimeProvider.System, NullLogger<LogFollower>.Instance, new BackgroundTasks(TimeProvider.System))
            .RunAsync(stopping.Token);
        await Wait.UntilAsync(() => _log.TailReads > 1);
        Assert.False(permission.MayServe(permission.Now));

        _log.LostTail = null;
        await Wait.UntilAsync(() => permission.MayServe(permission.Now));
        await stopping.CancelAsync();
        await following;
    }

    [Fact]
    public async Task Sync_ends_when_a_later_read_shows_the_shorter_log()
    {
        await using var silo = new WriterInProcess(_log);
        var reader = ReaderOf(silo);
        var sync = reader.SyncAsync(default).AsTask();
        await Wait.UntilAsync(() => silo.Pipeline.Batches.HasWork);
        await reader.ReadTailAsync(default);
        await Wait.AssertPendingAsync(sync);

        _log.LostTail = null;
        await reader.ReadTailAsync(default);
        await Wait.ForAsync(sync);
    }

    [Fact]
    public async Task Sync_does_not_end_with_the_late_response_to_an_earlier_read()
    {
        await using var silo = new WriterInProcess(_log);
        var reader = ReaderOf(silo);
        var response = new TaskCompletionSource();
        _log.BeforeTail = () => response.Task;
        var earlier = reader.ReadTailAsync(default).AsTask();
        _log.BeforeTail = static () => Task.CompletedTask;
        using var stopping = new CancellationTokenSource();
        var sync = reader.SyncAsync(stopping.Token).AsTask();
        await Wait.UntilAsync(() => silo.Pipeline.Batches.HasWork);

        _log.LostTail = null;
        response.SetResult();
        await earlier;
        await Wait.AssertPendingAsync(sync);
        await stopping.CancelAsync();
    }

    private LogTailReader ReaderOf(WriterInProcess silo) => new(_log, silo.Replica, silo.Pipeline, TimeProvider.System);
}
