using Coordination.Engine.Requests;
using Coordination.Server.Background;
using Coordination.Server.Checkpoints;
using Coordination.Server.Cluster;
using Coordination.Server.Tests.Hosting;
using Coordination.Server.Tests.Logs;
using Coordination.Server.Tests.Replicas.Cluster;
using Coordination.Storage;
using Microsoft.Extensions.Logging;

namespace Coordination.Server.Tests.Replicas.Checkpoints;

/// <summary>The checkpointer while the database is unavailable.</summary>
public sealed class CheckpointerFailureTests : IAsyncLifetime
{
    private const int ManyTries = 20;

    private readonly TempFolder _folder = new();
    private readonly RecordingLogger<Checkpointer> _lines = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly BackgroundTasks _tasks = new(TimeProvider.System);
    private SiloInProcess _silo = null!;
    private FailingCheckpoint _checkpoint = null!;

    public async ValueTask InitializeAsync()
    {
        _silo = await SiloInProcess.StartAsync(_folder.Path);
        _checkpoint = new FailingCheckpoint(_silo.Checkpoint);
    }

    public async ValueTask DisposeAsync()
    {
        await _silo.DisposeAsync();
        _stopping.Dispose();
        _folder.Dispose();
    }

    [Trait("Length", "long")]
    [Fact]
    public async Task Outage_is_retried_and_logged_once()
    {
        var running = RunAsync(_silo.Cluster);
        for (int outage = 1; outage <= 3; outage++)
        {
            await FailAsync();
            Assert.Equal(outage, Count(LogLevel.Error));
            Assert.Equal(outage - 1, Count(LogLevel.Information));
            Assert.Equal("the database is gone", _tasks.Get("checkpoint").Cause);
            _checkpoint.IsOut = false;
            await CheckpointedAsync();
            await Wait.UntilAsync(() => Count(LogLevel.Information) == outage, "the recovery is logged");
            await Wait.UntilAsync(() => _tasks.Get("checkpoint").Cause is null, "the failure is over");
        }
        // Later updates are not logged.
        await WriteAsync();
        await CheckpointedAsync();
        Assert.Equal(6, _lines.All.Length);
        await StopAsync(running);
    }

    [Fact]
    public async Task Observer_logs_outage_too()
    {
        var running = RunAsync(new ClusterView(_silo.Replica.Identity, SiloRole.Observer, [SiloRecords.Participant(1, 1)]));
        await FailAsync();
        Assert.Equal(1, Count(LogLevel.Error));
        _checkpoint.IsOut = false;
        await Wait.UntilAsync(() => Count(LogLevel.Information) == 1, "the recovery is logged");
        await StopAsync(running);
    }

    [Fact]
    public async Task Checkpointer_can_be_stopped_during_outage()
    {
        var running = RunAsync(_silo.Cluster);
        await FailAsync();
        await StopAsync(running);
        Assert.Single(_lines.All);
    }

    /// <summary>After the log was restored and has grown again, the replica has no stored responses for the new rows.</summary>
    [Fact]
    public async Task Checkpointer_fails_if_log_lost_applied_rows()
    {
        await WriteAsync();
        // The response is sent before the replica's tail is updated.
        long firstLost = (await _silo.Log.ReadTailAsync(default)).Position + 1;
        await Wait.UntilAsync(() => _silo.Replica.Tail.Position == firstLost - 1, "the row is applied");
        var running = RunAsync(_silo.Cluster, new RestoredLogCheckpoint(_silo.Checkpoint, firstLost));
        await CheckpointedAsync();
        await WriteAsync();
        await Assert.ThrowsAsync<LogHistoryChangedException>(() => Wait.ForAsync(running));
        Assert.Equal(firstLost - 1, (await _silo.Checkpoint.ReadStateAsync(default)).Position);
    }

    private Task RunAsync(ClusterView cluster) => RunAsync(cluster, _checkpoint);

    private Task RunAsync(ClusterView cluster, ICheckpoint checkpoint)
    {
        var pace = new CheckpointOptions { PollInterval = TimeSpan.FromMilliseconds(2), MaxLagBytes = 1, MaxAge = TimeSpan.Zero };
        var checkpointer = Defaults.Checkpointer(
            _silo.Log, checkpoint, _silo.Replica, cluster, pace, TimeProvider.System, _lines, _tasks);
        return Task.Run(() => checkpointer.RunAsync(_stopping.Token));
    }

    private async Task StopAsync(Task running)
    {
        await _stopping.CancelAsync();
        await Wait.ForAsync(running);
    }

    private async Task FailAsync()
    {
        int before = _checkpoint.Failures;
        _checkpoint.IsOut = true;
        await WriteAsync();
        await Wait.UntilAsync(() => _checkpoint.Failures >= before + ManyTries, "the call is retried");
    }

    private Task CheckpointedAsync() => Wait.UntilAsync(
        () => _silo.Checkpoint.ReadStateAsync(default).AsTask().Result.Position == _silo.Replica.Tail.Position,
        "the checkpoint has caught up");

    private int Count(LogLevel level) => _lines.All.Count(line => line.Level == level);

    private Task WriteAsync() => _silo.Writer.WriteAsync(Caller.Service, Writes.Set("/", "x"));
}
