using Coordination.Server.Cluster;
using Coordination.Server.Tests.Hosting;
using Coordination.Server.Tests.Logs;
using Coordination.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.Server.Tests.Replicas.Cluster;

/// <summary>How many milliseconds a silo waits between its reads of the tail.</summary>
public sealed class LogFollowerTests
{
    private readonly FaultyLog _log = new(new MemoryLog());

    [Theory]
    [InlineData(false, 2000, 8000, 100)]
    [InlineData(true, 2000, 8000, 500)]
    [InlineData(true, 60_000, 60_000, 500)]
    [InlineData(true, 10, 8000, 250)]
    [InlineData(true, 2000, 1600, 200)]
    [InlineData(true, 2000, 100, 100)]
    public async Task Idle_silo_waits_longer_if_notices_are_complete(bool areComplete, int tick, int syncLimit, int wait) =>
        Assert.Equal([100, wait, wait], await RecordWaitsAsync(areComplete, tick, syncLimit, static _ => 0));

    [Fact]
    public async Task Silo_is_not_idle_after_a_notice() =>
        Assert.Equal([100, 500, 100], await RecordWaitsAsync(true, 2000, 8000, static wait => wait == 2 ? 1 : 0));

    [Fact]
    public async Task Silo_is_not_idle_after_a_failed_read() =>
        Assert.Equal([100, 500, 100], await RecordWaitsAsync(true, 2000, 8000, wait =>
        {
            if (wait == 2)
                _log.BeforeTail = static () => throw new LogUnavailableException("no leader");
            return 0;
        }));

    private async Task<List<int>> RecordWaitsAsync(bool areComplete, int tick, int syncLimit, Func<int, long> noticeOfWait)
    {
        var time = new ManualTimeProvider();
        await using var silo = new WriterInProcess(_log, time: time);
        using var stopping = new CancellationTokenSource();
        var waits = new List<int>();
        var notices = new Notices(areComplete, longest =>
        {
            waits.Add((int)longest.TotalMilliseconds);
            time.Advance(longest);
            if (waits.Count == 3)
                stopping.Cancel();
            return noticeOfWait(waits.Count);
        });
        await new LogFollower(
            new LogTailReader(_log, silo.Replica, silo.Pipeline, time), notices, silo.Replica, silo.Pipeline,
            new ServingPermission(TimeSpan.FromMilliseconds(tick), time), TimeSpan.FromMilliseconds(syncLimit),
            NullLogger<LogFollower>.Instance).RunAsync(stopping.Token);
        return waits;
    }

    private sealed class Notices(bool areComplete, Func<TimeSpan, long> wait) : ILogNotices
    {
        public bool AreComplete => areComplete;

        public void Announce(long zxid)
        {
        }

        public Task<long> WaitAsync(TimeSpan longest, CancellationToken cancellationToken) => Task.FromResult(wait(longest));
    }
}
