using Coordination.Server.Background;
using Coordination.Server.Cluster;
using Coordination.Server.Tests.Hosting;
using Coordination.Server.Tests.Logs;
using Coordination.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.Server.Tests.Replicas.Cluster;

/// <summary>How many milliseconds a silo waits between its reads of the tail.</summary>
public sealed class LogFollowerTests : IAsyncLifetime
{
    private const int Step = 50;

    private readonly FaultyLog _log = new(new MemoryLog { IsShared = true });
    private readonly ManualTimeProvider _time = new();
    private readonly WriterInProcess _silo;

    public LogFollowerTests() => _silo = new WriterInProcess(_log, time: _time);

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _silo.DisposeAsync();

    [Theory]
    [InlineData(false, 2000, 8000, 100)]
    [InlineData(true, 2000, 8000, 500)]
    [InlineData(true, 60_000, 60_000, 500)]
    [InlineData(true, 10, 8000, 250)]
    [InlineData(true, 2000, 1600, 200)]
    [InlineData(true, 2000, 100, 100)]
    public async Task Silo_waits_longer_at_once_if_notices_are_complete(bool areComplete, int tick, int syncLimit, int wait) =>
        Assert.Equal([100, wait, wait], await RecordWaitsAsync(areComplete, tick, syncLimit, static _ => 0));

    [Theory]
    [InlineData(2000, 8000, 500)]
    [InlineData(10, 8000, 250)]
    [InlineData(2000, 1600, 200)]
    [InlineData(2000, 100, 100)]
    public async Task Idle_silo_waits_longer_within_the_same_limits(int tick, int syncLimit, int wait)
    {
        BecomeIdle();
        Assert.Equal([100, wait, wait], await RecordWaitsAsync(false, tick, syncLimit, static _ => 0));
    }

    [Fact]
    public async Task Silo_is_not_idle_after_a_notice() =>
        Assert.Equal([100, 500, 100], await RecordWaitsAsync(true, 2000, 8000, static wait => wait == 2 ? 1 : 0));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Silo_is_not_idle_after_a_failed_read(bool areComplete)
    {
        BecomeIdle();
        Assert.Equal([100, 500, 100], await RecordWaitsAsync(areComplete, 2000, 8000, wait =>
        {
            if (wait == 2)
                _log.BeforeTail = static () => throw new LogUnavailableException("no leader");
            return 0;
        }));
    }

    // As in a term of the log grain.
    [Fact]
    public async Task Row_without_a_notice_ends_the_idle_wait()
    {
        await using (var other = WriterInProcess.Start(_log))
            await other.WriteAsync(Writes.Create("/row"));
        var rows = await _log.ReadAsync(default, default).ToListAsync();
        _log.LostTail = default(LogTail);
        BecomeIdle();
        Assert.Equal([100, 100, 100], await RecordWaitsAsync(false, 2000, 8000, wait =>
        {
            if (wait == 2)
            {
                _log.LostTail = null;
                rows.ForEach(row => _silo.Pipeline.Applier.ApplyRow(row));
            }
            return 0;
        }));
    }

    [Fact]
    public async Task Silo_is_not_idle_with_a_write_in_flight()
    {
        _silo.Submit(Writes.Create("/waiting"));
        BecomeIdle();
        Assert.Equal([100, 100, 100], await RecordWaitsAsync(false, 2000, 8000, static _ => 0));
    }

    private void BecomeIdle()
    {
        _silo.Replica.Idle.IsIdle(_time, out _);
        _time.Advance(IdleDetector.QuietTime);
    }

    // noticeOfWait is called at the beginning of each wait, with its number.
    private async Task<List<int>> RecordWaitsAsync(bool areComplete, int tick, int syncLimit, Func<int, long> noticeOfWait)
    {
        using var stopping = new CancellationTokenSource();
        var waits = new List<int>();
        var notices = new Notices(areComplete, (longest, cancellationToken) =>
        {
            long notice = noticeOfWait(waits.Count + 1);
            int waited = 0;
            for (; waited < longest.TotalMilliseconds && !cancellationToken.IsCancellationRequested; waited += Step)
                _time.Advance(TimeSpan.FromMilliseconds(Step));
            waits.Add(waited);
            if (waits.Count == 3)
                stopping.Cancel();
            cancellationToken.ThrowIfCancellationRequested();
            return notice;
        });
        await new LogFollower(
            new LogTailReader(_log, _silo.Replica, _silo.Pipeline, _time), notices, _silo.Replica, _silo.Pipeline,
            new ServingPermission(TimeSpan.FromMilliseconds(tick), _time), TimeSpan.FromMilliseconds(syncLimit), _time,
            NullLogger<LogFollower>.Instance, new BackgroundTasks(_time)).RunAsync(stopping.Token);
        // Each wait but the last is followed by a read.
        Assert.Equal(2, _log.TailReads);
        return waits;
    }

    private sealed class Notices(bool areComplete, Func<TimeSpan, CancellationToken, long> wait) : ILogNotices
    {
        public bool AreComplete => areComplete;

        public void Announce(long zxid)
        {
        }

        public Task<long> WaitAsync(TimeSpan longest, CancellationToken cancellationToken) =>
            Task.FromResult(wait(longest, cancellationToken));
    }
}
